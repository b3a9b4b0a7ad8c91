using Concord.Admission;
using Concord.Configuration.Model;
using Concord.Configuration.Storage;
using Concord.Documents.Model;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Store;

namespace Concord.Configuration.Approvals;

/// <summary>
/// Manages the policies. Only root may change them, because they bind the owners of applications too.
/// </summary>
public sealed class ConfigPolicies(ConfigStore store)
{
    /// <summary>About four thousand usual policies. Each release reads them all.</summary>
    private const int BytesMax = 512 << 10;

    public Task<List<PublishPolicy>> ListAsync(CancellationToken cancellation) =>
        store.ReadAsync(
            static state => ApprovalRecords.Policies(state).Where(one => MaySee(state, one)).ToList(),
            cancellation
        );

    public async Task<PublishPolicy> SetAsync(string pattern, PolicyEdit edit, CancellationToken cancellation)
    {
        var name = ScopePattern.Parse(pattern, "pattern").ToString();
        return (await UpdateAsync(name, old => (old ?? new(name, 0, [], "", [], "UTC")).With(edit), cancellation))!;
    }

    public Task DeleteAsync(string pattern, CancellationToken cancellation) =>
        UpdateAsync(
            ScopePattern.Parse(pattern, "pattern").ToString(),
            old =>
                old is not null
                    ? null
                    : throw Refusal.Of(
                        ConfigErrorCode.UnknownPolicy,
                        $"There is no policy for {pattern}.",
                        "See 'concord policy list'.",
                        "pattern"
                    ),
            cancellation
        );

    private static bool MaySee(ConfigState state, PublishPolicy policy) =>
        ScopePattern.Parse(policy.Pattern, "pattern").Application is var application
        && (application.Contains('*', StringComparison.Ordinal) || state.Rights.MayReadSome(application, null));

    private async Task<PublishPolicy?> UpdateAsync(
        string pattern,
        Func<PublishPolicy?, PublishPolicy?> change,
        CancellationToken cancellation
    )
    {
        UpdateOptions options = new(
            "The policies",
            ConfigLimits.PublishAttempts,
            WorkClass.ConfigEdit,
            IsDryRun: false
        );
        return (await store.UpdateAsync(options, Plan, cancellation)).Result;

        Update<PublishPolicy?> Plan(ConfigState state)
        {
            store.Require(Feature.Policies);
            var all = ApprovalRecords.Policies(state);
            var policy = change(all.FirstOrDefault(one => one.Pattern == pattern));
            if (policy is { Strategy.Length: > 0 })
            {
                store.RequireKnown(RolloutPlan.Named(policy.Strategy));
            }

            if (policy is { RefusesLockOuts: true })
            {
                store.Require(Feature.LockOutPolicies);
            }

            if (policy?.Rollout is not null)
            {
                store.Require(Feature.RolloutSettings);
            }

            var next = all.Where(one => one.Pattern != pattern).Append(policy).OfType<PublishPolicy>();
            var put = ApprovalRecords.Put([.. next.OrderBy(static one => one.Pattern, StringComparer.Ordinal)]);
            if (put.Value.Length > BytesMax)
            {
                throw Refusal.Of(
                    ConfigErrorCode.TooLarge,
                    "There are too many policies.",
                    "Combine them with patterns such as */prod."
                );
            }

            return new(
                policy,
                new([ApprovalRecords.SamePolicies(state)], [put], []),
                [new(Access.Write, AuthNames.Reserved)]
            )
            {
                Audit = new AuditEvent(policy is null ? "policy.delete" : "policy.set", pattern)
                {
                    Detail = $"{policy}",
                },
            };
        }
    }
}
