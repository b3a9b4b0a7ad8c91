using System.Buffers;
using System.Net;
using System.Net.Sockets;
using Concord.Gossip;
using Concord.Members.Keys;
using Concord.Members.Wire;

namespace Concord.Members.Streams;

/// <summary>
/// Accepts connections for full states, for probes when packets do not arrive, and for changes of the keys.
/// </summary>
internal sealed class StreamServer : IAsyncDisposable
{
    /// <summary>The most frames on one connection. A key change needs two: a challenge and a request.</summary>
    private const int FramesMax = 4;

    /// <summary>The pause after an error, for example when the system has no file descriptor left.</summary>
    private static readonly TimeSpan AcceptRetry = TimeSpan.FromMilliseconds(100);

    private readonly Socket _listener;
    private readonly GossipLoop _loop;
    private readonly StreamContext _context;
    private readonly KeyringEditor? _keyring;
    private readonly StreamBudget _budget = new();
    private readonly StreamPlaces _places = new();
    private readonly CancellationTokenSource _stopping = new();
    private long _connection;
    private Task _accepting = Task.CompletedTask;

    public StreamServer(Socket listener, GossipLoop loop, StreamContext context, KeyringEditor? keyring)
    {
        _listener = listener;
        _loop = loop;
        _context = context;
        _keyring = keyring;
    }

    /// <summary>The memory held for messages.</summary>
    public long HeldBytes => _budget.Taken;

    /// <summary>The number of open connections.</summary>
    public int Open => _places.Count;

    public void Start() => _accepting = Task.Run(AcceptAsync);

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync().ConfigureAwait(false);
        _listener.Dispose();
        await _accepting.ConfigureAwait(false);
        _stopping.Dispose();
    }

    private async Task AcceptAsync()
    {
        var stop = _stopping.Token;
        while (!stop.IsCancellationRequested)
        {
            Socket socket;
            try
            {
                socket = await _listener.AcceptAsync(stop).ConfigureAwait(false);
            }
            catch (Exception e)
                when (stop.IsCancellationRequested
                    && e is SocketException or ObjectDisposedException or OperationCanceledException
                )
            {
                return;
            }
            catch (SocketException e)
            {
                _context.Log.AcceptFailed(e);
                await Task.Delay(AcceptRetry, CancellationToken.None).ConfigureAwait(false);
                continue;
            }

            _context.Traffic.StreamReceived();
            var host = (socket.RemoteEndPoint as IPEndPoint)?.Address ?? IPAddress.None;
            if (_places.TryEnter(host, socket.Dispose) is not { } place)
            {
                _context.Traffic.Drop(GossipDrop.StreamsBusy);
                socket.Dispose();
                continue;
            }

            _ = ServeAsync(socket, place, stop);
        }
    }

    private async Task ServeAsync(Socket socket, StreamPlaces.Place place, CancellationToken stop)
    {
        using var timeLimit = CancellationTokenSource.CreateLinkedTokenSource(stop);
        timeLimit.CancelAfter(_context.Timeout);
        using var seal = new Seal(_context.Keys);
        byte[]? challenge = null;
        try
        {
            socket.NoDelay = true;
            await using var stream = new NetworkStream(socket, ownsSocket: true);
            for (int frames = 0; frames < FramesMax; frames++)
            {
                using var share = _budget.Open();
                var (frame, bytes) = await StreamFrame
                    .ReadAsync(stream, seal, share, timeLimit.Token)
                    .ConfigureAwait(false);
                _context.Traffic.StreamBytes(bytes, 0);
                if (frame is not { } asked)
                {
                    return;
                }

                place.HasFrame = true;
                var answer = asked.Kind switch
                {
                    FrameKind.Message => await AnswerAsync(asked.Body, share, timeLimit.Token).ConfigureAwait(false),
                    FrameKind.KeyringHello when _keyring is not null => new Frame(
                        FrameKind.KeyringChallenge,
                        challenge = KeyringWire.Challenge()
                    ),
                    FrameKind.KeyringRequest when _keyring is not null && challenge is not null => new Frame(
                        FrameKind.KeyringAnswer,
                        _keyring.Answer(asked.Body, challenge)
                    ),
                    _ => null as Frame?,
                };
                if (answer is not { } given)
                {
                    _context.Traffic.Drop(GossipDrop.StreamRefused);
                    return;
                }

                _context.Traffic.StreamBytes(
                    0,
                    await StreamFrame
                        .WriteAsync(stream, seal, given.Kind, given.Body, timeLimit.Token)
                        .ConfigureAwait(false)
                );
            }
        }
        catch (StreamRefusedException e)
        {
            if (e.Refusal == PacketRefusal.None)
            {
                _context.Traffic.Drop(GossipDrop.StreamsBusy);
            }
            else
            {
                _context.Traffic.Refuse(e.Refusal);
                _context.RefusedFrom(e.Refusal, place.Host);
            }
        }
        catch (Exception e)
            when (e is IOException or SocketException or OperationCanceledException or ObjectDisposedException)
        {
            _context.Traffic.Drop(GossipDrop.StreamFailed);
        }
        finally
        {
            socket.Dispose();
            _places.Leave(place);
        }
    }

    private async Task<Frame?> AnswerAsync(
        ReadOnlyMemory<byte> body,
        StreamBudget.Share share,
        CancellationToken cancellation
    )
    {
        var message = _context.Decode(body.Span, share);
        var answer = await _loop
            .AskedAsync((ulong)Interlocked.Increment(ref _connection), message)
            .WaitAsync(cancellation)
            .ConfigureAwait(false);
        return answer is null ? null : new Frame(FrameKind.Message, _context.Encode(answer, share));
    }
}

