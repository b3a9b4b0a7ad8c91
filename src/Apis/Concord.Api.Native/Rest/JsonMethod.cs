using System.Reflection;
using Concord.Api.Errors;
using Concord.Documents.Model;
using Concord.Http;
using Concord.Kernel;
using Concord.Protocol.V1;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;
using ServiceDescriptor = Google.Protobuf.Reflection.ServiceDescriptor;

namespace Concord.Api.Native.Rest;

/// <summary>
/// Serves a unary method as <c>POST /v1/rpc/Service/Method</c>, in the JSON form of its messages. The request has the
/// method's policy and runs its handler, so it passes the same gates as a gRPC call.
/// </summary>
internal sealed class JsonMethod
{
    public const string Path = "/v1/rpc/";

    private static readonly JsonFormatter Formatter = new(JsonFormatter.Settings.Default.WithFormatDefaultValues(true));

    private readonly Type _service;
    private readonly MethodDescriptor _method;
    private readonly MethodInfo _handler;
    private readonly Func<Task, Task<IMessage>> _resultAsync;

    private JsonMethod(LazyRoutes routes, string name)
    {
        (_service, _method) = (routes.Implementations[name.Split('/')[0]], Describe(routes, name));
        _handler = _service.GetMethod(_method.Name, [_method.InputType.ClrType, typeof(ServerCallContext)])!;
        _resultAsync = typeof(JsonMethod)
            .GetMethod(nameof(ResultAsync), BindingFlags.NonPublic | BindingFlags.Static)!
            .MakeGenericMethod(_method.OutputType.ClrType)
            .CreateDelegate<Func<Task, Task<IMessage>>>();
    }

    /// <summary>As <c>Service/Method</c>.</summary>
    public static IEnumerable<string> Names =>
        MethodTable.All.Where(static one => !one.Value.HasFlag(MethodTraits.Streams)).Select(static one => one.Key);

    public static void Map(IEndpointRouteBuilder endpoints, LazyRoutes routes)
    {
        foreach (var name in Names)
        {
            // Loading all descriptors would delay the first request below /v1.
            var method = new Lazy<JsonMethod>(() => new(routes, name), LazyThreadSafetyMode.PublicationOnly);
            endpoints
                .MapPost(Path + name, (RequestDelegate)(http => method.Value.AnswerAsync(http)))
                .WithMetadata(OwnServices.PolicyOf(name)! with { Errors = NativeApi.Rest.Errors })
                .ExcludeFromDescription();
        }
    }

    public static MethodDescriptor Describe(LazyRoutes routes, string name)
    {
        var parts = name.Split('/');
        var generated = routes.Implementations[parts[0]].BaseType!.DeclaringType!;
        return ((ServiceDescriptor)generated.GetProperty("Descriptor")!.GetValue(null)!).FindMethodByName(parts[1]);
    }

    private static async Task<IMessage> ResultAsync<T>(Task call)
        where T : IMessage => await (Task<T>)call;

    /// <summary>The services of the cluster itself throw statuses.</summary>
    private static ApiError ErrorOf(RpcException refusal)
    {
        var (kind, word) = refusal.StatusCode switch
        {
            StatusCode.InvalidArgument => (ErrorKind.Invalid, "invalid_request"),
            StatusCode.NotFound => (ErrorKind.NotFound, "not_found"),
            StatusCode.Aborted or StatusCode.AlreadyExists => (ErrorKind.Conflict, "conflict"),
            StatusCode.FailedPrecondition => (ErrorKind.WrongState, "wrong_state"),
            StatusCode.Unauthenticated => (ErrorKind.Unauthenticated, "unauthenticated"),
            StatusCode.PermissionDenied => (ErrorKind.PermissionDenied, "permission_denied"),
            StatusCode.ResourceExhausted => (ErrorKind.Overloaded, "too_many_requests"),
            StatusCode.Unavailable or StatusCode.DeadlineExceeded => (ErrorKind.Unavailable, "unavailable"),
            _ => (ErrorKind.Internal, "internal"),
        };
        return
            refusal.Trailers.GetValueBytes(ConcordHeaders.Error) is { } bytes
            && ErrorDetail.Parser.ParseFrom(bytes) is var detail
            ? new(kind, detail.Code, detail.Message, detail.Remedy) { Field = detail.Field }
            : new(kind, word, refusal.Status.Detail, "See 'concord cluster status' and the method in /docs.");
    }

    private async Task AnswerAsync(HttpContext http)
    {
        UnknownParameters.RefuseInQuery(http);
        var request = Parse(await RestRequests.BodyAsync(http.Request, http.RequestAborted));
        var service = ActivatorUtilities.GetServiceOrCreateInstance(http.RequestServices, _service);
        string json;
        try
        {
            object[] arguments = [request, new JsonCallContext(http, _method)];
            var call = _handler.Invoke(service, BindingFlags.DoNotWrapExceptions, null, arguments, null);
            json = Formatter.Format(await _resultAsync((Task)call!));
        }
        catch (RpcException refusal)
        {
            await http.Policy().Errors.WriteAsync(http, ErrorOf(refusal));
            return;
        }

        // A refusal of a write would say that it was not applied.
        if (http.Policy().IsReadOnly)
        {
            http.Context().Retain((long)sizeof(char) * json.Length);
        }

        http.Response.Headers.CacheControl = "no-store";
        await TypedResults.Text(json, "application/json; charset=utf-8").ExecuteAsync(http);
    }

    /// <summary>Unknown fields are refused, or a misspelt <c>dryRun</c> would publish.</summary>
    private IMessage Parse(string body)
    {
        try
        {
            return JsonParser.Default.Parse(string.IsNullOrWhiteSpace(body) ? "{}" : body, _method.InputType);
        }
        catch (Exception e) when (e is InvalidJsonException or InvalidProtocolBufferException)
        {
            var place = JsonFaults.PlaceOf(body, _method.InputType);
            var owner = JsonFaults.OwnerOf(place, _method.InputType);
            var fields = string.Join(", ", owner.Fields.InDeclarationOrder().Select(static one => one.JsonName));
            throw new ConfigException(
                new ConfigError(
                    ConfigErrorCode.InvalidRequest,
                    $"The body is no {_method.InputType.Name}: {Problems.Shorten(e.Message)}"
                        + (place.Length > 0 ? $" (at '{Problems.Shorten(place)}')" : ""),
                    "body",
                    fields.Length > 0 ? $"{owner.Name} has these fields: {fields}." : $"{owner.Name} has no fields."
                ),
                e
            );
        }
    }
}
