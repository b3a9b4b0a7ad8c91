namespace Concord.Cli.Kubernetes;

/// <summary>
/// Decides which settings one workload should have, and whether they work. It is a pure state machine. A successor
/// starts its timers again, which can only delay a verdict.
/// </summary>
/// <param name="startTime">How long all pods must stay ready. Without a probe, a pod is ready until it fails.</param>
internal sealed class WorkloadController(TimeSpan startTime)
{
    private static readonly TimeSpan FirstPause = TimeSpan.FromSeconds(30);

    private SyncState _newest = new();
    private (TimeSpan At, TimeSpan Pause, bool HasBegun)? _fallbackRetry;
    private (int Ready, TimeSpan At)? _progress;
    private TimeSpan? _readySince;
    private TimeSpan? _everywhereSince;
    private Dictionary<string, TimeSpan>? _blockingSince;

    /// <summary>
    /// A StatefulSet does not replace a pod that is not ready, even if its template is repaired. A pod with proven
    /// settings may only be starting, so it is spared for half the deadline unless it crashes.
    /// </summary>
    public List<Pod> StuckPods(Workload workload, IEnumerable<Pod> owned, TimeSpan now)
    {
        var blocking =
            workload.Kind == WorkloadKind.StatefulSet
            && workload is { Rolls: true, IsObserved: true, Reference: { } wanted }
                ? owned.Where(pod => !pod.IsReady && pod.Secret != wanted.Secret).ToList()
                : [];
        _blockingSince = blocking.ToDictionary(
            static pod => pod.Uid,
            pod => _blockingSince?.GetValueOrDefault(pod.Uid, now) ?? now
        );
        return blocking.FindAll(pod =>
            pod.Crashes
            || pod.Secret != workload.State.Good?.Secret
            || now - _blockingSince[pod.Uid] >= workload.Options!.Deadline / 2
        );
    }

    /// <summary>Call it when a state is written, because an undo may replace it before the next step.</summary>
    public void Remember(SyncState state) => _newest = state;

    public void ResetTimers() => (_progress, _readySince, _everywhereSince, _blockingSince) = (null, null, null, null);

    /// <param name="offered">Null while Concord gives nothing. A release under way is still judged.</param>
    /// <param name="pods">By their Secret.</param>
    /// <param name="exists">Whether a Secret exists.</param>
    /// <param name="now">A monotonic clock.</param>
    /// <param name="isSuperseded">Concord has other settings, but they have no Secret.</param>
    public SyncState Next(
        Workload workload,
        Candidate? offered,
        ILookup<string, Pod> pods,
        Func<string, bool> exists,
        TimeSpan now,
        bool isSuperseded = false
    )
    {
        var before = Recall(workload);
        var state = Adopt(before, workload, offered);
        state = Retry(state, workload, pods, now, canReturn: offered is not null);
        state = Withdraw(before, Decide(state, workload, offered, pods, exists, now, isSuperseded), workload, exists);
        return state == workload.State ? state : state with { Serial = before.Serial + 1 };
    }

    private static SyncState Adopt(SyncState state, Workload workload, Candidate? offered)
    {
        if (offered is not null && offered != state.Wanted)
        {
            var isSame = offered.Reference == state.Wanted?.Reference;
            var retry = state.Wanted?.Retry ?? 0;
            var isRejected = isSame && offered.Release == state.Wanted!.Release && offered.Retry <= retry;
            var workedBefore = state.Wanted is null && workload is { Rolls: true, IsRolledOut: true };
            state = state with
            {
                Wanted = offered with { Retry = Math.Max(retry, offered.Retry) },
                IsApplied = isSame && state.IsApplied,
                Rejection = isRejected ? state.Rejection : null,
                Good = workedBefore && workload.Reference != offered.Reference ? workload.Reference : state.Good,
            };
        }

        // With a fixed Secret, a template without release references does not mean that the pods have no settings.
        return state.Good == SecretReference.None && workload.Options!.Secret is not null
            ? state with
            {
                Good = null,
            }
            : state;
    }

    /// <summary>Notes the settings that the workload leaves although they never became its stable ones.</summary>
    private static SyncState Withdraw(SyncState before, SyncState state, Workload workload, Func<string, bool> exists)
    {
        var wasOnTrial =
            before.Wanted is { } tried && (tried.IsStaged || workload.Rolls) && tried.Reference != before.Good;
        var names = before
            .WithdrawnSecrets()
            .Union(wasOnTrial ? new[] { before.Wanted!.Reference.Secret } : [])
            .Where(name => name != state.Target?.Secret && name != state.Good?.Secret && exists(name));
        return state with { Withdrawn = string.Join(' ', names) is [_, ..] list ? list : null };
    }

    private static Rejection RejectionOf(Workload workload, string reason) =>
        new(reason, workload.Images, workload.RestartedAt);

    /// <summary>An undo of a Deployment restores its old annotations too. That is no retry.</summary>
    private SyncState Recall(Workload workload)
    {
        var isUndone = workload.State.Serial < _newest.Serial;
        _newest = isUndone ? _newest : workload.State;
        return _newest.Rejection is { } rejection && (isUndone || rejection.RestartedAt is null)
            ? _newest with
            {
                Rejection = isUndone
                    ? RejectionOf(workload, rejection.Reason)
                    : rejection with
                    {
                        RestartedAt = workload.RestartedAt,
                    },
            }
            : _newest;
    }

