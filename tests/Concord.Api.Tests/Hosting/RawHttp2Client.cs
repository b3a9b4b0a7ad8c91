using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Concord.Tests.Hosting;

/// <summary>
/// Sends single HTTP/2 frames (RFC 9113). So it can do what no client library does: send a request and never read the
/// answer.
/// </summary>
internal sealed class RawHttp2Client : IDisposable
{
    private const byte Data = 0,
        Headers = 1,
        Reset = 3,
        Settings = 4;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    private readonly Socket _socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
    private int _lastStream = -1;

    /// <param name="window">Bytes of each answer that the server may send.</param>
    public static async Task<RawHttp2Client> ConnectAsync(Uri server, int window)
    {
        var client = new RawHttp2Client();
        await client._socket.ConnectAsync(new IPEndPoint(IPAddress.Parse(server.Host), server.Port));
        await client._socket.SendAsync("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8.ToArray());

        // SETTINGS_INITIAL_WINDOW_SIZE is number 4.
        var value = new byte[6];
        value[1] = 4;
        BinaryPrimitives.WriteInt32BigEndian(value.AsSpan(2), window);
        await client.SendAsync(Settings, 0, 0, value);
        return client;
    }

    /// <summary>Makes a gRPC call. Its message may be incomplete.</summary>
    /// <returns>The number of its stream.</returns>
    public async Task<int> CallAsync(
        string path,
        ReadOnlyMemory<byte> message,
        int announced,
        params (string Name, string Value)[] headers
    )
    {
        await AskAsync(
            "POST",
            path,
            isAll: false,
            [("content-type", "application/grpc"), ("te", "trailers"), .. headers]
        );
        var prefix = new byte[5];
        BinaryPrimitives.WriteInt32BigEndian(prefix.AsSpan(1), announced);
        await SendAsync(
            Data,
            announced == message.Length ? (byte)1 : (byte)0,
            _lastStream,
            [.. prefix, .. message.Span]
        );
        return _lastStream;
    }

    public Task GetAsync(string path) => AskAsync("GET", path, isAll: true, []);

    /// <summary>Completes when the server has ended a stream early.</summary>
    public async Task WaitForResetAsync(int stream)
    {
        while (true)
        {
            var head = await ReadAsync(9);
            await ReadAsync((head[0] << 16) | (head[1] << 8) | head[2]);
            if (head[3] == Reset && BinaryPrimitives.ReadInt32BigEndian(head.AsSpan(5)) == stream)
            {
                return;
            }
        }
    }

    public void Dispose() => _socket.Dispose();

    private static void Add(List<byte> block, string text)
    {
        // A length of 127 or more goes on in further bytes (RFC 7541, 5.1).
        var length = Encoding.ASCII.GetByteCount(text);
        block.Add((byte)Math.Min(length, 127));
        var rest = length - 127;
        for (; rest > 127; rest >>= 7)
        {
            block.Add((byte)(rest | 128));
        }

        if (rest >= 0)
        {
            block.Add((byte)rest);
        }

        block.AddRange(Encoding.ASCII.GetBytes(text));
    }

    /// <param name="isAll">No body follows.</param>
    private Task AskAsync(string method, string path, bool isAll, (string Name, string Value)[] headers)
    {
        _lastStream += 2;
        var block = new List<byte>();
        foreach (
            var (name, text) in ((string, string)[])
                [(":method", method), (":scheme", "http"), (":path", path), (":authority", "localhost"), .. headers]
        )
        {
            // A literal that goes into no table (RFC 7541, 6.2.2).
            block.Add(0);
            Add(block, name);
            Add(block, text);
        }

        return SendAsync(Headers, (byte)(isAll ? 5 : 4), _lastStream, [.. block]);
    }

    private async Task SendAsync(byte type, byte flags, int stream, byte[] payload)
    {
        var head = new byte[9];
        (head[0], head[1], head[2], head[3], head[4]) = (
            (byte)(payload.Length >> 16),
            (byte)(payload.Length >> 8),
            (byte)payload.Length,
            type,
            flags
        );
        BinaryPrimitives.WriteInt32BigEndian(head.AsSpan(5), stream);
        await _socket.SendAsync((byte[])[.. head, .. payload]);
    }

    private async Task<byte[]> ReadAsync(int count)
    {
        var bytes = new byte[count];
        using var patience = new CancellationTokenSource(Patience);
        for (var length = 0; length < count; )
        {
            var read = await _socket.ReceiveAsync(bytes.AsMemory(length), patience.Token);
            length += read > 0 ? read : throw new EndOfStreamException("The server has closed the connection.");
        }

        return bytes;
    }
}
