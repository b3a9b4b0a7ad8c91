using Concord.Node;
using Concord.Raft;
using Concord.Replica.Peers;
using Concord.Store;

namespace Concord.Replica;

/// <summary>
/// Passes calls to the leader: to this replica's node, or to another member over the peer connection. During an
/// election, the calls wait here. If it takes too long, they are refused. Only the replica's turns use this class.
/// </summary>
/// <remarks>
/// No command is applied twice. A command is sent to a leader once. It is sent again only if it is certain that it will
/// never be applied: it was not sent, the leader refused it, or another leader's entry was applied at its index. Reads
/// and renewals of leases are repeated, because that does no harm. If the leader's reply is lost, the call fails with
/// an unknown outcome.
/// </remarks>
internal sealed class LeaderCalls
{
    /// <summary>Commands for the leader share a message up to this size, as entries do.</summary>
    private const int BatchBytesMax = 1 << 20;

    private const int LeaseCallBytes = 32;

    private readonly NodeCore _node;
    private readonly ReplicaCalls _calls;
    private readonly IPeerNetwork? _network;
    private readonly UnappliedCommands _unapplied;

    /// <summary>Calls that were sent to a leader and are not answered yet.</summary>
    private readonly Dictionary<long, MemberId> _sent = [];

    /// <summary>
    /// Members that are shutting down. This replica has sent them a LeavingAck message, so it sends them no more calls.
    /// </summary>
    private readonly HashSet<MemberId> _leaving = [];

    private readonly List<long> _numbers = [];
    private readonly List<ReadOnlyMemory<byte>> _commands = [];
    private readonly int _patienceTicks;
    private int _commandBytes;
    private Queue<long> _postponed = new();

    /// <summary>
    /// Ticks until this replica stops waiting for the replies of former leaders; 0 if it waits for none.
    /// </summary>
    private int _ticksToSilence;

    /// <summary>
    /// A call that has timed out without a reply of the present leader. Further commands wait, because they would pile
    /// up on the way without counting for the quota.
    /// </summary>
    private (MemberId Leader, long Number)? _unanswered;
    private int _ticksToCheck;
    private long _ticksWithoutLeader;

    /// <param name="patienceTicks">How long to wait for the replies of a former leader. After a transfer of leadership
    /// it is alive and replies. If it is dead, its connection ends sooner. So this limit is for a former leader that is
    /// frozen or cut off.</param>
    /// <param name="bytesMax">The limit of <see cref="UnappliedCommands"/>.</param>
    public LeaderCalls(NodeCore node, ReplicaCalls calls, IPeerNetwork? network, int patienceTicks, long bytesMax)
    {
        _unapplied = new(node, bytesMax);
        _patienceTicks = patienceTicks;
        _node = node;
        _calls = calls;
        _network = network;
    }

    /// <inheritdoc cref="ReplicaOptions.ElectionWait"/>
    public int ElectionWaitTicks { get; init; } = int.MaxValue;

    /// <summary>How many calls wait for a leader.</summary>
    public int Postponed => _postponed.Count;

    /// <summary>The leader, if it is another member; otherwise none.</summary>
    private MemberId OtherLeader => _node.Leader == _node.Id ? MemberId.None : _node.Leader;

    public void Begin(long number, ReplicaRequest request)
    {
        if (_node.Role == RaftRole.Leader)
        {
            // During a transfer of leadership the node refuses commands, which then wait here. Renewals must not wait,
            // because the leases are still counted down.
            ExecuteHere(number, request);
        }
        else if (OtherLeader.IsNone || !TryForward(OtherLeader, number, request))
        {
            _postponed.Enqueue(number);
        }
    }

    /// <summary>Tries a call again later. It must be certain that the call was not executed.</summary>
    public void Postpone(long number) => _postponed.Enqueue(number);

    /// <summary>Tries all calls again that wait for a leader.</summary>
    public void Retry()
    {
        if (_postponed.Count == 0 || _node.Leader.IsNone)
        {
            return;
        }

        var waiting = _postponed;
        _postponed = new();
        foreach (var number in waiting)
        {
            if (_calls.Find(number) is { } request)
            {
                Begin(number, request);
            }
        }
    }

    /// <summary>Sends the commands that were collected for the leader in this turn.</summary>
    public void Flush()
    {
        if (_numbers.Count == 0)
        {
            return;
        }

        long[] numbers = [.. _numbers];
        var leader = _sent[numbers[0]];
        if (!_network!.Send(leader, new PeerMessage.Propose(numbers, [.. _commands]), _commandBytes))
        {
            PostponeUnsent(numbers);
        }

        ClearCollected();
    }

