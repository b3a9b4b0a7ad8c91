using Concord.Configuration.Storage;
using Concord.Documents.Model;

namespace Concord.Configuration.Resolution;

/// <summary>
/// The first stage of a read: which release of which configurations a query gets, and which other queries get the same.
/// It parses no settings and keeps no state of the store. Immutable.
/// </summary>
public sealed class ViewSelection
{
    internal ViewSelection(ConfigState state, ConfigQuery query)
    {
        Layers = ViewLayers.Of(state, query.Key);
        Key = query.Key.With(LabelsOf(query));
        Environment = state.Spelled(Key.Application, Key.Environment);
        Version = SourceVersion.Of(state, Key, Layers);
    }

    /// <summary>
    /// The key of the query without the labels that no overlay asks for. So ten thousand instances with ten thousand
    /// host labels share one view.
    /// </summary>
    public ViewKey Key { get; }

    public ViewLayers Layers { get; }

    public SourceVersion Version { get; }

    /// <summary>False if there are only imported layers, or none.</summary>
    public bool HasOwnLayers =>
        Layers.Layers.Any(layer =>
            layer.Head.Path.Application == Key.Application && Key.Names.Contains(layer.Head.Path.Name)
        );

    /// <summary>
    /// Selections with the same fingerprint have the same settings, whatever their environment is called. It names
    /// revisions, because release numbers begin again if somebody deletes all configurations.
    /// </summary>
    public string Fingerprint =>
        $"{Key.Application}/{string.Join('+', Key.Names)}|"
        + string.Join('|', Layers.Layers.Select(static layer => $"{layer.Head.Path.Text}#{layer.Head.Revision}"));

    /// <summary>The name that the application uses for the environment of the key.</summary>
    internal string Environment { get; }

    /// <summary>The <see cref="Key"/> for a query that differs from this one only in labels and instance.</summary>
    internal ViewKey KeyFor(ConfigQuery query) => Key.With(LabelsOf(query));

    /// <summary>True if such a query gets this same view.</summary>
    internal bool Serves(ConfigQuery query) => KeyFor(query).Equals(Key);

    private Labels LabelsOf(ConfigQuery query) => query.Key.Labels.Only(Layers.AskedLabels);
}
