using Concord.Configuration.Drafts;
using Concord.Configuration.Model;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Merging;
using Concord.Documents.Model;
using Concord.Mvcc;

namespace Concord.Configuration.Releases;

/// <param name="Revision">0 for a dry run.</param>
public sealed record ReleaseOutcome(ReleasePlan Plan, long Revision);

/// <summary>
/// Makes releases, and reads them. A release is planned outside of the store and written in one transaction.
/// </summary>
public sealed class ConfigReleases(ConfigStore store, TimeProvider time, ILogger<ConfigReleases> logger)
{
    /// <summary>How long a release waits for others. A long one has given way by then.</summary>
    private static readonly TimeSpan TurnMax = ConfigCallLimiter.WorkMax + TimeSpan.FromSeconds(2);

    private readonly ConfigsLog _log = new(logger);

    public Task<ReleaseOutcome> PublishAsync(
        IReadOnlyList<ReleaseTarget> targets,
        ReleaseRequest request,
        CancellationToken cancellation
    )
    {
        var origin = Origin(request);
        return WriteAsync(
            (state, spelled) =>
                OwnOnly(state, Seen(PublishPlanner.Plan(state, spelled, origin), request.IfPlan), request.OwnOnly),
            targets,
            origin,
            request.DryRun,
            cancellation
        );
    }

    /// <summary>Publishes exactly these documents for an application in one environment.</summary>
    /// <param name="documents">A function that gets the target with the names that this cluster uses.</param>
    /// <param name="together">Conditions and writes that become part of the transaction of the release.</param>
    /// <inheritdoc cref="AdoptionPlanner"/>
    public Task<ReleaseOutcome> AdoptAsync(
        ReleaseTarget target,
        Func<ReleaseTarget, IReadOnlyDictionary<ConfigPath, ConfigDocument>> documents,
        ReleaseRequest request,
        CancellationToken cancellation,
        TransactionOperation? together = null
    )
    {
        var origin = Origin(request);
        return WriteAsync(
            (state, spelled) =>
            {
                var plan = AdoptionPlanner.Plan(state, spelled[0], documents(spelled[0]), origin);
                var both = plan.Transaction with
                {
                    Comparisons = [.. plan.Transaction.Comparisons, .. together?.Comparisons ?? []],
                    Success = [.. plan.Transaction.Success, .. together?.Success ?? []],
                };
                return plan with { Transaction = both };
            },
            [target],
            origin,
            request.DryRun,
            cancellation
        );
    }

    public Task<ReleaseOutcome> RollbackAsync(
        long toRelease,
        IReadOnlyList<ReleaseTarget> targets,
        ReleaseRequest request,
        CancellationToken cancellation
    )
    {
        var origin = Origin(request);
        return WriteAsync(
            (state, spelled) => Seen(RollbackPlanner.Plan(state, toRelease, spelled, origin), request.IfPlan),
            targets,
            origin,
            request.DryRun,
            cancellation
        );
    }

    /// <summary>One page of releases below <paramref name="before"/> (0: from the newest), newest first.</summary>
    public async Task<(IReadOnlyList<(ReleaseRecord Record, long Revision)> Releases, bool More)> ListAsync(
        string application,
        string environment,
        int limit,
        long before,
        CancellationToken cancellation
    )
    {
        var state = await store.ReadToServeAsync(cancellation);
        if (limit is < 0 or > ConfigLimits.ReleasesPerPage)
        {
            throw new ConfigException(
                new ConfigError(
                    ConfigErrorCode.InvalidRequest,
                    $"{limit} is not a number of releases.",
                    "limit",
                    $"Ask for 1 to {ConfigLimits.ReleasesPerPage}; use 'before' for the next page."
                )
            );
        }

        if (before < 0)
        {
            throw new ConfigException(
                new ConfigError(
                    ConfigErrorCode.InvalidRequest,
                    $"{before} is not a release.",
                    "before",
                    "Give the number of the last release of the previous page, or 0."
                )
            );
        }

        var most = limit == 0 ? 50 : limit;
        var numbers = Numbers(state, application, environment, before == 0 ? long.MaxValue : before, most + 1);
        var (count, bytes) = (0, 0);
        while (count < Math.Min(most, numbers.Count) && bytes < ConfigLimits.HistoryPageBytes)
        {
            bytes += state.Store.Get(ConfigKeys.Release(numbers[count++]).Span)?.Value.Length ?? 0;
        }

        var page = numbers
            .Take(count)
            .Select(state.Release)
            .OfType<(ReleaseRecord Record, long Revision)>()
            .Select(release => (Record: Visible(state, release.Record), release.Revision))
            .ToList();
        return (page, numbers.Count > count);
    }