    /// <summary>The leader's reply about commands.</summary>
    public void Receive(PeerMessage.Proposed reply)
    {
        for (var i = 0; i < reply.Numbers.Count; i++)
        {
            var number = reply.Numbers[i];
            if (!_sent.Remove(number) || _calls.Find(number) is not { } request)
            {
                _unanswered = _unanswered?.Number == number ? null : _unanswered;
                if (reply.Outcome == RequestOutcome.Done)
                {
                    _unapplied.AddLate(reply.First + i, reply.Term);
                }

                continue;
            }

            if (reply.Outcome == RequestOutcome.Done)
            {
                _unapplied.Add(reply.First + i, reply.Term, request.Bytes);
                _node.Await(new(number), reply.First + i, reply.Term);
            }
            else
            {
                Refused(number, reply.Outcome);
            }
        }
    }

    public void Receive(PeerMessage.LeaseReply reply)
    {
        if (_unanswered?.Number == reply.Number)
        {
            _unanswered = null;
            Retry();
        }

        if (!_sent.Remove(reply.Number))
        {
            return;
        }

        if (reply.Outcome == RequestOutcome.Done)
        {
            _calls.Finish(reply.Number, reply.Seconds);
        }
        else
        {
            Refused(reply.Number, reply.Outcome);
        }
    }

    public void Receive(PeerMessage.ChangeReply reply)
    {
        if (_sent.Remove(reply.Number))
        {
            Settle(reply.Number, reply.Outcome, reply.Reason);
        }
    }

    /// <summary>
    /// Answers the caller of a membership change. The outcome comes from this member or from the leader.
    /// </summary>
    public void Settle(long number, RequestOutcome outcome, string? reason)
    {
        switch (outcome)
        {
            case RequestOutcome.Done:
                _calls.Finish(number, true);
                break;
            case RequestOutcome.InvalidChange:
                _calls.Fail(number, new(StoreFailure.InvalidChange, reason ?? "the change is not possible"));
                break;
            default:
                Refused(number, outcome);
                break;
        }
    }

    /// <summary>Handles a call that was refused, here or at the leader.</summary>
    public void Refused(long number, RequestOutcome outcome)
    {
        if (outcome is RequestOutcome.NotLeader or RequestOutcome.Superseded or RequestOutcome.ChangePending)
        {
            Postpone(number);
        }
        else
        {
            _calls.Fail(number, OutcomeFailures.Of(outcome));
        }
    }

    /// <summary>
    /// A member is shutting down. It still answers the calls that it was sent. The LeavingAck message tells it that no
    /// more will come.
    /// </summary>
    public void Leaves(MemberId member)
    {
        const int LeavingAckBytes = 16;
        Flush();
        _leaving.Add(member);
        _network!.Send(member, new PeerMessage.LeavingAck(), LeavingAckBytes);
    }

    /// <summary>A member has connected, perhaps again. It may complete a majority, so calls wait again.</summary>
    public void Connected(MemberId member)
    {
        _ticksWithoutLeader = 0;
        _leaving.Remove(member);
        _ticksToCheck = 0;
        Retry();
    }

    /// <summary>
    /// The connection to a member has ended. Calls that it has not answered may or may not have arrived.
    /// </summary>
    public void ConnectionLost(MemberId member)
    {
        if (_leaving.Contains(member))
        {
            // Its answers come over another connection, so some may still be in flight.
            _ticksToSilence = _patienceTicks;
            return;
        }

        PostponeCollected();
        foreach (var (number, _) in _sent.Where(pair => pair.Value == member).ToArray())
        {
            EndWithoutAnswer(number, StoreFailures.ConnectionLost());
        }
    }

    /// <summary>
    /// Leader or role has changed. Calls that wait are tried at once. The former leader may still reply, because its
    /// replies can arrive after its successor's messages.
    /// </summary>
    public void LeaderChanged()
    {
        if (!_node.Leader.IsNone)
        {
            Flush();
            _unanswered = _unanswered?.Leader == _node.Leader ? _unanswered : null;
            _ticksToSilence = _patienceTicks;
            Retry();
        }
    }

    /// <summary>
    /// Runs once per tick. It forgets calls that have timed out. If a former leader does not reply, it tells the
    /// callers that the outcome is unknown.
    /// </summary>
    public void Tick()
    {
        if (_ticksToSilence > 0 && --_ticksToSilence == 0)
        {
            if (_numbers.Count > 0 && _sent[_numbers[0]] != _node.Leader)
            {
                // The leader was lost in this turn, so these commands were not sent.
                PostponeCollected();
            }

            foreach (
                var (number, _) in _sent
                    .Where(pair => pair.Value != _node.Leader || _leaving.Contains(pair.Value))
                    .ToArray()
            )
            {
                EndWithoutAnswer(number, StoreFailures.LeaderFailed());
            }
        }

        RefuseIfCutOff();
        while (_postponed.TryPeek(out var oldest) && _calls.Find(oldest) is null)
        {
            _postponed.Dequeue();
        }

        if (--_ticksToCheck <= 0 || _sent.Count > _calls.Count)
        {
            _ticksToCheck = _patienceTicks;
            ForgetTimedOut();
        }
    }