/// <summary>The settings that both sides of streams share.</summary>
internal sealed class StreamContext(
    ulong cluster,
    TimeSpan timeout,
    Func<GossipKeys?> keys,
    GossipTraffic traffic,
    GossipLog log
)
{
    /// <summary>
    /// The time between two log lines about the same refusal, so that a flood of garbage does not flood the log.
    /// </summary>
    private const long QuietMs = 60_000;

    private readonly long[] _said = [.. Enum.GetValues<PacketRefusal>().Select(static _ => -QuietMs)];

    public ulong Cluster => cluster;

    public TimeSpan Timeout => timeout;

    public Func<GossipKeys?> Keys => keys;

    public GossipTraffic Traffic => traffic;

    public GossipLog Log => log;

    /// <exception cref="StreamRefusedException">The message is invalid, or the memory budget is used up.</exception>
    public GossipMessage Decode(ReadOnlySpan<byte> body, StreamBudget.Share share)
    {
        share.Take(PacketCodec.DecodedBytes(body));
        var refusal = PacketCodec.DecodeOne(body, cluster, StreamFrame.BytesMax, out var message);
        return message ?? throw new StreamRefusedException(refusal, "the message does not belong to this group");
    }

    /// <summary>The message counts three times: as it is, with its kind, and encrypted.</summary>
    /// <exception cref="StreamRefusedException">The memory budget is used up.</exception>
    public ReadOnlyMemory<byte> Encode(GossipMessage message, StreamBudget.Share share)
    {
        int bytes = PacketCodec.HeaderBytes + PacketCodec.SizeOf(message);
        share.Take(3L * bytes);
        var output = new ArrayBufferWriter<byte>(bytes);
        PacketCodec.Encode(cluster, [message], output);
        return output.WrittenMemory;
    }

    /// <summary>
    /// Logs now and then which packets are refused and where they come from. The counters have the numbers.
    /// </summary>
    public void RefusedFrom(PacketRefusal why, object from)
    {
        ref long said = ref _said[(int)why];
        long before = Volatile.Read(ref said),
            now = Environment.TickCount64;
        if (now - before >= QuietMs && Interlocked.CompareExchange(ref said, now, before) == before)
        {
            log.Refused(from, why);
        }
    }
}
