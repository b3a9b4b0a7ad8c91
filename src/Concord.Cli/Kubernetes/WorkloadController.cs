namespace Concord.Cli.Kubernetes;

/// <summary>
/// Decides which settings one workload should have, and whether they work. It is a pure state machine. A successor
/// starts its timers again, which can only delay a verdict.
/// </summary>
/// <param name="startTime">How long all pods must stay ready. Without a probe, a pod is ready until it fails.</param>
internal sealed class WorkloadController(TimeSpan startTime)
{
    private (int Ready, TimeSpan At)? _progress;
    private TimeSpan? _readySince;
    private Dictionary<string, TimeSpan>? _blockingSince;

    /// <summary>
    /// A StatefulSet does not replace a pod that is not ready, even if its template is repaired. A pod with proven
    /// settings may only be starting, so it is spared for half the deadline unless it crashes.
    /// </summary>
    public List<Pod> StuckPods(Workload workload, IEnumerable<Pod> owned, TimeSpan now)
    {
        var blocking = workload is { Kind: Workload.StatefulSet, Rolls: true, IsObserved: true, Reference: { } wanted }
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

    public void ResetTimers() => (_progress, _readySince, _blockingSince) = (null, null, null);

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
        var state = Adopt(workload, offered);
        if (state.Good is { Secret: [_, ..] good } && good != offered?.Reference.Secret && !exists(good))
        {
            state = state with { Good = null };
        }

        if (isSuperseded && state is { Wanted.IsStaged: true, Good: not null } && state.Target != state.Good)
        {
            state = state with
            {
                IsApplied = false,
                Rejection = new("Other settings have replaced it.", workload.Images),
            };
        }

        if (state.Wanted is not { } wanted || !workload.Rolls || workload.Reference != wanted.Reference)
        {
            ResetTimers();
            return state;
        }

        // After its rollout, a release is no longer blamed for a crash.
        if (state.Target == wanted.Reference && (!state.IsApplied || wanted.IsStaged))
        {
            state = Judge(state, workload, [.. pods[wanted.Reference.Secret]], now);
        }

        return state.IsApplied && !wanted.IsStaged ? state with { Good = wanted.Reference } : state;
    }

    private static SyncState Adopt(Workload workload, Candidate? offered)
    {
        var state = workload.State;
        if (state.Rejection?.Images != workload.Images)
        {
            state = state with { Rejection = null };
        }

        if (offered is null || offered == state.Wanted)
        {
            return state;
        }

        var isSame = offered.Reference == state.Wanted?.Reference;
        var workedBefore = state.Wanted is null && workload is { Rolls: true, IsRolledOut: true };
        return new(
            offered,
            isSame && state.IsApplied,
            isSame && offered.Release == state.Wanted!.Release ? state.Rejection : null,
            workedBefore && workload.Reference != offered.Reference ? workload.Reference : state.Good
        );
    }

    private SyncState Judge(SyncState state, Workload workload, List<Pod> pods, TimeSpan now)
    {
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

        // A full cluster must not undo a stable release, because the earlier settings may have a revoked password.
        var late = pods.Where(static pod => !pod.IsReady).MinBy(static pod => pod.IsUnschedulable);
        if (late is { IsUnschedulable: true } && !state.Wanted!.IsStaged)
        {
            _progress = (_progress.Value.Ready, now);
        }

        var deadline = workload.Options!.Deadline;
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
                Rejection = state.Rejection ?? new(reason, workload.Images),
            };
    }
}
