using Concord.Documents.Foreign;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Migration.Serving;

namespace Concord.Migration.Model;

/// <summary>What earlier migrations have left in Concord. A further part of an export must fit to it.</summary>
/// <param name="find">Null for a document that is missing.</param>
public sealed class EarlierParts(ForeignIndex names, Func<ConfigPath, ConfigDocument?> find)
{
    internal static EarlierParts None { get; } = new(new([]), static _ => null);

    public ForeignIndex Names => names;

    /// <summary>The export replaces the documents that it has, so their other keys go.</summary>
    internal bool AreReplaced { get; init; }

    /// <summary>The keys below a folder of Consul, in the order of its document. Secrets are masks.</summary>
    internal List<ForeignValue> KeysOf(string folder) =>
        names.Find(ForeignSystems.Consul, folder) is { Parts: [var only] } name && find(only.Path) is { } document
            ? ForeignValues.Of(only.Path.Text, SpringKeys.WithoutMark(document, isForJava: false), name.Format, '/')
            : [];
}
