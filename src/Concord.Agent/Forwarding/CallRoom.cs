using System.IO.Pipelines;
using Concord.Protocol.V1;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Http.Features;

namespace Concord.Agent.Forwarding;

/// <summary>
/// Limits the memory of open calls, with their requests, answers and views. Otherwise a process that never closes its
/// watches would end the agent, and all instances of the host would become critical. A connection can use at most as
/// much as it leaves for the others. Thread-safe.
/// </summary>
internal sealed class CallRoom(long bytesMax)
{
    /// <summary>The stream from the process, and the stream to the servers.</summary>
    internal const int CallBytes = 32 << 10;

    /// <summary>A request is collected, parsed into strings, and encoded several times.</summary>
    internal const int RequestCopies = 8;

    private static readonly ErrorDetail Refusal = new()
    {
        Code = "too_many_requests",
        Message = "The agent has no memory for further calls of this process.",
        Remedy = "Close the watches that are no longer needed, or give the agent more memory.",
    };

    private static readonly AsyncLocal<Call> Running = new();

    private readonly Lock _lock = new();
    private readonly Dictionary<string, long> _ofConnection = [];
    private long _used;

    /// <summary>The call whose request is being read.</summary>
    public static Call? Current => Running.Value;

    /// <summary>
    /// The streams that a connection may have. Kestrel keeps a refused stream for five seconds if the process has not
    /// ended its side, and only this number limits them. A client waits silently when it reaches the number, so it is
    /// above the calls that a connection has room for.
    /// </summary>
    public static int StreamsMax(long bytesMax) => (int)Math.Clamp(bytesMax / CallBytes, 1_000, 1_000_000);

    public static Call Of(ServerCallContext context) => context.GetHttpContext().Features.GetRequiredFeature<Call>();

    public static RpcException NoRoom() =>
        new(
            new Status(StatusCode.ResourceExhausted, $"{Refusal.Message} {Refusal.Remedy}"),
            new Metadata { { ConcordHeaders.Error, Refusal.ToByteArray() } }
        );

    public async Task ServeAsync(HttpContext http, RequestDelegate next)
    {
        var call = new Call(this, http);
        if (!call.TryHoldRequest(0))
        {
            await ServerCalls.AnswerAsync(http.Response, StatusCode.ResourceExhausted, Refusal);
            return;
        }

        try
        {
            http.Features.Set<IRequestBodyPipeFeature>(call);
            http.Features.Set(call);
            Running.Value = call;
            await next(http);
            if (call.HasAnswer)
            {
                await WaitForReaderAsync(http.Response);
            }
        }
        finally
        {
            call.End();
        }
    }

    /// <summary>Kestrel would keep a single answer after its call, until the process reads it.</summary>
    private static async Task WaitForReaderAsync(HttpResponse response)
    {
        try
        {
            await response.BodyWriter.FlushAsync();
        }
        catch (InvalidOperationException)
        {
            // The deadline of the call has ended the answer.
        }
    }

    /// <summary>Requires the lock.</summary>
    private bool TryAdd(string connection, long bytes)
    {
        var own = _ofConnection.GetValueOrDefault(connection) + bytes;
        if (bytes > 0 && own > bytesMax - _used - bytes)
        {
            return false;
        }

        _used += bytes;
        if (own == 0)
        {
            _ofConnection.Remove(connection);
        }
        else
        {
            _ofConnection[connection] = own;
        }

        return true;
    }

    /// <summary>The memory of one call. Its requests count with the most bytes that a read has brought.</summary>
    internal sealed class Call(CallRoom room, HttpContext http) : PipeReader, IRequestBodyPipeFeature
    {
        private readonly PipeReader _body = http.Request.BodyReader;
        private readonly string _connection = http.Connection.Id;
        private long _requestBytes;
        private long _viewBytes;
        private long _answerBytes;
        private long _held;
        private bool _hasEnded;

        public PipeReader Reader => this;

        public bool HasAnswer => _answerBytes > 0;

        public bool TryHoldRequest(long bytes) => TrySet(ref _requestBytes, Math.Max(_requestBytes, bytes));

        /// <summary>Replaces the count for the views that the agent keeps for this call.</summary>
        public bool TryHoldViews(long bytes) => TrySet(ref _viewBytes, bytes);

        /// <summary>Replaces the count for the answer that is being written.</summary>
        public bool TryHoldAnswer(long bytes) => TrySet(ref _answerBytes, bytes);

        /// <summary>A forwarded stream goes on when its requests fail, so only a reset tells the process.</summary>
        public RpcException Reset()
        {
            http.Abort();
            return NoRoom();
        }

        public void End()
        {
            lock (room._lock)
            {
                _hasEnded = true;
                room.TryAdd(_connection, -_held);
            }
        }

        public override async ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default) =>
            Count(await _body.ReadAsync(cancellationToken));

        public override bool TryRead(out ReadResult result)
        {
            var hasRead = _body.TryRead(out result);
            result = hasRead ? Count(result) : result;
            return hasRead;
        }

        public override void AdvanceTo(SequencePosition consumed) => _body.AdvanceTo(consumed);

        public override void AdvanceTo(SequencePosition consumed, SequencePosition examined) =>
            _body.AdvanceTo(consumed, examined);

        public override void CancelPendingRead() => _body.CancelPendingRead();

        public override void Complete(Exception? exception = null) => _body.Complete(exception);

        private bool TrySet(ref long part, long bytes)
        {
            lock (room._lock)
            {
                // The share of a call includes a short request and a small view.
                var sum = Math.Max(CallBytes, _requestBytes + _viewBytes + _answerBytes - part + bytes);
                if (!_hasEnded && !room.TryAdd(_connection, sum - _held))
                {
                    return false;
                }

                (part, _held) = (bytes, sum);
                return true;
            }
        }

        private ReadResult Count(ReadResult result)
        {
            if (TryHoldRequest(RequestCopies * result.Buffer.Length))
            {
                return result;
            }

            _body.AdvanceTo(result.Buffer.End);
            throw Reset();
        }
    }
}
