using System.Diagnostics;
using System.Security.Cryptography;
using Concord.Node;
using Concord.Operations;
using Concord.Raft;
using Concord.Raft.Stores;
using Concord.Replica.Stores;
using Concord.Settings;
using Concord.Storage;

namespace Concord.Server.Administration;

/// <summary>
/// Determines the identity of this server if a store orders the changes of the cluster (<c>--engine</c>). The servers
/// have no votes then, so a server may lose its disk, and comes back as a new member.
/// </summary>
internal static class EngineFounding
{
    /// <summary>This file marks the data directory as useless. The store has all data.</summary>
    private const string DiscardMark = "discard";

    /// <summary>
    /// How long a server waits for a store that does not answer yet. After a power cut both start at once, and a Redis
    /// with much data needs a while.
    /// </summary>
    private static readonly TimeSpan StartTimeLimit = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan AskAgain = TimeSpan.FromMilliseconds(500);

    /// <summary>Connects to the store. Null if the options name none.</summary>
    /// <exception cref="FoundingException">The store does not answer, or refuses.</exception>
    public static async Task<ClusterEngine?> OpenAsync(
        ServerOptions options,
        ILoggerFactory logging,
        CancellationToken cancellation
    )
    {
        if (options.Engine is not { } address)
        {
            return null;
        }

        var log = new EngineLog(logging.CreateLogger("Concord.Server.Engine"));
        var engine = new ClusterEngine(
            address with
            {
                TlsDirectories = options.EngineTls,
            },
            options.InitialClusterToken,
            log
        );
        try
        {
            await WaitAsync(
                    () =>
                        engine.ChooseAsync(options.AcceptsEngineFailover, options.AcceptsVolatileEngine, cancellation),
                    cancellation
                )
                .ConfigureAwait(false);
            log.Uses(address.ToString());
            return engine;
        }
        catch (VoterStoreException error)
        {
            engine.Dispose();
            throw Unusable(error);
        }
    }

    /// <returns>The result has no store if the cluster has left the store and this server has the data.</returns>
    /// <exception cref="FoundingException">The data of this server and that of the store do not fit
    /// together.</exception>
    public static async Task<(Founding Founding, VoterStoreOptions? Voter)> DecideAsync(
        ClusterEngine engine,
        IDisk disk,
        ServerOptions options,
        CancellationToken cancellation
    )
    {
        var known = MemberFile.TryRead(disk);
        StoreRecord? record = null;
        try
        {
            await WaitAsync(
                    async () =>
                        record = await ReadAsync(engine, mayFound: known is null, cancellation).ConfigureAwait(false),
                    cancellation
                )
                .ConfigureAwait(false);
        }
        catch (VoterStoreException error)
        {
            throw Unusable(error);
        }

        if (record is null)
        {
            throw new FoundingException(
                $"{engine.Address} has no data of this cluster, but the data directory has. "
                    + $"If the cluster has kept its data on its servers so far, "
                    + $"start without --engine and move it: concord engine move {engine.Address}. "
                    + $"If the store has lost its data, restore that, "
                    + "or start one server without --engine and with --force-new-cluster, and move it then"
            );
        }

        if (known is not null && known.ClusterId != record.ClusterId)
        {
            throw new FoundingException(
                $"the data directory belongs to cluster {known.ClusterId:x}, "
                    + $"and {engine.Address} has the data of cluster {record.ClusterId:x}. "
                    + "Name another --initial-cluster-token to keep both in one store, "
                    + "or start with an empty data directory to join that cluster"
            );
        }

        if (record.Membership.Voters.Count > 0 && !record.DecidesAlone)
        {
            const string Left =
                "the servers of this cluster order its changes, or another store does: "
                + "start without --engine, or with that store. ";
            if (known is null)
            {
                throw new FoundingException(
                    $"{engine.Address} does not have the data of this cluster now, but {Left}"
                        + "If the cluster is moving there, wait until 'concord engine status' says that this is done"
                );
            }

            // Nobody has changed the command line since the move. That must not prevent a server from joining its
            // cluster.
            engine.ReportNotUsed();
            return (new(known with { Name = options.Name }, Membership.Empty, Left), null);
        }

        // The data is deleted only at this point, because the store must have everything that is deleted.
        if (DiscardIfWanted(options))
        {
            known = null;
        }

        if (known is not null && MemberDirectory.Of(record.Membership).Removed.Contains(new(known.MemberId)))
        {
            throw new FoundingException(
                $"this server ({known.MemberId:x}) was removed from the cluster, "
                    + $"and its data directory cannot be used any more. "
                    + "To bring the server back, start it with an empty data directory"
            );
        }

        engine.Id = record.Id;
        engine.CommittedAtStart = record.Commit;
        var info = Describe(options);
        var id = known is null ? MemberEditor.NewId(info.PeerUrls) : new MemberId(known.MemberId);
        var alone = Membership.Of(record.Id) with
        {
            Context = MemberDirectory.Empty.With(record.Id, new(engine.Address.ToString(), [], [])).Encode(),
        };
        var identity = new MemberIdentity(record.ClusterId, id.Value, options.Name)
        {
            HasDefaultRetention = known?.HasDefaultRetention ?? true,
        };
        return (new(identity, ClusterEngine.Add(alone, id, info), null), engine.VoterFor(id, info));
    }

