using Concord.Configuration.Model;
using Concord.Configuration.Releases;
using Concord.Configuration.Storage;
using Concord.Mvcc;

namespace Concord.Configuration.Rollouts;

/// <summary>Turns a transition into one transaction, whether the controller or a person has made it. Pure.</summary>
internal static class TransitionEncoder
{
    /// <summary>The author of what the controller does.</summary>
    public static Actor Controller { get; } = new("", "concord");

    /// <param name="state">The state that the transition was made from.</param>
    public static Update<Rollout> Encode(ConfigState state, Transition transition, Actor actor, DateTimeOffset time)
    {
        var next = transition.Next;
        var key = RolloutKeys.Record(next.Release);
        List<Comparison> comparisons = [Unchanged.Key(key, state.Store.Get(key.Span)!.ModRevision)];
        List<Operation> writes = [];
        if (transition.Canaries is { } canaries)
        {
            writes.Add(new PutOperation(RolloutKeys.Canaries(next.Release), canaries.Bytes));
            writes.AddRange(RolloutRecords.PutMarkers(next));
        }

        if (next.State == RolloutState.Completed && !state.IsPassed(next.Release))
        {
            comparisons.Add(Unchanged.In(state.Store, RolloutKeys.Passed(next.Release)));
            writes.AddRange(MoveHeads(state, next.Release));
        }
        else if (!next.IsActive)
        {
            var isAborted = next.State == RolloutState.Aborted;
            var end = isAborted ? Revert(state, next, actor, time) : Complete(state, next, time);
            var release = ReleaseEncoder.Encode(end);
            comparisons.AddRange(release.Comparisons);
            writes.AddRange(release.Success);
            next = isAborted ? next with { RevertedBy = end.Number } : next with { CompletedBy = end.Number };
        }

        if (!next.IsActive)
        {
            // Only the restarts after an abort still count canaries.
            var retired = next is { State: RolloutState.Aborted, Plan.Restarts: true } ? next.Retired : null;
            next = next with { EndedUnixMs = time.ToUnixTimeMilliseconds(), Departures = null, Retired = retired };
            writes.AddRange(Unstage(next));
        }

        writes.Add(RolloutRecords.Put(next));
        var news = RolloutEvent.Between(state.Rollout(next.Release)!, next);
        if (news?.Type is not null)
        {
            writes.AddRange(ReleaseEvents.Enqueue(state, [.. next.ConfigPaths()], news.ToWebhooks(next, actor, time)));
        }

        return new(next, new(comparisons, writes, []), ConfigRights.ToPublish(next.ConfigPaths()))
        {
            Audit = news?.ToAudit(next, actor),

            // A full store must not leave the canaries with a bad release.
            Quota = QuotaRule.Overdraft,
        };
    }

    /// <summary>Ends the <see cref="RestartRecovery"/> of an aborted rollout.</summary>
    public static Update<bool> Recovered(long release) =>
        new(true, new([], [new DeleteOperation(KeyRange.Single(RolloutKeys.Canaries(release)))], []), [])
        {
            Quota = QuotaRule.Overdraft,
        };

    private static IEnumerable<Operation> MoveHeads(ConfigState state, long release) =>
        state
            .Release(release)!
            .Value.Record.Items.Select(item => new PutOperation(
                ConfigKeys.Head(item.ConfigPath),
                Records.Encode(new ConfigHead(release, item.Format, item.Removed))
            ));

    /// <summary>
    /// Heads cannot move back behind the releases that have passed a rollout. So what its canaries have becomes a
    /// release of its own.
    /// </summary>
    public static ChangeContext Complete(ConfigState state, Rollout rollout, DateTimeOffset time)
    {
        var started = state.Release(rollout.Release)?.Record;
        var writers = started?.Items.ToDictionary(static item => item.Path, static item => item.DraftedBy);
        var documents =
            from path in rollout.ConfigPaths()
            let previous = state.Head(path)?.Release ?? 0
            let staged = state.StagedDocument(path, rollout.Release)
            select new DocumentChange(path, previous, state.PublishedDocument(path), staged)
            {
                RestoredFrom =
                    staged is null || previous > rollout.Release ? null : state.Origin(path, rollout.Release),
                DraftedBy = writers?.GetValueOrDefault(path.Text),
            };
        var change = new ChangeSet(new("", rollout.Author), ChangeKind.Publish, [.. documents]);
        return new(state, change, new(rollout.Author, $"Complete rollout {rollout.Release}: {rollout.Message}"), time)
        {
            Clearance = started?.Clearance,
        };
    }

    /// <summary>
    /// An abort is a release of the stable documents. Clients and agents never go back to an older revision, and the
    /// history reads like a publish and its rollback.
    /// </summary>
    private static ChangeContext Revert(ConfigState state, Rollout rollout, Actor actor, DateTimeOffset time)
    {
        var documents =
            from path in rollout.ConfigPaths()
            let head = state.Head(path)
            let stable = head is null ? null : state.Document(head)
            let previous = Math.Max(rollout.Release, head?.Release ?? 0)
            select new DocumentChange(path, previous, state.Document(path, previous), stable)
            {
                RestoredFrom = stable is null ? null : state.Origin(path, head!.Release),
            };
        var change = new ChangeSet(actor, ChangeKind.Rollback, [.. documents])
        {
            RollbackTo = rollout.ConfigPaths().Max(path => state.Head(path)?.Release ?? 0),
            Aborts = rollout.Release,
        };
        return new(state, change, new(actor.Author, $"Abort rollout {rollout.Release}"), time);
    }

    private static IEnumerable<Operation> Unstage(Rollout rollout) =>
        rollout
            .Scopes()
            .Select(RolloutKeys.Marker)
            .Append(RolloutKeys.Active(rollout.Release))
            .Concat(
                rollout is { State: RolloutState.Aborted, Plan.Restarts: true }
                    ? []
                    : [RolloutKeys.Canaries(rollout.Release)]
            )
            .Select(static key => KeyRange.Single(key))
            .Append(RolloutKeys.AllRebased(rollout.Release))
            .Select(static keys => new DeleteOperation(keys));
}
