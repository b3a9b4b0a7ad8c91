using Concord.Admission;
using Concord.Api;
using Concord.Api.Redis;
using Concord.Http;
using Concord.Http.InProcess;
using Concord.Http.Tls;
using Concord.Node;
using Concord.Operations;
using Concord.Regions;
using Concord.Replica;
using Concord.Replica.Peers;
using Concord.Server.Administration;
using Concord.Server.Bootstrap;
using Concord.Server.CommandLine;
using Concord.Server.Demonstration;
using Concord.Server.Hosting.Logging;
using Concord.Server.Members;
using Concord.Server.Secrets;
using Concord.Server.Telemetry;
using Concord.Settings;
using Concord.Storage;
using Concord.Store;
using Concord.Transport;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;

namespace Concord.Server.Hosting;

/// <summary>
/// A whole server in this process: the replica with all its APIs. The program runs one. Tests can start any number of
/// them, with port 0 (<c>http://127.0.0.1:0</c>) and separate directories.
/// </summary>
internal sealed class ConcordServer : IAsyncDisposable
{
    /// <summary>How long open calls may finish when the server stops.</summary>
    private static readonly TimeSpan ShutdownTimeout = TimeSpan.FromSeconds(2);

    private const int TicksPerHeartbeatMax = 5;

    /// <summary>
    /// How many bytes the server receives from a connection before a call reads them. No call counts these bytes, so
    /// the limit must be close to the memory share of a connection. The default is 1 MiB.
    /// </summary>
    private const int UnreadBytesMax = 64 << 10;

    /// <summary>
    /// A flush waits when so many bytes have no room in the socket. No call counts them either, and their buffers can
    /// be twice as large. The default is 64 KiB. The socket's own buffer is what keeps the network busy.
    /// </summary>
    private const int UnsentBytesMax = 8 << 10;

    /// <summary>Timers are not more accurate than a few milliseconds.</summary>
    private static readonly TimeSpan FineTick = TimeSpan.FromMilliseconds(20);

    private readonly WebApplication _app;
    private readonly string? _temporaryDirectory;
    private readonly CancellationTokenSource _stopping = new();
    private readonly Task _announced;
    private readonly Dictionary<string, Uri[]> _listenerUrls = [];

    /// <summary>The data directory. It is a temporary one unless the options name one.</summary>
    public string DataDirectory => _temporaryDirectory ?? Options.DataDir;

    private ConcordServer(WebApplication app, ServerOptions options, LocalReplica replica, string? temporaryDirectory)
    {
        _app = app;
        _temporaryDirectory = temporaryDirectory;
        Options = options;
        Replica = replica;
        Uri[] bound =
        [
            .. app
                .Services.GetRequiredService<IServer>()
                .Features.Get<IServerAddressesFeature>()!
                .Addresses.Select(url => new Uri(url))
                .Where(url => url != InProcessEndPoint.Address),
        ];

        // They are in the order of the options.
        var (clients, redis) = (options.ListenClientUrls.Count, options.ListenRedisUrls.Count);
        ClientUrls = bound[..clients];
        RedisUrls = WithSchemes(bound[clients..], options.ListenRedisUrls);
        var others = bound[(clients + redis)..];
        foreach (var listener in app.Services.GetServices<ProtocolListener>())
        {
            _listenerUrls.Add(listener.Name, WithSchemes(others, listener.Urls));
            others = others[listener.Urls.Count..];
        }

        var advertised = options.AdvertiseClientUrls.Count > 0 ? options.AdvertiseClientUrls : ClientUrls;
        string[] urls = [.. advertised.Select(url => url.GetLeftPart(UriPartial.Authority))];
        var told = app.Services.GetService<ServerGossip>()?.AnnounceAsync(urls) ?? Task.CompletedTask;
        _announced = Task.WhenAll(told, Task.Run(() => replica.AnnounceAsync(urls, _stopping.Token)));
    }

    public ServerOptions Options { get; }