    /// <summary>
    /// A postponed call was certainly not executed, so its caller may repeat it at another member. Only ticks refuse,
    /// so a caller that retries without a pause cannot keep the replica busy.
    /// </summary>
    private void RefuseIfCutOff()
    {
        _ticksWithoutLeader = _node.Leader.IsNone ? _ticksWithoutLeader + 1 : 0;
        while (_ticksWithoutLeader > ElectionWaitTicks && _postponed.TryDequeue(out var number))
        {
            _calls.Fail(number, StoreFailures.CutOff());
        }
    }

    private void ForgetTimedOut()
    {
        foreach (var (number, leader) in _sent.Where(pair => _calls.Find(pair.Key) is null).ToArray())
        {
            _sent.Remove(number);
            if (leader == _node.Leader)
            {
                _unanswered ??= (leader, number);
            }
        }

        if (_unanswered is { } call)
        {
            // The reply may be lost. The leader answers this harmless question after all earlier commands.
            _network!.Send(call.Leader, new PeerMessage.LeaseCall(call.Number, default, Renew: false), LeaseCallBytes);
        }
    }

    /// <summary>
    /// The answer will not come. Calls that may be repeated are tried again. For the others, the outcome is unknown.
    /// </summary>
    private void EndWithoutAnswer(long number, StoreException failure)
    {
        _sent.Remove(number);
        if (_calls.Find(number) is not { } request)
        {
            return;
        }

        if (request.Kind is RequestKind.KeepAlive or RequestKind.TimeToLive)
        {
            Postpone(number);
        }
        else
        {
            _calls.Fail(number, failure);
        }
    }

    private void ExecuteHere(long number, ReplicaRequest request)
    {
        var token = new RequestToken(number);
        switch (request.Kind)
        {
            case RequestKind.Propose when _unapplied.IsOverloaded(request):
                // Raft limits only the bytes of the entries, and not what they will store.
                Refused(number, RequestOutcome.Overloaded);
                break;
            case RequestKind.Propose:
                var before = _node.LastIndex;
                _node.Propose(token, request.Command);
                if (_node.LastIndex > before)
                {
                    _unapplied.Add(_node.LastIndex, _node.Term, request.Bytes);
                }

                break;
            case RequestKind.KeepAlive:
                _node.KeepAlive(token, request.Lease);
                break;
            case RequestKind.TimeToLive:
                _node.TimeToLive(token, request.Lease);
                break;
            case RequestKind.Read:
                _node.Read(token);
                break;
            case RequestKind.Change:
                var change = request.Change!;
                _node.ProposeMembership(token, change.Changes, change.Mode, change.News);
                break;
        }
    }

    /// <summary>
    /// Sends the call to the leader, or collects it for <see cref="Flush"/>. False if that was not possible.
    /// </summary>
    private bool TryForward(MemberId leader, long number, ReplicaRequest request)
    {
        if (_leaving.Contains(leader))
        {
            return false;
        }

        switch (request.Kind)
        {
            case RequestKind.Propose:
                return _unanswered?.Leader != leader
                    && !_unapplied.IsFull
                    && TryCollect(leader, number, request.Command);
            case RequestKind.KeepAlive or RequestKind.TimeToLive:
                return TrySend(
                    leader,
                    number,
                    new PeerMessage.LeaseCall(number, request.Lease, request.Kind == RequestKind.KeepAlive),
                    LeaseCallBytes
                );
            case RequestKind.Read:
                _node.Read(new(number));
                return true;
            default:
                const int ChangeBytes = 4096;
                var change = request.Change!;
                var news = new PeerMessage.Change(number, change.Changes, change.Mode, change.News);
                return TrySend(leader, number, news, ChangeBytes);
        }
    }

    private bool TrySend(MemberId leader, long number, PeerMessage message, int bytes)
    {
        if (_network is null || !_network.Send(leader, message, bytes))
        {
            return false;
        }

        _sent.Add(number, leader);
        return true;
    }

    private bool TryCollect(MemberId leader, long number, ReadOnlyMemory<byte> command)
    {
        if (_network is null || !_network.IsConnected(leader))
        {
            return false;
        }

        if (_numbers.Count > 0 && (_commandBytes + command.Length > BatchBytesMax || _sent[_numbers[0]] != leader))
        {
            Flush();
        }

        _sent.Add(number, leader);
        _numbers.Add(number);
        _commands.Add(command);
        _commandBytes += command.Length + sizeof(long) + sizeof(int);
        return true;
    }

    /// <summary>
    /// Commands that were only collected were certainly not sent. They wait for a leader and a connection again.
    /// </summary>
    private void PostponeCollected()
    {
        PostponeUnsent([.. _numbers]);
        ClearCollected();
    }

    private void ClearCollected()
    {
        _numbers.Clear();
        _commands.Clear();
        _commandBytes = 0;
    }

    private void PostponeUnsent(long[] numbers)
    {
        foreach (var number in numbers)
        {
            _sent.Remove(number);
            Postpone(number);
        }
    }
}
