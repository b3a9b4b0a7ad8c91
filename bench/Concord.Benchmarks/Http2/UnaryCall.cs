using System.Threading.Tasks.Sources;
using Google.Protobuf;

namespace Concord.Benchmarks.Http2;

/// <summary>
/// A client that calls the same method again and again, one call at a time. Its code continues on the connection's
/// reader. So its next request is sent together with those of the other clients whose answers came at the same time.
/// </summary>
internal class UnaryCall<TResponse>(Http2Connection connection, string path, MessageParser<TResponse> parser)
    : GrpcCall,
        IValueTaskSource<TResponse>
    where TResponse : class, IMessage<TResponse>
{
    private ManualResetValueTaskSourceCore<TResponse> _completion;
    private TResponse? _response;

    public ValueTask<TResponse> CallAsync(IMessage request)
    {
        _completion.Reset();
        _response = null;
        var result = new ValueTask<TResponse>(this, _completion.Version);
        connection.Start(this, path, request, endStream: true);
        return result;
    }

    protected virtual TResponse Parse(ReadOnlySpan<byte> message) => parser.ParseFrom(message);

    protected override void OnMessage(ReadOnlySpan<byte> message) => _response = Parse(message);

    protected internal override void OnEnd(GrpcStatus status)
    {
        if (!status.IsOk)
        {
            _completion.SetException(new GrpcException(status));
        }
        else if (_response is null)
        {
            _completion.SetException(
                new GrpcException(GrpcStatus.Unavailable("the server ended the call without an answer"))
            );
        }
        else
        {
            _completion.SetResult(_response);
        }
    }

    TResponse IValueTaskSource<TResponse>.GetResult(short token) => _completion.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource<TResponse>.GetStatus(short token) => _completion.GetStatus(token);

    void IValueTaskSource<TResponse>.OnCompleted(
        Action<object?> continuation,
        object? state,
        short token,
        ValueTaskSourceOnCompletedFlags flags
    ) => _completion.OnCompleted(continuation, state, token, flags);
}
