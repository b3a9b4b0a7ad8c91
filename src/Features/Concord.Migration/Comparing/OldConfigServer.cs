using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.RegularExpressions;
using Concord.Documents.Foreign;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Migration.Input;
using Concord.Migration.Model;
using Concord.Migration.Planning;
using Concord.Migration.Serving;
using Concord.Migration.Sources;

namespace Concord.Migration.Comparing;

/// <summary>Asks for each service in each profile, for the plain files, and for the files that are left out.</summary>
/// <param name="earlier">The names of other branches and repositories.</param>
internal sealed partial class OldConfigServer(
    OldServerClient client,
    OldCredentials credentials,
    SourceSet source,
    Export export,
    ForeignIndex earlier
) : OldServer(client, credentials, source, export)
{
    private const string AnyApplication = "application";
    private const string NoProfile = "default";

    /// <summary>Lowest first.</summary>
    private readonly ConcurrentDictionary<Question, List<SpringSource>> _sources = [];
    private readonly ConcurrentDictionary<string, string?> _files = [];

    /// <summary>The server's default label is not the branch of the export.</summary>
    private volatile bool _hasOtherDefault;

    /// <summary>The server reads from something other than one repository of Git.</summary>
    private volatile bool _hasNoCommit;

    /// <summary>The label. Another branch would give its own secrets. Null asks for the default label.</summary>
    private string? Branch => Export.Branch;

    private bool IsDefault => Source.Base == ConfigNames.DefaultEnvironment;

    /// <summary>The label as a part of a path, in which a Config Server takes <c>(_)</c> for a slash.</summary>
    private string Label => Branch is null ? "" : $"/{Branch.Replace("/", "(_)", StringComparison.Ordinal)}";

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
            source.Name.Split('/', '\\', '[', ']', ' ', '\'').Contains(file);
    }

    private protected override async Task AskAsync(CancellationToken stop)
    {
        UseBasicAuthentication();
        if (Credentials.Token is { } token)
        {
            Client.Headers["X-Config-Token"] = token;
        }

        if (Branch is null && !IsDefault)
        {
            Warnings.Enqueue(
                new(
                    Source.System,
                    "The export names no branch, so answers and secrets are those of the default label. "
                        + "For another branch, migrate a clone of Git that has it checked out."
                )
            );
        }

        Excluded.AddRange(Export.Excluded);
        Unseen.Add("other branches and repositories");
        await ForEachAsync(Questions(), one => AskAsync(one, stop), stop);
        if (_hasNoCommit)
        {
            Unseen.Add("applications, profiles and files that the export lacks, because it names no commit");
        }

        var plain = Source.Sections.Where(static one => one.File.Format == ConfigFormat.Text);
        var files = plain.Select(static one => one.File.Name).ToHashSet();
        var leftOut = Source.LeftOut.Select(static one => one.Source).ToHashSet();
        var others = Export
            .Files.Where(file => leftOut.Contains(file.Path) && MayBeFetched(file))
            .Select(file => $"{Source.Base}/{file.Path}");
        await ForEachAsync(files.Union(others), one => AskAsync(one, files.Contains(one), stop), stop);
    }

    private protected override IEnumerable<AnswerPair> Pairs(ClientCheck concord)
    {
        foreach (var (asked, sources) in _sources)
        {
            var (applications, profiles) = (asked.Applications.Split(','), asked.Profiles.Split(','));

            // Without a label, a profile selects the repository that was migrated to the environment of its name.
            var space =
                IsDefault || asked.IsOfDefaultLabel
                    ? SpringSources.SpaceOf(
                        concord.Names,
                        applications,
                        [.. SpringSources.SpacesOf(profiles), ConfigNames.DefaultEnvironment]
                    )
                    : Source.Base;
            var old = Merged(sources);
            if (!IsDefault && space != Source.Base && (space is not null || _hasOtherDefault))
            {
                // These clients read another branch, which has a check of its own.
                continue;
            }

            var served = Merged(concord.SpringSources(space ?? ConfigNames.DefaultEnvironment, applications, profiles));
            yield return new($"{asked}", new(old), new(SpelledAs(old, served)))
            {
                Cause =
                    IsDefault || !asked.IsOfDefaultLabel ? ""
                    : space is null ? " Its default label is this branch, so also migrate it without --environment."
                    : " In Concord, this profile selects the branch of its name.",
            };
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

    /// <summary>Services fetch files such as schema.sql, and no documentation, scripts or files of tools.</summary>
    private static bool MayBeFetched(ExportFile file) =>
        file.Extension is not ("" or "md" or "adoc" or "png" or "jpg" or "sh" or "bat" or "cmd" or "java" or "gradle")
        && !SpringSources.Extensions.Contains(file.Extension)
        && !SpringReader.OfTools().IsMatch(file.Path);

    /// <summary>The server writes the key 404 of a map as <c>pages[404]</c>. Only a list has a 0.</summary>
    private static List<ForeignValue> WithNumberedNames(SpringSource source)
    {
        var lists = source
            .Values.SelectMany(
                static one => Number().Matches(one.Key).Where(static index => index.Value == "[0]"),
                static (one, index) => one.Key[..index.Index]
            )
            .ToHashSet();
        return
        [
            .. source.Values.Select(one =>
                one with
                {
                    Key = Number()
                        .Replace(one.Key, at => lists.Contains(one.Key[..at.Index]) ? at.Value : at.Result(".$1")),
                }
            ),
        ];
    }

    /// <summary>Spring Boot binds <c>pages[0]</c> and <c>pages.0</c> to the same name.</summary>
    private static List<ForeignValue> SpelledAs(List<ForeignValue> old, List<ForeignValue> served)
    {
        var spellings = old.ToLookup(static one => Number().Replace(one.Key, ".$1"), static one => one.Key);
        return served.ConvertAll(one =>
            one with
            {
                Key = spellings[Number().Replace(one.Key, ".$1")].FirstOrDefault(one.Key),
            }
        );
    }

    [GeneratedRegex(@"\[([0-9]+)\]")]
    private static partial Regex Number();

    /// <summary>The condition of a section is no setting.</summary>
    private static List<ForeignValue> Merged(IEnumerable<SpringSource> sources) =>
        ForeignValues
            .Merge(sources.Select(WithNumberedNames))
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

    private IEnumerable<Question> Questions()
    {
        var services = Source.Views.Select(QuestionOf).OfType<Question>().ToList();
        var profiles = services
            .Select(static one => one.Profiles)
            .Concat(services.Count > 0 ? [] : Source.Views.Select(static one => one.Path.Environment))
            .Append(NoProfile);

        // A profile with the name of a migrated branch selects that branch in Concord, and no profile selects none.
        var branches = earlier
            .StartingWith(ForeignSystems.Spring, "")
            .Select(static name => name.Name.Split('/')[0])
            .Where(space => IsDefault && space != Source.Base)
            .Concat(IsDefault ? [] : [NoProfile])
            .ToHashSet();
        var ofBranches =
            from application in services.Select(static one => one.Applications).Append(AnyApplication).Distinct()
            from branch in branches
            select new Question(application, branch);

        // The name of a file or of one of its folders may be that of a service.
        var ofUnsearched =
            from remark in Source.LeftOut
            where remark.Text == SpringFolders.NotSearched
            let stem = Path.GetFileNameWithoutExtension(remark.Source)
            let folders = remark.Source.Split('/')[..^1]
            from application in folders.Append(stem)
            from profile in folders.Concat(stem.Split('-').Skip(1).TakeLast(1)).Append(NoProfile)
            select new Question(application, profile);

        // A service without a file of its own gets what the name 'application' gets.
        return services
            .Union(profiles.Select(static one => new Question(AnyApplication, one)))
            .Union(ofBranches)
            .Union(ofUnsearched);
    }

    private async Task AskAsync(Question asked, CancellationToken stop)
    {
        var answer = await AnswerAsync(asked, Label, stop)
            ?? throw new NoAnswerException(
                $"The old server answers with 404. Check its address, and that it has {Branch ?? "its default label"}."
            );
        var ofBranch = _sources[asked] = SourcesOf(answer);
        CheckCommit(Branch ?? "default label", answer);

        // Most clients send no label, and the server's default label may be this branch or another one.
        if (Branch is null || await AnswerAsync(asked, "", stop) is not { } unlabelled)
        {
            return;
        }

        var isEqual = Merged(SourcesOf(unlabelled)).SequenceEqual(Merged(ofBranch));
        if (!isEqual || unlabelled.Text("version") != answer.Text("version"))
        {
            _hasOtherDefault = true;
        }

        if (IsDefault)
        {
            CheckCommit("default label", unlabelled);
        }

        if (!IsDefault || !isEqual)
        {
            _sources[asked with { IsOfDefaultLabel = true }] = SourcesOf(unlabelled);
        }

        static List<SpringSource> SourcesOf(JsonElement answer) =>
            [.. answer.At("propertySources").Items().Select(SourceOf).Reverse()];
    }

    /// <summary>The server cannot list its files, so only the commit shows that the export has them all.</summary>
    private void CheckCommit(string label, JsonElement answer)
    {
        if (answer.Text("version") is not { } commit || !GitHead.IsCommit(commit))
        {
            _hasNoCommit = true;
        }
        else if (Export.Commit is null)
        {
            Skip(
                label,
                $"The old server is at the commit {commit}, and the export is no full checkout. Migrate a clone."
            );
        }
        else if (commit != Export.Commit)
        {
            Find(label, $"The old server is at the commit {commit}, and the clone at {Export.Commit}. Update it.");
        }
    }

    /// <returns>Null if the server does not know the label.</returns>
    private async Task<JsonElement?> AnswerAsync(Question asked, string label, CancellationToken stop)
    {
        var path = OldServerClient.EscapePath($"{asked.Applications}/{asked.Profiles}{label}");
        using var request = Client.Request(path.Replace("%2C", ",", StringComparison.Ordinal));
        request.Headers.Accept.ParseAdd("application/json");
        return await Client.SendAsync(request, stop) is { } body
            ? OldServerClient.Json(body, JsonValueKind.Array, "propertySources")
            : null;
    }

    private async Task AskAsync(string name, bool isMigrated, CancellationToken stop)
    {
        var path = OldServerClient.EscapePath($"{AnyApplication}/{NoProfile}{Label}/{name.Split('/', 2)[1]}");
        var query = Branch is null ? "useDefaultLabel=true&resolvePlaceholders=false" : "resolvePlaceholders=false";
        var text = await Client.GetAsync($"{path}?{query}", stop);
        _files[name] =
            text is null && isMigrated
                ? throw new NoAnswerException(
                    $"The old server does not serve this file under {Branch ?? "its default label"}."
                )
                : text;
    }

    private sealed record Question(string Applications, string Profiles, bool IsOfDefaultLabel = false)
    {
        public override string ToString() =>
            $"/{Applications}/{Profiles}{(IsOfDefaultLabel ? " without a label" : "")}";
    }
}
