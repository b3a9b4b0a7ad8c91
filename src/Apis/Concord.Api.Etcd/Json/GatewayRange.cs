using System.Text;
using Concord.Admission;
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

    /// <summary>Small enough for the youngest generation of the garbage collector, also as JSON text.</summary>
    public const int ChunkBytes = 16 << 10;

    /// <summary>From this size on, a value is counted several times, and waits for its turn to be converted.</summary>
    public const int LargeBytes = 256 << 10;

    /// <summary>How many times a large value is in memory on its way to the gateway.</summary>
    public const int Copies = 4;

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
        var any = false;
        for (var isFirst = true; await call.ResponseStream.MoveNext(cancellation); isFirst = false)
        {
            var chunk = ((RangeStreamResponse)call.ResponseStream.Current).RangeResponse;
            var start = isFirst
                ? "{ \"header\": "
                    + JsonAnswers.Formatter.Format(
                        ResponseHeader.Parser.ParseFrom((await call.ResponseHeadersAsync).GetValueBytes(HeaderName))
                    )
                : "";
            var writing =
                chunk.CalculateSize() < LargeBytes
                    ? exchange.AnswerAsync(Text(start, chunk, any), chunk.Header is not null, cancellation)
                    : WriteLargeAsync(exchange, address, start, chunk, any, cancellation);
            any |= chunk.Kvs.Count > 0;
            await writing;
        }
    }

    private static string Text(string start, RangeResponse chunk, bool any)
    {
        var json = new StringBuilder(start);
        foreach (var pair in chunk.Kvs)
        {
            json.Append(any ? ", " : ", \"kvs\": [ ").Append(JsonAnswers.Formatter.Format(pair));
            any = true;
        }

        if (chunk.Header is not null)
        {
            json.Append(any ? " ]" : "")
                .Append(chunk.More ? ", \"more\": true" : "")
                .Append(chunk.Count != 0 ? $", \"count\": \"{chunk.Count}\"" : "")
                .Append(" }");
        }

        return json.ToString();
    }

    private async Task WriteLargeAsync(
        IGatewayExchange exchange,
        string address,
        string start,
        RangeResponse chunk,
        bool any,
        CancellationToken cancellation
    )
    {
        Task writing;
        using (await _scheduler.AcquireAsync(address, cancellation))
        {
            writing = exchange.AnswerAsync(Text(start, chunk, any), chunk.Header is not null, cancellation);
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
}
