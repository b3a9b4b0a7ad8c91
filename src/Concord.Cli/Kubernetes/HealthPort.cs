using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Concord.Cli.Kubernetes;

/// <summary>
/// Serves the probes and the metrics, one request for each connection. The command line has no ASP.NET Core, and
/// <see cref="HttpListener"/> limits neither connections nor their time.
/// </summary>
internal sealed class HealthPort : IDisposable
{
    private const int ConnectionsMax = 64;
    private const int HeadBytesMax = 8 * 1024;
    private static readonly TimeSpan RequestTime = TimeSpan.FromSeconds(5);

    private readonly TcpListener _listener;

    /// <param name="address">IP:PORT, or :PORT for all addresses.</param>
    /// <exception cref="CommandException">The address is wrong or in use.</exception>
    public HealthPort(string address)
    {
        var colon = address.LastIndexOf(':');
        IPAddress? host = null;
        if (
            colon < 0
            || !ushort.TryParse(address.AsSpan(colon + 1), CultureInfo.InvariantCulture, out var port)
            || (colon > 0 && !IPAddress.TryParse(address.AsSpan(0, colon), out host))
        )
        {
            throw new CommandException(
                ExitCode.Usage,
                $"--listen-metrics is '{address}'.",
                "Write IP:PORT, or :PORT for all addresses."
            );
        }

        _listener = host is null ? TcpListener.Create(port) : new(host, port);
        try
        {
            _listener.Start();
        }
        catch (SocketException error)
        {
            _listener.Dispose();
            throw new CommandException(
                ExitCode.Usage,
                $"--listen-metrics cannot use {address}: {error.Message}",
                "Choose an address of this host and a free port."
            );
        }
    }

    public EndPoint Address => _listener.LocalEndpoint;

    /// <summary>Runs until it is cancelled.</summary>
    public async Task ServeAsync(SyncHealth health, CancellationToken stop)
    {
        // The oldest connection makes room, so idle ones cannot keep a probe waiting.
        var recent = new Queue<Socket>();
        while (true)
        {
            try
            {
                var socket = await _listener.AcceptSocketAsync(stop);
                recent.Enqueue(socket);
                _ = AnswerAsync(socket, health, stop);
            }
            catch (SocketException error)
                when (error.SocketErrorCode is SocketError.ConnectionAborted or SocketError.ConnectionReset)
            {
                // The client left before it was accepted.
            }

            if (recent.Count > ConnectionsMax)
            {
                recent.Dequeue().Dispose();
            }
        }
    }

    public void Dispose() => _listener.Dispose();

    private static async Task AnswerAsync(Socket socket, SyncHealth health, CancellationToken stop)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(stop);
        limit.CancelAfter(RequestTime);
        try
        {
            await using var stream = new NetworkStream(socket);
            var (head, length) = (new byte[HeadBytesMax], 0);
            while (head.AsSpan(0, length).IndexOf("\r\n\r\n"u8) < 0)
            {
                var count = length < head.Length ? await stream.ReadAsync(head.AsMemory(length), limit.Token) : 0;
                if (count == 0)
                {
                    return;
                }

                length += count;
            }

            var (status, body) = ResponseTo(Encoding.ASCII.GetString(head, 0, length), health);
            var response =
                $"HTTP/1.1 {status}\r\nContent-Type: text/plain; version=0.0.4; charset=utf-8\r\n"
                + $"Content-Length: {body.Length}\r\nConnection: close\r\n\r\n{body}";
            await stream.WriteAsync(Encoding.ASCII.GetBytes(response), limit.Token);
        }
        catch (Exception error) when (error is IOException or OperationCanceledException or ObjectDisposedException)
        {
            // The client has left, or is too slow.
        }
        finally
        {
            socket.Dispose();
        }
    }

    private static (string Status, string Body) ResponseTo(string head, SyncHealth health) =>
        head.Split([' ', '?'], 3) switch
        {
            ["GET", "/metrics", _] => ("200 OK", health.Metrics()),
            ["GET", "/livez", _] when health.HungLoop is { } loop => (
                "503 Service Unavailable",
                $"The loop of {loop} hangs.\n"
            ),
            ["GET", "/readyz", _] when !health.IsReady => ("503 Service Unavailable", "The lease is out of reach.\n"),
            ["GET", "/livez" or "/readyz", _] => ("200 OK", "ok\n"),
            _ => ("404 Not Found", "Use GET with /livez, /readyz or /metrics.\n"),
        };
}