    public async Task<(ReleaseRecord Record, long Revision, IReadOnlyList<KeyDifference> Changes)> GetAsync(
        long number,
        CancellationToken cancellation
    )
    {
        var state = await store.ReadToServeAsync(cancellation);
        var record = Visible(state, RollbackPlanner.Require(state, number, "number"));

        // An earlier version, or a member with more memory, may have allowed far more differences than this one does.
        // A character counts as one byte, because a growing list gets only half of the room that an answer gets.
        var all = record.Items.SelectMany(item => Changes(state, record, item));
        var changes = store.Counted(all, static change => change.Characters).ToList();

        // From here on, the answer counts instead.
        store.Call?.TryHoldList(0);
        return (record, state.RevisionOf(number)!.Value, changes);
    }

    /// <summary>
    /// Compares the drafts with what is published (both releases 0), or the targets after two releases.
    /// </summary>
    public async Task<(IReadOnlyList<KeyDifference> Changes, IReadOnlyList<ConfigPath> TextOnly)> DiffAsync(
        IReadOnlyList<ReleaseTarget> targets,
        long from,
        long to,
        CancellationToken cancellation
    )
    {
        var state = await store.ReadToServeAsync(cancellation);
        targets = state.Spelled(targets);
        foreach (var target in targets)
        {
            state.Rights.RequireSome(target.Application, target.Environment);
            if (from == 0 && to == 0)
            {
                state.Rights.RequireSomeDrafts(target.Application, target.Environment);
            }

            // A named configuration is refused even if it has not changed. Otherwise the answer would tell that.
            if (target.Name is not null)
            {
                var named = new ConfigPath(target.Application, target.Environment, target.Name, target.Selector);
                state.Rights.RequireRead(named);
                if (from == 0 && to == 0)
                {
                    state.Rights.RequireReadDraft(named);
                }
            }
        }

        ReleaseTarget.Check(targets, state);
        foreach (var (number, field) in ((long, string)[])[(from, "from_release"), (to, "to_release")])
        {
            if (number != 0)
            {
                RollbackPlanner.Require(state, number, field);
            }
        }

        var changes = new List<KeyDifference>();
        var textOnly = new List<ConfigPath>();
        var characters = 0L;
        foreach (var target in targets)
        {
            // The documents are read one by one, because all of them together may not fit into the memory.
            var pairs = from == 0 && to == 0 ? Drafts(state, target) : Between(state, target, from, to);
            foreach (var (path, before, after) in pairs.Where(static pair => pair.Before != pair.After))
            {
                // A hidden configuration in a named environment is left out, as in lists.
                if (!state.Rights.MayRead(path) || (from == 0 && to == 0 && !state.Rights.MayReadDraft(path)))
                {
                    continue;
                }

                var count = changes.Count;
                changes.AddRange(KeyDiff.Of(path, before, after));
                characters += changes.Skip(count).Sum(static change => change.Characters);

                if (changes.Count == count)
                {
                    textOnly.Add(path);
                    characters += path.AnswerBytes / sizeof(char);
                }

                KeyDiff.CheckSize(characters);
            }
        }

        return (changes, textOnly);
    }

    internal static ConfigException Contention(string what, int attempts) =>
        new(
            new ConfigError(
                ConfigErrorCode.Contention,
                $"{what} kept changing while this was written; {attempts} attempts were made.",
                "",
                "Try again."
            )
        );

