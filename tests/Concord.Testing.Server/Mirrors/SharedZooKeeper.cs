namespace Concord.Tests.Mirrors;

/// <summary>
/// One ZooKeeper for all tests that do not kill it or need special settings, because a start takes seconds. Each test
/// has its own paths. It starts when the first test asks for it.
/// </summary>
public sealed class SharedZooKeeper : IAsyncDisposable
{
    private readonly Lazy<Task<RealStore>> _store = new(static () =>
        RealStore.StartAsync("zookeeper", "-Dzookeeper.enforceQuota=true")
    );

    internal Task<RealStore> Store => _store.Value;

    public async ValueTask DisposeAsync()
    {
        if (_store is { IsValueCreated: true, Value.IsCompletedSuccessfully: true })
        {
            await (await Store).DisposeAsync();
        }
    }
}
