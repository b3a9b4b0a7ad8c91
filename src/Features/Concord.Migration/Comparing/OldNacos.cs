using System.Collections.Concurrent;
using System.Globalization;
using System.Text.Json;
using Concord.Documents.Foreign;
using Concord.Migration.Input;
using Concord.Migration.Model;
using Concord.Migration.Planning;
using Concord.Migration.Serving;

namespace Concord.Migration.Comparing;

/// <summary>Asks the v1 API about the namespaces of the export: their data ids, betas and instances.</summary>
internal sealed class OldNacos(OldServerClient client, OldCredentials credentials, SourceSet source)
    : OldServer(client, credentials, source)
{
    private const string Public = "public";
    private const int PageSize = 100;

    /// <summary>Ends the list of a server that ignores the page number.</summary>
    private const int PagesMax = Export.FilesMax / PageSize;

    private readonly ConcurrentDictionary<string, string?> _texts = [];

    /// <summary>The namespaces whose list is complete, and all names that are asked for.</summary>
    private readonly List<string> _listed = [];
    private readonly HashSet<string> _names = [];

    private string Api => Client.Address.AbsolutePath == "/" ? "nacos/v1" : "v1";

    private protected override async Task AskAsync(CancellationToken stop)
    {
        _names.UnionWith(Exported);
        try
        {
            await LoginAsync(stop);
        }
        catch (NoAnswerException e)
        {
            _names.ToList().ForEach(name => Skip(name, $"The login failed. {e.Message}"));
            return;
        }

        foreach (var space in _names.Select(static name => name.Split('/')[0]).Distinct().ToList())
        {
            await TryAsync($"{space} (list of data ids)", () => ListAsync(space, stop));
            await TryAsync($"{space} (instances)", () => AskInstancesAsync(space, stop));
        }

        await ForEachAsync(_names, name => AskAsync(name, stop), stop);
    }

    /// <summary>An earlier part may have a data id that the old server has lost since.</summary>
    private protected override IEnumerable<AnswerPair> Pairs(ClientCheck concord) =>
        _listed
            .SelectMany(space => concord.Names.StartingWith(ForeignSystems.Nacos, $"{space}/"))
            .Select(static one => one.Name)
            .Except(_names)
            .Concat(_texts.Keys)
            .Select(name => new AnswerPair(
                name,
                ClientAnswer.OfText(_texts.GetValueOrDefault(name)),
                ClientAnswer.OfText(
                    concord.Names.Find(ForeignSystems.Nacos, name) is { } found ? concord.Text(found) : null
                )
            ));

    private static string Tenant(string space) => space == Public ? "" : OldServerClient.Escape(space);

    private async Task LoginAsync(CancellationToken stop)
    {
        var token = Credentials.Token;
        if (Credentials.User?.Split(':', 2) is [var user, var password])
        {
            using var request = Client.Request($"{Api}/auth/login");
            request.Method = HttpMethod.Post;
            request.Content = new FormUrlEncodedContent([new("username", user), new("password", password)]);
            token = OldServerClient
                .Json(await Client.SendAsync(request, stop), JsonValueKind.String, "accessToken")
                .Text("accessToken");
        }

        if (token is not null)
        {
            Client.Headers["accessToken"] = token;
        }
    }

    private async Task AskAsync(string name, CancellationToken stop)
    {
        var parts = name.Split('/', 3);
        var path =
            $"{Api}/cs/configs?dataId={OldServerClient.Escape(parts[2])}&group={OldServerClient.Escape(parts[1])}"
            + $"&tenant={Tenant(parts[0])}";
        _texts[name] = await Client.GetAsync(path, stop);
        await TryAsync($"{name} (beta)", async () =>
        {
            var beta = OldServerClient.Json(await Client.GetAsync($"{path}&beta=true", stop), JsonValueKind.Object);
            if (beta.At("data").ValueKind == JsonValueKind.Object)
            {
                var reason = $"It has a beta release for {beta.Text("data", "betaIps")}. Publish or stop it first.";
                Findings.Enqueue(new($"{Source.System}:{name}", "", null, null, reason));
            }
        });
    }

    /// <summary>Dubbo's providers write their metadata again when they start.</summary>
    private async Task ListAsync(string space, CancellationToken stop)
    {
        await ReadPagesAsync(
            $"cs/configs?search=accurate&dataId=&group=&tenant={Tenant(space)}",
            ["pageItems"],
            item =>
            {
                var (group, dataId) = (item.Text("group") ?? "", item.Text("dataId") ?? "");
                if (DubboName.Of(group, dataId)?.Accepts(item.Text("content")?.Trim() ?? "") != true)
                {
                    _names.Add($"{space}/{group}/{dataId}");
                }
            },
            stop
        );
        _listed.Add(space);
    }

    private Task AskInstancesAsync(string space, CancellationToken stop) =>
        ReadPagesAsync(
            $"ns/catalog/services?withInstances=true&namespaceId={OldServerClient.Escape(space)}",
            [],
            service =>
            {
                foreach (
                    var host in service
                        .At("clusterMap")
                        .Members()
                        .SelectMany(static one => one.Value.At("hosts").Items())
                )
                {
                    var name =
                        $"{Source.System}:{space}/{service.Text("groupName")}/{service.Text("serviceName")} "
                        + $"{host.Text("ip")}:{host.Text("port")}";
                    var weight = double.TryParse(host.Text("weight"), CultureInfo.InvariantCulture, out var set)
                        ? set
                        : 1;
                    if (host.Text("enabled") == "false" || weight == 0)
                    {
                        const string Reason = "The instance is offline or has the weight 0. It would get calls again.";
                        Findings.Enqueue(new(name, "", null, null, Reason));
                    }
                    else if (weight != 1)
                    {
                        Warnings.Enqueue(
                            new(
                                $"{name}, weight {host.Text("weight")}",
                                "A weight that was set in Nacos' console is lost."
                            )
                        );
                    }
                }
            },
            stop
        );

    /// <param name="list">Where a page has its items.</param>
    private async Task ReadPagesAsync(string query, string[] list, Action<JsonElement> read, CancellationToken stop)
    {
        for (var page = 1; page <= PagesMax; page++)
        {
            var body = await Client.GetAsync($"{Api}/{query}&pageNo={page}&pageSize={PageSize}", stop);
            var items = OldServerClient.Json(body, JsonValueKind.Array, list).At(list).Items().ToList();
            items.ForEach(read);
            if (items.Count < PageSize)
            {
                return;
            }
        }

        throw new NoAnswerException($"The list has more than {Export.FilesMax} entries.");
    }
}
