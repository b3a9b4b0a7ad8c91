using System.Buffers.Binary;
using System.IO.Pipelines;
using Concord.Http.Calls;
using Concord.Http.Grpc;
using Concord.Http.Http2;
using Concord.Protocol.V1;
using Google.Protobuf;

namespace Concord.Api.Native.Registry.Rpc;

/// <summary>The messages of one registration stream.</summary>
internal interface IRegisterCall
{
    /// <summary>Null if the client has ended its requests, or the call is cancelled.</summary>
    ValueTask<RegisterRequest?> ReadAsync();

    ValueTask WriteAsync(RegisterResponse response);
}

internal sealed class RegisterCall(
    HttpContext http,
    RequestStream<RegisterRequest> requests,
    CancellationToken cancellation
) : IRegisterCall
{
    private readonly PipeWriter _output = DirectBody.For(http);
    private readonly RequestMemory? _memory = http.Features.Get<RequestMemory>();

    public ValueTask<RegisterRequest?> ReadAsync() => requests.ReadAsync();

    public async ValueTask WriteAsync(RegisterResponse response) =>
        await RegistryAnswers.WriteAsync(_output, Frame(response), _memory, cancellation);

    private static byte[] Frame(RegisterResponse message)
    {
        var frame = new byte[LeanCall.PrefixBytes + message.CalculateSize()];
        BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(1), frame.Length - LeanCall.PrefixBytes);
        message.WriteTo(frame.AsSpan(LeanCall.PrefixBytes));
        return frame;
    }
}
