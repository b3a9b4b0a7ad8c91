using Concord.Raft;
using Concord.Raft.Stores;

namespace Concord.Simulator.Stores;

/// <summary>
/// A simulated store outside of the cluster, which has the only vote. It performs each request completely or not at
/// all, in the order in which they arrive. It does not lose what it has acknowledged.
/// </summary>
internal sealed class SharedStore
{
    private readonly Dictionary<long, byte[]> _blocks = [];
    private readonly Dictionary<string, List<byte[]>> _snapshots = [];
    private byte[] _record;
    private readonly List<(long Version, byte[] Record)> _before = [];
    private long _version = 1;
    private long _life;

    /// <summary>Versions are not used again after a failover, because real ones are random.</summary>
    private long _newest = 1;

    public SharedStore(ulong clusterId, MemberId id)
    {
        Id = id;
        _record = StoreRecord.New(clusterId, id).Encode();
        _before.Add((_version, _record));
    }

    /// <summary>The store as a member.</summary>
    public MemberId Id { get; }

    /// <summary>The numbers of the hosts that cannot reach it.</summary>
    public HashSet<int> Unreachable { get; } = [];

    public bool IsDown { get; set; }

    public StoreRecord? Record => StoreRecord.Decode(_record);

    public void Heal()
    {
        IsDown = false;
        Unreachable.Clear();
    }

    /// <summary>A replica takes over that lacks the last writes.</summary>
    public void FailOver(int lost)
    {
        (_version, _record) = _before[^Math.Min(lost, _before.Count)];
        _before.RemoveRange(_before.Count - Math.Min(lost, _before.Count - 1), Math.Min(lost, _before.Count - 1));
    }

    public bool IsReachableFrom(int host) => !IsDown && !Unreachable.Contains(host);

    /// <param name="isLate">A read may come from a copy that lacks the last change.</param>
    public StoreAnswer Do(StoreRequest request, bool isLate)
    {
        switch (request)
        {
            case StoreRequest.Read when isLate:
                return new StoreAnswer.Found(_before[^1].Version, StoreRecord.Decode(_before[^1].Record), _life);
            case StoreRequest.Read:
                return new StoreAnswer.Found(_version, Record, _life);
            case StoreRequest.Write write when write.Version == _version:
                _before.Add((_version, _record));
                _record = write.Record.Encode();
                if (write.Block is { } block)
                {
                    var buffer = new System.Buffers.ArrayBufferWriter<byte>();
                    MessageCodec.Encode(block.Entries, buffer);
                    _blocks[block.Number] = buffer.WrittenSpan.ToArray();
                }

                return new StoreAnswer.Done(_version = ++_newest);
            case StoreRequest.Confirm confirm when confirm.Version == _version:
                _life += confirm.IsHeartbeat ? 1 : 0;
                return new StoreAnswer.Done(_version);
            case StoreRequest.ReadBlocks read:
                return new StoreAnswer.Blocks([
                    .. Enumerable
                        .Range(0, (int)Math.Min(5, read.End - read.First))
                        .Select(i => (RaftMessage.AppendEntries)MessageCodec.Decode(_blocks[read.First + i])!),
                ]);
            default:
                return new StoreAnswer.Outdated();
        }
    }

    public void SavePiece(string snapshot, int number, ReadOnlyMemory<byte> piece)
    {
        if (number == 0)
        {
            _snapshots[snapshot] = [];
        }

        _snapshots[snapshot].Add(piece.ToArray());
    }

    public byte[]? LoadPiece(string snapshot, int number) =>
        _snapshots.TryGetValue(snapshot, out var pieces) && number < pieces.Count ? pieces[number] : null;

    public int CountPieces(string snapshot) => _snapshots.GetValueOrDefault(snapshot)?.Count ?? 0;

    public void Remove(string snapshot) => _snapshots.Remove(snapshot);
}
