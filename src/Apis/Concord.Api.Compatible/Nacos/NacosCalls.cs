using System.Text.Json;
using System.Text.Json.Nodes;
using Concord.Api.Compatible.Nacos.Wire;
using Concord.Api.Errors;
using Concord.Documents.Model;
using Concord.Http.Http2;
using Concord.Kernel;
using Concord.Store;
using Grpc.Core;

namespace Concord.Api.Compatible.Nacos;

/// <summary>One call of an identified client.</summary>
/// <param name="Answer">The handler adds its fields. They are sent with a refusal too.</param>
internal sealed record NacosCall(
    NacosConnection Connection,
    RequestContext Context,
    NacosRequest Body,
    JsonObject Answer
)
{
    /// <summary>The field "content" as JSON. Many calls share it.</summary>
    public byte[]? Content { get; set; }
}

/// <summary>The way by which a call has come: through the web server, or around it.</summary>
internal interface INacosWay
{
    string ConnectionId { get; }

    /// <inheritdoc cref="NacosConnection.FindAsync"/>
    ValueTask<NacosConnection?> FindAsync();

    ValueTask<RequestContext> IdentifyAsync(Payload request);
}

/// <summary>Authenticates and dispatches calls. Errors are in the body, and the gRPC status is always OK.</summary>
internal sealed class NacosCalls(
    NacosConfigs configs,
    NacosNaming naming,
    NacosCallers callers,
    IStore store,
    NacosBypass bypass
) : Request.RequestBase
{
    /// <summary>On this type, clients try again. On their request's own type, they believe the error.</summary>
    private const string Retry = "ErrorResponse";

    private const int NotFound = 300;
    private const int NotConnected = 301;
    private const int UnknownRequest = 302;

    public override async Task<Payload> request(Payload request, ServerCallContext context)
    {
        var http = context.GetHttpContext();
        if (request.Head?.Type == "ServerCheckRequest")
        {
            // This call precedes the stream. A buffer that lives until then is too old for a cheap collection.
            HeaderBuffer.TryShrink(http);
        }

        return (await AnswerAsync(request, new WebServerWay(http, this, callers, bypass))).ToPayload();
    }

    public async ValueTask<NacosAnswer> AnswerAsync(Payload request, INacosWay way)
    {
        var type = request.Head?.Type ?? "";
        var (answerType, answer, handle) = RouteOf(type);
        (answer["resultCode"], answer["errorCode"]) = (200, 0);
        RequestContext? context = null;
        try
        {
            answer["requestId"] = request.RequestId();
            if (type == "ServerCheckRequest")
            {
                (answer["connectionId"], answer["supportAbilityNegotiation"]) = (way.ConnectionId, true);
            }
            else if (answerType == Retry)
            {
                return Refuse(Retry, UnknownRequest, $"Concord does not support '{ConfigNames.Shorten(type)}'.");
            }
            else if (await way.FindAsync() is not { } connection)
            {
                return Refuse(Retry, NotConnected, "This connection has no stream. Proxies must pass TCP through.");
            }
            else if (handle is not null)
            {
                using var caller = context = await way.IdentifyAsync(request);
                connection.Anonymous?.Dispose();
                var body = JsonSerializer.Deserialize(request.Json(), NacosJson.Default.NacosRequest);
                var call = new NacosCall(connection, caller, body ?? throw new JsonException(), answer);
                await handle(call);
                return new(answerType, answer, call.Content);
            }

            return new(answerType, answer);
        }
        catch (JsonException e)
        {
            return Refuse(answerType, 400, $"The request is not valid at {ConfigNames.Shorten(e.Path ?? "$")}.");
        }
        catch (Exception e) when (ApiError.In(e)?.For(context, store) is { } error)
        {
            return error.Kind switch
            {
                ErrorKind.NotFound => Refuse(answerType, NotFound, error.Text()),
                ErrorKind.Unauthenticated or ErrorKind.PermissionDenied => Refuse(answerType, 403, error.Text()),
                ErrorKind.Unavailable or ErrorKind.Overloaded or ErrorKind.Conflict => Refuse(Retry, 503, error.Text()),

                // On any other code, the Java client starts without settings.
                _ when type == "ConfigQueryRequest" => Refuse(answerType, 403, error.Text()),
                _ => Refuse(answerType, 500, error.Text()),
            };
        }

        NacosAnswer Refuse(string refusalType, int code, string message)
        {
            (answer["resultCode"], answer["errorCode"], answer["message"]) = (500, code, message);
            return new(refusalType, answer);
        }
    }

    /// <summary>The Rust client needs some fields even in a refusal.</summary>
    private (string AnswerType, JsonObject Answer, Func<NacosCall, Task>? Handle) RouteOf(string type) =>
        type switch
        {
            "ServerCheckRequest" => ("ServerCheckResponse", [], null),
            "HealthCheckRequest" => ("HealthCheckResponse", [], null),
            "ConfigQueryRequest" => (
                "ConfigQueryResponse",
                new() { ["lastModified"] = 0, ["beta"] = false },
                configs.QueryAsync
            ),
            "ConfigBatchListenRequest" => ("ConfigChangeBatchListenResponse", [], configs.ListenAsync),
            "ConfigPublishRequest" => ("ConfigPublishResponse", [], configs.PublishAsync),
            "ConfigRemoveRequest" => ("ConfigRemoveResponse", [], configs.RemoveAsync),
            "InstanceRequest" => ("InstanceResponse", [], naming.ChangeAsync),
            "BatchInstanceRequest" => ("BatchInstanceResponse", [], naming.ReplaceAsync),
            "PersistentInstanceRequest" => ("InstanceResponse", [], naming.ChangePersistentAsync),
            "ServiceQueryRequest" => ("QueryServiceResponse", [], naming.QueryAsync),
            "SubscribeServiceRequest" => ("SubscribeServiceResponse", [], naming.SubscribeAsync),
            "ServiceListRequest" => ("ServiceListResponse", [], naming.ListAsync),
            _ => (Retry, [], null),
        };

    private sealed class WebServerWay(HttpContext http, NacosCalls calls, NacosCallers callers, NacosBypass bypass)
        : INacosWay
    {
        public string ConnectionId => http.Connection.Id;

        public async ValueTask<NacosConnection?> FindAsync()
        {
            var connection = await NacosConnection.FindAsync(http);
            if (connection is not null)
            {
                bypass.Offer(http, connection, calls);
            }

            return connection;
        }

        public async ValueTask<RequestContext> IdentifyAsync(Payload request) =>
            await callers.IdentifyAsync(http, request.Token());
    }
}
