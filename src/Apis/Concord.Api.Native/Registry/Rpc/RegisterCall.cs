using System.Buffers.Binary;
using System.IO.Pipelines;
using Concord.Http.Calls;
using Concord.Http.Grpc;
using Concord.Http.Http2;
using Concord.Protocol.V1;
using Google.Protobuf;
using Grpc.Core;

namespace Concord.Api.Native.Registry.Rpc;

/// <summary>The messages of one registration stream.</summary>
internal interface IRegisterCall
{
    /// <summary>Null if the client has ended its requests, or the call is cancelled.</summary>
    ValueTask<RegisterRequest?> ReadAsync();

    ValueTask WriteAsync(RegisterResponse response);
}

/// <summary>
/// Takes heartbeats directly from the request body, and leaves other requests to gRPC's reader. An idle call ends
/// without an exception, because ten thousand of them would delay the stop of a server by seconds.
/// </summary>
internal sealed class RegisterCall(
    HttpContext http,
    IAsyncStreamReader<RegisterRequest> requests,
    CancellationToken cancellation
) : IRegisterCall, IDisposable
{
    private static readonly RegisterRequest Heartbeat = new() { Heartbeat = new() };
    private static readonly byte[] HeartbeatFrame = Frame(Heartbeat);

    private readonly PipeReader _input = http.Request.BodyReader;
    private readonly PipeWriter _output = DirectBody.For(http);
    private readonly RequestMemory? _memory = http.Features.Get<RequestMemory>();
    private readonly CancellationTokenRegistration _interrupt = cancellation.UnsafeRegister(
        static input => Interrupt((PipeReader)input!),
        http.Request.BodyReader
    );

    public void Dispose() => _interrupt.Dispose();

    public async ValueTask<RegisterRequest?> ReadAsync()
    {
        var buffer = (await _input.ReadAsync(CancellationToken.None)).Buffer;
        var isHeartbeat = buffer.FirstSpan.StartsWith(HeartbeatFrame);
        _input.AdvanceTo(buffer.GetPosition(isHeartbeat ? HeartbeatFrame.Length : 0));
        return cancellation.IsCancellationRequested ? null
            : isHeartbeat ? Heartbeat
            : await requests.MoveNext(cancellation) ? requests.Current
            : null;
    }

    public async ValueTask WriteAsync(RegisterResponse response) =>
        await RegistryAnswers.WriteAsync(_output, Frame(response), _memory, cancellation);

    private static void Interrupt(PipeReader input)
    {
        try
        {
            input.CancelPendingRead();
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            // The request was aborted, and the pending read fails with the same error.
        }
    }

    private static byte[] Frame(IMessage message)
    {
        var frame = new byte[LeanCall.PrefixBytes + message.CalculateSize()];
        BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(1), frame.Length - LeanCall.PrefixBytes);
        message.WriteTo(frame.AsSpan(LeanCall.PrefixBytes));
        return frame;
    }
}
