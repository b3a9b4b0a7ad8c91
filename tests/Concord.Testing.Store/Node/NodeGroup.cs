using Concord.Mvcc;
using Concord.Node;
using Concord.Raft;

namespace Concord.Tests.Node;

/// <summary>
/// A cluster of nodes. Writes are durable at once, and messages arrive in order, unless a member is cut off.
/// </summary>
internal sealed class NodeGroup
{
    private readonly SortedDictionary<ulong, Member> _members = [];
    private readonly Func<ulong, NodeOptions> _options;
    private readonly Queue<RaftMessage> _network = new();
    private long _lastToken;

    public NodeGroup(params ulong[] founders)
        : this(founders, _ => new()) { }

    /// <param name="hasStore">A store has the only vote. It agrees to everything.</param>
    public NodeGroup(ulong[] founders, Func<ulong, NodeOptions> options, bool hasStore = false)
    {
        _options = options;
        MemberId[] servers = [.. founders.Select(id => new MemberId(id))];
        var membership = hasStore
            ? Membership.Of(new MemberId(MemberId.FirstStore)) with
            {
                Learners = servers,
            }
            : Membership.Of(servers);
        membership = membership with { Context = Directory(founders).Encode() };
        foreach (var id in founders)
        {
            Add(id, RecoveredState.NewGroup(membership));
        }
    }

    public HashSet<ulong> CutOff { get; } = [];

    /// <summary>Returns true for further messages that are lost.</summary>
    public Func<RaftMessage, bool> Loses { get; set; } = _ => false;

    public NodeCore this[ulong id] => _members[id].Core;

    public static MemberInfo InfoOf(ulong id) => new($"n{id}", [$"http://10.0.0.{id}:2380"], []);

    public Member MemberOf(ulong id) => _members[id];

    public void Join(ulong id) => Add(id, RecoveredState.Joining);

    /// <summary>Restarts a member from its log, with its present options.</summary>
    public void Restart(ulong id)
    {
        _members.Remove(id, out var before);
        Add(id, before!.Recovered);
        _members[id].IsBusy = true;
        Settle();
    }

    /// <summary>Makes one member the leader.</summary>
    public void Elect(ulong id)
    {
        while (_members[id].Core.Role != RaftRole.Leader)
        {
            _members[id].Core.Tick();
            Settle();
        }
    }

    public RequestToken NextToken() => new(++_lastToken);

    public RequestToken Propose(ulong at, Command command)
    {
        var token = NextToken();
        _members[at].Core.Propose(token, NodeDriver.Encode(command));
        return token;
    }

    public MembershipAnswer Change(ulong at, MemberChange[] changes, params (ulong Id, MemberInfo Info)[] info)
    {
        var token = NextToken();
        _members[at]
            .Core.ProposeMembership(
                token,
                changes,
                JointMode.Auto,
                info.ToDictionary(one => new MemberId(one.Id), one => one.Info)
            );
        Settle();
        return Assert.Single(_members[at].Changes, answer => answer.Token == token);
    }

    public void TickAll(int count = 1)
    {
        for (; count > 0; count--)
        {
            foreach (var member in _members.Values)
            {
                member.Core.Tick();
            }

            Settle();
        }
    }

    /// <summary>Performs effects and delivers messages until there are no more.</summary>
    public void Settle()
    {
        do
        {
            foreach (var member in _members.Values)
            {
                member.Perform(_network);
            }

            for (var count = _network.Count; count > 0; count--)
            {
                Deliver(_network.Dequeue());
            }
        } while (_network.Count > 0 || _members.Values.Any(member => member.IsBusy));
    }

    private static MemberDirectory Directory(ulong[] ids) =>
        ids.Aggregate(MemberDirectory.Empty, (directory, id) => directory.With(new MemberId(id), InfoOf(id)));

    private static RaftMessage? Agree(RaftMessage message) =>
        message switch
        {
            RaftMessage.RequestPreVote m => new RaftMessage.RequestPreVoteResponse(m.To, m.From, m.Term, Granted: true),
            RaftMessage.RequestVote m => new RaftMessage.RequestVoteResponse(m.To, m.From, m.Term, Granted: true),
            RaftMessage.Heartbeat m => new RaftMessage.HeartbeatResponse(m.To, m.From, m.Term, m.ReadRound),
            RaftMessage.AppendEntries m => new RaftMessage.AppendEntriesResponse(
                m.To,
                m.From,
                m.Term,
                Accepted: true,
                m.PreviousIndex + m.Entries.Length,
                LogIndex.Zero,
                Term.Zero
            ),
            _ => null,
        };

    private void Deliver(RaftMessage message)
    {
        if (message.To.IsStore)
        {
            if (!CutOff.Contains(message.From.Value) && Agree(message) is { } answer)
            {
                _network.Enqueue(answer);
            }

            return;
        }

        var arrives =
            !CutOff.Contains(message.From.Value)
            && !CutOff.Contains(message.To.Value)
            && _members.ContainsKey(message.To.Value)
            && !Loses(message);
        if (message is RaftMessage.InstallSnapshot)
        {
            _members[message.From.Value].Core.ReportSnapshot(message.To, arrives);
        }

        if (arrives)
        {
            _members[message.To.Value].Receive(message);
        }
    }

    private void Add(ulong id, RecoveredState recovered) =>
        _members.Add(
            id,
            new(new(_options(id), new() { Id = new(id), Seed = id }, recovered, new KeySpace()), recovered)
        );

    internal sealed class Member(NodeCore core, RecoveredState recovered)
    {
        private readonly List<LogEntry> _log = [.. recovered.Entries.Span];
        private readonly Queue<LogWrite> _unflushed = new();
        private HardState _hardState = recovered.HardState;

        public NodeCore Core { get; } = core;

        public bool IsBusy { get; set; }

        /// <summary>While it is set, no write becomes durable.</summary>
        public bool HoldsFlushes { get; set; }

        /// <summary>The data on its disk. It does not store snapshots.</summary>
        public RecoveredState Recovered => new(_hardState, recovered.Snapshot, _log.ToArray());

        public List<CommandAnswer> Commands { get; } = [];

        public List<MembershipAnswer> Changes { get; } = [];

        public List<LeaseAnswer> Leases { get; } = [];

        public List<ReadAnswer> Reads { get; } = [];

        public List<Membership> Memberships { get; } = [];

        public void Receive(RaftMessage message)
        {
            Core.Receive(message);
            IsBusy = true;
        }

        public void Perform(Queue<RaftMessage> network)
        {
            IsBusy = false;
            Flush(network);
            for (var effects = Core.TakeEffects(); !effects.IsEmpty; effects = Core.TakeEffects())
            {
                Commands.AddRange(effects.Commands);
                Changes.AddRange(effects.Changes);
                Leases.AddRange(effects.Leases);
                Reads.AddRange(effects.Reads);
                if (effects.Membership is { } membership)
                {
                    Memberships.Add(membership);
                }

                effects.SendNow.ForEach(network.Enqueue);
                effects.Writes.ForEach(_unflushed.Enqueue);
                Flush(network);
            }
        }

        private void Flush(Queue<RaftMessage> network)
        {
            while (!HoldsFlushes && _unflushed.TryDequeue(out var write))
            {
                _hardState = write.HardState ?? _hardState;
                if (!write.Entries.IsEmpty)
                {
                    _log.RemoveAll(entry => entry.Index >= write.Entries.Span[0].Index);
                    _log.AddRange(write.Entries.Span);
                }

                Core.Persisted(write.Sequence);
                foreach (var message in write.SendAfter)
                {
                    network.Enqueue(message);
                }
            }
        }
    }
}
