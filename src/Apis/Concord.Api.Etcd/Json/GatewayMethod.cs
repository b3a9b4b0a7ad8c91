using System.Net.WebSockets;
using System.Runtime.InteropServices;
using System.Text.Json;
using Concord.Admission;
using Concord.Api.Errors;
using Concord.Http.InProcess;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;

namespace Concord.Api.Etcd.Json;

/// <summary>One method of the API for the JSON gateway. It works for all messages, with and without streams.</summary>
internal class GatewayMethod
{
    private static readonly JsonParser Parser = new(JsonParser.Settings.Default.WithIgnoreUnknownFields(true));

    private static readonly Status TooLarge = new(
        StatusCode.ResourceExhausted,
        $"the answer has more than {GatewayChannel.AnswerBytesMax} bytes, which is too much for JSON in one piece; ask "
            + $"for less, with limit or keys_only, or use /v3/kv/range or gRPC. Any writes of the request were applied"
    );

    private static readonly Status TooManyHeaders = new(
        StatusCode.InvalidArgument,
        "the request has too many headers or too long ones; send less in Authorization and Grpc-Metadata-*"
    );

    /// <summary>How long to wait for the answer after the API has refused a request before reading all of it.</summary>
    private static readonly TimeSpan AnswerWithin = TimeSpan.FromSeconds(10);

    private readonly MethodDescriptor _method;
    private readonly GatewayChannel _channel;
    private readonly Method<IMessage, IMessage> _call;

    protected GatewayMethod(MethodDescriptor method, GatewayChannel channel)
    {
        _method = method;
        _channel = channel;

        // In the protocol, a single message is a stream with one message. So one kind of call is enough.
        _call = new(
            MethodType.DuplexStreaming,
            method.Service.FullName,
            method.Name,
            MarshallerOf(method.InputType),
            MarshallerOf(method.OutputType)
        );
    }

    public static GatewayMethod For(GatewayRoute route, GatewayChannel channel) =>
        route is { Service: "KV", Method: "Range" }
            ? new GatewayRange(channel)
            : new GatewayMethod(route.Describe(), channel);

    public Task AnswerPostAsync(HttpContext http) =>
        AnswerAsync(http, new HttpExchange(http, _method.IsClientStreaming));

