namespace Concord.Client.Connection;

/// <summary>
/// What several clients can share: the connections, the health of the endpoints, and the token. It closes with the last
/// of them. Thread-safe.
/// </summary>
internal sealed class SharedConnections
{
    private int _clients = 1;

    /// <exception cref="ArgumentException">An option is invalid.</exception>
    public SharedConnections(ConcordClientOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        options.Validate();
        Ring = new EndpointRing(options);
        Channels = new ChannelSet(options);
        Ring.Failed += Channels.Drain;
        var log = GuardedLogger.Create(options.LoggerFactory, "Concord.Client");
        Probe = Ring.Count > 1 ? new EndpointProbe(Ring, at => Channels[at], options, log) : null;
        Tokens = options.Credentials is { } credentials
            ? new(credentials, new FailoverInvoker(Ring, at => Channels[at], tokens: null, Probe, options, log))
            : null;
    }

    public EndpointRing Ring { get; }

    public ChannelSet Channels { get; }

    public EndpointProbe? Probe { get; }

    public TokenSource? Tokens { get; }

    public SharedConnections Acquire()
    {
        Interlocked.Increment(ref _clients);
        return this;
    }

    public void Release()
    {
        if (Interlocked.Decrement(ref _clients) == 0)
        {
            Channels.Dispose();
        }
    }
}
