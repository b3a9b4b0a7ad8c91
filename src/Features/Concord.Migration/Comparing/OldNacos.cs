using System.Collections.Concurrent;
using System.Globalization;
using System.Text.Json;
using Concord.Documents.Foreign;
using Concord.Documents.Formats;
using Concord.Migration.Input;
using Concord.Migration.Model;
using Concord.Migration.Planning;
using Concord.Migration.Serving;

namespace Concord.Migration.Comparing;

/// <summary>Asks about all namespaces: their data ids, types, betas and instances.</summary>
/// <param name="earlier">The names of earlier parts.</param>
internal sealed class OldNacos(
    OldServerClient client,
    OldCredentials credentials,
    SourceSet source,
    Export export,
    ForeignIndex earlier
) : OldServer(client, credentials, source, export)
{
    private readonly ConcurrentDictionary<string, string?> _texts = [];

    /// <summary>The type of each data id in the namespaces that are compared. Null if Nacos lists none.</summary>
    private readonly Dictionary<string, string?> _types = [];

    /// <summary>The namespaces whose data ids are compared.</summary>
    private readonly List<string> _listed = [];

    private NacosApi Api => field ??= new(Client);

    private protected override async Task AskAsync(CancellationToken stop)
    {
        Unseen.AddRange(["releases for a tag", "betas of unpublished data ids", "who set an instance's metadata"]);
        try
        {
            await Api.ConnectAsync(Credentials, stop);
        }
        catch (NoAnswerException e)
        {
            var reason = Credentials.User is null ? e.Message : $"The login failed. {e.Message}";
            Exported.ToList().ForEach(name => Skip(name, reason));
            return;
        }

        var own = Exported.Select(static name => name.Split('/')[0]).ToHashSet();
        var spaces = own.ToList();
        await TryAsync("(list of namespaces)", async () => spaces = await NamespacesAsync(own, stop));
        foreach (var space in spaces)
        {
            await TryAsync($"{space} (data ids)", () => ListAsync(space, own.Contains(space), stop));
            await TryAsync($"{space} (instances)", async () =>
                await ForEachAsync(await Api.ClustersAsync(space, stop), one => AskAsync(one, stop), stop)
            );
        }

        await ForEachAsync(_types.Keys, name => AskAsync(name, stop), stop);
    }

    /// <summary>Concord may have a data id that the old server does not list.</summary>
    private protected override IEnumerable<AnswerPair> Pairs(ClientCheck concord)
    {
        var unlisted = _listed
            .SelectMany(space => concord.Names.StartingWith(ForeignSystems.Nacos, $"{space}/"))
            .Select(static one => one.Name)
            .Except(_types.Keys);
        foreach (var name in unlisted.Concat(_texts.Keys))
        {
            var found = concord.Names.Find(ForeignSystems.Nacos, name);
            var (before, after) = (_types.GetValueOrDefault(name), found?.DeclaredType ?? found?.Format.Word());
            yield return new(
                name,
                ClientAnswer.OfText(_texts.GetValueOrDefault(name)),
                ClientAnswer.OfText(found is null ? null : concord.Text(found))
            )
            {
                OtherDifference =
                    before is [_, ..] && after is not null && !Names.Comparer.Equals(before, after)
                        ? $"The old server sends the type {before}, and Concord {after}. Use the new form of export."
                        : null,
            };
        }
    }

    /// <summary>Those to ask about. Nacos answers an unknown namespace like an empty one.</summary>
    private async Task<List<string>> NamespacesAsync(HashSet<string> own, CancellationToken stop)
    {
        if (await Api.NamespacesAsync(stop) is not { } shown)
        {
            Unseen.Add("other namespaces");
            return [.. own];
        }

        foreach (var unknown in own.Except(shown.Keys))
        {
            if (shown.FirstOrDefault(one => one.Value == unknown).Key is { } id)
            {
                Find(unknown, $"This is the name of a namespace. Clients send its id, so add --namespace {id}.");
            }
        }

        var excluded = shown.Keys.Except(own).Where(id => Export.Excludes(id) || Export.Excludes(shown[id])).ToList();
        Excluded.AddRange(excluded);

        // Clients can also use a namespace that nobody has created in the console.
        return [.. own.Union(shown.Keys.Except(excluded))];
    }

    private async Task ListAsync(string space, bool isExported, CancellationToken stop)
    {
        var types = new Dictionary<string, string?>();
        foreach (var (group, dataId, type, text) in await Api.DataIdsAsync(space, stop))
        {
            // Dubbo's providers write their metadata again when they start.
            if (
                DubboName.Of(group, dataId) is not { } dubbo
                || !dubbo.Accepts((text ?? await Api.TextAsync(space, group, dataId, stop))?.Trim() ?? "")
            )
            {
                types[$"{space}/{group}/{dataId}"] = type;
            }
        }

        if (isExported || earlier.StartingWith(ForeignSystems.Nacos, $"{space}/").Any())
        {
            _listed.Add(space);
            types.ToList().ForEach(one => _types[one.Key] = one.Value);
        }
        else if (types.Count > 0)
        {
            Find(space, "Only the old server has this namespace. Migrate it, or leave it out with --exclude.");
        }
    }

    private async Task AskAsync(string name, CancellationToken stop)
    {
        var parts = name.Split('/', 3);
        _texts[name] = await Api.TextAsync(parts[0], parts[1], parts[2], stop);
        await TryAsync($"{name} (beta)", async () =>
        {
            if (await Api.BetaAsync(parts[0], parts[1], parts[2], stop) is { } addresses && !Export.Excludes(name))
            {
                Find(name, $"It has a beta release for {addresses}. Publish or stop it first.");
            }
        });
    }

    private async Task AskAsync(NacosCluster cluster, CancellationToken stop)
    {
        foreach (var host in cluster.Hosts.Items())
        {
            var weight = double.TryParse(host.Text("weight"), CultureInfo.InvariantCulture, out var set) ? set : 1;
            if (host.Text("enabled") == "false" || weight == 0)
            {
                Find(NameOf(host), "The instance is offline or has the weight 0. It would get calls again.");
            }
            else if (weight != 1)
            {
                var name = $"{Source.System}:{NameOf(host)}, weight {host.Text("weight")}";
                Warnings.Enqueue(new(name, "A weight that was set in Nacos' console is lost."));
            }
        }

        foreach (var host in await Api.PersistentAsync(cluster, stop))
        {
            Find(NameOf(host), "The instance is persistent, so it does not return. Register it in Concord.");
        }

        string NameOf(JsonElement host) => $"{cluster} {host.Text("ip")}:{host.Text("port")}";
    }
}