    private async Task<ReleaseOutcome> WriteAsync(
        Func<ConfigState, IReadOnlyList<ReleaseTarget>, ReleasePlan> makePlan,
        IReadOnlyList<ReleaseTarget> targets,
        ReleaseOrigin origin,
        bool dryRun,
        CancellationToken cancellation
    )
    {
        if (dryRun)
        {
            return new(Plan(await store.ReadAsync(cancellation), makePlan, targets), 0);
        }

        var isAlone = await TryTakeTurnAsync(cancellation);
        try
        {
            if (isAlone)
            {
                LongWork.Add(store.GivingWayAt(store.Releasing));
            }

            return await WriteAsync(makePlan, targets, origin, cancellation);
        }
        finally
        {
            if (isAlone)
            {
                store.Releasing.Leave();
            }
        }
    }

    /// <summary>If the store does not answer, a release must not wait for the timeout of each earlier one.</summary>
    private async Task<bool> TryTakeTurnAsync(CancellationToken cancellation)
    {
        using var timeLimit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeLimit.CancelAfter(TurnMax);
        try
        {
            await store.Releasing.EnterAsync(store.UserOrAddress, timeLimit.Token);
            return true;
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return false;
        }
    }

    /// <summary>
    /// Each attempt is planned from the newest state. So a change in between is seen and checked, and may be a
    /// conflict.
    /// </summary>
    private async Task<ReleaseOutcome> WriteAsync(
        Func<ConfigState, IReadOnlyList<ReleaseTarget>, ReleasePlan> makePlan,
        IReadOnlyList<ReleaseTarget> targets,
        ReleaseOrigin origin,
        CancellationToken cancellation
    )
    {
        for (var attempt = 0; attempt < ConfigLimits.PublishAttempts; attempt++)
        {
            var plan = Plan(await store.ReadAsync(cancellation), makePlan, targets);
            if (
                await store.TryWriteAsync(plan.Transaction, ConfigRights.ToPublish(plan.Paths), cancellation) is
                { } revision
            )
            {
                _log.Released(plan.Number, origin.Author, plan.Paths.Count, plan.Changes.Count);
                return new(plan, revision);
            }
        }

        throw Contention("The configurations", ConfigLimits.PublishAttempts);
    }

    private static ReleasePlan Plan(
        ConfigState state,
        Func<ConfigState, IReadOnlyList<ReleaseTarget>, ReleasePlan> makePlan,
        IReadOnlyList<ReleaseTarget> targets
    )
    {
        targets = state.Spelled(targets);
        foreach (var target in targets)
        {
            state.Rights.RequirePublishSome(target);
        }

        var plan = makePlan(state, targets);

        // A user may have the right to publish drafts of others without the right to see them.
        return plan with
        {
            Changes = plan
                .Changes.Where(change => state.Rights.MayRead(change.Path) && state.Rights.MayReadDraft(change.Path))
                .ToList(),
            Others = VisibleOthers(state, plan),
            Reaches = plan
                .Reaches.Where(scope => state.Rights.MayReadSome(scope.Application, scope.Environment))
                .ToList(),
        };
    }

    /// <summary>
    /// The plan is made again for each attempt to write, so nothing can come between this check and the release.
    /// </summary>
    private static ReleasePlan Seen(ReleasePlan plan, string seen) =>
        seen.Length == 0 || seen == plan.Mark
            ? plan
            : throw new ConfigException(
                new ConfigError(
                    ConfigErrorCode.Conflict,
                    "Somebody has saved or published something since these changes were shown.",
                    "if_plan",
                    "Ask for the plan again (dry_run), and review its changes."
                )
                {
                    Path = plan.Paths[0],
                }
            );

    private static List<DraftedByOthers> VisibleOthers(ConfigState state, ReleasePlan plan) =>
        plan.Others.Where(one => state.Rights.MayReadDraft(one.Path)).ToList();

    /// <summary>A draft that the publisher may not see counts too, but the refusal does not name it.</summary>
    private static ReleasePlan OwnOnly(ConfigState state, ReleasePlan plan, bool ownOnly)
    {
        if (!ownOnly || plan.Others.Count == 0)
        {
            return plan;
        }

        var visible = VisibleOthers(state, plan);
        var named = visible.Take(5).Select(static one => $"{one.Path} by {string.Join(", ", one.Authors)}");
        throw new ConfigException(
            new ConfigError(
                ConfigErrorCode.Conflict,
                $"The release would contain drafts of others{(visible.Count > 0 ? ": " : "")}"
                    + $"{string.Join("; ", named)}.",
                "own_only",
                "Name your own configurations, or publish without this condition once the others agree."
            )
            {
                Path = visible.FirstOrDefault()?.Path,
            }
        );
    }

