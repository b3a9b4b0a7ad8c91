using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Concord.Agent;
using Concord.Api;
using Concord.Api.Etcd.Json;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Grpc.Net.Client;
using Grpc.Reflection.V1Alpha;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;

namespace Concord.Tests.Auth.WaysIn;

/// <summary>
/// Calls each method and path of the server as each kind of user. The server itself lists them: in gRPC reflection, in
/// the description of the REST API, and in its routes. A caller without permission must be refused and must not see any
/// stored data.
/// </summary>
public sealed partial class WaysInTests : IAsyncLifetime
{
    private static readonly JsonFormatter Json = new(JsonFormatter.Settings.Default.WithPreserveProtoFieldNames(true));

    /// <summary>
    /// Pages for probes and people. They show no stored data. The exception is the web console, which has its own test
    /// below.
    /// </summary>
    private static readonly string[] Pages =
    [
        "health",
        "livez",
        "livez/*",
        "readyz",
        "readyz/*",
        "version",
        "metrics",
        "openapi/*",
        "docs",
        "docs/*",
        "v3/*",
        "console",
        "console/*",
    ];

    /// <summary>This would end the test, because it switches access control off.</summary>
    private static readonly string[] NotAsRoot = ["etcdserverpb.Auth/AuthDisable"];

    /// <summary>These end with the last request.</summary>
    private static readonly string[] Conversations =
    [
        "etcdserverpb.Watch/Watch",
        "concord.v1.Configs/Watch",
        "concord.v1.Registry/Register",
    ];

    /// <summary>These repeat operations of the description, with headers in place of a part of the path.</summary>
    private static readonly (string Path, string Method, string Name)[] Aliases =
    [
        ("/ofrep/v1/evaluate/flags", "post", "EvaluateFlags"),
        ("/ofrep/v1/evaluate/flags/{flag}", "post", "EvaluateFlag"),
    ];

    private AuthServer _server = null!;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() => _server = await WaysInData.StartAsync();

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    [Fact]
    public async Task Every_grpc_method_lets_in_whom_it_should()
    {
        var methods = await ServedMethodsAsync();
        Assert.True(methods.Count > 80, $"only {methods.Count} methods were found");
        var wrong = new List<string>();
        foreach (var caller in WaysInData.Callers)
        {
            using var channel = GrpcChannel.ForAddress(_server.Url);
            var headers = caller == "nobody" ? [] : new Metadata { { "token", await TokenAsync(caller) } };
            headers.Add("concord-node", "host");
            foreach (var method in methods.Except(caller == "root" ? NotAsRoot : []))
            {
                Judge(
                    wrong,
                    method,
                    caller,
                    Callers(method),
                    await CallAsync(channel.CreateCallInvoker(), method, caller, headers)
                );
            }
        }

        Assert.True(wrong.Count == 0, string.Join('\n', wrong));
    }

    [Fact]
    public async Task Every_operation_of_the_rest_api_lets_in_whom_it_should()
    {
        using var http = new HttpClient { BaseAddress = new(_server.Url) };
        var description = JsonNode.Parse(
            await http.GetStringAsync(new Uri("/openapi/v1.json", UriKind.Relative), Cancellation)
        )!;
        var operations = description["paths"]!
            .AsObject()
            .SelectMany(static path =>
                path.Value!.AsObject()
                    .Select(method =>
                        (Path: path.Key, Method: method.Key, Name: (string?)method.Value!["operationId"] ?? "?")
                    )
            )
            .Where(static one => !one.Path.StartsWith("/v1/rpc/", StringComparison.Ordinal))
            .ToList();
        Assert.True(operations.Count >= WaysInData.Operations.Count, $"only {operations.Count} operations were found");
        operations.AddRange(Aliases);
        http.DefaultRequestHeaders.Add("Concord-Application", WaysInData.PathValues["app"]);
        http.DefaultRequestHeaders.Add("Concord-Environment", WaysInData.PathValues["env"]);
        var wrong = new List<string>();
        foreach (var caller in WaysInData.Callers)
        {
            http.DefaultRequestHeaders.Authorization =
                caller == "nobody" ? null : new("Bearer", await TokenAsync(caller));
            foreach (var (path, method, name) in operations)
            {
                var (callers, query, body) = WaysInData.Operations.GetValueOrDefault(name, ("", "", "{}"));
                using var request = new HttpRequestMessage(
                    new(method.ToUpperInvariant()),
                    PathValue().Replace(path, static one => WaysInData.PathValues[one.Groups["name"].Value]) + query
                );
                request.Content = body is null
                    ? null
                    : new StringContent(body, new MediaTypeHeaderValue("application/json"));
                using var answer = await http.SendAsync(
                    request,
                    HttpCompletionOption.ResponseHeadersRead,
                    Cancellation
                );
                Judge(wrong, name, caller, callers, ((int)answer.StatusCode is 401 or 403, await FirstAsync(answer)));
            }
        }

        Assert.True(wrong.Count == 0, string.Join('\n', wrong));
    }

