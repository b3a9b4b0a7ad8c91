using Concord.Configuration.Drafts;
using Concord.Configuration.Model;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Editing;
using Concord.Documents.Foreign;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Protocol.V1;

namespace Concord.Configuration.Delivery;

/// <summary>One document as it was written, with its secrets and references filled in. Immutable.</summary>
/// <param name="Access">The rights that a reader needs besides those for the view.</param>
public sealed record WrittenText(ConfigDocument Document, ViewAccess Access)
{
    /// <summary>The text cannot take the values of the documents above it, and is without them.</summary>
    public bool LacksOverrides { get; private init; }

    /// <summary>Null if the document is not published for the readers of this view.</summary>
    /// <param name="view">
    /// Decides the release, and has the values of references. The document need not be in it.
    /// </param>
    /// <param name="above">Layers of the view whose values are set in the text.</param>
    /// <exception cref="ConfigException">This member lacks the master key.</exception>
    internal static WrittenText? Of(
        ConfigState state,
        ResolvedView view,
        ConfigPath path,
        IReadOnlyList<ConfigPath> above
    )
    {
        state = view.Key.StateIn(state);
        if (state.PublishedDocument(path) is not { } own)
        {
            return null;
        }

        List<(ConfigPath Path, ConfigDocument Document)> layers =
        [
            (path, own),
            .. above.Select(one => (one, state.PublishedDocument(one)!)),
        ];
        if (
            ForeignText.Overridden(own, layers.Skip(1).Select(static one => one.Document), path.Name)
            is not { } document
        )
        {
            return Of(state, view, path, [])! with { LacksOverrides = true };
        }

        var secrets = layers
            .SelectMany(
                static layer => SecretMask.AllIn(layer.Document.Content),
                static (layer, mask) => (mask, layer.Path)
            )
            .Where(one => SecretValues.Exists(state, one.Path, one.mask))
            .DistinctBy(static one => one.mask)
            .ToDictionary(static one => one.mask, static one => one.Path);
        using var values = new SecretValues(state);
        var texts = new Dictionary<string, string>(KeyText.Identity);
        foreach (var (key, value) in SecretSealer.ValuesOf(path, document))
        {
            var written = document.KeepsReferences is true ? ReferenceText.Unescape(value.Text) : value.Text;
            var delivered =
                view.Settings.Find(key) is { } setting
                && layers.Exists(one => one.Path == view.Layers.Layers[setting.Raw.Layer].Head.Path)
                    ? setting.Value
                    : SecretMask.Replace(ReferenceText.Unescape(value.Text), Open);
            if (delivered != written)
            {
                texts.Add(key, delivered);
            }
        }

        // The view lacks a secret that an upper layer overrides, but this text has it.
        var shown = ShownSecrets.Of(
            SecretSealer.SecretsOf(path, document).Select(static one => (one.Key, one.Value.Text))
        );

        // The values are final, so nothing in them may be escaped.
        document = document with { KeepsReferences = false };
        document = texts.Count == 0 ? document : ValueReplacer.Replace(document, path.Name, texts);
        var access = new ViewAccess(layers.Select(static one => one.Path)).WithSecrets(
            secrets.Values.Distinct(),
            shown
        );
        return new(document, access);

        string Open(string mask) =>
            secrets.TryGetValue(mask, out var source) ? values.Open(SecretValues.Find(state, source, mask)) : mask;
    }
}
