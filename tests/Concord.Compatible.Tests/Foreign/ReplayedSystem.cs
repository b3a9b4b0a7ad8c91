using System.Globalization;
using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Http;

namespace Concord.Tests.Compatible;

/// <summary>
/// The state of an old server. It exports and answers as Config Server 4.3, Nacos 1.4, 2.5 and 3.0, Apollo 2.5 and
/// Consul do.
/// </summary>
/// <param name="Kind">The name of the system. Nacos has its major version as a suffix.</param>
/// <param name="Settings">The keys of each application.</param>
internal sealed record ReplayedSystem(string Kind, Dictionary<string, Dictionary<string, string>> Settings)
{
    /// <summary>More than one page of Nacos.</summary>
    public const int Services = 101;

    private const string Group = "DEFAULT_GROUP";
    private const string Token = "hunter-token";

    private static readonly (int, string) Missing = (404, "");

    public string Commit { get; init; } = new('a', 40);

    public string Type { get; init; } = "properties";

    /// <summary>A further namespace of Nacos or top folder of Consul. In Apollo, all are public.</summary>
    public bool HasOtherNamespace { get; init; }

    /// <summary>The number of the service whose instance is offline.</summary>
    public int Offline { get; init; } = -1;

    public int Persistent { get; init; } = -1;

    public string From => Kind.TrimEnd('1', '2', '3');

    public Dictionary<string, string> Export() =>
        From switch
        {
            "spring" => new(Files(static name => $"{name}.properties"))
            {
                [".git/HEAD"] = "ref: refs/heads/main\n",
                [".git/packed-refs"] = $"# pack-refs with: peeled\n{Commit} refs/heads/main\n",
            },
            "nacos" => Files(static name => $"{Group}/{name}.properties"),
            "apollo" => Files(static name => $"{name}/PRO/{name}+default+{name}-db.properties"),
            _ => new() { ["kv.json"] = JsonSerializer.Serialize(ConsulKeys()) },
        };

    public (int Status, string Body) Answer(HttpRequest request) =>
        From switch
        {
            "spring" => Spring(request.Path.Value!.Split('/')[1]),
            "nacos" => Nacos(request),
            "apollo" => Apollo(request.Path.Value!.Split('/')),
            _ when request.Query.ContainsKey("keys") => Json<string[]>(
                HasOtherNamespace ? ["config/", "team/"] : ["config/"]
            ),
            _ => Json(ConsulKeys()),
        };

    private static (int, string) Json<T>(T body) => (200, JsonSerializer.Serialize(body));

    private string Text(string name) => string.Concat(Settings[name].Select(static one => $"{one.Key}={one.Value}\n"));

    private Dictionary<string, string> Files(Func<string, string> pathOf) => Settings.Keys.ToDictionary(pathOf, Text);

    private IEnumerable<object> ConsulKeys() =>
        from application in Settings
        from one in application.Value
        select new { Key = $"config/{application.Key}/{one.Key}", Value = Encoding.UTF8.GetBytes(one.Value) };

    private (int, string) Spring(string application) =>
        Json(
            new
            {
                version = Commit,
                propertySources = Settings
                    .Where(one => one.Key == application)
                    .Select(static one => new { name = $"file:/r/{one.Key}.properties", source = one.Value }),
            }
        );

    private (int, string) Apollo(string[] path) =>
        path[4].Split('-')[0] is var owner
        && (owner == path[2] || HasOtherNamespace)
        && Settings.TryGetValue(owner, out var configurations)
            ? Json(new { configurations })
            : Missing;

    private (int, string) Nacos(HttpRequest request)
    {
        var (path, query, isNew) = (request.Path.Value!["/nacos/".Length..], request.Query, Kind == "nacos3");
        var isPublic = $"{query["tenant"]}{query["namespaceId"]}" is "" or "public";
        var name = Path.GetFileNameWithoutExtension(query["dataId"].ToString());
        var spaces = ((string[])[isNew ? "public" : "", .. HasOtherNamespace ? ["team"] : (string[])[]]).Select(
            static id => new { @namespace = id, namespaceShowName = id }
        );
        var entries = Settings.Keys.Select(one =>
            isNew
                ? (object)
                    new
                    {
                        dataId = $"{one}.properties",
                        groupName = Group,
                        type = Type,
                    }
                : new
                {
                    dataId = $"{one}.properties",
                    group = Group,
                    type = Type,
                }
        );
        var services = Enumerable
            .Range(0, isPublic ? Services : 0)
            .Select(number => new
            {
                serviceName = $"{number}",
                groupName = Group,
                clusterMap = new { DEFAULT = new { hosts = Hosts($"{number}", isWhole: isNew) } },
            });
        return path switch
        {
            "v1/auth/login" => Json(new { accessToken = Token }),
            _ when path.StartsWith("v3/", StringComparison.Ordinal) != isNew => (isNew ? 410 : 404, ""),
            _ when request.Headers.Authorization != $"Bearer {Token}" => (403, ""),
            "v3/admin/core/state" => Json(new { code = 0 }),
            "v1/console/namespaces" or "v3/admin/core/namespace/list" => Json(new { data = spaces }),
            "v1/cs/configs" when query.ContainsKey("search") => Json(new { pageItems = Page(entries) }),
            "v1/cs/configs" when query.ContainsKey("beta") => Json(new { code = 200 }),
            "v1/cs/configs" when Settings.ContainsKey(name) => (200, Text(name)),
            "v1/ns/catalog/services" => Json(Page(services, first: Kind == "nacos1" ? 0 : 1)),
            "v1/ns/catalog/instances" => Json(
                new { list = Hosts(query["serviceName"].ToString().Split("@@")[1], isWhole: true) }
            ),
            "v3/admin/cs/config/list" => Json(new { data = new { pageItems = Page(entries) } }),
            "v3/admin/cs/config" when Settings.ContainsKey(name) => Json(new { data = new { content = Text(name) } }),
            "v3/admin/ns/service/list" => Json(new { data = new { pageItems = Page(services) } }),
            _ => Missing,
        };

        IEnumerable<T> Page<T>(IEnumerable<T> items, int first = 1)
        {
            var (number, size) = (Number("pageNo"), Number("pageSize"));
            return items.Count() <= size ? items : items.Skip((number - first) * size).Take(size);
        }

        int Number(string field) => int.Parse(query[field].ToString(), CultureInfo.InvariantCulture);
    }

    /// <param name="isWhole">The short form does not say whether an instance is persistent.</param>
    private object[] Hosts(string service, bool isWhole) =>
        [
            new
            {
                ip = "10.0.0.1",
                port = 80,
                enabled = service != $"{Offline}",
                ephemeral = isWhole ? service != $"{Persistent}" : (bool?)null,
            },
        ];
}
