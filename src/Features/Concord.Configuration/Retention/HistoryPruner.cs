using System.Runtime.CompilerServices;
using Concord.Admission;
using Concord.Configuration.Delivery;
using Concord.Configuration.Model;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Model;
using Concord.Protocol.V1;

namespace Concord.Configuration.Retention;

/// <summary>
/// Prunes old versions in short steps. The history is consistent after each step, and the store itself shows what is
/// left to do. So any member can continue or repeat a prune.
/// </summary>
public sealed class HistoryPruner(ConfigStore store, FleetInstances fleet)
{
    /// <summary>A call returns after this time, so that it fits the timeouts of clients and proxies.</summary>
    public TimeSpan TimeSlice { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Does a part of the work. The caller repeats it until <see cref="PruneResponse.Next"/> is empty.
    /// </summary>
    public async Task<PruneResponse> PruneAsync(PruneRequest request, CancellationToken cancellation)
    {
        var rule = RetentionRule.From(request.Keep, request.OlderThanSeconds);
        store.ActorOf(request.Author);
        var scope = await NextScopeAsync(request, request.Cursor, cancellation);
        var followed = await FollowedAsync(request);
        var response = new PruneResponse();
        var started = store.Time.GetTimestamp();
        while (scope is { } current)
        {
            await foreach (var pruned in StepsAsync(current, rule, followed, request, cancellation))
            {
                response.Configurations.Add(pruned);

                // A dry run leaves no trace, so it cannot continue inside an environment.
                if (!request.DryRun && store.Time.GetElapsedTime(started) >= TimeSlice)
                {
                    response.Next = CursorOf(current);
                    return response;
                }
            }

            scope = await NextScopeAsync(request, CursorOf(current) + '\0', cancellation);
            if (scope is { } next && store.Time.GetElapsedTime(started) >= TimeSlice)
            {
                response.Next = CursorOf(next);
                return response;
            }
        }

        // Deleted keys count until a compaction. That affects every user of the key space, so only root causes one.
        if (!request.DryRun && store.IsOverQuota && store.State().Rights.IsRoot)
        {
            await store.CompactAsync(cancellation);
            response.Compacted = true;
        }

        return response;
    }

    private static string CursorOf(Scope scope) => $"{scope.Application}/{scope.Environment}";

    private static PrunedConfiguration Describe(Gap gap) =>
        new()
        {
            Id = Messages.Id(gap.Path),
            Versions = gap.Versions,
            Bytes = gap.Items.Sum(static item => (long)item.Key.Length + item.Value.Length),
        };

    /// <summary>Authorizes the request, and finds its first environment at or after the cursor.</summary>
    private Task<Scope?> NextScopeAsync(PruneRequest request, string cursor, CancellationToken cancellation) =>
        store.ReadAsync(
            state =>
            {
                var (application, environment) = cursor.Split('/', 2) is [var one, var other] ? (one, other) : ("", "");
                return Scopes(state, request, application)
                    .Where(scope =>
                        scope.Application != application || string.CompareOrdinal(scope.Environment, environment) >= 0
                    )
                    .Cast<Scope?>()
                    .FirstOrDefault();
            },
            cancellation
        );

    private static IEnumerable<Scope> Scopes(ConfigState state, PruneRequest request, string firstApplication)
    {
        if (request is { Application: "", Environment: "" })
        {
            state.Rights.Require(ConfigurationRight.Owner, "*", "*");
            return state.VisibleApplications(firstApplication).Prepend(firstApplication).SelectMany(Environments);
        }

        var application = ConfigNames.Application(request.Application, "application");
        if (request.Environment.Length == 0)
        {
            state.Rights.Require(ConfigurationRight.Owner, application, "*");
            Existence.RequireApplication(state, application, "");
            return Environments(application);
        }

        var environment = state.Spelled(application, ConfigNames.Environment(request.Environment, "environment"));
        state.Rights.Require(ConfigurationRight.Owner, application, environment);
        Existence.RequireEnvironment(state, application, environment, "");
        return [new(application, environment)];

        IEnumerable<Scope> Environments(string name) => state.Environments(name).Select(one => new Scope(name, one));
    }

    private async Task<IReadOnlyList<long>> FollowedAsync(PruneRequest request)
    {
        var (releases, silent) = await fleet.FixedReleasesAsync();
        return silent.Count == 0 || request.IgnoreUnreachable
            ? releases
            : throw new ConfigException(
                new ConfigError(
                    ConfigErrorCode.Conflict,
                    $"No answer came from {string.Join(", ", silent)}. Services there may use old releases.",
                    "ignore_unreachable",
                    "Try again when all members run. If they are down, use --ignore-unreachable."
                )
            );
    }

    /// <summary>
    /// Yields only after a step that made progress, so that a call that ends there has not been wasted.
    /// </summary>
    private async IAsyncEnumerable<PrunedConfiguration[]> StepsAsync(
        Scope scope,
        RetentionRule rule,
        IReadOnlyList<long> followed,
        PruneRequest request,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        var (application, environment) = scope;
        var (options, now) = (UpdateOptions.Release(isDryRun: false), store.Time.GetUtcNow());
        var found = await store.RunAsync(
            WorkClass.ConfigRead,
            state =>
                state
                    .AllHeads(application, environment)
                    .SelectMany(head => PrunePlanner.Gaps(state, head, rule, now, followed))
                    .ToLookup(static gap => gap.Path, Describe),
            cancellation
        );
        if (request.DryRun)
        {
            yield return [.. found.SelectMany(static gaps => gaps)];
            yield break;
        }

        foreach (var path in found.Select(static gaps => gaps.Key))
        {
            while (await store.UpdateAsync(options, state => Prune(state, path), cancellation) is ({ } pruned, _))
            {
                yield return pruned;
            }
        }

        for (long? next = 0; next is { } from; )
        {
            (next, var revision) = await store.UpdateAsync(options, state => Sweep(state, from), cancellation);
            if (revision != 0)
            {
                yield return [];
            }
        }

        Update<PrunedConfiguration[]?> Prune(ConfigState state, ConfigPath path)
        {
            var right = state.Rights.ToUse(ConfigurationRight.Owner, application, environment);
            if (
                state.Head(path) is not { } head
                || PrunePlanner.Gaps(state, head, rule, now, followed).FirstOrDefault() is not { } gap
            )
            {
                return new(null, null, []);
            }

            var transaction = PrunePlanner.Prune(state, gap);
            return new(transaction is null ? [] : [Describe(gap)], transaction, [right])
            {
                Quota = QuotaRule.Exempt,
                Audit = new("history.prune", path.Text)
                {
                    Author = request.Author,
                    Detail = $"versions: {gap.Versions}, releases {gap.First} to {gap.Next - 1}",
                },
            };
        }

        Update<long?> Sweep(ConfigState state, long from)
        {
            var right = state.Rights.ToUse(ConfigurationRight.Owner, application, environment);
            var (deletes, next) = PrunePlanner.Sweep(state, scope, from);
            return new(next, deletes.Count == 0 ? null : new([], deletes, []), [right]);
        }
    }
}
