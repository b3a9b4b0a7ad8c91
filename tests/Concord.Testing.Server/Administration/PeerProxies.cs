using Concord.Settings;
using Concord.Tests.Client;

namespace Concord.Tests.Administration;

/// <summary>Puts a proxy before the peer port of each member.</summary>
internal sealed class PeerProxies : IAsyncDisposable
{
    private readonly Dictionary<Uri, FreezingProxy> _proxies = [];

    public FreezingProxy Of(Uri peer) => _proxies.TryGetValue(peer, out var proxy) ? proxy : _proxies[peer] = new(peer);

    public ServerOptions Route(ServerOptions options) =>
        options with
        {
            InitialAdvertisePeerUrls = [Of(options.ListenPeerUrls[0]).Endpoint],
            InitialCluster =
            [
                .. options.InitialCluster.Select(one => one with { PeerUrls = [Of(one.PeerUrls[0]).Endpoint] }),
            ],
        };

    public async ValueTask DisposeAsync()
    {
        foreach (var proxy in _proxies.Values)
        {
            await proxy.DisposeAsync();
        }
    }
}
