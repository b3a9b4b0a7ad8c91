namespace Concord.Client.Subscriptions;

/// <summary>
/// Uses as few streams as possible for the subscriptions of a client. One is enough, unless it follows the routing of
/// very many services.
/// </summary>
internal sealed class ConfigStreams(Func<ConfigStream> create) : IAsyncDisposable
{
    /// <summary>
    /// The limit of the servers (ConfigLimits.SubscriptionsPerStream). They refuse more on one stream.
    /// </summary>
    public const int SubscriptionsPerStream = 64;

    private readonly Lock _gate = new();
    private readonly List<ConfigStream> _streams = [];

    public void Add(ViewFeed feed)
    {
        lock (_gate)
        {
            if (_streams.Find(static one => one.Count < SubscriptionsPerStream) is not { } stream)
            {
                _streams.Add(stream = create());
            }

            stream.Add(feed);
        }
    }

    public async ValueTask DisposeAsync()
    {
        ConfigStream[] streams;
        lock (_gate)
        {
            streams = [.. _streams];
        }

        foreach (var stream in streams)
        {
            await stream.DisposeAsync().ConfigureAwait(false);
        }
    }
}
