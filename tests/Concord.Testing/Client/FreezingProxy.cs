using System.Net;
using System.Net.Sockets;

namespace Concord.Tests.Client;

/// <summary>
/// A proxy in front of a server. It can be frozen: then it still accepts connections and bytes, but sends nothing back.
/// It can also switch to another server.
/// </summary>
internal sealed class FreezingProxy : IAsyncDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _stop = new();
    private Uri _server;
    private CancellationTokenSource _connections = new();
    private readonly Task _accepting;
    private volatile bool _isFrozen;

    public FreezingProxy(Uri server)
    {
        _server = server;
        _listener.Start();
        _accepting = AcceptAsync();
    }

    public Uri Endpoint => new($"http://127.0.0.1:{((IPEndPoint)_listener.LocalEndpoint).Port}");

    /// <summary>The proxy holds bytes back until this task has ended, like a slow connection.</summary>
    public Task Delay { get; set; } = Task.CompletedTask;

    public void Freeze() => _isFrozen = true;

    /// <summary>New connections lead to this server. The present ones stay, as with a load balancer.</summary>
    public void Divert(Uri server) => Volatile.Write(ref _server, server);

    /// <summary>Breaks all connections. New ones lead to this server.</summary>
    public void LeadTo(Uri server)
    {
        Volatile.Write(ref _server, server);
        _isFrozen = false;
        Interlocked.Exchange(ref _connections, new()).Cancel();
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        _listener.Stop();
        await _accepting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }

    private async Task AcceptAsync()
    {
        while (true)
        {
            _ = ServeAsync(await _listener.AcceptTcpClientAsync(_stop.Token));
        }
    }

    private async Task ServeAsync(TcpClient client)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(
            _stop.Token,
            Volatile.Read(ref _connections).Token
        );
        using var server = new TcpClient();
        using (client)
        {
            var address = Volatile.Read(ref _server);
            await server.ConnectAsync(address.Host, address.Port, end.Token);
            await Task.WhenAny(PassAsync(client, server, end.Token), PassAsync(server, client, end.Token));
        }
    }

    private async Task PassAsync(TcpClient from, TcpClient to, CancellationToken end)
    {
        var buffer = new byte[16 << 10];
        while (await from.GetStream().ReadAsync(buffer, end) is > 0 and var read)
        {
            await Delay.WaitAsync(end);
            if (!_isFrozen)
            {
                await to.GetStream().WriteAsync(buffer.AsMemory(0, read), end);
            }
        }
    }
}