    public LocalReplica Replica { get; }

    public IServiceProvider Services => _app.Services;

    /// <summary>The open addresses, with their real port numbers.</summary>
    public IReadOnlyList<Uri> ClientUrls { get; }

    /// <summary>The addresses for Redis clients.</summary>
    public IReadOnlyList<Uri> RedisUrls { get; }

    /// <summary>The addresses that serve only metrics and health.</summary>
    public IReadOnlyList<Uri> MetricsUrls => UrlsOf(TelemetrySlice.ListenerName);

    /// <summary>The addresses of a <see cref="ProtocolListener"/>, with their real port numbers.</summary>
    public IReadOnlyList<Uri> UrlsOf(string listener) => _listenerUrls[listener];

    /// <summary>Recovers the data, binds the addresses and serves.</summary>
    /// <param name="logging">
    /// Where log messages go. By default they go to the console, as set in the options. The server does not dispose it.
    /// </param>
    /// <exception cref="IOException">An address cannot be bound.</exception>
    /// <exception cref="TlsFilesException">A certificate or key cannot be used.</exception>
    /// <exception cref="GossipPortException">The gossip port cannot be bound.</exception>
    /// <exception cref="ExposureException">An address would be open to others, and the options forbid that.</exception>
    /// <exception cref="StorageDamagedException">See <see cref="LocalReplica.StartAsync"/>, which lists the others
    /// too.</exception>
    public static Task<ConcordServer> StartAsync(
        ServerOptions options,
        ILoggerFactory? logging = null,
        CancellationToken cancellation = default
    ) => StartWithAsync(options, addServices: null, logging, cancellation);

    /// <summary>As <see cref="StartAsync"/>, with services that a test adds or replaces.</summary>
    internal static async Task<ConcordServer> StartWithAsync(
        ServerOptions options,
        Action<IServiceCollection>? addServices,
        ILoggerFactory? logging = null,
        CancellationToken cancellation = default
    )
    {
        ExposureCheck.RequireProtectedAddresses(options);
        CostlyCertificates.Refuse();
        var temporary = options.DataDir.Length == 0 ? Directory.CreateTempSubdirectory("concord-").FullName : null;
        var ownsLogging = logging is null;
        logging ??= ServerLogging.Create(options);
        LocalReplica? replica = null;
        var telemetry = new ServerTelemetry();
        GossipBinding? gossip = null;
        ClusterEngine? engine = null;
        try
        {
            ExposureCheck.WarnOfClearText(options, new(logging.CreateLogger("Concord.Server")));
            engine = await EngineFounding.OpenAsync(options, logging, cancellation);
            gossip = GossipBinding.Of(options);
            var located = options with { DataDir = temporary ?? options.DataDir };
            var keyring = MasterKeys.Open(located);
            var clientTls = ServerTls.ForClients(located, logging);
            var peerTls = ServerTls.ForPeers(located, logging);

            // The data is loaded while the web host is created. Both take some hundred milliseconds.
            var loading = StartReplicaAsync(located, engine, peerTls, gossip, telemetry, logging, cancellation);
            var builder = CreateBuilder(options, clientTls, telemetry, logging, ownsLogging);
            Slices.Add(builder.Services, options, gossip, telemetry);
            builder.Services.AddSingleton(_ => loading.GetAwaiter().GetResult());
            builder.Services.AddSingleton<IStore>(static provider => provider.GetRequiredService<LocalReplica>());
            builder.Services.AddSingleton<IStoreMaintenance>(static provider =>
                provider.GetRequiredService<LocalReplica>()
            );
            builder.Services.AddSingleton<ICluster>(static provider => provider.GetRequiredService<LocalReplica>());
            builder.Services.AddSingleton(keyring);
            builder.Services.AddSingleton(new MemberTls(clientTls, peerTls));
            builder.Services.AddSingleton<AnonymousGate>();
            addServices?.Invoke(builder.Services);
            var app = builder.Build();
            Slices.Map(app);
            replica = await loading;
            if (options.BootstrapsAutomatically)
            {
                var editor = app.Services.GetRequiredService<MemberEditor>();
                replica.AdmitWith(peers => new JoinRequests(editor, peers).Admit);
            }

            if (engine is { Id.IsNone: true })
            {
                // The cluster has left this store.
                engine.Dispose();
                engine = null;
            }

            await ReplayAsync(replica, cancellation);
            await MasterKeys.RequireRightAsync(options, keyring, replica, cancellation);
            var access = new InitialAccess(replica, engine, located, logging);
            await access.CreateRootAsync(cancellation);
            await ExposureCheck.RequireUsersAsync(options, access, cancellation);

            // From now on, the keeper disposes it.
            app.Services.GetRequiredService<EngineKeeper>().Engine = engine;
            engine = null;
            app.MapTelemetry();
            app.Lifetime.ApplicationStopping.Register(() => BeginStop(app.Services));
            app.Lifetime.ApplicationStopping.Register(replica.BeginHandOver);
            if (options.ForceNewCluster)
            {
                // The lost members may have acknowledged changes that this one does not have.
                if (await app.Services.GetRequiredService<RegionDirectory>().LeaveAsync(cancellation))
                {
                    new RegionLog(logging.CreateLogger<RegionDirectory>()).Left();
                }
            }

            if (options.Load.Length > 0)
            {
                // Before the port opens, because a service that finds no settings fails at once.
                await DirectoryLoad.RunAsync(app.Services, options.Load, cancellation);
            }

            try
            {
                await app.StartAsync(cancellation);
            }
            catch (System.Net.Sockets.SocketException error)
            {
                // Kestrel wraps only the error of a port in use. The others would be reported for the peer port.
                throw new IOException($"{error.Message}.", error);
            }

            return new(app, options, replica, temporary);
        }
        catch
        {
            if (replica is not null)
            {
                await replica.DisposeAsync();
            }

            engine?.Dispose();
            gossip?.Port.Dispose();
            telemetry.Dispose();
            DeleteTemporary(temporary);
            throw;
        }
    }

