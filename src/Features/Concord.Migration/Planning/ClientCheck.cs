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

    public ForeignIndex Names { get; } = new(state.NameLists().Values.SelectMany(static names => names));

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
                .Select(state.Document)
                .Where(static one =>
                    one is { Format: ConfigFormat.Yaml or ConfigFormat.Json or ConfigFormat.Properties }
                )
                .Select(one => ForeignValues.Of(application, one!.Text, one.Format))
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
                : name.Format is ConfigFormat.Yaml or ConfigFormat.Json or ConfigFormat.Properties
                && !one.First.Source.IsText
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
        var above = Names
            .Above(name.System, part.Path, state.LayersOf(part.Path.Main))
            .Select(state.Document)
            .OfType<ConfigDocument>();
        return state.Document(part.Path) is { } document
            ? SpringKeys.WithoutMark(ForeignText.Overridden(document, above, part.Path.Name) ?? Merged())
            : null;

        // The adapters render such a part anew, so its text is not known here. The comparison then reports all of it.
        ConfigDocument Merged() => document with { Content = "" };
    }
}