    /// <summary>The data directory of this server does not fit the store any more.</summary>
    public static void DiscardAtNextStart(ServerOptions options, string reason) =>
        File.WriteAllText(Path.Combine(options.DataDir, DiscardMark), reason);

    private static bool DiscardIfWanted(ServerOptions options)
    {
        if (!File.Exists(Path.Combine(options.DataDir, DiscardMark)))
        {
            return false;
        }

        // The mark is deleted last, in case this is interrupted.
        foreach (var folder in (string[])["log", "snapshots"])
        {
            var path = Path.Combine(options.DataDir, folder);
            if (Directory.Exists(path))
            {
                Directory.Delete(path, recursive: true);
            }
        }

        File.Delete(Path.Combine(options.DataDir, "member.json"));
        File.Delete(Path.Combine(options.DataDir, DiscardMark));
        return true;
    }

    public static MemberInfo Describe(ServerOptions options) =>
        new(options.Name, [.. options.InitialAdvertisePeerUrls.Select(UrlText.Of)], []);

    public static MemberId NewStoreId() =>
        new(MemberId.FirstStore + (ulong)RandomNumberGenerator.GetInt32(ushort.MaxValue));

    /// <summary>What the store has. An empty store gets the record of a new cluster.</summary>
    private static async Task<StoreRecord?> ReadAsync(
        ClusterEngine engine,
        bool mayFound,
        CancellationToken cancellation
    )
    {
        while (true)
        {
            var found = await engine.ReadAsync(cancellation).ConfigureAwait(false);
            if (found.Record is not null || !mayFound)
            {
                return found.Record;
            }

            // If several servers start at once, only one of these writes succeeds.
            var cluster = BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong)));
            var record = StoreRecord.New(cluster, NewStoreId());
            await engine.Store.AskAsync(new StoreRequest.Write(0, record, null), cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Repeats a step while the store gives no answer. The log has the reason.</summary>
    private static async Task WaitAsync(Func<Task> step, CancellationToken cancellation)
    {
        for (var began = Stopwatch.GetTimestamp(); ; )
        {
            try
            {
                await step().ConfigureAwait(false);
                return;
            }
            catch (VoterStoreException error) when (error.IsAway && Stopwatch.GetElapsedTime(began) < StartTimeLimit)
            {
                await Task.Delay(AskAgain, cancellation).ConfigureAwait(false);
            }
        }
    }

    private static FoundingException Unusable(VoterStoreException error) =>
        new($"the store of --engine cannot be used: {error.Message}");
}
