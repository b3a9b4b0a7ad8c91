using Concord.Documents.Foreign;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Migration.Model;
using Concord.Migration.Serving;

namespace Concord.Migration.Planning;

/// <summary>
/// Asks by the names that the clients of the old system use, with the code of the adapters, and compares the answers
/// with the export.
/// </summary>
public sealed class ClientCheck(TargetState state) : ISpringDocuments
{
    private const string OtherValue = "The clients of the old system get another value.";

    private readonly Dictionary<(ForeignDocument, ForeignPart), IReadOnlyList<ForeignValue>?> _values = [];

    private readonly HashSet<ConfigPath> _read = [];
    private readonly HashSet<ConfigPath> _rewritten = [];

    public ForeignIndex Names { get; } = new(state.NameLists().Values.SelectMany(static names => names));

    /// <summary>The documents that the answers so far are made of.</summary>
    internal IReadOnlySet<ConfigPath> Read => _read;

    /// <summary>Those of them that the adapters convert, or whose references they fill in.</summary>
    internal IReadOnlySet<ConfigPath> Rewritten => _rewritten;

    /// <summary>What a client gets as the whole text. Null if none of its parts exists.</summary>
    public string? Text(ForeignDocument name) =>
        name.Parts.Select(part => Text(name, part)).OfType<string>().ToList() is [_, ..] texts
            ? name.Join(texts)
            : null;

    public IReadOnlyList<ForeignValue>? Values(ForeignDocument name, ForeignPart part) =>
        _values.TryGetValue((name, part), out var known)
            ? known
            : _values[(name, part)] = Text(name, part) is { } text ? ValuesOf(name, text) : null;

    public IReadOnlyList<ForeignValue> Unnamed(string application, string environment, bool isProfile) =>
        ForeignValues.Merge(
            state
                .LayersOf(new(application, Model.Names.Environment(environment), ConfigNames.DefaultName, Labels.Empty))
                .Where(path =>
                    Names.IsUnnamed(ForeignSystems.Spring, path)
                    && !(isProfile && path.Environment == ConfigNames.DefaultEnvironment)
                )
                .Where(path => HasKeys(state.Document(path)?.Format))
                .Select(Take)
                .Select(one => ForeignValues.Of(application, SpringKeys.WithoutMark(one), one.Format))
        );

    internal IEnumerable<ForeignValue> Values(ForeignDocument name) =>
        name.Parts.SelectMany(part => Values(name, part) ?? []);

    /// <summary>Lowest first.</summary>
    internal List<SpringSource> SpringSources(string space, string[] applications, string[] profiles) =>
        new SpringSources(this, space, applications).For(profiles);

    internal IEnumerable<Difference> OfName(ForeignDocument planned, List<SourceSection> sections)
    {
        var name = (
            planned is { System: ForeignSystems.Apollo }
            && planned.Name.Split('/') is [var environment, var appId, var cluster, var space]
                ? ApolloNames.Find(Names, environment, appId, [cluster], space).Own
                : Names.Find(planned.System, planned.Name)
        );
        if (name is null || !name.Parts.SequenceEqual(planned.Parts))
        {
            return [new(planned.ToString(), "", null, null, "Another document has the same name.")];
        }

        return sections
            .Zip(name.Parts)
            .SelectMany(one =>
                one.First.File.Items is { } items
                    ? Compare(
                        name.ToString(),
                        [.. items.Select(static item => new ForeignValue(item.Key, item.Value))],
                        Values(name, one.Second)!,
                        name.System != ForeignSystems.Consul
                    )
                : Text(name, one.Second) == one.First.Text.Text ? []
                : HasKeys(name.Format) && !one.First.Source.IsText
                    ? Compare(name.ToString(), ValuesOf(name, one.First.Text.Text), Values(name, one.Second)!, true)
                : [new(name.ToString(), "", null, null, "The clients of the old system get another text.")]
            );
    }

    /// <summary>A Config Server chooses the files, so it is asked as each service asks it.</summary>
    internal IEnumerable<Difference> OfSpringService(SourceView view, string space) =>
        view.Request is var (applications, profiles)
            ? Compare(
                $"{ForeignSystems.Spring}:/{string.Join(',', applications)}/{string.Join(',', profiles)}",
                ForeignValues.Merge(
                    view.Stack.Select(static one =>
                        ForeignValues.Of(one.Origin, one.Original!.Text, one.Original.Format)
                    )
                ),
                ForeignValues.Merge(SpringSources(space, applications, profiles).Select(static one => one.Values)),
                isOrdered: false
            )
            : [];

    private static bool HasKeys(ConfigFormat? format) =>
        format is ConfigFormat.Yaml or ConfigFormat.Json or ConfigFormat.Properties;

    private static List<ForeignValue> ValuesOf(ForeignDocument name, string text) =>
        ForeignValues.Of(name.Name, text, name.Format, name.Name.EndsWith('/') ? '/' : '.');

    private static List<Difference> Compare(
        string name,
        IReadOnlyList<ForeignValue> before,
        IReadOnlyList<ForeignValue> after,
        bool isOrdered
    )
    {
        var (old, now) = (
            before.ToLookup(static one => one.Key, static one => one.Text),
            after.ToLookup(static one => one.Key, static one => one.Text)
        );
        var differences = old.Concat(now)
            .Select(static one => one.Key)
            .Distinct()
            .Where(key => old[key].LastOrDefault() != now[key].LastOrDefault())
            .Select(key => new Difference(
                name,
                key,
                Shown(key, old[key].LastOrDefault()),
                Shown(key, now[key].LastOrDefault()),
                OtherValue
            ))
            .ToList();
        return
            differences.Count == 0
            && isOrdered
            && !old.Select(static one => one.Key).SequenceEqual(now.Select(static one => one.Key))
            ? [new(name, "", null, null, "The clients of the old system get the keys in another order.")]
            : differences;

        static string? Shown(string key, string? text) => text is null ? null : ValueCheck.Shown(new([new(key)], text));
    }

    private string? Text(ForeignDocument name, ForeignPart part)
    {
        if (!state.Has(part.Path))
        {
            return null;
        }

        var document = Take(part.Path);
        var above = Names.Above(name.System, part.Path, state.LayersOf(part.Path.Main)).Where(state.Has).Select(Take);
        var whole = ForeignText.Overridden(document, above, part.Path.Name);
        if (whole is null || (HasKeys(name.Format) && whole.Format != name.Format && whole.Format != ConfigFormat.Text))
        {
            _rewritten.Add(part.Path);
        }

        // Without a text, all keys of the part are reported.
        return whole is null ? "" : SpringKeys.WithoutMark(whole, isForJava: !name.Name.EndsWith('/'));
    }

    private ConfigDocument Take(ConfigPath path)
    {
        var document = state.Document(path)!;
        _read.Add(path);
        if (document.KeepsReferences is not true && document.Content.Contains("${", StringComparison.Ordinal))
        {
            _rewritten.Add(path);
        }

        return document;
    }
}
