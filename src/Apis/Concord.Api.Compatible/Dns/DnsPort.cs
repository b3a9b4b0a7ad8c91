using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using Concord.Admission;
using Concord.Settings;
using Concord.Store;
using Concord.Transport;
using Microsoft.AspNetCore.Connections;

namespace Concord.Api.Compatible.Dns;

/// <summary>Carries DNS messages over UDP, and over the TCP connections that the web server accepts.</summary>
internal sealed partial class DnsPort(
    DnsResponder responder,
    IStore store,
    ServerOptions options,
    ILogger<DnsPort> logger
) : BackgroundService
{
    /// <summary>The datagrams of a socket that are in progress. In a flood, the system drops the others.</summary>
    private const int Workers = 16;

    /// <summary>A name has at most 255 bytes, and the rest is for EDNS options.</summary>
    private const int QueryBytesMax = 1024;

    /// <summary>RFC 7766, section 6.2.3, recommends some seconds.</summary>
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(10);

    private readonly List<Socket> _sockets = [];

    public static void AddServices(IServiceCollection services, IReadOnlyList<Uri> urls) =>
        services
            .AddSingleton<ServiceZone>()
            .AddSingleton<LargeDatagrams>()
            .AddSingleton<DnsResponder>()
            .AddSingleton<DnsPort>()
            .AddHostedService(static all => all.GetRequiredService<DnsPort>())
            .AddSingleton(all => new ProtocolListener("dns", urls, EndpointPolicy.Root, static _ => { })
            {
                ServeConnection = connection => all.GetRequiredService<DnsPort>().ServeAsync(connection),
            });

    /// <exception cref="IOException">An address cannot be bound.</exception>
    public override Task StartAsync(CancellationToken cancellationToken)
    {
        foreach (var url in options.Compatible.DnsUrls)
        {
            try
            {
                var address = IPAddress.Parse(url.DnsSafeHost);
                _sockets.Add(
                    address.Equals(IPAddress.IPv6Any)
                        ? new(SocketType.Dgram, ProtocolType.Udp)
                        : new(address.AddressFamily, SocketType.Dgram, ProtocolType.Udp)
                );
                _sockets[^1].Bind(new IPEndPoint(address, url.Port));
            }
            catch (SocketException e)
            {
                throw new IOException($"Failed to bind to address {UrlText.Of(url)} for UDP: {e.Message}.", e);
            }
        }

        return base.StartAsync(cancellationToken);
    }

    public override void Dispose()
    {
        base.Dispose();
        _sockets.ForEach(static socket => socket.Dispose());
    }

    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        Task.WhenAll(
            _sockets
                .Zip(options.Compatible.DnsUrls)
                .SelectMany(static one => Enumerable.Repeat(one, Workers))
                .Select(one => ServeAsync(one.First, Exposure.NeedsUsers(one.Second, options), stoppingToken))
        );

    private static string AddressOf(EndPoint? client) => ClientAddress.Of((client as IPEndPoint)?.Address);

    /// <param name="needsUsers">The socket is silent while access control is off, like the address for TCP.</param>
    private async Task ServeAsync(Socket socket, bool needsUsers, CancellationToken stopping)
    {
        var (buffer, anybody) = (new byte[QueryBytesMax], socket.LocalEndPoint!);
        while (!stopping.IsCancellationRequested)
        {
            try
            {
                var received = await socket.ReceiveFromAsync(buffer, anybody, stopping);
                var (query, client) = (buffer[..received.ReceivedBytes], received.RemoteEndPoint);
                var answer = await responder.AnswerAsync(query, isDatagram: true, AddressOf(client), stopping);
                if (answer is not null && (!needsUsers || store.View.Auth.IsEnabled))
                {
                    await socket.SendToAsync(answer, client, stopping);
                }
            }
            catch (Exception e) when (e is SocketException || stopping.IsCancellationRequested)
            {
                // It concerns one datagram, and its sender asks again.
            }
            catch (Exception e)
            {
                Failed(e);
            }
        }
    }

    private async Task ServeAsync(ConnectionContext connection)
    {
        using var idle = new CancellationTokenSource();
        var (input, prefix) = (connection.Transport.Input.AsStream(), new byte[sizeof(ushort)]);
        var client = AddressOf(connection.RemoteEndPoint);
        try
        {
            while (true)
            {
                idle.CancelAfter(IdleTimeout);
                await input.ReadExactlyAsync(prefix, idle.Token);
                connection.Features.Get<ConnectionSlot>()?.Spoke();
                var length = BinaryPrimitives.ReadUInt16BigEndian(prefix);
                if (length > QueryBytesMax)
                {
                    return;
                }

                var query = new byte[length];
                await input.ReadExactlyAsync(query, idle.Token);
                if (await responder.AnswerAsync(query, isDatagram: false, client, idle.Token) is not { } answer)
                {
                    return;
                }

                BinaryPrimitives.WriteUInt16BigEndian(prefix, (ushort)answer.Length);
                await connection.Transport.Output.WriteAsync((byte[])[.. prefix, .. answer], idle.Token);
            }
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            // The client has gone or is idle.
        }
    }

    [LoggerMessage(10600, LogLevel.Error, "A DNS query could not be answered")]
    private partial void Failed(Exception error);
}
