using System.IO.Pipelines;
using Concord.Protocol.V1;
using Grpc.Core;
using Microsoft.AspNetCore.Http.Features;

namespace Concord.Agent.Forwarding;

/// <summary>
/// Limits the memory of open calls and their requests. Otherwise a process that never closes its watches would end the
/// agent, and all instances of the host would become critical. A connection can use at most as much as it leaves for
/// the others. Thread-safe.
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

    private readonly Lock _lock = new();
    private readonly Dictionary<string, long> _ofConnection = [];
    private long _used;

    public async Task ServeAsync(HttpContext http, RequestDelegate next)
    {
        var call = new Call(this, http);
        if (!call.TryHold(CallBytes))
        {
            await ServerCalls.AnswerAsync(http.Response, StatusCode.ResourceExhausted, Refusal);
            return;
        }

        try
        {
            http.Features.Set<IRequestBodyPipeFeature>(call);
            await next(http);
        }
        finally
        {
            call.End();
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

    /// <summary>The requests of one call. It counts with the most bytes that a read has brought.</summary>
    private sealed class Call(CallRoom room, HttpContext http) : PipeReader, IRequestBodyPipeFeature
    {
        private readonly PipeReader _body = http.Request.BodyReader;
        private readonly string _connection = http.Connection.Id;
        private long _held;
        private bool _hasEnded;

        public PipeReader Reader => this;

        public bool TryHold(long bytes)
        {
            lock (room._lock)
            {
                if (_hasEnded || bytes <= _held)
                {
                    return true;
                }

                var fits = room.TryAdd(_connection, bytes - _held);
                _held = fits ? bytes : _held;
                return fits;
            }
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

        private ReadResult Count(ReadResult result)
        {
            // The share of a call includes a short request.
            if (TryHold(RequestCopies * result.Buffer.Length))
            {
                return result;
            }

            // A forwarded stream goes on when its requests fail, so only a reset tells the process.
            _body.AdvanceTo(result.Buffer.End);
            http.Abort();
            throw new RpcException(new Status(StatusCode.ResourceExhausted, Refusal.Message));
        }
    }
}
