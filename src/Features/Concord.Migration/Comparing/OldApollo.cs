using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Concord.Documents.Foreign;
using Concord.Documents.Formats;
using Concord.Migration.Input;
using Concord.Migration.Model;
using Concord.Migration.Planning;
using Concord.Migration.Serving;

namespace Concord.Migration.Comparing;

/// <summary>
/// Asks a config service for each application's own and public namespaces, in each of its clusters. Clients cannot list
/// names, so all come from the export.
/// </summary>
internal sealed class OldApollo(
    OldServerClient client,
    OldCredentials credentials,
    SourceSet source,
    Export export,
    string? chosen
) : OldServer(client, credentials, source, export)
{
    private const string DefaultCluster = "default";
    private const string Unreleased = " The export may have an unreleased or rolled-back edit.";

    /// <summary>Apollo serves a public namespace to any application id, also to one that it does not know.</summary>
    private const string Stranger = "concord-migrate";

    private const string IsPublic =
        "Apollo serves it as a public namespace. Migrate its owner from the administrator's export, "
        + $"or give the owner's name 'public: true' in {NameList.Application}/apollo.";

    private readonly ConcurrentDictionary<Question, ClientAnswer?> _answers = [];
    private readonly ConcurrentDictionary<string, bool> _needsKey = new(Names.Comparer);

    private protected override IEnumerable<Import> FoundByConvention =>
        _answers.Keys.Select(static one => new Import(
            Names.Application(one.AppId),
            Names.Configuration(Contents.StemOf(one.Name))
        ));

    private protected override Task AskAsync(CancellationToken stop)
    {
        var named = Exported.Select(Question.Parse).ToList();
        var environments = named.Select(static one => one.Environment).Distinct().ToList();
        var environment = environments is [var only]
            ? only
            : environments.Find(one => one == Names.Apart(chosen ?? Source.Base))
                ?? environments.Find(one => one == ApolloNames.Environment(Source.Base))
                ?? throw new MigrationException(
                    $"A config service has one environment, and the export has {string.Join(", ", environments)}.",
                    "Name the one of --compare-with with --environment."
                );
        foreach (var other in environments.Where(one => one != environment))
        {
            Skip(other, "It has its own config service. Compare each environment alone; see --exclude.");
        }

        Excluded.AddRange(Export.Excluded);
        Unseen.AddRange(["grey releases", "applications and namespaces that the export lacks"]);
        return ForEachAsync(Questions(environment, named), one => AskAsync(one, stop), stop);
    }

    private protected override IEnumerable<AnswerPair> Pairs(ClientCheck concord) =>
        _answers.Select(one =>
        {
            var pair = new AnswerPair($"{one.Key}", WithKeys(one.Value), WithKeys(Served(concord, one.Key)))
            {
                Cause = Unreleased,
            };
            return one.Key.AppId == Stranger ? pair with { IfMissing = IsPublic } : pair;
        });

    /// <summary>A client gets no keys from an empty namespace, and none from a missing one.</summary>
    private static ClientAnswer? WithKeys(ClientAnswer? answer) => answer is { Values: [] } ? null : answer;

    private static ClientAnswer? Served(ClientCheck concord, Question asked)
    {
        var (own, shared) = ApolloNames.Find(
            concord.Names,
            asked.Environment,
            asked.AppId,
            [asked.Cluster],
            asked.Name
        );
        var names = new[] { shared, own }.Where(name => name is not null && concord.Text(name) is not null).ToList();
        return names switch
        {
            [] => null,
            [.., { Format: ConfigFormat.Properties }] => new([.. names.SelectMany(name => concord.Values(name!))]),
            [.., var top] => ClientAnswer.OfText(concord.Text(top!)),
        };
    }

    [SuppressMessage("Security", "CA5350", Justification = "Apollo's clients sign with HMAC-SHA1.")]
    private static void Sign(HttpRequestMessage request, string appId, string secret)
    {
        var now = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds().ToString(CultureInfo.InvariantCulture);
        var signed = Encoding.UTF8.GetBytes($"{now}\n{request.RequestUri!.PathAndQuery}");
        var signature = Convert.ToBase64String(HMACSHA1.HashData(Encoding.UTF8.GetBytes(secret), signed));
        request.Headers.TryAddWithoutValidation("Authorization", $"Apollo {appId}:{signature}");
        request.Headers.Add("Timestamp", now);
    }

    /// <summary>An empty cluster or namespace has a file in the export, but may have no name in Concord.</summary>
    private IEnumerable<Question> Questions(string environment, List<Question> named)
    {
        const string ClusterFile = ".cluster.metadata";
        var known = named.FindAll(one => one.Environment == environment);
        foreach (var file in Export.Files)
        {
            if (file.Name.EndsWith(ClusterFile, StringComparison.Ordinal) && file.Folders is [.., var owner, _])
            {
                known.Add(new(environment, owner, file.Name[..^ClusterFile.Length], "application"));
            }
            else if (
                file.Extension != "metadata"
                && (file.Extension == "properties" ? file.Stem : file.Name).Split('+', 3)
                    is [var id, var cluster, var name]
            )
            {
                known.Add(new(environment, id, cluster, name));
            }
        }

        var shared = Source
            .Sections.Where(static one => one.File.IsPublic)
            .Select(static one => Question.Parse(one.File.Name).Name)
            .ToHashSet();
        known.AddRange([
            .. known
                .Where(one => one.Name != "application" && !shared.Contains(one.Name))
                .Select(static one => one with { AppId = Stranger, Cluster = DefaultCluster }),
        ]);
        var byApplication = known.ToLookup(static one => one.AppId, Names.Comparer);
        return from appId in byApplication.Select(static one => one.Key)
            from cluster in byApplication[appId].Select(static one => one.Cluster).Append(DefaultCluster).Distinct()
            from name in byApplication[appId].Select(static one => one.Name).Union(shared, Names.Comparer)
            select new Question(environment, appId, cluster, name);
    }

    /// <summary>Only an unsigned request shows whether the application has an access key.</summary>
    private async Task AskAsync(Question asked, CancellationToken stop)
    {
        // Without an address, Apollo takes the caller's, which may have a grey release.
        var path = $"configs/{OldServerClient.EscapePath($"{asked.AppId}/{asked.Cluster}/{asked.Name}")}?ip=0.0.0.0";
        if (!_needsKey.ContainsKey(asked.AppId))
        {
            try
            {
                Keep(asked, await Client.GetAsync(path, stop));
                return;
            }
            catch (NoAnswerException e) when (e.Status == HttpStatusCode.Unauthorized)
            {
                _needsKey[asked.AppId] = true;
                Warnings.Enqueue(new(asked.AppId, "Its access key is not migrated. Register it in Concord."));
            }
        }

        using var request = Client.Request(path);
        var secret = Credentials.AccessKeys.GetValueOrDefault(asked.AppId)
            ?? throw new NoAnswerException($"It needs an access key. Set {OldCredentials.KeysVariable}=APP:SECRET.");
        Sign(request, asked.AppId, secret);
        Keep(asked, await Client.SendAsync(request, stop));
    }

    private void Keep(Question asked, string? body)
    {
        if (body is null)
        {
            _answers[asked] = null;
            return;
        }

        var keys = OldServerClient.Json(body, JsonValueKind.Object, "configurations").At("configurations");
        List<ForeignValue> values =
        [
            .. keys.Members().Select(static one => new ForeignValue(one.Name, one.Value.Text() ?? "")),
        ];
        _answers[asked] = values is [{ Key: ClientAnswer.TextKey } only] ? ClientAnswer.OfText(only.Text) : new(values);
    }

    private sealed record Question(string Environment, string AppId, string Cluster, string Name)
    {
        public static Question Parse(string name)
        {
            var parts = name.Split('/', 4);
            return new(parts[0], parts[1], parts[2], parts[3]);
        }

        public override string ToString() => $"{Environment}/{AppId}/{Cluster}/{Name}";
    }
}
