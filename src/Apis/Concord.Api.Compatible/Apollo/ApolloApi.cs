using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Concord.Admission;
using Concord.Configuration.Delivery;
using Concord.Configuration.Resolution;
using Concord.Documents.Model;
using Concord.Http;
using Concord.Settings;
using Concord.Store;

namespace Concord.Api.Compatible.Apollo;

/// <summary>The client API of Apollo's config service. Each route also exists below <c>/env/ENV</c>.</summary>
internal sealed class ApolloApi(
    NamedViews views,
    ConfigReader reader,
    CompatibleOptions options,
    LeaderMonitor leader,
    IHostApplicationLifetime lifetime,
    TimeProvider time
) : IAdapter
{
    /// <summary>A prefix for Apollo's .NET client, which takes keys as they come and needs colons.</summary>
    private const string DotNet = "/dotnet";

    private const string Env = "/env/{env}";
    private const string Names = "{appId}/{cluster}/{namespace}";

    /// <summary>The memory of the wait for one namespace.</summary>
    private const int WaitBytes = 2048;

    /// <summary>Below the minute after which many proxies end a silent request. Clients wait longer.</summary>
    private static readonly TimeSpan PollTime = TimeSpan.FromSeconds(55);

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
                group.MapGet($"/configfiles/raw/{Names}", FileAsync);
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
        var (name, view, version) = await ReadAsync(http);
        if (version == Parameter(http, "releaseKey"))
        {
            http.Response.StatusCode = StatusCodes.Status304NotModified;
            return;
        }

        await http.RespondAsync(
            new JsonObject
            {
                ["appId"] = http.PathPart("appId"),
                ["cluster"] = http.PathPart("cluster"),
                ["namespaceName"] = http.PathPart("namespace"),
                ["configurations"] = name.Configurations(view),
                ["releaseKey"] = version,
            }
        );
    }

    private async Task JsonFileAsync(HttpContext http)
    {
        var (name, view, _) = await ReadAsync(http);
        await http.RespondAsync(name.Configurations(view));
    }

    private async Task FileAsync(HttpContext http)
    {
        var (name, view, _) = await ReadAsync(http);
        await http.RespondAsync(Encoding.UTF8.GetBytes(name.Render(view)), name.Document.ContentType);
    }

    private async Task<(ApolloNamespace Name, ResolvedView View, string Version)> ReadAsync(HttpContext http)
    {
        var (request, name) = (http.Context(), NamespaceOf(http, http.PathPart("namespace")));
        var isNewest = await views.TryCatchUpAsync(request.Cancellation);
        var (position, view) = await views.ReadAsync(request, name, static (_, view) => view);
        if (position.Query is not { } query || view is null)
        {
            throw isNewest
                ? AdapterErrors.NotFound(
                    $"{name.Key.Application}/{name.Key.Environment}/{name.Key.Names[0]} is not published.",
                    "Publish or import it. To choose the environment, end the server's address with /env/NAME."
                )
                : NamedViews.Uncertain();
        }

        if (
            !isNewest
            && Parameter(http, "releaseKey") is not (null or "-1") and var held
            && held != position.Point.Version
        )
        {
            throw StoreFailures.BehindClient();
        }

        reader.For(request).NoteRead(query, view);
        return (name, view, position.Point.Version);
    }

    private async Task PollAsync(HttpContext http)
    {
        var (request, known) = (http.Context(), KnownOf(http));
        request.Retain((long)WaitBytes * known.Length);
        var isNewest = await views.TryCatchUpAsync(request.Cancellation);
        var positions = new ViewPosition[known.Length];
        var changes = await FindChangesAsync();
        if (changes.Count == 0)
        {
            await WaitAsync(request, positions);
            changes = await FindChangesAsync();
        }

        http.Response.StatusCode = changes.Count > 0 ? StatusCodes.Status200OK : StatusCodes.Status304NotModified;
        await (changes.Count > 0 ? http.RespondAsync(changes) : Task.CompletedTask);

        async Task<JsonArray> FindChangesAsync()
        {
            var found = new JsonArray();
            foreach (var (index, (name, heldId)) in known.Index())
            {
                positions[index] = await views.FindAsync(request, NamespaceOf(http, name));

                // Clients send fewer labels with a poll than with a read.
                var id = positions[index].RevisionForAnyLabels;

                // A client that is ahead of the leader has its id from Apollo itself, or from before a restore.
                if (positions[index].Query is not null && (isNewest ? id != heldId : id > heldId))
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

    private async Task WaitAsync(RequestContext request, ViewPosition[] positions)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(
            request.Cancellation,
            leader.Lost,
            lifetime.ApplicationStopping
        );
        var waits = Array.ConvertAll(positions, one => views.WaitAsync(request, one, ending.Token));
        var first = await Task.WhenAny([.. waits, Task.Delay(PollTime, time, ending.Token)]);
        await ending.CancelAsync();
        await Task.WhenAll(waits).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await (first.IsCanceled ? Task.CompletedTask : first);
    }

    private ApolloNamespace NamespaceOf(HttpContext http, string name)
    {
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
            select KeyValuePair.Create(label.Name, label.Value),
            "request"
        );
        return new(
            key,
            document.Extension.Length > 0 ? document : document with { Extension = "properties" },
            InstanceIdentity.At(Parameter(http, "ip") ?? http.CallerAddress(), "apollo")
        )
        {
            HasNativeKeys = http.Request.Path.StartsWithSegments(DotNet, StringComparison.OrdinalIgnoreCase),
        };
    }
}

internal sealed record ApolloNotification(string NamespaceName, long NotificationId);

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(ApolloNotification[]))]
internal sealed partial class ApolloJson : JsonSerializerContext;
