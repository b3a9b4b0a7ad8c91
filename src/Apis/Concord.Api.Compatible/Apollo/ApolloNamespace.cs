using System.Text.Json.Nodes;
using Concord.Configuration.Delivery;
using Concord.Configuration.Resolution;
using Concord.Documents.Foreign;
using Concord.Documents.Formats;
using Concord.Migration.Serving;

namespace Concord.Api.Compatible.Apollo;

/// <summary>A namespace with a text has the one key <c>content</c>, except in the raw form.</summary>
internal enum ApolloForm
{
    Json,
    Properties,
    Raw,
}

/// <param name="Revision">The notification id. Clients send fewer labels with a poll than with a read.</param>
internal sealed record ApolloContent(Answer Text, long Revision);

/// <summary>
/// The namespace that has this name, over a public one. Otherwise it is a configuration of the application, or one that
/// it imports.
/// </summary>
/// <param name="Clusters">The client's cluster and its data centre.</param>
internal sealed record ApolloNamespace(string AppId, string?[] Clusters, string Name, ViewKey Key, Asker Asker)
    : IFollowedName<ApolloContent?>
{
    public DocumentName Document { get; } =
        DocumentName.Parse(Name) is { Extension.Length: > 0 } typed ? typed : new(Name, "properties");

    public ApolloForm Form { get; init; }

    public Func<string, bool> DependsOn => application => application == Key.Application;

    public object Question =>
        (ForeignSystems.Apollo, AppId, Clusters[0], Clusters[1], Name, Key.Text, Asker.Style, Form);

    public InstanceIdentity Instance => Asker.Instance;

    public long BytesOf(ApolloContent? answer) => answer?.Text.HeldBytes ?? 0;

    public ApolloContent? Read(Reading reading)
    {
        if (ApolloNames.Apart(reading.Names, Key.Environment) is { } apart)
        {
            var moved = new ViewKey(Key.Application, apart, Key.Names, Key.Labels);
            return (this with { Key = moved, Asker = Asker with { Environment = apart } }).Read(reading);
        }

        reading.Importers = [new(Key.Application, Key.Environment)];
        var (own, shared) = ApolloNames.Find(reading.Names, Key.Environment, AppId, Clusters, Name);
        var named = ((ForeignDocument?[])[shared, own]).OfType<ForeignDocument>().ToList();
        var find =
            own is null
            && Locate(reading.Published) is { } query
            && (shared is null || query.Key.Application == Key.Application)
                ? reading.Find(ForeignSystems.Apollo, query, isProfile: false)
                : null;
        var texts = named.Select(name => reading.Whole(name, Asker)).OfType<Answer>().ToList();
        if (texts.Count == 0 && find is null)
        {
            return null;
        }

        var hasKeys = Document.Format == ConfigFormat.Properties || named is [.., { Format: ConfigFormat.Properties }];
        var values = hasKeys
            ? named.SelectMany(name => name.Parts.Select(part => reading.Values(name, part, Asker) ?? [])).ToList()
            : [];
        return new(
            reading.Share((own?.Name, shared?.Name, Document.Extension, Form, Asker.Style), Render),
            reading.Revision
        );

        Answer Render()
        {
            var found = find is null ? null : Shown(find());
            var isBareText =
                hasKeys && Form != ApolloForm.Json && texts.Count == 0 && DocumentName.IsText(found!.View.Layers);
            if (!hasKeys || isBareText)
            {
                var text = found is null ? texts[^1].Text : Document.Render(found, Asker.Style);
                return Form == ApolloForm.Raw || isBareText ? new(text) : Encode([new("content", text)]);
            }

            var keys = new OrderedDictionary<string, string>();
            foreach (var (key, text) in values.SelectMany(static one => one).Select(NamedKey).Concat(KeysOf(found)))
            {
                keys[key] = text;
            }

            return Encode(keys);
        }
    }

    private Answer Encode(IEnumerable<KeyValuePair<string, string>> keys) =>
        Form == ApolloForm.Json
            ? Answer.Of(
                new JsonObject(keys.Select(static one => KeyValuePair.Create<string, JsonNode?>(one.Key, one.Value)))
            )
            : new(JavaDocument.Properties(keys, asciiOnly: false));

    private (string, string) NamedKey(ForeignValue value) =>
        (
            Asker.Style == KeyStyle.DotNet
                ? string.Join(
                    KeyText.Separator,
                    SpringKeys.WithBrackets(SpringKeys.Split(value.Key)).Select(static one => one.Name)
                )
                : value.Key,
            value.Text
        );

    private IEnumerable<(string, string)> KeysOf(FoundView? found) =>
        found is null
            ? []
            : JavaKeys
                .Of(found.View.Settings, found.Part ?? found.View.Tree)
                .Select(one => (Asker.Style == KeyStyle.DotNet ? one.Setting.Key : one.Name, one.Setting.Value));

    /// <summary>
    /// Clients stack namespaces themselves. If each had all imports, these would hide the application's overrides.
    /// </summary>
    private FoundView Shown(FoundView found) =>
        found.View.Layers.Layers.All(layer => layer.Head.Path.Name == Key.Names[0])
            ? found
            : found with
            {
                Part = ViewParts.Only(found.View, path => path.Name == Key.Names[0], found.Part),
            };

    private ConfigQuery? Locate(ConfigSnapshot published)
    {
        var owner = published.HasView(Key)
            ? Key.Application
            : published
                .Select(new(Key))
                .Layers.FoundImports.Where(import => import.Name == Key.Names[0])
                .Select(static import => import.Application)
                .LastOrDefault();
        return owner is null
            ? null
            : new(new(owner, Key.Environment, Key.Names, Key.Labels), Asker.Instance) { IsTyped = Document.IsTyped };
    }
}