    /// <summary>Forwards the requests of the client and the answers of the API.</summary>
    public async Task AnswerAsync(HttpContext http, IGatewayExchange exchange)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(http.RequestAborted);
        try
        {
            // This comes before the call. If the API ended the call while the body is being read, the rest of the body
            // could not be skipped. The connection would then break, and the client would not learn the reason.
            var single = _method.IsClientStreaming ? null : await ReadSingleAsync(exchange, ended.Token);
            var metadata = GatewayMetadata.Of(http.Request);
            if (single is not null)
            {
                ForwardedClient.AddWhole(metadata);
            }

            var options = new CallOptions(metadata, GatewayMetadata.DeadlineOf(http.Request), ended.Token);
            using var call = _channel.Invoker.AsyncDuplexStreamingCall(_call, host: null, options);
            var sending = single is null
                ? SendAsync(exchange, call.RequestStream, ended)
                : SendAsync(single, call.RequestStream, ended);
            try
            {
                await ReceiveAsync(exchange, call, ForwardedClient.AddressOf(http), ended.Token);
            }
            finally
            {
                await ended.CancelAsync();

                // The client must learn why the call has ended. A request that cannot be read is such a reason.
                await sending;
            }
        }
        catch (RpcException error) when (!http.RequestAborted.IsCancellationRequested)
        {
            await exchange.FailAsync(
                IsTooLarge(error.Status) ? TooLarge
                : HasTooManyHeaders(error.Status) ? TooManyHeaders
                : error.Status
            );
        }
        catch (Exception error) when (error is JsonException or InvalidJsonException or InvalidProtocolBufferException)
        {
            var reason = Problems.Shorten(error.Message);
            await exchange.FailAsync(
                new(StatusCode.InvalidArgument, $"The request is not the JSON of a {_method.InputType.Name}: {reason}")
            );
        }
        catch (Exception error)
            when (http.RequestAborted.IsCancellationRequested
                && error is RpcException or OperationCanceledException or IOException
            )
        {
            // The client has disconnected.
        }
        catch (WebSocketException)
        {
            // The client has disconnected without a close message.
        }
        catch (BadHttpRequestException error)
        {
            var isBusy = error.StatusCode == StatusCodes.Status429TooManyRequests;
            await exchange.FailAsync(
                new(isBusy ? StatusCode.ResourceExhausted : StatusCode.InvalidArgument, error.Message)
            );
        }
    }

    /// <summary>The refusal of the channel has no code of its own.</summary>
    private static bool IsTooLarge(Status status) =>
        status.StatusCode == StatusCode.ResourceExhausted
        && status.Detail.Contains("maximum configured message size", StringComparison.Ordinal);

    /// <summary>
    /// The call adds headers to those of the client. The channel checks their length, and the web server their number.
    /// </summary>
    private static bool HasTooManyHeaders(Status status) =>
        status.StatusCode == StatusCode.Internal
        && (
            status.Detail.Contains("request headers length exceeded", StringComparison.Ordinal)
            || status.Detail.EndsWith("HTTP status code: 431", StringComparison.Ordinal)
        );

    /// <summary>An empty body means a request without fields.</summary>
    private async Task<IMessage> ReadSingleAsync(IGatewayExchange exchange, CancellationToken cancellation)
    {
        await foreach (var request in exchange.RequestsAsync(cancellation))
        {
            return Read(request);
        }

        return _method.InputType.Parser.ParseFrom([]);
    }

    private IMessage Read(JsonElement request)
    {
        // The text is copied several times while it is parsed. Base64 makes a request only a third longer.
        if (JsonMarshal.GetRawUtf8Value(request).Length > 2L * _channel.RequestBytesMax)
        {
            throw EtcdErrors.RequestTooLarge();
        }

        var message = Parser.Parse(JsonRequests.Normalise(request, _method.InputType), _method.InputType);
        return message.CalculateSize() <= _channel.RequestBytesMax ? message : throw EtcdErrors.RequestTooLarge();
    }

    private static async Task SendAsync(
        IMessage single,
        IClientStreamWriter<IMessage> output,
        CancellationTokenSource ended
    )
    {
        if (!await IsTakenAsync(output.WriteAsync(single, ended.Token)) || !await IsTakenAsync(output.CompleteAsync()))
        {
            await WaitForAnswerAsync(ended);
        }
    }

    /// <summary>Waits for the answer after the API has refused a request before reading all of it.</summary>
    private static async Task WaitForAnswerAsync(CancellationTokenSource ended)
    {
        await Task.Delay(AnswerWithin, ended.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!ended.IsCancellationRequested)
        {
            await ended.CancelAsync();
            throw new RpcException(
                new(
                    StatusCode.Unavailable,
                    "The answer was lost within the server; it is not known whether the call was made."
                )
            );
        }
    }

    private async Task SendAsync(
        IGatewayExchange exchange,
        IClientStreamWriter<IMessage> output,
        CancellationTokenSource ended
    )
    {
        try
        {
            var turn = new ThreadTurn(TimeProvider.System);
            await foreach (var request in exchange.RequestsAsync(ended.Token))
            {
                if (!await IsTakenAsync(output.WriteAsync(Read(request), ended.Token)))
                {
                    await WaitForAnswerAsync(ended);
                    return;
                }

                await turn.GiveWayAsync();
            }

            await IsTakenAsync(output.CompleteAsync());
        }
        catch (Exception error)
            when (ended.IsCancellationRequested && error is OperationCanceledException or IOException)
        {
            // The call has ended while the client was still sending.
        }
        catch
        {
            await ended.CancelAsync();
            throw;
        }
    }

    /// <summary>
    /// False if the API ended the call before it had read the whole request, for example because it refuses the caller.
    /// The writer may see only "cancelled". The answer holds the reason, so the caller waits for it.
    /// </summary>
    private static async Task<bool> IsTakenAsync(Task writing)
    {
        try
        {
            await writing;
            return true;
        }
        catch (Exception error)
            when (error is RpcException or OperationCanceledException or IOException or InvalidOperationException)
        {
            return false;
        }
    }

    /// <summary>Writes all answers until the call ends.</summary>
    protected virtual async Task AnswerAsync(
        IGatewayExchange exchange,
        AsyncDuplexStreamingCall<IMessage, IMessage> call,
        string address,
        CancellationToken cancellation
    )
    {
        while (await call.ResponseStream.MoveNext(cancellation))
        {
            await exchange.SendAsync(call.ResponseStream.Current, _method.IsServerStreaming, cancellation);
        }
    }

    private async Task ReceiveAsync(
        IGatewayExchange exchange,
        AsyncDuplexStreamingCall<IMessage, IMessage> call,
        string address,
        CancellationToken cancellation
    )
    {
        try
        {
            await AnswerAsync(exchange, call, address, cancellation);
        }
        catch (RpcException error)
            when (error.StatusCode == StatusCode.Cancelled && cancellation.IsCancellationRequested)
        {
            // The sending side has ended the call and knows the reason.
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            // As above.
        }
    }

    private static Marshaller<IMessage> MarshallerOf(MessageDescriptor type) =>
        Marshallers.Create(
            static (message, context) =>
            {
                context.SetPayloadLength(message.CalculateSize());
                message.WriteTo(context.GetBufferWriter());
                context.Complete();
            },
            context => type.Parser.ParseFrom(context.PayloadAsReadOnlySequence())
        );
}
