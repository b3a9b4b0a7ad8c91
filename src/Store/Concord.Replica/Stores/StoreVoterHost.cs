using Concord.Node;
using Concord.Raft;
using Concord.Raft.Stores;

namespace Concord.Replica.Stores;

/// <summary>
/// Connects the node with the store that has a vote. Messages to the store go to its <see cref="StoreVoter"/>, the
/// voter's requests go to the store, and the answers go back. Only the replica's turns use this class.
/// </summary>
internal sealed class StoreVoterHost
{
    private readonly StoreVoter _voter;
    private readonly IVoterStore _store;
    private readonly NodeCore _node;
    private readonly ReplicaInbox _inbox;
    private readonly StoreSnapshotCopies _copies;
    private readonly ReplicaLog _events;
    private readonly List<RaftMessage> _messages = [];
    private int _rollbacks;
    private bool _hasLed;
    private volatile string? _problem;

    public StoreVoterHost(
        VoterStoreOptions options,
        ReplicaOptions replica,
        NodeCore node,
        ReplicaInbox inbox,
        StoreSnapshotCopies copies,
        ReplicaLog events
    )
    {
        _store = options.Store;
        _node = node;
        _inbox = inbox;
        _copies = copies;
        _events = events;
        Id = options.Id;

        // A block is in memory twice: in the answer of the store, and as entries.
        var blockMemory = 2L * Math.Max(options.Store.BlockBytesMax, replica.RequestBytesMax);
        _voter = new(
            options.Voter(
                new()
                {
                    ClusterId = replica.Identity.ClusterId,
                    Server = node.Id,
                    Store = options.Id,
                    SilenceTicks = replica.ElectionTicks,
                    LifeTicks = Math.Max(1, replica.ElectionTicks / 4),
                    BlockBytesMax = options.Store.BlockBytesMax,
                    BlocksInMemoryMax = replica.TransferLogBytes / blockMemory,
                    CommandBytesMax = options.Store.CommandBytesMax,
                    Seed = replica.NewSeed(),
                    Join = options.Join,
                }
            )
        );
    }

    /// <summary>The store as a member.</summary>
    public MemberId Id { get; }

    /// <inheritdoc cref="IVoterStore.CommandBytesMax"/>
    public int CommandBytesMax => _store.CommandBytesMax;

    /// <summary>What the store holds, as far as this server knows.</summary>
    public StoreRecord? Record => _voter.Record;

    /// <summary>
    /// What is wrong with the data in the store, so that no server can lead; null if nothing is. Any thread may read
    /// it.
    /// </summary>
    public string? Problem => _problem;

    /// <summary>True if the store needs a snapshot, and this server has no newer one yet.</summary>
    public bool WantsSnapshot =>
        _voter.NeedsSnapshot && _node.NewestSnapshot.Index <= (_voter.Record?.Snapshot.Index ?? LogIndex.Zero);

    public void Receive(RaftMessage message)
    {
        // A server that is behind may still write to a store that the cluster has left.
        if (message.To == Id)
        {
            _voter.Receive(message);
        }
    }

    public void Tick()
    {
        _voter.Tick();

        // The record may name this server from before a restart. Only an election lets it remove that run's copies.
        _hasLed |= _node.Role == RaftRole.Leader;
        if (_hasLed && (_node.Membership.Voters.Contains(Id) || _node.Membership.Learners.Contains(Id)))
        {
            _voter.Snapshots.Offer(_node.NewestSnapshot);
        }

        if (_voter.Rollbacks > _rollbacks)
        {
            _rollbacks = _voter.Rollbacks;
            _events.StoreRolledBack(_rollbacks);
        }

        var problem = _node.Leader.IsNone ? FindProblem() : null;
        if (problem != _problem)
        {
            _problem = problem;
            if (problem is not null)
            {
                _events.StoreDamaged(problem);
            }
        }
    }

    /// <summary>The store lacks a part of the data, so this server, which leads, writes it there again.</summary>
    public void Repair() => _voter.Repair();

    /// <summary>The process of a member has ended.</summary>
    public void Gone(MemberId member) => _voter.Gone(member);

    public void Returned(MemberId member) => _voter.Returned(member);

    /// <summary>Sends what is due to the store, and gives its messages to the node.</summary>
    /// <returns>True if the node has got a message, and may have new effects.</returns>
    public bool Exchange()
    {
        if (_voter.Next() is { } request)
        {
            _store.Ask(request, answer => _inbox.Call(() => _voter.Answer(answer), isUrgent: true));
        }

        if (_voter.Snapshots.Next(_voter.Record) is { } work)
        {
            _copies.Begin(_store, work, report => _inbox.Call(() => report(_voter.Snapshots)));
        }

        if (_voter.Snapshots.TakeDelivered() is { } delivered)
        {
            _node.ReportSnapshot(Id, delivered);
        }

        _voter.TakeMessages(_messages);
        foreach (var message in _messages)
        {
            _node.Receive(message);
        }

        var isAny = _messages.Count > 0;
        _messages.Clear();
        return isAny;
    }

    private string? FindProblem() =>
        _voter switch
        {
            { IsEmpty: true } =>
                "The store has no data of this cluster any more. Restore its data. If that is not possible, "
                    + "start the server with the newest data without --engine and with --force-new-cluster, "
                    + "and move the cluster to the store again (concord engine move).",
            { Missing: var (first, last) } =>
                $"The store lacks the entries {first} to {last} of the log, which it had before. Somebody has "
                    + $"deleted a part of the data there, the store has evicted it, or a backup was not complete. "
                    + "Start a server that has kept its data directory: it leads then, "
                    + "and writes everything into the store again. If there is none, restore the store from a backup.",
            _ => null,
        };
}
