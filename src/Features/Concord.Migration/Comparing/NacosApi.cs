using System.Net;
using System.Text.Json;
using Concord.Migration.Input;

namespace Concord.Migration.Comparing;

/// <summary>A data id in a list. Nacos 3 lists no texts.</summary>
internal sealed record NacosEntry(string Group, string DataId, string? Type, string? Text);

/// <summary>The instances of a service in one cluster.</summary>
internal sealed record NacosCluster(string Space, string Group, string Service, string Name, JsonElement Hosts)
{
    public override string ToString() => $"{Space}/{Group}/{Service}";
}

/// <summary>Reads from Nacos 1 and 2 through the v1 API, and from Nacos 3 through its admin API.</summary>
internal sealed class NacosApi(OldServerClient client)
{
    private const string Public = "public";

    private const int PageSize = 100;

    /// <summary>Nacos 1 counts the pages of services from 0, and Nacos 2 from 1. Both send one page whole.</summary>
    private const int WholeList = Export.FilesMax;

    /// <summary>The fields that tell the entries of a list apart.</summary>
    private static readonly string[] Identity =
    [
        "namespace",
        "group",
        "groupName",
        "dataId",
        "serviceName",
        "ip",
        "port",
    ];

    private readonly string _root = client.Address.AbsolutePath == "/" ? "nacos/" : "";
    private bool _isVersion3;

    /// <summary>Signs in, and finds the version.</summary>
    public async Task ConnectAsync(OldCredentials credentials, CancellationToken stop)
    {
        var token = credentials.Token;
        if (credentials.User?.Split(':', 2) is [var user, var password])
        {
            var body = await LoginAsync("v1/auth/login") ?? await LoginAsync("v3/auth/user/login");
            token = OldServerClient
                .Json(body ?? throw NoApi(), JsonValueKind.String, "accessToken")
                .Text("accessToken");

            async Task<string?> LoginAsync(string path)
            {
                using var request = client.Request(_root + path);
                request.Method = HttpMethod.Post;
                request.Content = new FormUrlEncodedContent([new("username", user), new("password", password)]);
                return await UnlessGoneAsync(client.SendAsync(request, stop));
            }
        }

        if (token is not null)
        {
            // Before 2.1, Nacos ignores the header 'accessToken'.
            client.Headers["Authorization"] = $"Bearer {token}";
        }

        _isVersion3 = await GetAsync("v3/admin/core/state", stop) is not null;
    }

    /// <summary>The names that the console shows, by id. Null if the server has no such list.</summary>
    public async Task<Dictionary<string, string>?> NamespacesAsync(CancellationToken stop) =>
        (
            await PagesAsync(
                _isVersion3 ? "v3/admin/core/namespace/list?" : "v1/console/namespaces?",
                ["data"],
                WholeList,
                stop
            )
        )
            ?.GroupBy(static one => one.Text("namespace") is [_, ..] id ? id : Public)
            .ToDictionary(static same => same.Key, static same => same.First().Text("namespaceShowName") ?? "");

    public async Task<List<NacosEntry>> DataIdsAsync(string space, CancellationToken stop)
    {
        var items = _isVersion3
            ? await PagesAsync(
                $"v3/admin/cs/config/list?search=accurate&{Config(space, "", "")}&",
                ["data", "pageItems"],
                PageSize,
                stop
            )
            : await PagesAsync(
                $"v1/cs/configs?search=accurate&{Config(space, "", "")}&",
                ["pageItems"],
                PageSize,
                stop
            );
        return (items ?? throw NoApi()).ConvertAll(static one => new NacosEntry(
            one.Text("group") ?? one.Text("groupName") ?? "",
            one.Text("dataId") ?? "",
            one.Text("type"),
            one.Text("content")
        ));
    }

    /// <returns>Null if it does not exist.</returns>
    public async Task<string?> TextAsync(string space, string group, string dataId, CancellationToken stop)
    {
        var path = _isVersion3 ? "v3/admin/cs/config" : "v1/cs/configs";
        var body = await client.GetAsync($"{_root}{path}?{Config(space, group, dataId)}", stop);
        return _isVersion3 && body is not null
            ? OldServerClient.Json(body, JsonValueKind.String, "data", "content").Text("data", "content")
            : body;
    }

