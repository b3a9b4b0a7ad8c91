using System.Net;
using Concord.Tests.Compatible;

[assembly: AssemblyFixture(typeof(SecuredCluster))]

namespace Concord.Tests.Compatible;

/// <summary>
/// Three members with access control, for tests that use names of their own. It starts at its first use. Alice, who is
/// also the user of DNS, may use the services and keys that begin with "a". X-Forwarded-For sets a caller's address.
/// </summary>
public sealed class SecuredCluster : IAsyncDisposable
{
    public const string Root = "root:root";
    public const string Alice = "alice:alice";

    private readonly Lazy<Task<AdapterHost>> _host = new(StartAsync);

    internal Task<AdapterHost> Host => _host.Value;

    public async ValueTask DisposeAsync()
    {
        if (_host.IsValueCreated)
        {
            await (await Host).DisposeAsync();
        }
    }

    private static async Task<AdapterHost> StartAsync()
    {
        var host = await AdapterHost.StartAsync(3, secure: true, static options =>
            options with
            {
                TrustedProxies = [new(IPAddress.Loopback, 32)],
                CheckPrivateTargets = [new(IPAddress.Loopback, 32)],
                ElectionTimeout = TimeSpan.FromSeconds(2),
            }
        );
        await host.CliAsync("role", "grant", "r", "readwrite", "/concord/registry/instances/a", "--prefix");
        await host.CliAsync("role", "grant", "r", "read", "a", "--prefix");
        return host;
    }
}

/// <summary>Sends each request to the next member, as a load balancer does.</summary>
public abstract class SecuredClusterTests(SecuredCluster cluster, string api) : IAsyncLifetime
{
    private int _requests;

    private protected AdapterHost Host { get; private set; } = null!;

    public async ValueTask InitializeAsync() => Host = await cluster.Host;

    public ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        return default;
    }

    private protected Task<Reply> SendAsync(
        string request,
        string? body = null,
        string? user = SecuredCluster.Root,
        string from = "127.0.0.1"
    ) =>
        Host.SendAsync(
            api,
            request,
            body,
            user,
            _requests++ % 3,
            ("Accept", "application/json"),
            ("X-Forwarded-For", from)
        );

    private protected Task RegisterAsync(string service, string id, string address, params string[] options) =>
        Host.CliAsync(["service", "register", service, "--id", id, "--address", address, .. options]);
}