    [Fact]
    public async Task Every_json_path_admits_the_same_callers_as_its_grpc_method()
    {
        using var http = new HttpClient { BaseAddress = new(_server.Url) };
        var wrong = new List<string>();
        foreach (var caller in WaysInData.Callers)
        {
            http.DefaultRequestHeaders.Authorization =
                caller == "nobody" ? null : new("Bearer", await TokenAsync(caller));
            foreach (var route in EtcdJsonRoutes.All)
            {
                var described = route.Describe();
                var method = $"{described.Service.FullName}/{described.Name}";
                if (caller == "root" && NotAsRoot.Contains(method))
                {
                    continue;
                }

                var body = WaysInData.Methods.TryGetValue(method, out var known)
                    ? Json.Format(known.Request(caller))
                    : "{}";
                Judge(wrong, route.Path, caller, Callers(method), await PostAsync(http, route.Path, body));
            }
        }

        Assert.True(wrong.Count == 0, string.Join('\n', wrong));
    }

    [Fact]
    public async Task Every_unary_method_of_Concord_has_a_json_route_for_the_same_callers()
    {
        using var http = new HttpClient { BaseAddress = new(_server.Url) };
        http.DefaultRequestHeaders.Add("concord-node", "host");
        var unary = _server
            .Server.Services.GetRequiredService<LazyRoutes>()
            .GrpcMethods.Where(static one => one.ServiceName.StartsWith("concord.v1.", StringComparison.Ordinal))
            .ToLookup(static one => one.Type == MethodType.Unary, static one => one.FullName[1..]);
        Assert.True(unary[true].Count() > 80, $"only {unary[true].Count()} methods were found");
        var wrong = new List<string>();
        foreach (var caller in WaysInData.Callers)
        {
            http.DefaultRequestHeaders.Authorization =
                caller == "nobody" ? null : new("Bearer", await TokenAsync(caller));
            foreach (var method in unary[true])
            {
                var body = WaysInData.Methods.TryGetValue(method, out var known)
                    ? Json.Format(known.Request(caller))
                    : "";
                var outcome = await PostAsync(http, PathOf(method), body);
                Judge(wrong, method, caller, Callers(method), outcome);
                Assert.DoesNotMatch("unknown_path|\"internal\"|The body is no", outcome.Answer);
            }
        }

        Assert.True(wrong.Count == 0, string.Join('\n', wrong));
        foreach (var stream in unary[false])
        {
            Assert.Contains(
                "unknown_path",
                (await PostAsync(http, PathOf(stream), "")).Answer,
                StringComparison.Ordinal
            );
        }

        static string PathOf(string method) => $"/v1/rpc/{method["concord.v1.".Length..]}";
    }

    /// <summary>If a path is in none of the descriptions, the other tests cannot find it.</summary>
    [Fact]
    public async Task There_are_no_other_ways()
    {
        var methods = await ServedMethodsAsync();
        var others = _server
            .Server.Services.GetServices<EndpointDataSource>()
            .SelectMany(static source => source.Endpoints)
            .OfType<RouteEndpoint>()
            .Select(static endpoint => (endpoint.RoutePattern.RawText ?? "").Trim('/'))
            .Where(path =>
                !methods.Contains(path)
                && !Aliases.Any(alias => alias.Path == "/" + path)
                && !path.StartsWith("v1/", StringComparison.Ordinal)
                && !path.StartsWith("{unimplemented", StringComparison.Ordinal)
                && !path.Contains("/{unimplemented", StringComparison.Ordinal)
            )
            .Where(static path =>
                !Pages.Any(page =>
                    page == path
                    || (
                        page.EndsWith("/*", StringComparison.Ordinal)
                        && path.StartsWith(page[..^1], StringComparison.Ordinal)
                    )
                )
            )
            .Distinct()
            .ToList();
        Assert.Empty(others);
    }

