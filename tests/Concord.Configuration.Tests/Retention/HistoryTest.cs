using Concord.Configuration.Delivery;
using Concord.Configuration.Retention;
using Concord.Documents.Model;
using Concord.Protocol.V1;
using Concord.Tests.Configs;

namespace Concord.Tests.Retention;

/// <summary>A configuration centre with one document that is long enough for deltas.</summary>
public abstract class HistoryTest : IAsyncDisposable
{
    protected static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    protected static ConfigPath Shop { get; } = ConfigCentre.Path("shop/prod");

    protected static string Padding { get; } =
        string.Concat(Enumerable.Range(0, 50).Select(static i => $"# line {i}\n"));

    private protected ConfigCentre Centre { get; } = new();

    /// <summary>The answers of the other members. Null is none in time.</summary>
    protected List<(string, ReadOnlyMemory<byte>?)> Members { get; } = [];

    protected FleetInstances Fleet =>
        new(
            Centre.Hub,
            Centre.Store,
            new(
                _ => Task.FromResult<IReadOnlyList<(string, ReadOnlyMemory<byte>?)>>(Members),
                static _ => { },
                static () => 0
            ),
            Centre.Time
        );

    protected List<long> Versions => [.. Centre.Store.State().Versions(Shop)];

    public ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        return Centre.DisposeAsync();
    }

    protected async Task ReleaseAsync(int count, string path = "shop/prod")
    {
        for (var i = 1; i <= count; i++)
        {
            await Centre.ReleaseAsync(path, $"first=1\n{Padding}n={i}\n");
        }
    }

    /// <summary>Each call makes one step, as on a very slow server.</summary>
    protected async Task<int> PruneAsync(PruneRequest request, Action? afterStep = null)
    {
        var versions = 0;
        do
        {
            var response = await new HistoryPruner(Centre.Store, Fleet) { TimeSlice = TimeSpan.Zero }.PruneAsync(
                request,
                Cancellation
            );
            versions += response.Configurations.Sum(static one => one.Versions);
            request.Cursor = response.Next;
            afterStep?.Invoke();
        } while (request.Cursor.Length > 0);
        return versions;
    }

    protected Task<bool> PinAsync(long release, bool pinned = true) =>
        new PinnedReleases(Centre.Store).SetAsync(
            new()
            {
                Application = "shop",
                Environment = "prod",
                Release = release,
                Pinned = pinned,
            },
            Cancellation
        );

    protected Task RollbackAsync(long release) =>
        Centre.Releases.RollbackAsync(release, [ConfigCentre.Target("shop/prod")], new("ann", ""), Cancellation);

    protected static async Task AssertPrunedAsync(Func<Task> read) =>
        Assert.Equal(ConfigErrorCode.ReleasePruned, (await Assert.ThrowsAsync<ConfigException>(read)).Error.Code);
}
