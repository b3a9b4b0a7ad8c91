using Concord.Configuration.Storage;
using Concord.Documents.Model;

namespace Concord.Configuration.Resolution;

/// <summary>
/// The first stage of a read: which release of which configurations a query gets, and which other queries get the same.
/// It parses no settings and keeps no state of the store. Immutable.
/// </summary>
public sealed class ViewSelection
{
    private readonly Variant _stable;

    /// <summary>Null unless a rollout changes a scope of the view. There is at most one.</summary>
    private readonly (StagedRelease Staged, Variant Variant)? _rollout;

    internal ViewSelection(ConfigState state, ConfigQuery query)
    {
        _stable = Variant.Of(state, query.Key.WithStaged(0));
        if (
            query.Key.Release == 0
            && _stable.Layers.Scopes.Select(state.StagedIn).FirstOrDefault(static one => one is not null) is { } staged
        )
        {
            _rollout = (staged, Variant.Of(state, query.Key.WithStaged(staged.Release)));
        }

        (Key, Layers) = VariantFor(query);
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

    /// <summary>False if there are no layers, or only imports beside configurations that do not exist.</summary>
    public bool HasOwnLayers =>
        Key.Names.Any(Layers.IsServedByImports)
        || Layers.Layers.Any(layer =>
            layer.Head.Path.Application == Key.Application && Key.Names.Contains(layer.Head.Path.Name)
        );

    /// <summary>
    /// Selections with the same fingerprint have the same settings, whatever their environment is called. It names
    /// revisions, because release numbers begin again if somebody deletes all configurations.
    /// </summary>
    public string Fingerprint =>
        $"{Key.Application}/{string.Join('+', Key.Names)}|"
        + string.Join(
            '|',
            Layers.Layers.Select(static layer =>
                $"{layer.Head.Path.Text}#{layer.Head.Revision}{(layer.Head.Rollout == 0 ? "" : "~")}"
            )
        );

    /// <summary>Only then does the selection depend on the instance.</summary>
    internal bool HasRollout => _rollout is not null;

    /// <summary>What the canaries among the instances of the query get. Null without a rollout.</summary>
    internal (ViewKey Key, ViewLayers Layers)? OfCanaries =>
        _rollout is var (_, staged) ? (staged.Key, staged.Layers) : null;

    /// <summary>The name that the application uses for the environment of the key.</summary>
    internal string Environment { get; }

    /// <summary>The <see cref="Key"/> for a query that differs from this one only in labels and instance.</summary>
    internal ViewKey KeyFor(ConfigQuery query) => VariantFor(query).KeyFor(query.Key.Labels);

    /// <summary>True if such a query gets this same view.</summary>
    internal bool Serves(ConfigQuery query) => KeyFor(query).Equals(Key);

    private Variant VariantFor(ConfigQuery query) =>
        _rollout is var (staged, variant)
        && query.Instance is { } instance
        && instance.IsAmong(staged.Canaries, staged.Release, query.Key)
            ? variant
            : _stable;

    /// <summary>The stable or the staged side of the view. Their overlays may ask for different labels.</summary>
    private readonly record struct Variant(ViewKey Key, ViewLayers Layers)
    {
        public static Variant Of(ConfigState state, ViewKey key)
        {
            var layers = ViewLayers.Of(state, key).WithoutUnusedImports().WithRetry(state);
            return new(key.With(key.Labels.Only(layers.AskedLabels)), layers);
        }

        public ViewKey KeyFor(Labels labels) => Key.With(labels.Only(Layers.AskedLabels));
    }
}