    /// <summary>Completes when the process should stop or the replica cannot continue. Returns the exit code.</summary>
    public async Task<int> WaitForStopAsync(CancellationToken cancellation = default)
    {
        var asked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var stopping = _app.Lifetime.ApplicationStopping.Register(() => asked.TrySetResult());
        using var canceled = cancellation.Register(() => asked.TrySetResult());
        var first = await Task.WhenAny(asked.Task, Replica.Failure);
        if (first == asked.Task)
        {
            // The host also stops if one of its services ends with an error.
            return
                Services
                    .GetServices<IHostedService>()
                    .OfType<BackgroundService>()
                    .Select(service => service.ExecuteTask?.Exception?.InnerException)
                    .FirstOrDefault(error => error is not null)
                    is { } error
                ? ExitCodeOf(error)
                : ExitCode.Stopped;
        }

        return ExitCodeOf(await Replica.Failure);
    }

    /// <summary>Declares that the process ends after this server. The stop may then leave connections open.</summary>
    public void EndWithProcess() => WebServerOf(Services).EndsWithProcess = true;

    /// <summary>Only the program runs this, because the servers of tests share one heap.</summary>
    public UnusedMemory CreateUnusedMemory()
    {
        var (calls, connections) = (
            Services.GetRequiredService<MemoryBudget>(),
            Services.GetRequiredService<ConnectionLimit>()
        );

        // The other members must not take the pause for a failure, even if it is four times longer than estimated.
        return new(
            new ShrinkingHeap(),
            () =>
                Replica.Status.SizeBytes
                - Replica.SpilledBytes
                + Replica.LogMemoryBytes
                + calls.Used
                + (connections.Open * ResourceLimits.ConnectionBytes),
            TimeSpan.FromTicks(Math.Min(Options.ElectionTimeout.Ticks / 4, UnusedMemory.UsualPauseMax.Ticks)),
            TimeProvider.System
        );
    }

