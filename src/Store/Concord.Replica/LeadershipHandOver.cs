using Concord.Node;
using Concord.Raft;
using Concord.Store;

namespace Concord.Replica;

/// <summary>A transfer of leadership that a caller waits for. Only the replica's turns use this class.</summary>
internal sealed class LeadershipHandOver(NodeCore node)
{
    private TaskCompletionSource<TransferResult?>? _waiting;
    private MemberId _target;
    private bool _isAnyRight;

    /// <param name="target">
    /// The new leader. None selects the best successor, and then any new leader counts as success.
    /// </param>
    /// <param name="done">Gets <see cref="TransferResult.Started"/> when the target leads, null if it did not take over
    /// in time, and otherwise the reason for the refusal.</param>
    public void Start(MemberId target, TaskCompletionSource<TransferResult?> done)
    {
        _waiting?.TrySetResult(null);
        _waiting = null;
        _isAnyRight = target.IsNone;
        _target = target.IsNone ? node.BestSuccessor : target;
        var result =
            node.Role != RaftRole.Leader ? TransferResult.NotLeader
            : _target.IsNone ? TransferResult.NotAVoter
            : node.TransferLeadership(_target);
        if (result == TransferResult.Started)
        {
            _waiting = done;
        }
        else
        {
            done.TrySetResult(result);
        }
    }

    /// <summary>Checks, after each turn, whether the transfer has ended.</summary>
    public void CheckProgress()
    {
        if (_waiting is null)
        {
            return;
        }

        if (!node.Leader.IsNone && node.Leader != node.Id)
        {
            Finish(_isAnyRight || node.Leader == _target ? TransferResult.Started : null);
        }
        else if (node.Role == RaftRole.Leader && node.TransferTarget != _target)
        {
            Finish(null);
        }
    }

    /// <summary>There are no more turns, so the outcome will stay unknown.</summary>
    public void End()
    {
        _waiting?.TrySetException(StoreFailures.Stopped());
        _waiting = null;
    }

    private void Finish(TransferResult? result)
    {
        _waiting?.TrySetResult(result);
        _waiting = null;
    }
}
