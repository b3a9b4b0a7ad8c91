using Concord.Mvcc;
using Concord.Raft;
using Concord.Replica.Peers;
using Concord.Store;

namespace Concord.Replica;

/// <summary>
/// The state of this member differs from the majority's. The cause is damaged memory, a bug, or data that was changed
/// by hand. The member must stop, because its answers would be wrong.
/// </summary>
public sealed class StateDivergedException(string message) : Exception(message);

/// <summary>
/// Compares the states of the members from time to time. The leader starts a round: it sends all members the hash of
/// its newest revision. Each member sends all others its own hash of that revision. A member whose hash differs from
/// the majority's stops.
/// </summary>
/// <remarks>
/// The hash covers all versions of keys up to the revision, except those that a compaction has removed. It does not
/// depend on how many old versions have been trimmed yet. Users and roles have no history, so the hash covers their
/// present state. A member can therefore compute the hash later than the others. If a compaction or a change of users
/// happened meanwhile, it skips the round. Hashing reads all data, on a dedicated thread with low priority. A lock
/// guards the state of the round.
/// </remarks>
/// <param name="runOnThread">See <see cref="ReplicaSteps.RunOnThread"/>.</param>
internal sealed class StateCheck(
    ReplicaSharedState shared,
    IPeerNetwork network,
    MemberId self,
    ReplicaLog events,
    Action<Action>? runOnThread = null
)
{
    private const int MessageBytes = 64;

    private readonly DedicatedThread _thread = new("concord hash", ThreadPriority.Lowest, runOnThread);
    private readonly Lock _lock = new();
    private readonly Dictionary<MemberId, uint> _hashes = [];
    private (long Revision, long Compacted, long AuthChanges) _round;
    private bool _isHashing;
    private bool _isHashed;

    /// <summary>
    /// Starts a round with the present state. Only the leader calls it. It does nothing while a hash is being computed.
    /// </summary>
    public void Begin(KeySpaceView view, LogIndex applied)
    {
        lock (_lock)
        {
            if (_isHashing || (view.Revision == _round.Revision && view.Auth.Changes == _round.AuthChanges))
            {
                return;
            }

            StartRound((view.Revision, view.CompactedRevision, view.Auth.Changes));
        }

        Hash(view, applied);
    }

    /// <summary>Takes the hash of another member.</summary>
    public void Receive(PeerMessage.StateHash told)
    {
        lock (_lock)
        {
            var round = (told.Revision, told.Compacted, told.AuthChanges);
            if (round != _round)
            {
                if (told.Revision < _round.Revision)
                {
                    return;
                }

                StartRound(round);
            }

            _hashes[told.From] = told.Hash;
        }

        CompareHashes();
    }

    /// <summary>Called after each turn. Starts to hash if the state has reached the round's revision.</summary>
    public void HashIfReached(KeySpaceView view, LogIndex applied)
    {
        if (Volatile.Read(ref _isHashed) || _round.Revision == 0)
        {
            return;
        }

        lock (_lock)
        {
            if (
                _isHashed
                || _isHashing
                || view.Revision < _round.Revision
                || view.CompactedRevision != _round.Compacted
                || view.Auth.Changes != _round.AuthChanges
            )
            {
                return;
            }
        }

        Hash(view, applied);
    }

    /// <summary>Stops without waiting for a hash that is being computed. Call nothing else afterwards.</summary>
    public void Stop() => _thread.Stop(waits: false);

    private void StartRound((long Revision, long Compacted, long AuthChanges) round)
    {
        _round = round;
        _isHashed = false;
        _hashes.Clear();
    }

    private void Hash(KeySpaceView view, LogIndex applied)
    {
        (long Revision, long Compacted, long AuthChanges) round;
        lock (_lock)
        {
            _isHashing = true;
            round = _round;
        }

        _thread.Do(() => HashNow(view, applied, round));
    }

    private static uint? HashOf(KeySpaceView view, long revision)
    {
        try
        {
            return view.HashState(revision, out var hash) == StoreError.None ? hash : null;
        }
        catch (StoreException)
        {
            // Spilled history cannot be read. Either its file has stopped the replica, or the state was replaced.
            return null;
        }
    }

    private void HashNow(KeySpaceView view, LogIndex applied, (long Revision, long Compacted, long AuthChanges) round)
    {
        var found = HashOf(view, round.Revision);
        var hash = found ?? 0;
        lock (_lock)
        {
            _isHashing = false;
            if (round != _round)
            {
                return;
            }

            // If the view's history was trimmed meanwhile, there is no hash, and this member skips the round.
            _isHashed = true;
            if (found is null)
            {
                return;
            }

            _hashes[self] = hash;
        }

        foreach (var member in Members())
        {
            if (member != self)
            {
                network.Send(
                    member,
                    new PeerMessage.StateHash(applied, round.Revision, round.Compacted, round.AuthChanges, hash),
                    MessageBytes
                );
            }
        }

        network.Flush();
        CompareHashes();
    }

    private IEnumerable<MemberId> Members() => shared.Facts.Membership.Voters.Union(shared.Facts.Membership.Learners);

    private void CompareHashes()
    {
        var membership = shared.Facts.Membership;
        var voters = membership.IsDecidedByStores ? membership.Learners : membership.Voters;
        string? verdict = null;
        lock (_lock)
        {
            if (!_hashes.TryGetValue(self, out var mine))
            {
                return;
            }

            var most = _hashes
                .Where(pair => voters.Contains(pair.Key))
                .GroupBy(pair => pair.Value)
                .MaxBy(group => group.Count());
            if (most is not null && most.Count() > voters.Count / 2 && most.Key != mine)
            {
                verdict =
                    $"the state of this member differs from the majority's at revision "
                    + $"{_round.Revision} (hash {mine:x8}, the majority's is {most.Key:x8})";
            }
            else if (_hashes.Values.Distinct().Count() > 1)
            {
                events.StatesDiffer(
                    _round.Revision,
                    string.Join(", ", _hashes.OrderBy(pair => pair.Key).Select(pair => $"{pair.Key}: {pair.Value:x8}"))
                );
            }
        }

        if (verdict is not null)
        {
            shared.Fail(
                new StateDivergedException(
                    verdict
                        + ". It stops serving so that clients get no wrong answers. "
                        + "Remove the member, empty its data directory and add it as a new one."
                )
            );
        }
    }
}