    private static DrainingServer WebServerOf(IServiceProvider services) =>
        (DrainingServer)services.GetRequiredService<IServer>();

    private static void BeginStop(IServiceProvider services) =>
        WebServerOf(services)
            .BeginStop(() =>
            {
                services.GetRequiredService<MovableStreams>().Stop();
                services.GetRequiredService<LocalReplica>().Watches.Close();
            });

    private static int ExitCodeOf(Exception error) =>
        error switch
        {
            StorageFailedException or DiskException => ExitCode.DiskFailed,
            UnknownEntryException => ExitCode.Data,
            StateDivergedException => ExitCode.Diverged,
            MemberRemovedException => ExitCode.Removed,
            OutOfMemoryException => ExitCode.OutOfMemory,
            _ => ExitCode.Bug,
        };

    /// <summary>Accepts no more calls, lets open calls finish for a short time, and makes all data durable.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _app.StopAsync();
        await Replica.DisposeAsync();
        await Task.WhenAny(_announced);
        _stopping.Dispose();
        var telemetry = _app.Services.GetRequiredService<ServerTelemetry>();
        await _app.DisposeAsync();
        telemetry.Dispose();
        DeleteTemporary(_temporaryDirectory);
    }

    /// <summary>
    /// In a cluster, one heartbeat interval has several ticks. When the leader dies, the members then choose their
    /// delays from more values and collide less often. A single server does not need that, and wakes up less often.
    /// </summary>
    internal static (TimeSpan Tick, int PerHeartbeat) TicksOf(TimeSpan heartbeat, bool hasPeerPort)
    {
        var count = hasPeerPort ? (int)Math.Clamp(heartbeat / FineTick, 1, TicksPerHeartbeatMax) : 1;

        // Leases count a tick in whole milliseconds. Any fraction would make them last too long.
        return (TimeSpan.FromMilliseconds((long)heartbeat.TotalMilliseconds / count), count);
    }

    private static async Task<LocalReplica> StartReplicaAsync(
        ServerOptions options,
        ClusterEngine? engine,
        TlsPort? tls,
        GossipBinding? gossip,
        ServerTelemetry telemetry,
        ILoggerFactory logging,
        CancellationToken cancellation
    )
    {
        var disk = new FileDisk(options.DataDir);
        PeerOptions Peers(MemberIdentity identity) =>
            new()
            {
                Identity = identity,
                AdvertiseUrls = [.. options.InitialAdvertisePeerUrls.Select(UrlText.Of)],
                ListenUrls = options.ListenPeerUrls,
                Versions = options.DefersNewFeatures ? PeerVersions.Deferring : PeerVersions.Spoken,
                Release = ServerVersion.Product,
                ListensAlone = options.HasPeerPort,

                // The limit is half of the share, because the running turn may hold the other half.
                ReceivedBytesMax = ResourceLimits.LogBytes(ProcessLimits.MemoryBytes) / 2,
                GossipAddress = gossip?.Address.ToString() ?? "",
                Tls = tls is null ? null : new(tls.ForConnect, tls.ForAccept),
            };

        if (options.BootstrapsAutomatically)
        {
            await AutoBootstrap.PrepareAsync(disk, options, Peers, logging, cancellation);
        }
        else if (engine is null && !disk.Exists(MemberFile.Path))
        {
            ExposureCheck.RequireProtectedFounding(options);
        }

        var (tick, ticksPerHeartbeat) = TicksOf(options.HeartbeatInterval, options.HasPeerPort);

        // This blocks while it asks the other members for its identity.
        var (founding, voter) = engine is null
            ? (await Task.Run(() => MemberFounding.Decide(disk, options, Peers, cancellation), cancellation), null)
            : await EngineFounding.DecideAsync(engine, disk, options, cancellation);
        if (options.Backups.RestoreFrom.Length > 0 && !options.BootstrapsAutomatically)
        {
            founding = BackupFounding.Restore(
                founding,
                disk,
                options.Backups,
                cluster => MemberFounding.IsRunning(cluster, options, Peers(founding.Identity), cancellation),
                logging,
                cancellation
            );
        }

        var logBytes = ResourceLimits.LogBytes(ProcessLimits.MemoryBytes);
        var replica = new ReplicaOptions
        {
            Metrics = telemetry.Replica,
            Identity = founding.Identity,
            FirstMembership = founding.First,
            EmptyLogProblem = founding.Problem,
            ForceNewCluster = options.ForceNewCluster,
            CheckOpenData = Exposure.NeedingUsers(options).Any()
                ? new OpenDataCheck(options, Peers(founding.Identity), voter is null ? null : engine, cancellation).Run
                : null,
            VoterStore = voter,
            Peers = Peers(founding.Identity),
            TickInterval = tick,
            HeartbeatTicks = ticksPerHeartbeat,
            ElectionTicks = (int)Math.Ceiling(options.ElectionTimeout / tick),
            QuickElectionTicks = Math.Max(3, 2 * ticksPerHeartbeat),
            SnapshotEntries = options.SnapshotCount,
            HistoryMemoryBytes = options.HistoryMemoryBytes,
            CatchUpEntries = options.SnapshotCatchUpEntries,
            SnapshotLogBytes = logBytes,
            CatchUpBytes = logBytes,
            TransferLogBytes = ResourceLimits.TransferLogBytes(ProcessLimits.MemoryBytes),
            PendingBytesMax = logBytes / 2,
            AuditRetentionBytes = options.AuditRetentionBytes,
            AuditRetention = TimeSpan.FromDays(options.AuditRetentionDays),
            QuotaBytes = options.QuotaBackendBytes,
            RequestBytesMax = options.MaxRequestBytes,
            RequestTimeout = TimeSpan.FromSeconds(5) + 2 * options.ElectionTimeout,
            ElectionWait = TimeSpan.FromSeconds(2) + 2 * options.ElectionTimeout,
            WatchProgressInterval = options.WatchProgressNotifyInterval,
        };
        return await LocalReplica.StartAsync(replica, disk, logging.CreateLogger<LocalReplica>(), cancellation);
    }

    /// <summary>Waits until the log is applied. Before that, revoked permissions would be valid again.</summary>
    private static async Task ReplayAsync(LocalReplica replica, CancellationToken cancellation)
    {
        var committed = replica.Status.CommitIndex;
        while (replica.Status.AppliedIndex < committed && !replica.IsDiskFull && !replica.Failure.IsCompleted)
        {
            await Task.Delay(FineTick, cancellation);
        }
    }

    private static WebApplicationBuilder CreateBuilder(
        ServerOptions options,
        TlsPort? tls,
        ServerTelemetry telemetry,
        ILoggerFactory logging,
        bool ownsLogging
    )
    {
        // The flags are the only settings. ASPNETCORE_ variables and files in the directory must have no effect.
        var builder = WebApplication.CreateEmptyBuilder(
            new() { ContentRootPath = AppContext.BaseDirectory, ApplicationName = "concord-server" }
        );
        builder.Services.AddRoutingCore();
        if (ownsLogging)
        {
            builder.Services.AddSingleton<ILoggerFactory>(_ => logging);
        }
        else
        {
            builder.Services.AddSingleton(logging);
        }

        builder.Services.Configure<HostOptions>(host => host.ShutdownTimeout = ShutdownTimeout);
        builder.Services.Configure<ConsoleLifetimeOptions>(console => console.SuppressStatusMessages = true);
        builder
            .WebHost.UseKestrelCore()
            .UseKestrelHttpsConfiguration()
            .ConfigureKestrel(kestrel => Configure(kestrel, options, tls, telemetry));

        builder.Services.Configure<SocketTransportOptions>(static sockets =>
            (sockets.MaxReadBufferSize, sockets.MaxWriteBufferSize) = (UnreadBytesMax, UnsentBytesMax)
        );

        // The system shortens this to its own limit. A dropped connection attempt is repeated only after a second.
        builder.Services.Configure<SocketTransportOptions>(static sockets => sockets.Backlog = int.MaxValue);
        builder.Services.Configure<SocketTransportOptions>(InlineSockets.Configure);
        ServerConnectionLimits.Put(builder.Services, options, logging);
        DrainingServer.Put(builder.Services, static all => all.GetRequiredService<LocalReplica>().Pending);

        // This comes after the sockets, because Kestrel adds them only if it has nothing else to listen with.
        builder.Services.AddSingleton<InProcessListener>();
        builder.Services.AddSingleton<IConnectionListenerFactory>(services =>
            services.GetRequiredService<InProcessListener>()
        );
        return builder;
    }

    private static void Configure(
        KestrelServerOptions kestrel,
        ServerOptions options,
        TlsPort? tls,
        ServerTelemetry telemetry
    )
    {
        kestrel.AddServerHeader = false;

        // A client without TLS says "http", although the connection has a TLS feature (ClientPort).
        kestrel.AllowAlternateSchemes = true;

        // The bypass may forbid the header table for calls. Some libraries then empty their table for answers by
        // mistake, and a proxy may use one of them. It could then repeat a write. docs/design/0035-bypass.md.
        kestrel.AllowResponseHeaderCompression = false;

        // The largest write as JSON, with base64 or with every character escaped, and the rest of the request. The
        // server reads it as a whole.
        kestrel.Limits.MaxRequestBodySize = (8L * options.MaxRequestBytes) + (1 << 20);

        // Kestrel would close a whole connection for one unread stream, and all processes of an agent share one. Unread
        // answers count for their calls instead.
        kestrel.Limits.MinResponseDataRate = null;

        // A client process has many watches on one connection. A stream costs little, and at a limit the client would
        // wait forever.
        kestrel.Limits.Http2.MaxStreamsPerConnection = options.MaxConcurrentStreams;
        kestrel.Limits.Http2.KeepAlivePingDelay =
            options.GrpcKeepaliveInterval > TimeSpan.Zero ? options.GrpcKeepaliveInterval : TimeSpan.MaxValue;
        kestrel.Limits.Http2.KeepAlivePingTimeout =
            options.GrpcKeepaliveTimeout > TimeSpan.Zero ? options.GrpcKeepaliveTimeout : TimeSpan.MaxValue;
        kestrel.ConfigureEndpointDefaults(listen =>
        {
            listen.Use(ConnectionSlot.LeaveAtEnd).Use(InlineSockets.TakeTurns).Use(telemetry.Traffic.Count);
            AnonymousGate.PutIfNeeded(listen, options);
        });
        foreach (var url in options.ListenClientUrls)
        {
            ClientPort.Listen(kestrel, url, tls, telemetry.Traffic);
        }

        foreach (var url in options.ListenRedisUrls)
        {
            RedisSlice.Listen(kestrel, url, tls);
        }

        foreach (var listener in kestrel.ApplicationServices.GetServices<ProtocolListener>())
        {
            foreach (var url in listener.Urls)
            {
                ClientPort.Listen(kestrel, url, tls, telemetry.Traffic, listener);
            }
        }

        kestrel.Listen(InProcessEndPoint.Instance, InProcessListener.Configure);
    }

    /// <summary>The web server reports each of its addresses as HTTP.</summary>
    private static Uri[] WithSchemes(Uri[] bound, IReadOnlyList<Uri> asked) =>
        [.. bound.Zip(asked, static (real, url) => new UriBuilder(real) { Scheme = url.Scheme }.Uri)];

    private static void DeleteTemporary(string? directory)
    {
        if (directory is not null)
        {
            Directory.Delete(directory, recursive: true);
        }
    }
}
