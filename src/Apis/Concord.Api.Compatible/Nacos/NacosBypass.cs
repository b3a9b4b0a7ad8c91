using Concord.AccessControl;
using Concord.Admission;
using Concord.Api.Compatible.Nacos.Wire;
using Concord.Http.Calls;
using Concord.Http.Grpc;
using Concord.Http.Http2;
using Concord.Mvcc.Auth;
using Concord.Store;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace Concord.Api.Compatible.Nacos;

/// <summary>
/// Takes the calls that whole fleets repeat around the web server (<see cref="Bypass"/>). They get the same handlers.
/// In place of the middleware, this class identifies the caller, and counts the call and its memory.
/// </summary>
internal sealed class NacosBypass(
    IStore store,
    NacosCallers callers,
    AdmissionControl admission,
    BypassCounts counts,
    ILogger<NacosBypass> logger
)
{
    private const string Path = "/Request/request";

    /// <summary>The objects that a byte of a message can become.</summary>
    private const int ParsedBytesPerByte = 32;

    private static readonly Status NoRoom = GrpcCharges.Refusal().Status;
    private static readonly Status StreamEnded = new(StatusCode.Unavailable, "Connect again.");

    private readonly MemoryBudget _requests = admission.Budget(MemoryPool.Requests);

    /// <summary>Later calls with the headers of this one may bypass the web server.</summary>
    public void Offer(HttpContext http, NacosConnection connection, NacosCalls calls)
    {
        if (
            counts.Counts is { } all
            && LeanCall.IsPlain(http.Request, anyDeadline: true)
            && http.Request.ContentLength is null
            && http.Features.Get<Bypass>() is { } bypass
            && http.Features.GetRequiredFeature<IHttp2StreamIdFeature>().StreamId is var stream
            && bypass.Notice(stream, http.Request.Headers.UserAgent)
        )
        {
            bypass.Learn(stream, new Method(this, calls, connection, http.Connection.Id, all.Of(Path)));
        }
    }

    private static Payload? Parse(ReadOnlySpan<byte> message)
    {
        try
        {
            return Payload.Parser.ParseFrom(message);
        }
        catch (InvalidProtocolBufferException)
        {
            // The handler of the framework reports the error to the client.
            return null;
        }
    }

    /// <summary>The token is checked for each call. If it is unknown or no longer valid, the gate decides.</summary>
    private bool MayTake(Payload request, out Caller? caller)
    {
        var auth = store.View.Auth;
        caller = null;
        switch (request.Head?.Type)
        {
            case "HealthCheckRequest":
                return true;
            case "ConfigQueryRequest" or "ConfigBatchListenRequest" or "InstanceRequest":
                caller =
                    auth.IsEnabled && AdapterCredentials.From(request.Token()) is RequestCredentials.Token token
                        ? callers.Recall(auth, TokenId.Of(token.Text))
                        : null;
                return !auth.IsEnabled || caller is not null;
            default:
                return false;
        }
    }

    private bool TryBegin(Method method, ReadOnlySpan<byte> message, BypassOutput output, int stream)
    {
        var connection = method.Connection;
        if (
            connection.Closing.IsCancellationRequested
            || Parse(message) is not { } request
            || !MayTake(request, out var caller)
        )
        {
            return false;
        }

        var memory = _requests.Open(connection.Address);
        if (
            !memory.TryGrow(MemoryBudget.BytesPerCall + (ParsedBytesPerByte * message.Length))
            || !output.TryOpen(stream)
        )
        {
            memory.Dispose();
            return false;
        }

        connection.NoteHeard();
        var context = new RequestContext(admission)
        {
            Caller = caller,
            Address = connection.Address,
            Memory = memory,
            Cancellation = connection.Closing,
        };
        _ = AnswerAsync(method, request, context, output, stream);
        return true;
    }

    private async Task AnswerAsync(
        Method method,
        Payload request,
        RequestContext context,
        BypassOutput output,
        int stream
    )
    {
        using var memory = context.Memory;
        method.Count.Started();
        NacosAnswer answer;
        try
        {
            answer = await method.Calls.AnswerAsync(request, new Way(method, context));
        }
#pragma warning disable CA1031 // As in the framework, only the call fails, not the server.
        catch (Exception error)
#pragma warning restore CA1031
        {
            var hasEnded = error is OperationCanceledException && context.Cancellation.IsCancellationRequested;
            if (!hasEnded)
            {
                LeanCall.Failed(logger, error, Path);
            }

            var status = hasEnded ? StreamEnded : LeanCall.Bug;
            method.Count.Handled(status.StatusCode);
            output.Refuse(stream, status);
            return;
        }

        method.Count.Handled(StatusCode.OK);
        output.Answer<NacosAnswer, NacosAnswer>(stream, answer, (int)NacosAnswer.Size(answer), NoRoom);
    }

    private sealed record Method(
        NacosBypass Owner,
        NacosCalls Calls,
        NacosConnection Connection,
        string ConnectionId,
        GrpcCallCount Count
    ) : IBypassMethod
    {
        public bool NeedsOpenStream => true;

        public bool TryBegin(ReadOnlySpan<byte> message, BypassOutput output, int stream) =>
            Owner.TryBegin(this, message, output, stream);
    }

    private sealed class Way(Method method, RequestContext context) : INacosWay
    {
        public string ConnectionId => method.ConnectionId;

        public ValueTask<NacosConnection?> FindAsync() => new(method.Connection);

        public ValueTask<RequestContext> IdentifyAsync(Payload request) => new(context);
    }
}
