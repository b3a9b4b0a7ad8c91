using System.Net;
using System.Runtime.InteropServices;
using Concord.Admission;
using Concord.Agent.Cache;
using Concord.Agent.Checks;
using Concord.Agent.Forwarding;
using Concord.Agent.Gossip;
using Concord.Client;
using Concord.Members.Wire;
using Concord.Transport;
using Concord.Transport.Streams;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging.Console;

namespace Concord.Agent;

/// <summary>A whole agent in this process. The program runs one, and tests run several.</summary>
internal sealed class AgentProcess : IAsyncDisposable
{
    /// <summary>How long open calls may take to finish at shutdown.</summary>
    private static readonly TimeSpan ShutdownTimeout = TimeSpan.FromSeconds(2);

    /// <summary>The buffer of a connection in each direction. Nothing counts it, and loopback needs little.</summary>
    private const int SocketBytes = 16 << 10;

    private readonly WebApplication _app;
    private readonly AnswerStore _store;
    private readonly SeenRegistrations _seen;

    private AgentProcess(WebApplication app)
    {
        _app = app;
        _store = app.Services.GetRequiredService<AnswerStore>();
        _seen = app.Services.GetRequiredService<SeenRegistrations>();
        var bound = new Uri(
            app.Services.GetRequiredService<IServer>().Features.Get<IServerAddressesFeature>()!.Addresses.Single()
        );
        Address = new(IPAddress.Parse(bound.DnsSafeHost), bound.Port);
    }

    /// <summary>The address for processes, with the real port.</summary>
    public IPEndPoint Address { get; }

    public IServiceProvider Services => _app.Services;

    /// <exception cref="AgentStartException">An address cannot be bound.</exception>
    /// <exception cref="IOException">An address cannot be bound.</exception>
    public static async Task<AgentProcess> StartAsync(
        AgentOptions options,
        ILoggerFactory logging,
        CancellationToken cancellation
    )
    {
        CostlyCertificates.Refuse();
        var port = BindGossip(options);
        try
        {
            var builder = WebApplication.CreateEmptyBuilder(
                new() { ContentRootPath = AppContext.BaseDirectory, ApplicationName = "concord-agent" }
            );
            var services = builder.Services;
            services.AddRoutingCore();
            services.AddSingleton(logging);
            services.AddSingleton(options);
            services.AddSingleton(TimeProvider.System);
            services.Configure<HostOptions>(static host => host.ShutdownTimeout = ShutdownTimeout);
            services.Configure<ConsoleLifetimeOptions>(static console => console.SuppressStatusMessages = true);
            services.AddSingleton(provider => new AgentLog(
                provider.GetRequiredService<ILoggerFactory>().CreateLogger("Concord.Agent")
            ));
            var admission = new AdmissionControl(TimeProvider.System, CallBudget.Busy);
            services.AddSingleton(admission);
            services.AddSingleton(provider => new LongAnswers(
                admission,
                options.CallBytesMax,
                provider.GetRequiredService<TimeProvider>()
            ));
            services.AddSingleton(provider => new ConcordClient(
                new ConcordClientOptions
                {
                    Endpoints = options.Endpoints,
                    Credentials = options.Credentials,
                    Tls = options.Tls with { DownloadIssuers = false },
                    LoggerFactory = logging,
                    WrapHandler = provider.GetRequiredService<LongAnswers>().Wrap,
                }
            ));
            services.AddSingleton(provider => new StreamRoom(
                options.StreamBytesMax,
                provider.GetRequiredService<TimeProvider>()
            ));
            var calls = new CallBudget(admission, options.CallBytesMax)
            {
                ReportStalled = new AgentLog(logging.CreateLogger("Concord.Agent")).EndedStalled,
            };
            services.AddSingleton(calls);
            services.AddHostedService(provider =>
            {
                var log = provider.GetRequiredService<AgentLog>();
                return HeapGuard.OfProcess((alive, most) => log.HeapNearlyFull(calls.ResetBusiest(), alive, most));
            });
            services.AddSingleton(provider => new FollowedConnections(
                admission,
                provider.GetRequiredService<StreamRoom>(),
                provider.GetRequiredService<AgentLog>().TooManyStreams
            ));
            services.AddSingleton<CountedAnswers>();
            services.AddSingleton<Upstream>();
            services.AddSingleton<AnswerStore>();
            services.AddSingleton<SharedWatches>();
            services.AddSingleton<SeenRegistrations>();
            services.AddSingleton<AgentRegistryService>();
            services.AddSingleton<AgentConfigsService>();
            services.AddSingleton<AgentRolloutsService>();
            services.AddSingleton(port);
            services.AddSingleton<AgentGossip>();
            services.AddHostedService(static provider => provider.GetRequiredService<AgentGossip>());
            services.AddHostedService<HostChecks>();
            services.AddHostedService<RightsWatch>();
            services.AddHostedService<DiskRetry>();
            if (options.ListenMetrics is { } metrics)
            {
                services.AddHostedService(provider =>
                    ActivatorUtilities.CreateInstance<MetricsPort>(provider, metrics)
                );
            }

            services.AddGrpc(grpc =>
            {
                grpc.MaxReceiveMessageSize = CallBudget.RequestBytesMax(options.CallBytesMax);
                grpc.MaxSendMessageSize = null;
                grpc.Interceptors.Add<CountedAnswers>();
            });
            services
                .AddGrpcHealthChecks()
                .AddCheck("", static () => Microsoft.Extensions.Diagnostics.HealthChecks.HealthCheckResult.Healthy());
            builder
                .WebHost.UseKestrelCore()
                .UseSockets(static sockets => sockets.MaxReadBufferSize = sockets.MaxWriteBufferSize = SocketBytes)
                .ConfigureKestrel(kestrel =>
                {
                    kestrel.AddServerHeader = false;
                    kestrel.Limits.Http2.MaxStreamsPerConnection = CallBudget.StreamsMax(options.CallBytesMax);

                    // In a burst, a body may wait behind the headers of many other calls. Its call counts meanwhile.
                    kestrel.Limits.MinRequestBodyDataRate = null;

                    // Kestrel would close a whole connection for one unread stream. Its answers count instead.
                    kestrel.Limits.MinResponseDataRate = null;
                    kestrel.Listen(options.Listen, listen =>
                    {
                        listen.Protocols = HttpProtocols.Http2;
                        listen.Use(ConnectionSlot.LeaveAtEnd);
                        listen.Use(static next =>
                            connection =>
                            {
                                // A process may connect long before its first call, so it keeps its place.
                                connection.Features.Get<ConnectionSlot>()?.Spoke();
                                return next(connection);
                            }
                        );
                        listen.Use(calls.CountConnection);
                        listen.Use(SocketOutput.Wrap);
                        listen.Use(kestrel.ApplicationServices.GetRequiredService<FollowedConnections>().Wrap);
                    });
                });
            LimitedSockets.Put(services, (provider, _) =>
                new((int)options.ConnectionsMax, TimeProvider.System, provider.GetRequiredService<AgentLog>())
                {
                    IsOneHost = true,
                }
            );
            var app = builder.Build();

            // Creates the data directory, which other parts use too, and fails early if it cannot.
            _ = app.Services.GetRequiredService<AnswerStore>();
            app.Use(FollowedConnections.WeighAsync);
            app.Use(calls.ServeAsync);
            ServerCalls.Refuse(app);
            app.MapGrpcService<AgentRegistryService>();
            app.MapGrpcService<AgentConfigsService>();
            app.MapGrpcService<AgentRolloutsService>();
            app.MapGrpcHealthChecksService();
            await app.StartAsync(cancellation);
            return new(app);
        }
        catch
        {
            port.Dispose();
            throw;
        }
    }

