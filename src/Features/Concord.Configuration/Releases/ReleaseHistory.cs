using Concord.Configuration.Approvals;
using Concord.Configuration.Drafts;
using Concord.Configuration.FeatureFlags;
using Concord.Configuration.Model;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Merging;
using Concord.Documents.Model;

namespace Concord.Configuration.Releases;

/// <summary>Lists releases, and compares them with each other or with the drafts.</summary>
public sealed class ReleaseHistory(ConfigStore store)
{
    /// <summary>One page of releases below <paramref name="before"/> (0: from the newest), newest first.</summary>
    /// <param name="withInherited">For one environment: lists its <see cref="EffectiveHistory"/>.</param>
    public Task<(IReadOnlyList<(ReleaseRecord Record, long Revision)> Releases, bool More)> ListAsync(
        string application,
        string environment,
        int limit,
        long before,
        CancellationToken cancellation,
        bool withInherited = false
    ) => store.ReadAsync(state => List(state, application, environment, limit, before, withInherited), cancellation);

    public Task<(
        ReleaseRecord Record,
        long Revision,
        IReadOnlyList<KeyDifference> Changes,
        bool ChangesPruned
    )> GetAsync(long number, CancellationToken cancellation) =>
        store.ReadAsync(state => Get(state, number), cancellation);

    /// <summary>
    /// Compares the drafts with what is published (both releases 0), or the targets after two releases.
    /// </summary>
    public Task<(IReadOnlyList<KeyDifference> Changes, IReadOnlyList<ConfigPath> TextOnly)> DiffAsync(
        IReadOnlyList<ReleaseTarget> targets,
        long from,
        long to,
        CancellationToken cancellation
    ) => store.ReadAsync(state => Diff(state, targets, from, to), cancellation);

    private static (IReadOnlyList<(ReleaseRecord Record, long Revision)> Releases, bool More) List(
        ConfigState state,
        string application,
        string environment,
        int limit,
        long before,
        bool withInherited
    )
    {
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
        var scope = withInherited && environment.Length > 0 ? Served(state, application, environment) : (Scope?)null;
        before = before == 0 ? long.MaxValue : before;
        var numbers = scope is null
            ? Numbers(state, application, environment, before, most + 1)
            : [.. EffectiveHistory.Of(state, scope.Value, before).Take(most + 1).Select(static one => one.Number)];
        var (count, bytes) = (0, 0);
        while (count < Math.Min(most, numbers.Count) && bytes < ConfigLimits.HistoryPageBytes)
        {
            bytes += state.Store.Get(ConfigKeys.Release(numbers[count++]).Span)?.Value.Length ?? 0;
        }

        var page = numbers
            .Take(count)
            .Select(state.Release)
            .OfType<(ReleaseRecord Record, long Revision)>()
            .Select(release =>
                (
                    Record: Visible(state, release.Record) with
                    {
                        Source = scope is null ? null : SourceOf(state, release.Record, scope.Value),
                    },
                    release.Revision
                )
            )
            .ToList();
        return (page, numbers.Count > count);
    }

    private (ReleaseRecord Record, long Revision, IReadOnlyList<KeyDifference> Changes, bool ChangesPruned) Get(
        ConfigState state,
        long number
    )
    {
        var record = Visible(state, Existence.RequireRecord(state, number, "number"));
        var comparable = record
            .Items.Where(item => IsKept(item, number) && IsKept(item, item.PreviousRelease))
            .ToList();

        // A stored release may have far more differences than this member's memory allows.
        // A character counts as one byte, because a growing list gets only half of the budget of a response.
        var all = comparable.SelectMany(item => Changes(state, record, item));
        var changes = FlagWords.AddTo([.. store.Retain(all, static change => change.Characters)], state.Rights, () =>
            state.Around(number)
        );

        // From here on, the transport charges the response instead.
        store.Context?.Retain(0);
        return (record, state.RevisionOf(number)!.Value, changes, comparable.Count < record.Items.Count);

        bool IsKept(ReleaseItem item, long release) =>
            release == 0 || StoredTexts.Find(state, item.ConfigPath, release) is not null;
    }

    private static (IReadOnlyList<KeyDifference> Changes, IReadOnlyList<ConfigPath> TextOnly) Diff(
        ConfigState state,
        IReadOnlyList<ReleaseTarget> targets,
        long from,
        long to
    )
    {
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

        TargetCheck.Require(targets, state);
        foreach (var (number, field) in ((long, string)[])[(from, "from_release"), (to, "to_release")])
        {
            if (number != 0)
            {
                Existence.RequireRelease(state, number, field);
            }
        }

        var changes = new List<KeyDifference>();
        var textOnly = new List<ConfigPath>();
        var holds = new ReviewHolds(state);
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
                var keys = KeyDiff.Of(path, before, after).Select(SecretDiffs.Masked);
                changes.AddRange(
                    from == 0 && to == 0
                        ? FlagWords.AddTo([.. holds.Describe(path, keys)], state.Rights, () =>
                            (state, state.With([new(path, after)]))
                        )
                        : keys
                );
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

    /// <summary>
    /// The release without configurations that the caller may not read. Its number and time are no secret, because all
    /// applications share one sequence of numbers.
    /// </summary>
    private static ReleaseRecord Visible(ConfigState state, ReleaseRecord record)
    {
        var items = record.Items.Where(item => state.Rights.MayRead(item.ConfigPath)).ToList();
        var hasRollout = state.Store.Get(RolloutKeys.Record(record.Number).Span) is not null;
        return items.Count > 0
            ? record with
            {
                Items = items,
                Status = state.StatusOf(record.Number),
                HasRollout = hasRollout,
                WrittenBy = Authorship.Of(state, record, items).WrittenBy is [_, ..] writers ? writers : null,
            }
            : record with
            {
                Items = items,
                Author = "",
                Message = "",
                Clearance = null,
                Commit = null,
            };
    }

    private static Scope Served(ConfigState state, string application, string environment)
    {
        application = ConfigNames.Application(application, "application");
        environment = state.Spelled(application, ConfigNames.Environment(environment, "environment"));
        state.Rights.RequireSome(application, environment);
        Existence.RequireEnvironment(state, application, environment, "");
        return new(application, environment);
    }

    /// <summary>APP/ENV of the layer through which a release has reached an environment. Null for its own.</summary>
    internal static string? SourceOf(ConfigState state, ReleaseRecord record, Scope scope) =>
        record.ItemsIn(scope).Any() ? null
        : EffectiveHistory.PathsOf(state, scope, record).FirstOrDefault(state.Rights.MayRead) is { } path
            ? $"{path.Application}/{path.Environment}"
        : "hidden settings";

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
            Existence.RequireEnvironment(state, app, env, "");
            return state.Newest(ConfigKeys.HistoryBefore(app, env, before), most).Select(ConfigKeys.NumberOf).ToList();
        }

        Existence.RequireApplication(state, app, "");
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
        return KeyDiff.Of(path, before, state.Document(path, record.Number)).Select(SecretDiffs.Masked);
    }

    private static IEnumerable<(ConfigPath Path, ConfigDocument? Before, ConfigDocument? After)> Drafts(
        ConfigState state,
        ReleaseTarget target
    ) =>
        state
            .Drafts(target)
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
