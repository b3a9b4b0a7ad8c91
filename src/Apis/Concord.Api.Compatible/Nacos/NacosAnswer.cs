using System.Buffers;
using System.Text;
using System.Text.Json.Nodes;
using Concord.Api.Compatible.Nacos.Wire;
using Concord.Http.Grpc;
using Concord.Kernel;
using Google.Protobuf;

namespace Concord.Api.Compatible.Nacos;

/// <summary>A <see cref="Payload"/> from the server. Its shared content is copied only into the output.</summary>
/// <param name="body">It is not empty.</param>
/// <param name="content">One more field of the body, as JSON.</param>
internal sealed class NacosAnswer(string type, JsonObject body, byte[]? content = null)
    : IAnswerWriter<NacosAnswer, NacosAnswer>
{
    private readonly string _type = type;
    private readonly ReadOnlyMemory<byte> _others = body.ToUtf8();

    private static ReadOnlySpan<byte> ContentName => ",\"content\":"u8;

    private int JsonBytes => _others.Length + (content is null ? 0 : ContentName.Length + content.Length);

    public static long Size(NacosAnswer answer) =>
        FieldBytes(FieldBytes(answer._type.Length)) + FieldBytes(FieldBytes(answer.JsonBytes));

    public static void Write(NacosAnswer answer, int size, IBufferWriter<byte> output)
    {
        BeginField(output, Payload.HeadFieldNumber, FieldBytes(answer._type.Length));
        BeginField(output, PayloadHead.TypeFieldNumber, answer._type.Length);
        Encoding.ASCII.GetBytes(answer._type, output);
        BeginField(output, Payload.BodyFieldNumber, FieldBytes(answer.JsonBytes));
        BeginField(output, PayloadBody.JsonFieldNumber, answer.JsonBytes);
        answer.WriteJson(output);
    }

    public Payload ToPayload()
    {
        var json = new ArrayBufferWriter<byte>(JsonBytes);
        WriteJson(json);
        return new()
        {
            Head = new() { Type = _type },
            Body = new() { Json = UnsafeByteOperations.UnsafeWrap(json.WrittenMemory) },
        };
    }

    /// <summary>With its tag of one byte, and its length.</summary>
    private static int FieldBytes(int length) => 1 + CodedOutputStream.ComputeLengthSize(length) + length;

    private static void BeginField(IBufferWriter<byte> output, int number, int length)
    {
        var bytes = output.GetSpan(FieldBytes(length) - length);
        bytes[0] = (byte)WireFormat.MakeTag(number, WireFormat.WireType.LengthDelimited);
        output.Advance(1 + Varint.Write(bytes[1..], (ulong)length));
    }

    private void WriteJson(IBufferWriter<byte> output)
    {
        output.Write(_others.Span[..^1]);
        if (content is not null)
        {
            output.Write(ContentName);
            output.Write(content);
        }

        output.Write("}"u8);
    }
}
