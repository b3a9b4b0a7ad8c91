using System.Globalization;
using System.Net;
using System.Net.Security;
using System.Text;
using Concord.Benchmarks.Http2;

namespace Concord.Benchmarks.Fleet;

/// <summary>
/// One request at a time over HTTP/1.1. With <see cref="HttpClient"/>, a fleet would take most of the processor time
/// that the server needs.
/// </summary>
internal sealed class Http1Connection(Stream stream, string headers) : IDisposable
{
    private const int BufferBytes = 4096;

    /// <summary>The fields that an instance reads come first.</summary>
    private const int KeptCharacters = 512;

    private readonly StreamReader _reader = new(stream, Encoding.Latin1, false, BufferBytes);
    private readonly char[] _block = new char[KeptCharacters];

    /// <summary>The server has announced that it closes the connection.</summary>
    public bool IsClosed { get; private set; }

    /// <param name="authorization">The value of that header, or null.</param>
    public static async Task<Http1Connection> ConnectAsync(
        DnsEndPoint member,
        string? authorization,
        CancellationToken cancellation
    ) =>
        new(
            await Dialer.ConnectAsync(member, SslApplicationProtocol.Http11, cancellation),
            $"Host: {member.Host}:{member.Port}\r\nUser-Agent: concord-bench\r\nContent-Type: application/json\r\n"
                + (authorization is null ? "" : $"Authorization: {authorization}\r\n")
        );

    /// <param name="request">The method and the path.</param>
    /// <param name="onSpace">Runs for each chunk that is a single space.</param>
    /// <returns>The status and the start of the answer.</returns>
    public async Task<(HttpStatusCode Status, string Text)> SendAsync(
        string request,
        string body,
        TimeSpan limit,
        Action? onSpace = null
    )
    {
        // Reads with a token would each register with it. A connection is of no use after a timeout anyway.
        await using var timeout = new Timer(_ => stream.Dispose(), null, limit, Timeout.InfiniteTimeSpan);
        try
        {
            var text = $"{request} HTTP/1.1\r\n{headers}Content-Length: {body.Length}\r\n\r\n{body}";
            await stream.WriteAsync(Encoding.Latin1.GetBytes(text));
            var (status, length) = await ReadHeadAsync();
            return (status, length is { } known ? await ReadAsync(known) : await ReadChunksAsync(onSpace));
        }
        catch (ObjectDisposedException closed)
        {
            throw new IOException("The request has timed out, or its instance has left the member.", closed);
        }
    }

    public void Dispose() => _reader.Dispose();

    private async ValueTask<(HttpStatusCode Status, int? Length)> ReadHeadAsync()
    {
        const string LengthField = "Content-Length: ";
        var status = Enum.Parse<HttpStatusCode>((await ReadLineAsync()).Split(' ')[1]);
        int? length = null;
        while (await ReadLineAsync() is { Length: > 0 } line)
        {
            IsClosed |= line == "Connection: close";
            if (line.StartsWith(LengthField, StringComparison.Ordinal))
            {
                length = int.Parse(line.AsSpan(LengthField.Length), CultureInfo.InvariantCulture);
            }
        }

        return (status, length);
    }

    private async ValueTask<string> ReadChunksAsync(Action? onSpace)
    {
        var text = "";
        for (var length = 1; length > 0; await ReadLineAsync())
        {
            length = int.Parse(await ReadLineAsync(), NumberStyles.HexNumber, CultureInfo.InvariantCulture);
            var chunk = await ReadAsync(length);
            if (chunk == " ")
            {
                onSpace?.Invoke();
            }
            else if (text.Length < KeptCharacters)
            {
                text += chunk;
            }
        }

        return text;
    }

    private async ValueTask<string> ReadAsync(int length)
    {
        string? start = null;
        for (var left = length; left > 0; left -= _block.Length)
        {
            var part = _block.AsMemory(0, Math.Min(left, _block.Length));
            if (await _reader.ReadBlockAsync(part) < part.Length)
            {
                throw new EndOfStreamException();
            }

            start ??= new(part.Span);
        }

        return start ?? "";
    }

    private async ValueTask<string> ReadLineAsync() =>
        await _reader.ReadLineAsync(CancellationToken.None) ?? throw new EndOfStreamException();
}