    public static async Task<int> RunAsync(AgentOptions options, CancellationToken cancellation)
    {
        LongAnswers.LimitWindows();
        using var logging = LoggerFactory.Create(builder =>
            builder
                .SetMinimumLevel(options.LogLevel)
                .AddFilter("Microsoft", LogLevel.Warning)
                .AddFilter("Grpc", LogLevel.Warning)
                .AddSimpleConsole(static text =>
                {
                    text.SingleLine = true;
                    text.TimestampFormat = "yyyy-MM-ddTHH:mm:ss.fffzzz ";
                })
                // The agent keeps running even if nobody reads its output.
                .Services.Configure<ConsoleLoggerOptions>(static console =>
                    console.QueueFullMode = ConsoleLoggerQueueFullMode.DropWrite
                )
                .GuardConsoleFromFloods()
        );
        await using var agent = await StartAsync(options, logging, cancellation);
        var log = agent.Services.GetRequiredService<AgentLog>();
        log.Serving(agent.Address);
        var asked = new TaskCompletionSource<int>(TaskCreationOptions.RunContinuationsAsynchronously);
        using var canceled = cancellation.Register(() => asked.TrySetResult(0));

        // A part has failed; the host has logged why.
        using var failed = agent
            .Services.GetRequiredService<IHostApplicationLifetime>()
            .ApplicationStopping.Register(() => asked.TrySetResult(FatalErrorHandler.BugCode));
        using var term = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Stop);
        using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, Stop);
        var calls = agent.Services.GetRequiredService<CallBudget>();
        await new UnusedMemory(
            new ShrinkingHeap(),
            () => calls.CountedBytes,
            UnusedMemory.UsualPauseMax,
            TimeProvider.System
        ).RunAsync(asked.Task, log.MemoryReturned);
        var exitCode = await asked.Task;
        log.Stopping();
        return exitCode;

        void Stop(PosixSignalContext signal)
        {
            signal.Cancel = true;
            asked.TrySetResult(0);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _app.StopAsync();
        await _app.DisposeAsync();

        // Other parts save their last changes when they are disposed.
        _store.Finish();
        _seen.Finish();
    }

    private static GossipPort BindGossip(AgentOptions options)
    {
        try
        {
            return GossipPort.Bind(options.GossipListen);
        }
        catch (System.Net.Sockets.SocketException error)
        {
            throw new AgentStartException(
                $"--gossip-listen: {options.GossipListen}: {error.Message}. "
                    + $"Stop the other program or choose another port, which must be free for UDP and TCP."
            );
        }
    }
}