    /// <summary>Drops a rejection after a new image, after a restart, and when the earlier settings fail too.</summary>
    /// <param name="canReturn">The Secret of the rejected settings can be made again.</param>
    private SyncState Retry(SyncState state, Workload workload, ILookup<string, Pod> pods, TimeSpan now, bool canReturn)
    {
        // The pause counts from the end of an attempt.
        _fallbackRetry = state.IsApplied ? null : _fallbackRetry;
        if (workload.Reference == state.Wanted?.Reference && _fallbackRetry is { } last)
        {
            _fallbackRetry = (now, last.Pause, true);
        }

        if (state is not { Rejection: { } rejection, Wanted: { } wanted } || !canReturn)
        {
            return state;
        }

        var isRestarted = workload.RestartedAt != "" && workload.RestartedAt != rejection.RestartedAt;
        if (rejection.Images != workload.Images || isRestarted)
        {
            return state with { Rejection = null };
        }

        var fallbackFails =
            state.Good is { } good
            && !wanted.IsStaged
            && !pods[wanted.Reference.Secret].Any()
            && pods[good.Secret].Any(static pod => pod.Crashes);
        if (!fallbackFails || (_fallbackRetry is { HasBegun: true } earlier && now < earlier.At + earlier.Pause))
        {
            return state;
        }

        // Both may fail for a long time, as while a database is down.
        if (_fallbackRetry is not { HasBegun: false })
        {
            var pause = _fallbackRetry?.Pause * 2 ?? FirstPause;
            _fallbackRetry = (now, pause < workload.Options!.Deadline ? pause : workload.Options.Deadline, false);
        }

        return state with
        {
            Rejection = null,
        };
    }

    private SyncState Decide(
        SyncState state,
        Workload workload,
        Candidate? offered,
        ILookup<string, Pod> pods,
        Func<string, bool> exists,
        TimeSpan now,
        bool isSuperseded
    )
    {
        if (state.Good is { Secret: [_, ..] good } && good != offered?.Reference.Secret && !exists(good))
        {
            state = state with { Good = null };
        }

        if (isSuperseded && state is { Wanted.IsStaged: true, Good: not null } && state.Target != state.Good)
        {
            state = state with
            {
                IsApplied = false,
                Rejection = RejectionOf(workload, "Other settings have replaced it."),
            };
        }

        if (state.Wanted is not { } wanted || !workload.Rolls || workload.Reference != wanted.Reference)
        {
            // After an undo or an apply, new pods may start with other settings.
            ResetTimers();
            return workload.Rolls ? state with { IsApplied = false } : state;
        }

        // After its rollout, a release is no longer blamed for a crash.
        if (state.Target == wanted.Reference && (!state.IsApplied || wanted.IsStaged))
        {
            state = Judge(state, workload, pods, now);
        }

        return state.IsApplied && !wanted.IsStaged ? state with { Good = wanted.Reference } : state;
    }

    private SyncState Judge(SyncState state, Workload workload, ILookup<string, Pod> all, TimeSpan now)
    {
        var pods = all[state.Wanted!.Reference.Secret].ToList();
        var ready = pods.Count(static pod => pod.IsReady);
        _progress = _progress is { } before && ready <= before.Ready ? before : (ready, now);
        _readySince = workload.IsRolledOut && ready >= workload.Replicas ? _readySince ?? now : null;
        if (pods.Find(static pod => pod.Crashes) is { } crashing)
        {
            return Reject($"The pod {crashing.Name} crashes: {crashing.Reason}.");
        }

        if (state.IsApplied || now - _readySince >= startTime)
        {
            ResetTimers();
            return state with { IsApplied = true, Rejection = null };
        }

        // A full cluster, a quota or a dead node must not undo a stable release: the earlier settings may have a
        // revoked password. A pod that never ends is not listed, and its successor is missing.
        var late = pods.Where(static pod => !pod.IsReady).MinBy(static pod => pod.LacksNode);
        var running = all.Sum(static some => some.Count(static pod => !pod.LacksNode));
        var waits = !state.Wanted.IsStaged && (late?.LacksNode ?? (workload.LacksRoom || running < workload.Replicas));
        var deadline = workload.Options!.Deadline;
        _everywhereSince = waits && ready > 0 && ready == running ? _everywhereSince ?? now : null;
        if (waits)
        {
            // It is not applied yet. But once it has proven itself on all working nodes, no later crash takes it back.
            _progress = (_progress.Value.Ready, now);
            return now - _everywhereSince >= deadline ? state with { Good = state.Wanted.Reference } : state;
        }

        if (_readySince is not null || now - _progress.Value.At < deadline)
        {
            return state;
        }

        var cause = late is not null
            ? $"The pod {late.Name} is not ready: {late.Reason}."
            : $"{ready} of {workload.Replicas} pods have the settings; see the events of the namespace.";
        return Reject($"No progress for {(long)deadline.TotalSeconds} s. {cause}");

        SyncState Reject(string reason) =>
            state with
            {
                IsApplied = false,
                Rejection = state.Rejection ?? RejectionOf(workload, reason),
            };
    }
}
