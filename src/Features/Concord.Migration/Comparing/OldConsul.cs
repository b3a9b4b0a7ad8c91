using System.Collections.Concurrent;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using Concord.Documents.Foreign;
using Concord.Migration.Input;
using Concord.Migration.Model;
using Concord.Migration.Planning;
using Concord.Migration.Sources;

namespace Concord.Migration.Comparing;

/// <summary>Lists the prefix, or else all top folders, in the datacenter of the agent.</summary>
internal sealed class OldConsul(
    OldServerClient client,
    OldCredentials credentials,
    SourceSet source,
    Export export,
    MigrationOptions options
) : OldServer(client, credentials, source, export)
{
    private const string MayBeHidden =
        $" Consul hides the keys that a token may not read: check {OldCredentials.TokenVariable}.";

    private readonly ConcurrentDictionary<string, Dictionary<string, string>> _lists = [];

    /// <summary>What the export has shown already is not listed again.</summary>
    private readonly HashSet<Remark> _reported = [];

    private protected override async Task AskAsync(CancellationToken stop)
    {
        _reported.UnionWith(Source.Doubts);
        Unseen.Add("other datacenters");
        UseBasicAuthentication();
        if (Credentials.Token is { } token)
        {
            Client.Headers["X-Consul-Token"] = token;
        }

        var keys = Source
            .Sections.Select(static one => one.File)
            .SelectMany(static file => file.Items?.Select(item => KeyOf(file.Name) + item.Key) ?? [KeyOf(file.Name)]);
        var folder = options.Prefix?.Trim('/') ?? "";
        var starts = folder.Length > 0 ? [$"{folder}/"] : keys.Select(TopOf).ToHashSet();
        if (folder.Length == 0)
        {
            await TryAsync("(list of top folders)", () => AddOtherTopsAsync(starts, stop));
        }

        await ForEachAsync(starts, async start => _lists[start] = await ListAsync(start, stop), stop);
    }

    private protected override IEnumerable<AnswerPair> Pairs(ClientCheck concord)
    {
        var served = new Dictionary<string, string>();
        foreach (var name in concord.Names.StartingWith(ForeignSystems.Consul, $"{Source.Base}/"))
        {
            if (name.Name.EndsWith('/'))
            {
                foreach (var value in concord.Values(name))
                {
                    served[KeyOf(name.Name) + value.Key] = value.Text;
                }
            }
            else if (concord.Text(name) is { } text)
            {
                served[KeyOf(name.Name)] = text;
            }
        }

        var byTop = served.Keys.ToLookup(TopOf);
        return from list in _lists
            from key in list.Value.Keys.Union(
                byTop[TopOf(list.Key)].Where(key => key.StartsWith(list.Key, StringComparison.Ordinal))
            )
            select new AnswerPair(
                key,
                ClientAnswer.OfText(list.Value.GetValueOrDefault(key)),
                ClientAnswer.OfText(served.GetValueOrDefault(key))
            )
            {
                Cause = list.Value.Count == 0 ? MayBeHidden : "",
            };
    }

    private static string KeyOf(string name) => name[(name.IndexOf('/', StringComparison.Ordinal) + 1)..];

    private static string TopOf(string key) =>
        key.IndexOf('/', StringComparison.Ordinal) is >= 0 and var at ? key[..(at + 1)] : key;

    /// <summary>A folder that no part has is not read, because it may be large or belong to Vault.</summary>
    private async Task AddOtherTopsAsync(HashSet<string> starts, CancellationToken stop)
    {
        var body = await Client.GetAsync("v1/kv/?keys&separator=/", stop) ?? "[]";
        var migrated = options
            .Earlier.Names.StartingWith(ForeignSystems.Consul, $"{Source.Base}/")
            .Select(static name => TopOf(KeyOf(name.Name)))
            .ToHashSet();
        foreach (var item in OldServerClient.Json(body, JsonValueKind.Array).Items())
        {
            var top = item.Text() ?? throw OldServerClient.Unexpected();
            if (starts.Contains(top) || migrated.Contains(top))
            {
                starts.Add(top);
            }
            else if (Export.Excludes(top))
            {
                Excluded.Add(top);
            }
            else
            {
                Find(top, "Only the old server has this. Migrate it, or leave it out with --exclude or --prefix.");
            }
        }
    }

    private async Task<Dictionary<string, string>> ListAsync(string start, CancellationToken stop)
    {
        var path = $"v1/kv/{OldServerClient.EscapePath(start)}{(start.EndsWith('/') ? "?recurse" : "")}";
        var keys = new Dictionary<string, string>();
        foreach (
            var entry in OldServerClient.Json(await Client.GetAsync(path, stop) ?? "[]", JsonValueKind.Array).Items()
        )
        {
            var (key, encoded) = (entry.Text("Key"), entry.Text("Value") ?? "");
            var bytes = new byte[encoded.Length];
            if (key is null || !Convert.TryFromBase64String(encoded, bytes, out var length))
            {
                throw OldServerClient.Unexpected();
            }

            if (
                entry.Text("Flags") is not (null or "0") and var flags
                && !_reported.Contains(new(key, ConsulReader.LostFlags(flags)))
            )
            {
                Findings.Enqueue(new($"{Source.System}:{key}", "Flags", flags, "0", "Concord keeps no flags."));
            }

            if (_reported.Contains(new(key, Base64Text.NotText)))
            {
                continue;
            }

            if (!Utf8.IsValid(bytes.AsSpan(0, length)))
            {
                Find(key, "Concord keeps no binary values.");
            }
            else if (length > 0 || !key.EndsWith('/'))
            {
                keys[key] = Encoding.UTF8.GetString(bytes, 0, length);
            }
        }

        return keys;
    }
}