    /// <returns>The addresses that get a beta release. Null if there is none.</returns>
    public async Task<string?> BetaAsync(string space, string group, string dataId, CancellationToken stop)
    {
        var path = _isVersion3 ? "v3/admin/cs/config/beta?" : "v1/cs/configs?beta=true&";
        var body = await GetAsync(path + Config(space, group, dataId), stop) ?? (_isVersion3 ? "{}" : throw NoApi());
        var beta = OldServerClient.Json(body, JsonValueKind.Object).At("data");
        return beta.ValueKind != JsonValueKind.Object ? null
            : _isVersion3 ? OldServerClient.Json(beta.Text("grayRule"), JsonValueKind.Object).Text("expr") ?? ""
            : beta.Text("betaIps") ?? "";
    }

    public async Task<List<NacosCluster>> ClustersAsync(string space, CancellationToken stop)
    {
        var query = $"withInstances=true&namespaceId={OldServerClient.Escape(space)}&";
        var services = _isVersion3
            ? await PagesAsync($"v3/admin/ns/service/list?{query}", ["data", "pageItems"], PageSize, stop)
            : await PagesAsync($"v1/ns/catalog/services?{query}", [], WholeList, stop);
        return
        [
            .. from service in services ?? throw NoApi()
            from cluster in service.At("clusterMap").Members()
            select new NacosCluster(
                space,
                service.Text("groupName") ?? "",
                service.Text("serviceName") ?? "",
                cluster.Name,
                cluster.Value.At("hosts")
            ),
        ];
    }

    /// <summary>In the v1 API, only the list of one cluster says which instances are persistent.</summary>
    public async Task<IEnumerable<JsonElement>> PersistentAsync(NacosCluster cluster, CancellationToken stop)
    {
        var hosts = cluster.Hosts.Items().ToList();
        if (!_isVersion3 && hosts.Count > 0)
        {
            var query =
                $"v1/ns/catalog/instances?namespaceId={OldServerClient.Escape(cluster.Space)}"
                + $"&serviceName={OldServerClient.Escape($"{cluster.Group}@@{cluster.Service}")}"
                + $"&clusterName={OldServerClient.Escape(cluster.Name)}&";
            hosts = await PagesAsync(query, ["list"], WholeList, stop) ?? throw NoApi();
        }

        return hosts.Where(static host => host.Text("ephemeral") == "false");
    }

    private static NoAnswerException NoApi() =>
        new("It answers neither as Nacos 3 nor as Nacos 1 or 2. Give its main port, and not that of the console.");

    /// <summary>Nacos 3 answers most of the v1 API with 410.</summary>
    private static async Task<string?> UnlessGoneAsync(Task<string?> answer)
    {
        try
        {
            return await answer;
        }
        catch (NoAnswerException e) when (e.Status == HttpStatusCode.Gone)
        {
            return null;
        }
    }

    private Task<string?> GetAsync(string path, CancellationToken stop) =>
        UnlessGoneAsync(client.GetAsync(_root + path, stop));

    private string Config(string space, string group, string dataId)
    {
        var (id, name) = (OldServerClient.Escape(space), OldServerClient.Escape(group));
        return $"dataId={OldServerClient.Escape(dataId)}&"
            + (
                _isVersion3
                    ? $"groupName={name}&namespaceId={id}"
                    : $"group={name}&tenant={(space == Public ? "" : id)}"
            );
    }

    /// <param name="list">Where a page has its items.</param>
    /// <returns>Null if the server has no such list.</returns>
    private async Task<List<JsonElement>?> PagesAsync(string query, string[] list, int size, CancellationToken stop)
    {
        var all = new Dictionary<string, JsonElement>();
        for (var page = 1; all.Count < Export.FilesMax; page++)
        {
            var body = await GetAsync($"{query}pageNo={page}&pageSize={size}", stop);
            var items = body is null ? default : OldServerClient.Json(body).At(list);
            if (items.ValueKind != JsonValueKind.Array)
            {
                return page == 1 ? null : throw OldServerClient.Unexpected();
            }

            // Nacos repeats a full page if it is the only one.
            var added = items
                .Items()
                .Count(one => all.TryAdd(string.Join('\n', Identity.Select(field => one.Text(field))), one));
            if (added == 0 || items.GetArrayLength() < size)
            {
                return [.. all.Values];
            }
        }

        throw new NoAnswerException($"The list has {Export.FilesMax} entries or more.");
    }
}
