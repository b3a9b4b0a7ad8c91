using System.Globalization;
using Concord.Admission;
using Concord.Api.Errors;
using Concord.Protocol.Etcd;
using Google.Protobuf;
using Grpc.Core;

namespace Concord.Api.Etcd.Json;

/// <summary>
/// Writes a range as JSON while it is being read. The request may ask for the whole key space, which would be in memory
/// ten times as a single message. The text is the same as for the method <c>Range</c>.
/// </summary>
internal sealed class GatewayRange(GatewayChannel channel)
    : GatewayMethod(
        EtcdserverpbReflection
            .Descriptor.Services.Single(static service => service.Name == nameof(KV))
            .FindMethodByName("RangeStream"),
        channel
    )
{
    /// <summary>
    /// The header of the answer. It usually comes with the last chunk. Only this gateway gets it earlier.
    /// </summary>
    public const string HeaderName = "concord-range-header-bin";

    /// <summary>The header with the length of the largest value in the range.</summary>
    public const string LargestName = "concord-range-largest";

    /// <summary>Small enough for the youngest generation of the garbage collector, also as JSON text.</summary>
    public const int ChunkBytes = 16 << 10;

    /// <summary>From this size on, a value is counted several times, and waits for its turn to be converted.</summary>
    public const int LargeBytes = 256 << 10;

    /// <summary>How many times a large value is in memory on its way to the gateway.</summary>
    public const int Copies = 4;

    /// <summary>Base64 adds a third. The rest is for the small pairs in the same chunk.</summary>
    private const int TextBytesPerByte = 2;

    /// <summary>A call whose client reads slowly keeps its turn for at most this time.</summary>
    private static readonly TimeSpan TurnMax = TimeSpan.FromSeconds(5);

    /// <summary>The same while another address waits. Its range needs a turn for each large value.</summary>
    private static readonly TimeSpan SharedTurnMax = TimeSpan.FromMilliseconds(100);

    private readonly FairScheduler _scheduler = channel.LargeTexts;

    protected override async Task AnswerAsync(
        IGatewayExchange exchange,
        AsyncDuplexStreamingCall<IMessage, IMessage> call,
        string address,
        CancellationToken cancellation
    )
    {
        var hasPairs = false;
        for (var isFirst = true; await call.ResponseStream.MoveNext(cancellation); isFirst = false)
        {
            var chunk = ((RangeStreamResponse)call.ResponseStream.Current).RangeResponse;
            var part = new Part(isFirst ? Begin(exchange, await call.ResponseHeadersAsync) : null, chunk, hasPairs);
            hasPairs |= chunk.Kvs.Count > 0;
            await (
                chunk.CalculateSize() < LargeBytes
                    ? exchange.AnswerAsync(part.Write, part.IsLast, cancellation)
                    : WriteLargeAsync(exchange, address, part, cancellation)
            );
        }
    }

    /// <summary>
    /// Reserves memory for the text of the largest value while the call can still be refused with a status. Otherwise
    /// later calls of the same client could take that memory, and the response would be cut off.
    /// </summary>
    private static ResponseHeader Begin(IGatewayExchange exchange, Metadata headers)
    {
        var largest = long.Parse(headers.GetValue(LargestName)!, CultureInfo.InvariantCulture);
        return largest <= LargeBytes || exchange.TryReserve(TextBytesPerByte * largest)
            ? ResponseHeader.Parser.ParseFrom(headers.GetValueBytes(HeaderName))
            : throw EtcdErrors.TooManyRequests();
    }

    private async Task WriteLargeAsync(
        IGatewayExchange exchange,
        string address,
        Part part,
        CancellationToken cancellation
    )
    {
        Task writing;
        using (await _scheduler.AcquireAsync(address, cancellation))
        {
            writing = exchange.AnswerAsync(part.Write, part.IsLast, cancellation);
            var waited = TimeSpan.Zero;
            do
            {
                await writing
                    .WaitAsync(SharedTurnMax, cancellation)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                waited += SharedTurnMax;
            } while (!writing.IsCompleted && waited < TurnMax && !_scheduler.HasWaitingBesides(address));
        }

        await writing;
    }

    /// <summary>The JSON text of one chunk.</summary>
    /// <param name="Header">Only the first part has it.</param>
    private sealed record Part(ResponseHeader? Header, RangeResponse Chunk, bool FollowsPairs)
    {
        public bool IsLast => Chunk.Header is not null;

        public void Write(TextWriter json)
        {
            if (Header is not null)
            {
                json.Write("{ \"header\": ");
                JsonAnswers.Formatter.Format(Header, json);
            }

            var hasPairs = FollowsPairs;
            foreach (var pair in Chunk.Kvs)
            {
                json.Write(hasPairs ? ", " : ", \"kvs\": [ ");
                JsonAnswers.Formatter.Format(pair, json);
                hasPairs = true;
            }

            if (IsLast)
            {
                json.Write(hasPairs ? " ]" : "");
                json.Write(Chunk.More ? ", \"more\": true" : "");
                json.Write(Chunk.Count != 0 ? $", \"count\": \"{Chunk.Count}\"" : "");
                json.Write(" }");
            }
        }
    }
}
