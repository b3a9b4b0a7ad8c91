using Concord.Client.Configs;
using Concord.Client.Connection;
using Concord.Client.Kv;
using Concord.Client.Leases;
using Concord.Client.Subscriptions;
using Grpc.Core;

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
    private readonly EndpointRing _ring;
    private readonly ChannelSet _channels;
    private readonly FailoverInvoker _invoker;
    private readonly ConfigStreams _configStreams;
    private readonly LeaseStream _leaseStream;
    private readonly WatchStream _watchStream;
    private int _disposed;

    /// <param name="endpoints">One or several addresses, see <see cref="ConcordEndpoints.Parse"/>.</param>
    /// <exception cref="FormatException">An address cannot be read.</exception>
    public ConcordClient(string endpoints)
        : this(new ConcordClientOptions { Endpoints = ConcordEndpoints.Parse(endpoints) }) { }

    /// <exception cref="ArgumentException">An option is invalid; the message names all that are.</exception>
    public ConcordClient(ConcordClientOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        options.Validate();
        Options = options;
        _ring = new EndpointRing(options);
        _channels = new ChannelSet(options);
        _ring.Failed += _channels.Drain;
        var log = GuardedLogger.Create(options.LoggerFactory, "Concord.Client");
        var pulse = _ring.Count > 1 ? new EndpointProbe(_ring, at => _channels[at], options, log) : null;
        var nobody = new FailoverInvoker(_ring, at => _channels[at], tokens: null, pulse, options, log);
        _invoker = options.Credentials is { } credentials
            ? new FailoverInvoker(_ring, at => _channels[at], new TokenSource(credentials, nobody), pulse, options, log)
            : nobody;
        _configStreams = new ConfigStreams(() => new ConfigStream(_invoker, options));
        _leaseStream = new LeaseStream(_invoker, options);
        _watchStream = new WatchStream(_invoker, options);
    }

    public ConcordClientOptions Options { get; }

    /// <summary>
    /// The endpoint that the streams use at present. Single calls use it too, unless they are spread over all endpoints
    /// (<see cref="ConcordClientOptions.SpreadOverEndpoints"/>).
    /// </summary>
    public Uri CurrentEndpoint => _ring[_ring.CurrentIndex];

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
        return _configStreams.Add(view, options ?? new ConfigSubscriptionOptions());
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
        _channels.Dispose();
    }
}
