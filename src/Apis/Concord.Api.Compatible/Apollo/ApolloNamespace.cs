using System.Text.Json.Nodes;
using Concord.Configuration.Delivery;
using Concord.Configuration.Resolution;
using Concord.Documents.Formats;

namespace Concord.Api.Compatible.Apollo;

/// <summary>A configuration of the application, or one that it imports as a public namespace.</summary>
internal sealed record ApolloNamespace(ViewKey Key, DocumentName Document, InstanceIdentity Instance) : IViewName
{
    public required bool HasNativeKeys { get; init; }

    public bool DependsOn(string application) => application == Key.Application;

    public ConfigQuery? Locate(ConfigSnapshot published)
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
            : new(new(owner, Key.Environment, Key.Names, Key.Labels), Instance) { IsTyped = Document.IsTyped };
    }

    /// <summary>The keys of a namespace of properties. Any other has its document in the one key "content".</summary>
    public JsonObject Configurations(ResolvedView view) =>
        Document.Format == ConfigFormat.Properties
            ? new(
                from one in JavaKeys.Of(view)
                where Shows(view.Layers.Layers[one.Setting.Raw.Layer])
                select KeyValuePair.Create<string, JsonNode?>(
                    HasNativeKeys ? one.Setting.Key : one.Name,
                    one.Setting.Value
                )
            )
            : new() { ["content"] = Render(view) };

    public string Render(ResolvedView view) =>
        Document.Render(view, view.Layers.Layers.All(Shows) ? null : Shown(view, view.Tree, null), HasNativeKeys);

    /// <summary>
    /// Clients stack namespaces themselves. If each had all imports, these would hide the application's overrides.
    /// </summary>
    private bool Shows(Layer layer) => layer.Head.Path.Name == Key.Names[0];

    private ConfigNode Shown(ResolvedView view, ConfigNode node, string? key)
    {
        var isShown = key is not null && view.Settings.Find(key) is { } own && Shows(view.Layers.Layers[own.Raw.Layer]);
        var copy = new ConfigNode(node.Name) { IsList = node.IsList, Value = isShown ? node.Value : null };
        foreach (var child in node.Children.Select(one => Shown(view, one, KeyText.Join(key, one.Name))))
        {
            if (!child.IsEmpty)
            {
                copy.Replace(child);
            }
        }

        return copy;
    }
}