    /// <summary>
    /// The pages of the console call the API as the user who has signed in, and the API checks the permissions.
    /// </summary>
    [Fact]
    public async Task Pages_of_the_console_are_for_who_has_signed_in()
    {
        string[] open =
        [
            "console/signin",
            "console/signin/provider",
            "console/signin/answer",
            "console/signout",
            "console/theme",
            "console/assets/{hash}/{**name}",
        ];
        var pages = _server
            .Server.Services.GetServices<EndpointDataSource>()
            .SelectMany(static source => source.Endpoints)
            .OfType<RouteEndpoint>()
            .Select(static endpoint =>
                (
                    Path: (endpoint.RoutePattern.RawText ?? "").Trim('/'),
                    Method: endpoint.Metadata.GetMetadata<HttpMethodMetadata>()?.HttpMethods[0]
                )
            )
            .Where(page => page.Path.StartsWith("console/", StringComparison.Ordinal) && !open.Contains(page.Path))
            .ToList();
        Assert.True(pages.Count > 20, $"only {pages.Count} pages were found");
        using var http = new HttpClient(new SocketsHttpHandler { AllowAutoRedirect = false })
        {
            BaseAddress = new(_server.Url),
        };
        foreach (var (path, method) in pages)
        {
            using var request = new HttpRequestMessage(new(method!), RouteParameter().Replace(path, "1"));
            request.Content = method == "POST" ? new FormUrlEncodedContent([KeyValuePair.Create("id", "x")]) : null;
            using var answer = await http.SendAsync(request, Cancellation);
            Assert.True(
                method == "POST"
                    ? answer.StatusCode == HttpStatusCode.Unauthorized
                    : answer.Headers.Location?.ToString().Contains("signin", StringComparison.Ordinal) == true,
                $"{method} {path}: {answer.StatusCode}"
            );
        }
    }

