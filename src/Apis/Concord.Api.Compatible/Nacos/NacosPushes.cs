using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using Concord.Http.Calls;
using Concord.Http.Grpc;
using Concord.Http.Http2;

namespace Concord.Api.Compatible.Nacos;

/// <summary>
/// Writes the messages of a client's stream, one at a time. It must exist before the headers of the stream are sent.
/// </summary>
internal sealed class NacosPushes(HttpContext http)
{
    private readonly PipeWriter _output = DirectBody.For(http);
    private readonly RequestMemory? _memory = http.Features.Get<RequestMemory>();

    public async Task WriteAsync(NacosAnswer message, CancellationToken cancellation)
    {
        var size = (int)NacosAnswer.Size(message);
        var framed = new ArrayBufferWriter<byte>(LeanCall.PrefixBytes + size);
        BinaryPrimitives.WriteInt32BigEndian(framed.GetSpan()[1..], size);
        framed.Advance(LeanCall.PrefixBytes);
        NacosAnswer.Write(message, size, framed);
        SharedMessage.Hold(framed.WrittenMemory, _memory);
        await SharedMessage.WriteAsync(_output, framed.WrittenMemory, _memory, cancellation);
    }
}
