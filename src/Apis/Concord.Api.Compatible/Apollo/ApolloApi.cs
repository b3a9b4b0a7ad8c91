using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Concord.Admission;
using Concord.Configuration.Resolution;
using Concord.Documents.Model;
using Concord.Http;
using Concord.Settings;
using Concord.Store;

namespace Concord.Api.Compatible.Apollo;

/// <summary>The client API of Apollo's config service. Each route also exists below <c>/env/ENV</c>.</summary>
internal sealed class ApolloApi(NamedViews views, CompatibleOptions options, LongPolls polls, TimeProvider time)
    : IAdapter
{
    /// <summary>A prefix for Apollo's .NET client, which takes keys as they come and needs colons.</summary>
    private const string DotNet = "/dotnet";

    private const string Env = "/env/{env}";
    private const string Names = "{appId}/{cluster}/{namespace}";

    public static EndpointPolicy Policy { get; } =
        EndpointPolicy.User with
        {
            Credentials = ApolloSignatures.Read,
            Errors = SpringBootJson.Errors,
            Work = WorkClass.ConfigRead,
            IsReadOnly = true,
        };

    public void Map(LazyRoutes routes) => routes.Add(Policy, root =>
        {
            foreach (var group in (IEndpointRouteBuilder[])[root, root.MapGroup(Env), root.MapGroup(DotNet + Env)])
            {
                group.MapGet("/services/config", LocateAsync).WithMetadata(SpringBootJson.Open);
                group.MapGet($"/configs/{Names}", ConfigAsync);
                group.MapGet($"/configfiles/json/{Names}", JsonFileAsync);
                group.MapGet($"/configfiles/raw/{Names}", RawFileAsync);
                group.MapGet($"/configfiles/{Names}", FileAsync);
                group
                    .MapGet("/notifications/v2", PollAsync)
                    .WithMetadata(Policy with { Work = null, IsSubscription = true });
            }

            root.Map("/{**path}", static http =>
                throw (
                    HttpMethods.IsGet(http.Request.Method)
                        ? AdapterErrors.Unsupported(http, "Use /configs, /configfiles or /notifications/v2.")
                        : AdapterErrors.ReadOnly()
                )
            );
        });

    /// <summary>Answers with the address that was asked, so clients stay behind their load balancer.</summary>
    private static Task LocateAsync(HttpContext http)
    {
        var prefix = http.Request.Path.ToString().TrimEnd('/')[..^"services/config".Length];
        var service = new JsonObject
        {
            ["appName"] = "APOLLO-CONFIGSERVICE",
            ["instanceId"] = http.Request.Host.ToString(),
            ["homepageUrl"] = $"{http.Request.Scheme}://{http.Request.Host}{prefix}",
        };
        return http.RespondAsync(new JsonArray(service));
    }

    /// <summary>From the path or the query. Null if it is missing or empty.</summary>
    private static string? Parameter(HttpContext http, string name) =>
        Array.Find([http.PathPart(name), http.Request.Query[name].ToString()], static text => text.Length > 0);

    private static ApolloNotification[] KnownOf(HttpContext http)
    {
        try
        {
            var text = Parameter(http, "notifications") ?? "[]";
            return
                JsonSerializer.Deserialize(text, ApolloJson.Default.ApolloNotificationArray) is [_, ..] known
                && Array.TrueForAll(known, static one => one?.NamespaceName is not null)
                ? known
                : throw new JsonException();
        }
        catch (JsonException)
        {
            throw AdapterErrors.Invalid(
                "The parameter 'notifications' is no list of namespaces.",
                "notifications",
                """Send [{"namespaceName":"application","notificationId":-1}]."""
            );
        }
    }

    private async Task ConfigAsync(HttpContext http)
    {
        var keys = await ReadAsync(http, NamespaceOf(http));
        if (keys.Md5 == Parameter(http, "releaseKey"))
        {
            http.Response.StatusCode = StatusCodes.Status304NotModified;
            return;
        }

        var names = new JsonObject
        {
            ["appId"] = http.PathPart("appId"),
            ["cluster"] = http.PathPart("cluster"),
            ["namespaceName"] = http.PathPart("namespace"),
            ["releaseKey"] = keys.Md5,
        };
        await http.RespondAsync(names.ToUtf8("configurations", keys.Utf8), SpringBootJson.ContentType);
    }

    private async Task JsonFileAsync(HttpContext http) =>
        await http.RespondAsync((await ReadAsync(http, NamespaceOf(http))).Utf8, SpringBootJson.ContentType);

    private async Task FileAsync(HttpContext http) =>
        await http.RespondAsync(
            (await ReadAsync(http, NamespaceOf(http) with { Form = ApolloForm.Properties })).Utf8,
            "text/plain; charset=utf-8"
        );

    private async Task RawFileAsync(HttpContext http)
    {
        var name = NamespaceOf(http) with { Form = ApolloForm.Raw };
        await http.RespondAsync((await ReadAsync(http, name)).Utf8, name.Document.ContentType);
    }

    private async Task<Answer> ReadAsync(HttpContext http, ApolloNamespace name)
    {
        var isNewest = await views.TryCatchUpAsync(http.Context());
        if ((await views.ReadAsync(http.Context(), name, isDelivered: true)).Answer is not var (text, _))
        {
            throw AdapterErrors.NotFound(
                $"{name.Key.Application}/{name.Key.Environment}/{name.Key.Names[0]} is not published.",
                "Publish or import it. To choose the environment, end the server's address with /env/NAME."
            );
        }

        return !isNewest && Parameter(http, "releaseKey") is not (null or "-1") and var held && held != text.Md5
            ? throw StoreFailures.BehindClient()
            : text;
    }

    private async Task PollAsync(HttpContext http)
    {
        var (request, known) = (http.Context(), KnownOf(http));
        request.Retain((long)LongPolls.WaitBytes * known.Length);
        var isNewest = await views.TryCatchUpAsync(request);
        var positions = new ViewPosition[known.Length];
        var changes = await FindChangesAsync();
        using var timeout = new CancellationTokenSource(LongPolls.TimeMax, time);
        var waits = positions.Select(Func<CancellationToken, Task> (one) => end => views.WaitAsync(request, one, end));
        while (changes.Count == 0 && await polls.WaitAsync(waits, request.Cancellation, timeout.Token))
        {
            changes = await FindChangesAsync();
        }

        http.Response.StatusCode = changes.Count > 0 ? StatusCodes.Status200OK : StatusCodes.Status304NotModified;
        await (changes.Count > 0 ? http.RespondAsync(changes) : Task.CompletedTask);

        async Task<JsonArray> FindChangesAsync()
        {
            var found = new JsonArray();
            foreach (var (index, (name, heldId)) in known.Index())
            {
                (positions[index], var content) = await views.ReadAsync(request, NamespaceOf(http, name));

                // A client that is ahead of the leader has its id from Apollo itself, or from before a restore.
                if (content is { Revision: var id } && (isNewest ? id != heldId : id > heldId))
                {
                    var key = $"{Parameter(http, "appId")}+{Parameter(http, "cluster")}+{name}";
                    JsonNode change = new JsonObject
                    {
                        ["namespaceName"] = name,
                        ["notificationId"] = id,
                        ["messages"] = new JsonObject { ["details"] = new JsonObject { [key] = id } },
                    };
                    found.Add(change);
                }
            }

            return found;
        }
    }

    private ApolloNamespace NamespaceOf(HttpContext http, string? name = null)
    {
        name ??= http.PathPart("namespace");
        var (document, dataCenter) = (DocumentName.Parse(name), Parameter(http, "dataCenter"));
        (string Name, string? Value)[] labels =
        [
            ("cluster", Parameter(http, "cluster") is not (null or "default") and var cluster ? cluster : dataCenter),
            ("zone", dataCenter),
            ("label", Parameter(http, "label")),
        ];
        var key = ViewKey.From(
            ForeignNames.Application(Parameter(http, "appId") ?? ""),
            Parameter(http, "env") ?? options.Environment,
            [ForeignNames.Configuration(document.Stem)],
            from label in labels
            where label.Value is not null
            select KeyValuePair.Create(label.Name, ForeignNames.Label(label.Value)),
            "request"
        );
        var isDotNet = http.Request.Path.StartsWithSegments(DotNet, StringComparison.OrdinalIgnoreCase);
        var instance = InstanceIdentity.At(Parameter(http, "ip") ?? http.CallerAddress(), "apollo");
        var asker = new Asker(instance, key.Labels, isDotNet ? KeyStyle.DotNet : http.Style())
        {
            Environment = key.Environment,
        };
        return new(Parameter(http, "appId") ?? "", [Parameter(http, "cluster"), dataCenter], name, key, asker);
    }
}

internal sealed record ApolloNotification(string NamespaceName, long NotificationId);

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(ApolloNotification[]))]
internal sealed partial class ApolloJson : JsonSerializerContext;
