using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Concord.Http.Http2;
using Google.Protobuf;

namespace Concord.Tests.Hosting;

/// <summary>
/// A gRPC client that sends single frames and checks every frame of the server: its size, both windows, and the order
/// within its stream. By default it allows no header table, so the headers of answers are plain text.
/// </summary>
internal sealed class StrictHttp2Client : IDisposable
{
    private const int FirstWindow = 65_535;
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    private readonly TcpClient _tcp = new() { NoDelay = true };
    private readonly PooledBytes _unsent = new();
    private readonly Dictionary<int, Call> _calls = [];

    /// <summary>Windows for streams that the server has not acknowledged yet. It may not use them before.</summary>
    private readonly Queue<int> _settings = [];
    private int _streamWindow;
    private int _lastStream = -1;

    /// <summary>The bytes that the server may still send on the connection.</summary>
    public long Window { get; private set; } = FirstWindow;

    /// <summary>The bytes that this client may still send on the connection.</summary>
    public long SendWindow { get; private set; } = FirstWindow;

    /// <summary>The last stream and the error code of each GOAWAY.</summary>
    public List<(int LastStream, int Code)> GoAways { get; } = [];

    /// <summary>Each header block has a priority, as those of gRPC's older libraries for Java have.</summary>
    public bool HasPriorities { get; set; }

    public int Pongs { get; private set; }

    /// <summary>The payloads of the server's settings.</summary>
    public List<byte[]> ServerSettings { get; } = [];

