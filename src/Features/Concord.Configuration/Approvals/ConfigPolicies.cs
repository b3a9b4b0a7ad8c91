using Concord.Admission;
using Concord.Configuration.Drafts;
using Concord.Configuration.Model;
using Concord.Configuration.Storage;
using Concord.Documents.Model;
using Concord.Mvcc;
using Concord.Mvcc.Auth;

namespace Concord.Configuration.Approvals;

/// <summary>
/// Manages the policies. Only root may change them, because they bind the owners of applications too.
/// </summary>
public sealed class ConfigPolicies(ConfigStore store)
{
    /// <summary>About four thousand usual policies. Each release reads them all.</summary>
    private const int BytesMax = 512 << 10;

    /// <summary>Gives an empty store its policy: canaries, which must not delay a kill switch.</summary>
    public static PutOperation First(string pattern) =>
        ApprovalRecords.Put([new(pattern, 0, [], "canary", [], "UTC") { AllowsFlagOff = true }]);

    /// <summary>
    /// The published production environments that need neither an approval nor a rollout. Without any such policy for
    /// production, it has <c>*/prod</c> even before the first release.
    /// </summary>
    public Task<List<string>> ListUnprotectedAsync(int limit, CancellationToken cancellation)
    {
        return store.ReadAsync(List, cancellation);

        List<string> List(ConfigState state)
        {
            var guards = ApprovalRecords
                .Policies(state)
                .Where(static one => one.Approvals > 0 || one.Strategy.Length > 0)
                .Select(static one => ScopePattern.Parse(one.Pattern, "pattern"))
                .ToList();
            var open =
                from application in state.VisibleApplications()
                from environment in state.PublishedEnvironments(application)
                where EnvironmentNames.IsProduction(environment)
                where !guards.Exists(one => one.IsReachedFrom(new(application, environment)))
                select $"{application}/{environment}";
            var guardsProduction = guards.Exists(static one =>
                one.MatchesEnvironment("prod") || EnvironmentNames.IsProduction(one.Environment)
            );
            return [.. (guardsProduction ? open : open.DefaultIfEmpty("*/prod")).Take(limit)];
        }
    }

    public Task<List<PublishPolicy>> ListAsync(CancellationToken cancellation) =>
        store.ReadAsync(
            static state => ApprovalRecords.Policies(state).Where(one => MaySee(state, one)).ToList(),
            cancellation
        );

    /// <param name="match">The <see cref="PublishPolicy.ETag()"/> that was read, or as for a draft.</param>
    public async Task<PublishPolicy> SetAsync(
        string pattern,
        PolicyEdit edit,
        CancellationToken cancellation,
        string? match = null
    )
    {
        var name = ScopePattern.Parse(pattern, "pattern").ToString();
        return (await UpdateAsync(name, Change, cancellation))!;

        PublishPolicy Change(PublishPolicy? old)
        {
            if (
                match is not (null or DraftWriter.Anything or DraftWriter.Overwrite)
                && match != (old?.ETag() ?? DraftWriter.Nothing)
            )
            {
                throw Refusal.Of(
                    ConfigErrorCode.Conflict,
                    match == DraftWriter.Nothing
                        ? $"There is a policy for {name} already."
                        : $"The policy for {name} has changed since it was read.",
                    "Open it as it is now, and make your change there.",
                    DraftWriter.MatchField
                );
            }

            var next = (old ?? new(name, 0, [], "", [], "UTC")).With(edit);
            if (match is null && old is not null)
            {
                RequireKept(old.Approvers, next.Approvers, "approvers");
                RequireKept(old.Freezes, next.Freezes, "freezes");
            }

            return next;
        }

        // Whoever gives a new entry may not know of the present ones. An empty list can only mean their removal.
        void RequireKept(IReadOnlyList<string> present, IReadOnlyList<string> given, string field)
        {
            if (given.Count > 0 && present.Except(given).ToList() is [_, ..] lost)
            {
                throw Refusal.Of(
                    ConfigErrorCode.Conflict,
                    $"This would remove {Refusal.Some(lost)} from the {field} of {name}.",
                    "To keep them, give them too. To remove them, use --force (If-Match: *).",
                    field
                );
            }
        }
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
            var all = ApprovalRecords.Policies(state);
            var policy = change(all.FirstOrDefault(one => one.Pattern == pattern));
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
