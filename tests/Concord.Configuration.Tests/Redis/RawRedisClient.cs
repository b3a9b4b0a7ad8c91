using System.Net;
using System.Net.Sockets;
using System.Text;
using Concord.Resp;

namespace Concord.Tests.Redis;

/// <summary>A minimal client that does not interpret answers, so that they can be compared byte by byte.</summary>
internal sealed class RawRedisClient : IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    private readonly Socket _socket;
    private byte[] _buffer = new byte[4096];
    private int _length;

    private RawRedisClient(Socket socket) => _socket = socket;

    public static async Task<RawRedisClient> ConnectAsync(EndPoint server)
    {
        var socket = new Socket(
            server.AddressFamily,
            SocketType.Stream,
            server is UnixDomainSocketEndPoint ? ProtocolType.Unspecified : ProtocolType.Tcp
        );
        await socket.ConnectAsync(server);
        return new(socket);
    }

    public static Task<RawRedisClient> ConnectAsync(Uri server) =>
        ConnectAsync(new IPEndPoint(IPAddress.Parse(server.Host), server.Port));

    /// <summary>Sends a command whose arguments have no spaces, and returns the answer unchanged.</summary>
    public async Task<string> AskAsync(string command)
    {
        await SendAsync(Encode(command.Split(' ')));
        return await ReadAsync();
    }

    public static string Encode(params string[] arguments) =>
        $"*{arguments.Length}\r\n"
        + string.Concat(arguments.Select(argument => $"${Encoding.UTF8.GetByteCount(argument)}\r\n{argument}\r\n"));

    public async Task SendAsync(string bytes) => await _socket.SendAsync(Encoding.UTF8.GetBytes(bytes));

    /// <summary>The next answer or message.</summary>
    public async Task<string> ReadAsync()
    {
        int taken;
        while ((taken = ReplyReader.Measure(_buffer.AsSpan(0, _length))) == 0)
        {
            if (await ReceiveAsync() == 0)
            {
                throw new EndOfStreamException(
                    $"The server closed the connection after: {Encoding.UTF8.GetString(_buffer, 0, _length)}"
                );
            }
        }

        var answer = Encoding.UTF8.GetString(_buffer, 0, taken);
        _buffer.AsSpan(taken, _length - taken).CopyTo(_buffer);
        _length -= taken;
        return answer;
    }

    /// <summary>Completes when the server has closed the connection.</summary>
    public async Task WaitForEndAsync()
    {
        try
        {
            while (await ReceiveAsync() > 0)
            {
                _length = 0;
            }
        }
        catch (SocketException)
        {
            // The connection was closed while data was on its way.
        }
    }

    /// <summary>Closes the client's side, and returns all that the server still sends.</summary>
    public async Task<string> ReadRestAsync()
    {
        using var rest = new StreamReader(new NetworkStream(_socket));
        _socket.Shutdown(SocketShutdown.Send);
        try
        {
            return await rest.ReadToEndAsync(TestContext.Current.CancellationToken);
        }
        catch (IOException)
        {
            // The server resets a connection whose bytes it has not read.
            return "";
        }
    }

    public void Dispose() => _socket.Dispose();

    private async Task<int> ReceiveAsync()
    {
        if (_length == _buffer.Length)
        {
            Array.Resize(ref _buffer, 2 * _length);
        }

        using var patience = new CancellationTokenSource(Patience);
        var count = await _socket.ReceiveAsync(_buffer.AsMemory(_length), patience.Token);
        _length += count;
        return count;
    }
}
