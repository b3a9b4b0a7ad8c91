using System.CommandLine;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;

namespace Concord.Benchmarks.Commands;

/// <summary>
/// Forwards connections and delays their data, like a long-distance network. Not all kernels can delay packets
/// themselves.
/// </summary>
internal static class DelayCommand
{
    private const int ChunkBytes = 64 * 1024;

    public static Command Create()
    {
        var listen = new Option<int>("--listen")
        {
            Description = "The port on 127.0.0.1 to listen on.",
            Required = true,
        };
        var endpoint = CommonOptions.EndpointWithoutTls();
        var delay = new Option<int>("--milliseconds")
        {
            Description = "The delay in each direction.",
            DefaultValueFactory = _ => 20,
        };
        var command = new Command("delay", "Passes connections on to a server with a delay.")
        {
            listen,
            endpoint,
            delay,
        };
        command.SetAction(
            async (arguments, cancellation) =>
            {
                using var listener = new TcpListener(IPAddress.Loopback, arguments.GetValue(listen));
                listener.Start();
                while (!cancellation.IsCancellationRequested)
                {
                    var client = await listener.AcceptSocketAsync(cancellation);
                    _ = PassAsync(
                        client,
                        CommonOptions.Parse(arguments.GetRequiredValue(endpoint)),
                        TimeSpan.FromMilliseconds(arguments.GetValue(delay))
                    );
                }
            }
        );
        return command;
    }

    private static async Task PassAsync(Socket client, DnsEndPoint endpoint, TimeSpan delay)
    {
        using var from = client;
        using var to = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        from.NoDelay = true;
        try
        {
            await to.ConnectAsync(endpoint);
            await Task.WhenAny(PumpAsync(from, to, delay), PumpAsync(to, from, delay));
        }
        catch (SocketException)
        {
            // The server is not reachable. The client sees that its connection ends.
        }
    }

    private static async Task PumpAsync(Socket from, Socket to, TimeSpan delay)
    {
        var underWay = Channel.CreateUnbounded<(long Arrival, byte[] Data)>();
        var delivery = DeliverAsync(underWay.Reader, to);
        var buffer = new byte[ChunkBytes];
        try
        {
            while (await from.ReceiveAsync(buffer) is var count and > 0)
            {
                var arrival = Stopwatch.GetTimestamp() + (long)(delay.TotalSeconds * Stopwatch.Frequency);
                underWay.Writer.TryWrite((arrival, buffer[..count]));
            }
        }
        catch (Exception exception) when (exception is SocketException or ObjectDisposedException)
        {
            // One side has ended, so the other one ends too.
        }

        underWay.Writer.Complete();
        await delivery;
    }

    private static async Task DeliverAsync(ChannelReader<(long Arrival, byte[] Data)> underWay, Socket to)
    {
        try
        {
            await foreach (var (arrival, data) in underWay.ReadAllAsync())
            {
                var left = Stopwatch.GetElapsedTime(Stopwatch.GetTimestamp(), arrival);
                if (left > TimeSpan.Zero)
                {
                    await Task.Delay(left);
                }

                await to.SendAsync(data);
            }
        }
        catch (Exception exception) when (exception is SocketException or ObjectDisposedException)
        {
            // One side has ended, so the other one ends too.
        }
    }
}
