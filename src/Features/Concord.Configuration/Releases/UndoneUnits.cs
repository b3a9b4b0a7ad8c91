using Concord.Configuration.Model;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Merging;
using Concord.Documents.Model;

namespace Concord.Configuration.Releases;

/// <summary>Takes a part of a document back.</summary>
internal static class UndoneUnits
{
    /// <summary>The values that differ, by their units. A missing document counts as an empty one.</summary>
    public static IEnumerable<IGrouping<string, ValueChange>> Changes(
        ConfigPath path,
        ConfigDocument? one,
        ConfigDocument? other
    ) => ChangeUnits.Of(path, one, other ?? Emptied(one)).Where(static unit => unit.Key != ChangeUnits.Document);

    /// <summary>Gives units of one document the values that another has, or removes them.</summary>
    public static ConfigDocument CopyKeys(
        ConfigState state,
        ConfigPath path,
        ConfigDocument? from,
        ConfigDocument? into,
        List<string> units
    ) =>
        ChangeUnits.Take(path, into, (from ?? Emptied(into))!, units.ToHashSet(KeyText.Identity), state.Checkpoint)
        ?? throw Refusal.Of(
            ConfigErrorCode.CannotEdit,
            $"'{ConfigNames.Shorten(string.Join("', '", units))}' of {path} cannot be taken back alone.",
            "Edit the document and publish it, or roll all of it back with --confirm secrets,flags.",
            "targets"
        );

    private static ConfigDocument? Emptied(ConfigDocument? document) =>
        document is null ? null : document with { Content = "" };
}
