using Concord.Client.Configs;
using Concord.Client.Connection;
using Concord.Client.Kv;
using Concord.Client.Leases;
using Concord.Client.Subscriptions;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.Extensions.Logging;

namespace Concord.Client;

/// <summary>
/// The entry point for programs. It holds the connections that all other classes share. It is thread-safe. Create one
/// per process and dispose it at the end.
/// </summary>
/// <example>
/// <code>
/// await using var client = new ConcordClient("http://localhost:2379");
/// </code>
/// </example>
public sealed partial class ConcordClient : IAsyncDisposable
{
    private readonly SharedConnections _shared;
    private readonly GrpcChannel[] _channels;
    private readonly FailoverInvoker _invoker;
    private readonly ConfigStreams _configStreams;
    private readonly ILogger _configLog;
    private readonly LeaseStream _leaseStream;
    private readonly WatchStream _watchStream;
    private int _disposed;

    /// <param name="endpoints">One or several addresses, see <see cref="ConcordEndpoints.Parse"/>.</param>
    /// <exception cref="FormatException">An address cannot be read.</exception>
    public ConcordClient(string endpoints)
        : this(new ConcordClientOptions { Endpoints = ConcordEndpoints.Parse(endpoints) }) { }

    /// <exception cref="ArgumentException">An option is invalid; the message names all that are.</exception>
    public ConcordClient(ConcordClientOptions options)
        : this(new SharedConnections(options), options) { }

    private ConcordClient(SharedConnections shared, ConcordClientOptions options)
    {
        (_shared, Options) = (shared, options);
        _channels = shared.Channels.OpenChannels(options);
        var log = GuardedLogger.Create(options.LoggerFactory, "Concord.Client");
        _invoker = new(shared.Ring, at => _channels[at].CreateCallInvoker(), shared.Tokens, shared.Probe, options, log);
        _configStreams = new ConfigStreams(() => new ConfigStream(_invoker, options));
        _configLog = GuardedLogger.Create(options.LoggerFactory, "Concord.Client.Configs");
        _leaseStream = new LeaseStream(_invoker, options);
        _watchStream = new WatchStream(_invoker, options);
    }

    public ConcordClientOptions Options { get; }

    /// <summary>
    /// The endpoint that the streams use at present. Single calls use it too, unless they are spread over all endpoints
    /// (<see cref="ConcordClientOptions.SpreadOverEndpoints"/>).
    /// </summary>
    internal Uri CurrentEndpoint => _shared.Ring[_shared.Ring.CurrentIndex];

    /// <summary>
    /// The invoker for generated gRPC clients. It fails over, and throws only <see cref="ConcordException"/>s and <see
    /// cref="OperationCanceledException"/>.
    /// </summary>
    internal CallInvoker Invoker => _invoker;

    /// <summary>Follows a view of the configuration until the subscription or the client is disposed. Does not wait for
    /// the server: see <see cref="ConfigSubscription.WaitForServerAsync"/>.</summary>
    public ConfigSubscription Subscribe(ConfigurationView view, ConfigSubscriptionOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(view);
        ObjectDisposedException.ThrowIf(_disposed != 0, this);
        var subscription = new ConfigSubscription(view, options ?? new(), Options, _configLog);
        _configStreams.Add(subscription.Feed);
        return subscription;
    }

    /// <summary>For a subscriber that keeps its settings and verdicts elsewhere, as the Kubernetes sync does.</summary>
    internal ViewFeed OpenFeed(ConfigurationView view, ConfigSubscriptionOptions options)
    {
        ObjectDisposedException.ThrowIf(_disposed != 0, this);
        var feed = new ViewFeed(view, options, Options, _configLog);
        _configStreams.Add(feed);
        return feed;
    }

    /// <summary>
    /// Creates another client on the same connections and with the same sign-in. Each ends only its own calls when it
    /// is disposed, and the last one closes the connections.
    /// </summary>
    internal ConcordClient ShareConnections(ILoggerFactory loggerFactory)
    {
        ArgumentNullException.ThrowIfNull(loggerFactory);
        ObjectDisposedException.ThrowIf(_disposed != 0, this);
        return new(_shared.Acquire(), Options with { LoggerFactory = loggerFactory });
    }

    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _disposed, 1) != 0)
        {
            return;
        }

        await _leaseStream.DisposeAsync().ConfigureAwait(false);
        await _watchStream.DisposeAsync().ConfigureAwait(false);
        await _configStreams.DisposeAsync().ConfigureAwait(false);
        _invoker.IsDisposed = true;
        Array.ForEach(_channels, static channel => channel.Dispose());
        _shared.Release();
    }
}