    private ReleaseOrigin Origin(ReleaseRequest request)
    {
        var origin = ReleaseOrigin.From(request, time.GetUtcNow().ToUnixTimeMilliseconds());
        return store.AuthorOf(request.Author) is { Length: > 0 } known ? origin with { Author = known } : origin;
    }

    /// <summary>
    /// The release without configurations that the caller may not read. Its number and time are no secret, because all
    /// applications share one sequence of numbers.
    /// </summary>
    private static ReleaseRecord Visible(ConfigState state, ReleaseRecord record)
    {
        var items = record.Items.Where(item => state.Rights.MayRead(item.ConfigPath)).ToList();
        return items.Count == record.Items.Count ? record
            : items.Count > 0 ? record with { Items = items }
            : record with { Items = items, Author = "", Message = "" };
    }

    private static List<long> Numbers(ConfigState state, string application, string environment, long before, int most)
    {
        if (application.Length == 0 && environment.Length == 0)
        {
            return state.Newest(ConfigKeys.ReleasesBefore(before), most).Select(ConfigKeys.NumberOf).ToList();
        }

        var app = ConfigNames.Application(application, "application");
        var env =
            environment.Length > 0 ? state.Spelled(app, ConfigNames.Environment(environment, "environment")) : null;
        state.Rights.RequireSome(app, env);
        if (env is not null)
        {
            Known.RequireEnvironment(state, app, env, "");
            return state.Newest(ConfigKeys.HistoryBefore(app, env, before), most).Select(ConfigKeys.NumberOf).ToList();
        }

        Known.RequireApplication(state, app, "");
        return state
            .Environments(app)
            .SelectMany(one =>
                state.Newest(ConfigKeys.HistoryBefore(app, one, before), most).Select(ConfigKeys.NumberOf)
            )
            .Distinct()
            .OrderDescending()
            .Take(most)
            .ToList();
    }

    private static IEnumerable<KeyDifference> Changes(ConfigState state, ReleaseRecord record, ReleaseItem item)
    {
        var path = item.ConfigPath;
        var before = item.PreviousRelease == 0 ? null : state.Document(path, item.PreviousRelease);
        return KeyDiff.Of(path, before, state.Document(path, record.Number));
    }

    private static IEnumerable<(ConfigPath Path, ConfigDocument? Before, ConfigDocument? After)> Drafts(
        ConfigState state,
        ReleaseTarget target
    ) =>
        state
            .DraftPaths(target.Application, target.Environment)
            .Where(target.Includes)
            .Select(path => state.Draft(path)!)
            .Select(draft =>
                (
                    draft.Path,
                    state.Head(draft.Path) is { } head ? state.Document(head) : null,
                    AfterPublish(state, draft)
                )
            );

    /// <summary>
    /// The document after a publish. If the draft collides with a newer release, it cannot be published and is shown as
    /// it is.
    /// </summary>
    private static ConfigDocument? AfterPublish(ConfigState state, StoredDraft draft) =>
        DraftRebase.Of(state, draft) is { Collisions.Count: 0 } rebased ? rebased.Document : draft.Record.Document;

    private static IEnumerable<(ConfigPath Path, ConfigDocument? Before, ConfigDocument? After)> Between(
        ConfigState state,
        ReleaseTarget target,
        long from,
        long to
    ) =>
        state
            .Heads(target.Application, target.Environment)
            .Where(head => target.Includes(head.Path))
            .OrderBy(static head => head.Path.Text, StringComparer.Ordinal)
            .Select(head => (head.Path, Before: After(state, head, from), After: After(state, head, to)));

    private static ConfigDocument? After(ConfigState state, PublishedHead head, long release) =>
        release == 0 ? state.Document(head) : state.At(head.Path, release).Document;
}