    /// <summary>The permissions of the agent's user count, whichever process calls the agent.</summary>
    [Fact]
    public async Task An_agent_gives_what_its_user_may_have()
    {
        var folder = Directory.CreateTempSubdirectory("concord-test-");
        try
        {
            foreach (var caller in WaysInData.Callers[1..^1])
            {
                var options = new AgentOptions
                {
                    Name = caller,
                    Endpoints = [new(_server.Url)],
                    Listen = new(IPAddress.Loopback, 0),
                    GossipListen = new(IPAddress.Loopback, 0),
                    DataDir = Path.Combine(folder.FullName, caller),
                    Credentials = new(caller, caller),
                };
                await using var agent = await AgentProcess.StartAsync(
                    options,
                    NullLoggerFactory.Instance,
                    Cancellation
                );
                using var channel = GrpcChannel.ForAddress($"http://{agent.Address}");
                var methods = agent
                    .Services.GetServices<EndpointDataSource>()
                    .SelectMany(static source => source.Endpoints)
                    .OfType<RouteEndpoint>()
                    .Select(static endpoint => (endpoint.RoutePattern.RawText ?? "").Trim('/'))
                    .Where(static path => path.StartsWith("concord.", StringComparison.Ordinal) && !path.Contains('{'))
                    .ToList();
                Assert.True(methods.Count > 20, $"only {methods.Count} methods were found");
                var wrong = new List<string>();
                foreach (var method in methods)
                {
                    var outcome = await CallAsync(channel.CreateCallInvoker(), method, caller, []);
                    if (!outcome.Answer.StartsWith(nameof(StatusCode.Unimplemented), StringComparison.Ordinal))
                    {
                        Judge(wrong, method, caller, Callers(method), outcome);
                    }
                }

                Assert.True(wrong.Count == 0, string.Join('\n', wrong));
            }
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    private static string Callers(string method) =>
        WaysInData.Methods.TryGetValue(method, out var known) ? known.Callers : "";

    private static void Judge(
        List<string> wrong,
        string what,
        string caller,
        string callers,
        (bool IsRefused, string Answer) outcome
    )
    {
        var mayCall = caller == "root" || callers.Contains(caller[0]);
        if (mayCall == outcome.IsRefused)
        {
            wrong.Add($"{what}: {caller} is {(outcome.IsRefused ? "refused" : "let in")}: {outcome.Answer}");
        }

        if (caller is "nobody" or "guest" && outcome.Answer.Contains(WaysInData.Secret, StringComparison.Ordinal))
        {
            wrong.Add($"{what}: {caller} sees {outcome.Answer}");
        }
    }

    /// <summary>The first answer of a call, or its error.</summary>
    private static async Task<(bool IsRefused, string Answer)> CallAsync(
        CallInvoker invoker,
        string name,
        string caller,
        Metadata headers
    )
    {
        var parts = name.Split('/');
        var bytes = Marshallers.Create(static message => message, static message => message);
        var request = WaysInData.Methods.TryGetValue(name, out var known) ? known.Request(caller).ToByteArray() : [];

        // In the protocol, a single message is a stream with one message.
        using var call = invoker.AsyncDuplexStreamingCall(
            new Method<byte[], byte[]>(MethodType.DuplexStreaming, parts[0], parts[1], bytes, bytes),
            null,
            new(headers, cancellationToken: Cancellation)
        );
        try
        {
            await call.RequestStream.WriteAsync(request, Cancellation);

            // A watch continues after its first answer.
            if (!Conversations.Contains(name))
            {
                await call.RequestStream.CompleteAsync();
            }
        }
        catch (Exception error) when (error is RpcException or InvalidOperationException)
        {
            // The server has ended the call before it received the request. The answer has the reason.
        }

        try
        {
            var answer = await call.ResponseStream.MoveNext(Cancellation)
                ? Encoding.UTF8.GetString(call.ResponseStream.Current)
                : "";
            return (IsRefusal(answer), answer);
        }
        catch (RpcException error)
        {
            return (
                error.StatusCode is StatusCode.PermissionDenied or StatusCode.Unauthenticated
                    || IsRefusal(error.Status.Detail),
                $"{error.StatusCode} {error.Status.Detail}"
            );
        }
    }

    private static async Task<(bool IsRefused, string Answer)> PostAsync(HttpClient http, string path, string body)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, path) { Content = new StringContent(body) };
        using var answer = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, Cancellation);
        var text = await FirstAsync(answer);
        return ((int)answer.StatusCode is 401 or 403 || IsRefusal(text), text);
    }

    private static bool IsRefusal(string text) =>
        text.Contains("permission denied", StringComparison.Ordinal)
        || text.Contains("permission_denied", StringComparison.Ordinal)
        || text.Contains("user name is empty", StringComparison.Ordinal)
        || text.Contains("unauthenticated", StringComparison.Ordinal);

    /// <summary>The first part of the body, because a stream does not end.</summary>
    private static async Task<string> FirstAsync(HttpResponseMessage answer)
    {
        await using var body = await answer.Content.ReadAsStreamAsync(Cancellation);
        var buffer = new byte[64 << 10];
        return Encoding.UTF8.GetString(buffer.AsSpan(0, await body.ReadAsync(buffer, Cancellation)));
    }

    private Task<string> TokenAsync(string caller) => _server.TokenAsync(caller, caller);

    /// <summary>The methods that the server reports to gRPC clients.</summary>
    private async Task<List<string>> ServedMethodsAsync()
    {
        using var channel = GrpcChannel.ForAddress(_server.Url);
        using var call = new ServerReflection.ServerReflectionClient(channel).ServerReflectionInfo(
            cancellationToken: Cancellation
        );
        var methods = new List<string>();
        foreach (var service in (await AskAsync(new() { ListServices = "" })).ListServicesResponse.Service)
        {
            var files = (await AskAsync(new() { FileContainingSymbol = service.Name }))
                .FileDescriptorResponse
                .FileDescriptorProto;
            methods.AddRange(
                files
                    .Select(static file => FileDescriptorProto.Parser.ParseFrom(file))
                    .SelectMany(static file =>
                        file.Service.Select(one =>
                            (
                                Name: string.Create(CultureInfo.InvariantCulture, $"{file.Package}.{one.Name}"),
                                one.Method
                            )
                        )
                    )
                    .Where(one => one.Name == service.Name)
                    .SelectMany(static one => one.Method.Select(method => $"{one.Name}/{method.Name}"))
            );
        }

        return [.. methods.Distinct()];

        async Task<ServerReflectionResponse> AskAsync(ServerReflectionRequest request)
        {
            await call.RequestStream.WriteAsync(request, Cancellation);
            Assert.True(await call.ResponseStream.MoveNext(Cancellation));
            return call.ResponseStream.Current;
        }
    }

    [GeneratedRegex(@"\{(?<name>\w+)\}")]
    private static partial Regex PathValue();

    [GeneratedRegex(@"\{[^}]+\}")]
    private static partial Regex RouteParameter();
}
