using Concord.Documents.Foreign;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Migration.Serving;

namespace Concord.Migration.Model;

/// <summary>What earlier migrations have left in Concord. A further part of an export must fit to it.</summary>
/// <param name="kept">The documents whose keys stay. Null for one that is missing, or that the export replaces.</param>
public sealed class EarlierParts(ForeignIndex names, Func<ConfigPath, ConfigDocument?> kept)
{
    internal static EarlierParts None { get; } = new(new([]), static _ => null);

    public ForeignIndex Names => names;

    /// <summary>The keys below a folder of Consul, in the order of its document. Secrets are masks.</summary>
    internal List<ForeignValue> KeysOf(string folder) =>
        names.Find(ForeignSystems.Consul, folder) is { Parts: [var only] } name && kept(only.Path) is { } document
            ? ForeignValues.Of(only.Path.Text, SpringKeys.WithoutMark(document, isForJava: false), name.Format, '/')
            : [];
}
