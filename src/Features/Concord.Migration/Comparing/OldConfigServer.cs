using System.Collections.Concurrent;
using System.Text.Json;
using Concord.Documents.Foreign;
using Concord.Documents.Formats;
using Concord.Migration.Input;
using Concord.Migration.Model;
using Concord.Migration.Planning;
using Concord.Migration.Serving;

namespace Concord.Migration.Comparing;

/// <summary>Asks for each service in each profile, and for the plain files.</summary>
/// <param name="branch">The label. Another branch would give its own secrets. Null asks for the default label.</param>
internal sealed class OldConfigServer(
    OldServerClient client,
    OldCredentials credentials,
    SourceSet source,
    string? branch
) : OldServer(client, credentials, source)
{
    private const string AnyApplication = "application";
    private const string NoProfile = "default";

    /// <summary>Lowest first.</summary>
    private readonly ConcurrentDictionary<Question, List<SpringSource>> _sources = [];
    private readonly ConcurrentDictionary<string, string> _files = [];

    /// <summary>The label as a part of a path, in which a Config Server takes <c>(_)</c> for a slash.</summary>
    private string Label => branch is null ? "" : $"/{branch.Replace("/", "(_)", StringComparison.Ordinal)}";

    /// <summary>The values that the repository has in clear.</summary>
    private HashSet<string> Plain =>
        field ??= [
            .. Source
                .Sections.SelectMany(static one => one.Source.Settings, static (_, one) => one.Text)
                .Where(static text => !ClearValues.IsEncrypted(text)),
        ];

    /// <summary>Each value comes from the source of its own file, because a higher one may override it.</summary>
    public override ClearValues Decrypted()
    {
        var found = new List<KeyValuePair<string, string>>();
        foreach (var view in Source.Views)
        {
            var sources = QuestionOf(view) is { } asked ? _sources.GetValueOrDefault(asked) ?? [] : [];
            foreach (var file in view.Stack.GroupBy(FileNameOf))
            {
                if (file.Any(static one => one.Settings.Any(static setting => ClearValues.IsEncrypted(setting.Text))))
                {
                    var sent = Merged(sources.Where(one => IsOf(one, file.Key))).ToLookup(static one => one.Key);
                    var written = ForeignValues.Merge(
                        file.Select(static one => ForeignValues.Of(one.Origin, one.Original!.Text, one.Original.Format))
                    );
                    found.AddRange(
                        from value in written
                        where ClearValues.IsEncrypted(value.Text)
                        from clear in sent[value.Key]
                        where !ClearValues.IsEncrypted(clear.Text)
                        select KeyValuePair.Create(value.Text, clear.Text)
                    );
                }
            }
        }

        return new(found);

        static string FileNameOf(SourceDocument document) => Path.GetFileName(document.Origin).Split(' ', ',')[0];

        static bool IsOf(SpringSource source, string file) =>
            source.Name.Split('/', '\\', '[', ']', ' ').Contains(file);
    }

    private protected override async Task AskAsync(CancellationToken stop)
    {
        UseBasicAuthentication();
        if (Credentials.Token is { } token)
        {
            Client.Headers["X-Config-Token"] = token;
        }

        if (branch is null && Source.Base != Documents.Model.ConfigNames.DefaultEnvironment)
        {
            Warnings.Enqueue(
                new(
                    Source.System,
                    "The export names no branch, so answers and secrets are those of the default label. "
                        + "For another branch, migrate a clone of Git that has it checked out."
                )
            );
        }

        // A service without a file of its own gets what the name 'application' gets.
        var services = Source.Views.Select(QuestionOf).OfType<Question>().ToList();
        var profiles = services
            .Select(static one => one.Profiles)
            .Concat(services.Count > 0 ? [] : Source.Views.Select(static one => one.Path.Environment))
            .Append(NoProfile);
        var questions = services.Union(profiles.Select(static one => new Question(AnyApplication, one)));
        await ForEachAsync(questions, one => AskAsync(one, stop), stop);

        var files = Source.Sections.Where(static one => one.File.Format == ConfigFormat.Text);
        await ForEachAsync(files.Select(static one => one.File.Name).Distinct(), one => AskAsync(one, stop), stop);
    }

    private protected override IEnumerable<AnswerPair> Pairs(ClientCheck concord)
    {
        foreach (var (asked, sources) in _sources)
        {
            var (applications, profiles) = (asked.Applications.Split(','), asked.Profiles.Split(','));

            // Without a label, a profile selects the repository that was migrated to the environment of its name.
            var space =
                Source.Base == Documents.Model.ConfigNames.DefaultEnvironment
                    ? SpringSources.SpaceOf(
                        concord.Names,
                        applications,
                        [.. SpringSources.SpacesOf(profiles), Source.Base]
                    )
                    : null;
            var served = concord.SpringSources(space ?? Source.Base, applications, profiles);
            yield return new($"{asked}", new(Merged(sources)), new(Merged(served)));
        }

        foreach (var (name, text) in _files)
        {
            var served = concord.Names.Find(ForeignSystems.Spring, name) is { } found ? concord.Text(found) : null;
            yield return new(name, ClientAnswer.OfText(text), ClientAnswer.OfText(served));
        }
    }

    /// <summary>The answer does not say which values the server has decrypted.</summary>
    private protected override bool MayShow(string value) => Plain.Contains(value);

    private static Question? QuestionOf(SourceView view) =>
        view.Request is var (applications, profiles)
            ? new(string.Join(',', applications), string.Join(',', profiles.DefaultIfEmpty(NoProfile)))
            : null;

    /// <summary>The condition of a section is no setting.</summary>
    private static List<ForeignValue> Merged(IEnumerable<SpringSource> sources) =>
        ForeignValues
            .Merge(sources.Select(static one => one.Values))
            .FindAll(static one => !one.Key.StartsWith("spring.config.activate.", StringComparison.Ordinal));

    private static SpringSource SourceOf(JsonElement source) =>
        new(
            source.Text("name") ?? "",
            [
                .. source
                    .At("source")
                    .Members()
                    .Select(static one => new ForeignValue(
                        one.Name,
                        one.Value.Text() ?? "",
                        one.Value.ValueKind == JsonValueKind.Number ? ScalarKind.Number : ScalarKind.Text
                    )),
            ]
        );

    private async Task AskAsync(Question asked, CancellationToken stop)
    {
        var ofBranch = _sources[asked] = await SourcesAsync(asked, Label, stop);

        // Clients without a label will get this export too, and the server's default label may be another branch.
        if (branch is not null && Source.Base == Documents.Model.ConfigNames.DefaultEnvironment)
        {
            var ofDefault = await SourcesAsync(asked, "", stop);
            if (!Merged(ofDefault).SequenceEqual(Merged(ofBranch)))
            {
                _sources[asked with { IsOfDefaultLabel = true }] = ofDefault;
            }
        }
    }

    private async Task<List<SpringSource>> SourcesAsync(Question asked, string label, CancellationToken stop)
    {
        var path = OldServerClient.EscapePath($"{asked.Applications}/{asked.Profiles}{label}");
        using var request = Client.Request(path.Replace("%2C", ",", StringComparison.Ordinal));
        request.Headers.Accept.ParseAdd("application/json");
        var answer = OldServerClient.Json(
            await Client.SendAsync(request, stop),
            JsonValueKind.Array,
            "propertySources"
        );
        return [.. answer.At("propertySources").Items().Select(SourceOf).Reverse()];
    }

    private async Task AskAsync(string name, CancellationToken stop)
    {
        var path = OldServerClient.EscapePath($"{AnyApplication}/{NoProfile}{Label}/{name.Split('/', 2)[1]}");
        var query = branch is null ? "useDefaultLabel=true&resolvePlaceholders=false" : "resolvePlaceholders=false";
        _files[name] = await Client.GetAsync($"{path}?{query}", stop)
            ?? throw new NoAnswerException(
                $"The old server does not serve this file under {branch ?? "its default label"}."
            );
    }

    private sealed record Question(string Applications, string Profiles, bool IsOfDefaultLabel = false)
    {
        public override string ToString() =>
            $"/{Applications}/{Profiles}{(IsOfDefaultLabel ? " without a label" : "")}";
    }
}
