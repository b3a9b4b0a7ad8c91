using System.Buffers;
using System.IO.Pipelines;
using Concord.Http.Grpc;
using Concord.Mvcc;
using Concord.Protocol.Etcd;
using static Concord.Api.Etcd.ProtoPairs;

namespace Concord.Api.Etcd;

/// <summary>The result of a range before it is converted to a message.</summary>
public readonly record struct RangeAnswer(RangeResult Result, bool KeysOnly, ResponseHeader Header)
{
    public RangeResponse ToMessage() => EtcdAnswers.ToAnswer(Result, KeysOnly, Header);
}

/// <summary>
/// Writes a <see cref="RangeResponse"/> directly from the stored versions. It creates no object for each pair and
/// copies the bytes once. Tests compare the result with the generated message.
/// </summary>
/// <remarks>
/// It asks for no spare bytes, because a buffer with the exact size of the answer would then double. It is a struct, so
/// that .NET can compile its generic callers ahead of time.
/// </remarks>
public readonly struct RangeAnswerWriter : IAnswerWriter<RangeAnswerWriter, RangeAnswer>
{
    private const byte PairTag = 2 << 3 | 2;
    private const byte MoreTag = 3 << 3;
    private const byte CountTag = 4 << 3;

    public static long Size(RangeAnswer answer)
    {
        var size = AnswerHeader.Size(AnswerHeader.Of(answer.Header));
        var items = answer.Result.Items;
        for (var i = 0; i < items.Count; i++)
        {
            var pair = PairSize(items[i], answer.KeysOnly);
            size += FieldSize(pair);
        }

        return size + EndSize(answer);
    }

    public static void Write(RangeAnswer answer, int size, IBufferWriter<byte> output)
    {
        WriteHeader(answer, output);
        var items = answer.Result.Items;
        for (var i = 0; i < items.Count; i++)
        {
            WritePair(items[i], answer.KeysOnly, output);
        }

        WriteEnd(answer, output);
    }

    public static async ValueTask WriteLongAsync(RangeAnswer answer, int size, PipeWriter output)
    {
        WriteHeader(answer, output);
        var items = answer.Result.Items;
        for (var i = 0; i < items.Count; i++)
        {
            WritePair(items[i], answer.KeysOnly, output);
            if (
                output.UnflushedBytes >= LeanCall.PartBytes
                && (await output.FlushAsync().ConfigureAwait(false)).IsCompleted
            )
            {
                // The client has disconnected.
                return;
            }
        }

        WriteEnd(answer, output);
    }

    private static void WriteHeader(RangeAnswer answer, IBufferWriter<byte> output)
    {
        var header = AnswerHeader.Of(answer.Header);
        AnswerHeader.Write(header, (int)AnswerHeader.Size(header), output);
    }

    private static int EndSize(RangeAnswer answer) => (answer.Result.More ? 2 : 0) + NumberSize(answer.Result.Count);

    private static void WriteEnd(RangeAnswer answer, IBufferWriter<byte> output)
    {
        var span = output.GetSpan(EndSize(answer));
        var at = 0;
        if (answer.Result.More)
        {
            span[at++] = MoreTag;
            span[at++] = 1;
        }

        output.Advance(WriteNumber(span, at, CountTag, answer.Result.Count));
    }

    private static void WritePair(KeyVersion version, bool keysOnly, IBufferWriter<byte> output)
    {
        var size = PairSize(version, keysOnly);
        var span = output.GetSpan(FieldSize(size));
        output.Advance(ProtoPairs.WritePair(span, 0, PairTag, version, keysOnly, size));
    }
}