    public static async Task<StrictHttp2Client> ConnectAsync(Uri server, int streamWindow = FirstWindow, int table = 0)
    {
        var client = new StrictHttp2Client { _streamWindow = streamWindow };
        await client._tcp.ConnectAsync(IPAddress.Parse(server.Host), server.Port);
        client._unsent.Add("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8);
        client.Write(FrameType.Settings, FrameOptions.None, 0, [0, 1, .. Number(table), 0, 4, .. Number(streamWindow)]);
        client._settings.Enqueue(streamWindow);
        return client;
    }

    /// <summary>A header block for a method of etcd's KV service. It changes no table.</summary>
    public static byte[] Block(string method) => Block([0x04, .. Text($"/etcdserverpb.KV/{method}")]);

    /// <param name="path">The encoded field <c>:path</c>.</param>
    public static byte[] Block(byte[] path) =>
        [0x83, 0x86, .. path, 0x01, .. Text("localhost"), 0x0f, 0x10, .. Text("application/grpc")];

    /// <summary>A further field of a block. It changes no table.</summary>
    public static byte[] Header(string name, string value) => [0, .. Text(name), .. Text(value)];

    /// <param name="text">At most 16,000 characters.</param>
    public static byte[] Text(string text) =>
        text.Length - 0x7f is >= 0 and var rest
            ? [0x7f, (byte)(0x80 | rest), (byte)(rest >> 7), .. Encoding.ASCII.GetBytes(text)]
            : [(byte)text.Length, .. Encoding.ASCII.GetBytes(text)];

    public static byte[] Framed(IMessage message) => [0, .. Number(message.CalculateSize()), .. message.ToByteArray()];

    public static byte[] Number(int number)
    {
        var bytes = new byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(bytes, number);
        return bytes;
    }

    /// <summary>Writes the headers of a call.</summary>
    public Call Begin(byte[] block)
    {
        var call = _calls[_lastStream += 2] = new(_lastStream);
        if (HasPriorities)
        {
            Write(
                FrameType.Headers,
                FrameOptions.EndHeaders | FrameOptions.Priority,
                call.Stream,
                [0, 0, 0, 0, 0x0f, .. block]
            );
        }
        else
        {
            Write(FrameType.Headers, FrameOptions.EndHeaders, call.Stream, block);
        }

        return call;
    }

    /// <summary>Writes a whole call.</summary>
    public Call Write(byte[] block, IMessage message)
    {
        var call = Begin(block);
        Write(FrameType.Data, FrameOptions.EndStream, call.Stream, Framed(message));
        return call;
    }

    public void Write(FrameType type, FrameOptions flags, int stream, byte[] payload)
    {
        SendWindow -= type == FrameType.Data ? payload.Length : 0;
        Frame.Write(_unsent, type, flags, stream, payload);
    }

    /// <param name="call">Null for the window of the connection.</param>
    public void Allow(Call? call, int bytes)
    {
        if (call is null)
        {
            Window += bytes;
        }
        else
        {
            call.Credit += bytes;
        }

        Write(FrameType.WindowUpdate, FrameOptions.None, call?.Stream ?? 0, Number(bytes));
    }

    public void RaiseStreamWindow(int bytes)
    {
        _settings.Enqueue(bytes);
        Write(FrameType.Settings, FrameOptions.None, 0, [0, 4, .. Number(bytes)]);
    }

    public long WindowOf(Call call) => _streamWindow + call.Credit;

    /// <param name="pieces">Cuts the bytes into pieces of random sizes.</param>
    public async Task SendAsync(Random? pieces = null)
    {
        while (!_unsent.IsEmpty)
        {
            var count = pieces?.Next(1, _unsent.Length + 1) ?? _unsent.Length;
            await _tcp.GetStream().WriteAsync(_unsent.Memory[..count]);
            _unsent.Remove(count);
        }
    }

    public async Task<Call> CallAsync(byte[] block, IMessage message)
    {
        var call = Write(block, message);
        await ReadUntilAsync(() => call.IsOver);
        return call;
    }

    /// <summary>Sends what was written, and then reads frames.</summary>
    public async Task ReadUntilAsync(Func<bool> isDone)
    {
        await SendAsync();
        while (!isDone())
        {
            await ReadAsync();
        }
    }

    /// <summary>Completes when the server has read all frames so far and has sent what the windows allow.</summary>
    public Task PingAsync()
    {
        var before = Pongs;
        Write(FrameType.Ping, FrameOptions.None, 0, new byte[8]);
        return ReadUntilAsync(() => Pongs > before);
    }

    /// <summary>Reads one frame.</summary>
    /// <exception cref="IOException">The server has closed the connection.</exception>
    public async Task ReadAsync()
    {
        using var patience = new CancellationTokenSource(Patience);
        var header = new byte[Frame.HeaderBytes];
        await _tcp.GetStream().ReadExactlyAsync(header, patience.Token);
        var frame = Frame.Read(header);
        Assert.InRange(frame.Length, 0, Frame.LengthMax);
        var payload = new byte[frame.Length];
        await _tcp.GetStream().ReadExactlyAsync(payload, patience.Token);
        switch (frame.Type)
        {
            case FrameType.Headers or FrameType.Data:
                Receive(_calls[frame.Stream], frame, payload);
                break;
            case FrameType.Reset:
                _calls[frame.Stream].IsOver = true;
                break;
            case FrameType.WindowUpdate when frame.Stream == 0:
                SendWindow += Frame.ReadNumber(payload);
                break;
            case FrameType.GoAway:
                GoAways.Add((Frame.ReadNumber(payload), Frame.ReadNumber(payload.AsSpan(4))));
                break;
            case FrameType.Settings when frame.Flags != FrameOptions.None:
                _streamWindow = _settings.Dequeue();
                break;
            case FrameType.Settings:
                ServerSettings.Add(payload);
                Write(FrameType.Settings, FrameOptions.EndStream, 0, []);
                break;
            case FrameType.Ping:
                Pongs++;
                break;
        }
    }

    public void Dispose() => _tcp.Dispose();

    private void Receive(Call call, Frame frame, byte[] payload)
    {
        Assert.False(call.IsOver, $"stream {call.Stream} has ended");
        call.IsOver = frame.Flags.HasFlag(FrameOptions.EndStream);
        if (frame.Type == FrameType.Headers && payload is [.., 0x08, 3, (byte)'1', (byte)'0', (byte)'0'])
        {
            call.MayContinue = true;
            return;
        }

        if (frame.Type == FrameType.Headers)
        {
            call.Headers.Add(payload);
            return;
        }

        Assert.Single(call.Headers);
        (Window, call.Credit) = (Window - frame.Length, call.Credit - frame.Length);
        Assert.True(Window >= 0, $"the window of the connection is {Window}");
        Assert.True(WindowOf(call) >= 0, $"the window of stream {call.Stream} is {WindowOf(call)}");
        call.Data.AddRange(payload);
    }

    internal sealed class Call(int stream)
    {
        /// <summary>The entry of the static table with the name "date".</summary>
        private const int DateIndex = 33;

        public int Stream => stream;

        public List<byte[]> Headers { get; } = [];

        public List<byte> Data { get; } = [];

        public long Credit { get; set; }

        public bool IsOver { get; set; }

        /// <summary>The server has sent the status 100. That block is not in <see cref="Headers"/>.</summary>
        public bool MayContinue { get; set; }

        /// <summary>Kestrel adds the date to each answer.</summary>
        public bool HasBypassed
        {
            get
            {
                for (var fields = new HeaderFields(Headers[0]); fields.MoveNext(); )
                {
                    if (fields.Index == DateIndex)
                    {
                        return false;
                    }
                }

                return true;
            }
        }

        public (string? Code, string? Text) Status => (Field("grpc-status"), Field("grpc-message"));

        public T Answer<T>(MessageParser<T> parser)
            where T : IMessage<T>
        {
            Assert.Equal(("0", null), Status);
            Assert.Equal([0, .. Number(Data.Count - 5)], Data[..5]);
            return parser.ParseFrom([.. Data[5..]]);
        }

        private string? Field(string name)
        {
            var block = Headers[^1];
            var start = 0;
            for (var fields = new HeaderFields(block); fields.MoveNext(); )
            {
                if (fields.Value is { } value)
                {
                    if (block.AsSpan(start..value.Start).IndexOf(Text(name)) >= 0)
                    {
                        return Encoding.ASCII.GetString(block, value.Start, value.Length);
                    }

                    start = value.Start + value.Length;
                }
            }

            return null;
        }
    }
}
