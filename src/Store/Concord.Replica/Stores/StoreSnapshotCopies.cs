using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using Concord.Raft.Stores;
using Concord.Replica.Peers;
using Concord.Storage;

namespace Concord.Replica.Stores;

/// <summary>Copies snapshots between the disk of this server and a store, on a thread of its own.</summary>
internal sealed class StoreSnapshotCopies
{
    /// <summary>The piece with this name lists the snapshots in the store.</summary>
    private const string Names = "names";

    /// <summary>
    /// The most names in the list. There are more only if the store has refused copies for hours, and those copies were
    /// removed already.
    /// </summary>
    private const int NamesMax = 100;

    private readonly SnapshotStore _snapshots;
    private readonly SnapshotIntake _intake;
    private readonly SnapshotReceiver? _fromMembers;
    private readonly ReplicaLog _events;
    private readonly ulong _run;
    private readonly DedicatedThread _thread;
    private int _copies;

    /// <param name="intake">Takes loaded snapshots. Nothing else may use it.</param>
    /// <param name="fromMembers">Receives the snapshots of other servers. Null if there are none.</param>
    /// <param name="run">Identifies this run, so that names are never used twice.</param>
    public StoreSnapshotCopies(
        SnapshotStore snapshots,
        SnapshotIntake intake,
        SnapshotReceiver? fromMembers,
        ReplicaLog events,
        ulong run,
        Action<Action>? runOnThread
    )
    {
        _snapshots = snapshots;
        _intake = intake;
        _fromMembers = fromMembers;
        _events = events;
        _run = run;
        _thread = new("concord store snapshots", ThreadPriority.BelowNormal, runOnThread);
    }

    /// <param name="report">Called on any thread, with the progress and then the result for the voter.</param>
    public void Begin(IVoterStore store, SnapshotWork work, Action<Action<StoreSnapshots>> report) =>
        _thread.Do(() =>
        {
            switch (work)
            {
                case SnapshotWork.Save save:
                    var name = string.Create(
                        CultureInfo.InvariantCulture,
                        $"{save.Snapshot.Index}-{save.Snapshot.Term}-{_run:x}-{++_copies}-{save.Record.Term}"
                    );
                    var saved = Try(() => Save(store, save, name)) ? save.Snapshot : null;
                    report(voter => voter.Saved(saved, name));
                    break;
                case SnapshotWork.Load load:
                    var isMissing = false;
                    var isLoaded = Try(() => Load(store, load, report, out isMissing));

                    // No load is continued. What is left of this one may be nearly a whole state.
                    Try(_intake.Drop);
                    report(voter => voter.Loaded(isLoaded, isMissing));
                    break;
                case SnapshotWork.Remove remove:
                    var isRemoved = Try(() => store.Remove(remove.Name));
                    report(voter => voter.Removed(remove.Name, isRemoved));
                    break;
            }
        });

    public void Stop()
    {
        _thread.Stop(waits: true);
        _intake.Drop();
    }

    private bool Try(Action work)
    {
        try
        {
            work();
            return true;
        }
        // The store may hold anything, or be closed because the cluster has moved. The server keeps running.
#pragma warning disable CA1031
        catch (Exception error)
#pragma warning restore CA1031
        {
            // The voter tries again.
            _events.StoreSnapshotFailed(error.Message);
            return false;
        }
    }

    private void Save(IVoterStore store, SnapshotWork.Save work, string name)
    {
        using var file = _snapshots.Open(new(work.Snapshot.Index, work.Snapshot.Term));
        RemoveLeftOnes(store, work, name);
        var checksum = 0u;
        var number = 0;
        while (file.TryReadChunk(out var chunk))
        {
            checksum = Crc32C.Append(checksum, chunk.Span);
            for (var rest = chunk; !rest.IsEmpty; )
            {
                var length = Math.Min(rest.Length, store.PieceBytesMax);
                var piece = new byte[1 + length];
                piece[0] = SnapshotPiece.Body;
                rest[..length].CopyTo(piece.AsMemory(1));
                store.SavePiece(name, number++, piece);
                rest = rest[length..];
            }
        }

        var end = new byte[1 + sizeof(long) + sizeof(uint)];
        end[0] = SnapshotPiece.End;
        BinaryPrimitives.WriteInt64LittleEndian(end.AsSpan(1), file.BodyBytes);
        BinaryPrimitives.WriteUInt32LittleEndian(end.AsSpan(1 + sizeof(long)), checksum);
        store.SavePiece(name, number, end);

        // This copy will replace the log. Its first pieces may have been lost or removed meanwhile.
        if (store.CountPieces(name) != number + 1)
        {
            throw new VoterStoreException("The store has lost a part of the copy. It is made again.");
        }
    }

    /// <summary>
    /// Adds a name to the list, and removes unused snapshots of servers that stopped too early. The store may have no
    /// room for a new copy beside them.
    /// </summary>
    private void RemoveLeftOnes(IVoterStore store, SnapshotWork.Save work, string name)
    {
        var known = store.LoadPiece(Names, 0) is { } list ? Encoding.ASCII.GetString(list).Split('\n') : [];
        var others = known.Where(one => one != work.Record.SnapshotName).ToArray();

        // Only a newer snapshot can replace the one that the record names.
        var outdated = others.Where(one => Number(one.Split('-')[0]) <= work.Record.Snapshot.Index.Value).ToArray();
        foreach (var one in outdated.Union(others.Where(one => IsGivenUp(one, work))))
        {
            store.Remove(one);
        }

        // A copy that was given up stays listed until it is outdated, because its process may still add pieces.
        var names = known.Except(outdated).Append(name).TakeLast(NamesMax);
        store.SavePiece(Names, 0, Encoding.ASCII.GetBytes(string.Join('\n', names)));
    }

    /// <summary>A stored name may lack the term in which the copy began. Such a copy is never given up.</summary>
    private bool IsGivenUp(string name, SnapshotWork.Save work) =>
        work.IsOwnTerm
        && name.Split('-') is [_, _, var run, _, var term]
        && run != _run.ToString("x", CultureInfo.InvariantCulture)
        && Number(term) < work.Record.Term.Value;

    private static long? Number(string text) =>
        long.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : null;

    private void Load(
        IVoterStore store,
        SnapshotWork.Load load,
        Action<Action<StoreSnapshots>> report,
        out bool isMissing
    )
    {
        isMissing = false;
        _intake.Drop();
        if (_intake.Begin(load.Message) == SnapshotFrames.NotWanted)
        {
            return;
        }

        // The store leads only if no server does, so the sender of that snapshot is probably gone.
        _fromMembers?.DropInterrupted();

        // Another server may become the leader and bring this one up to date meanwhile.
        for (var number = 0; !_intake.IsOvertaken; number++)
        {
            var piece = store.LoadPiece(load.Name, number);
            if (piece is null)
            {
                isMissing = true;
                throw new VoterStoreException($"The store does not have part {number} of the snapshot {load.Name}.");
            }

            if (piece[0] == SnapshotPiece.End)
            {
                _intake.Complete(
                    BinaryPrimitives.ReadInt64LittleEndian(piece.AsSpan(1)),
                    BinaryPrimitives.ReadUInt32LittleEndian(piece.AsSpan(1 + sizeof(long)))
                );
                return;
            }

            _intake.Add(piece.AsSpan(1));
            report(static voter => voter.PieceLoaded());
        }
    }
}
