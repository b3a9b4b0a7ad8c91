using Concord.Configuration.Storage;
using Concord.Documents.Editing;
using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Configuration.Drafts;

/// <summary>Notes for the writer of a draft: the document is accepted, but may not do what they want.</summary>
internal static class DraftNotes
{
    /// <param name="wasAsked">As in <see cref="DraftReferences.Notes"/>.</param>
    /// <param name="keys">The keys that are set one by one. Empty for a whole document.</param>
    public static IReadOnlyList<string> Of(
        ConfigState state,
        ConfigPath path,
        ConfigDocument document,
        bool wasAsked,
        IReadOnlyList<string> keys
    )
    {
        var notes = DraftReferences.Notes(state, path, document, wasAsked).ToList();
        var isComplete = notes.Count == 0;
        if (RolloutNote.Of(state, path, document, keys) is { } held)
        {
            notes.Add(held);
        }

        if (path.IsImports)
        {
            if (LostImports(state, path, document) is { Count: > 0 } lost)
            {
                notes.Add(
                    $"The list of {path.Application}/{path.Environment} replaces the one of all environments. "
                        + $"Services there will lose what they import from {string.Join(", ", lost)}. "
                        + $"To keep it, add it to this list."
                );
            }

            return notes;
        }

        if (isComplete && LostDefaults.Note(state, path, document) is { } unfilled)
        {
            notes.Add(unfilled);
        }

        if (DraftReferences.MissingInNewEnvironment(state, path, document) is { } missing)
        {
            notes.Add(missing);
        }

        var tree = document.Parse(path.Name);
        notes.AddRange(ContentNotes.Of(path, tree, keys));
        notes.AddRange(BracketList.Notes(tree, keys));
        notes.AddRange(AsWritten.Notes(state, path, document));
        if (KeyWithEmptyPart(tree) is { } key)
        {
            notes.Add(
                $"The key '{ConfigNames.Shorten(key)}' has an empty part. Services get it like this. "
                    + $"If it is a mistake, look for an extra ':' or a missing name."
            );
        }

        if (
            document.Format is ConfigFormat.Ini or ConfigFormat.Properties
            && FlatSettings.Of(tree).FirstOrDefault(static one => LooksCommented(one.Value.Text))
                is { Key: { } commented }
        )
        {
            notes.Add(
                $"The value of '{ConfigNames.Shorten(commented)}' contains what looks like a comment. In this "
                    + $"format it belongs to the value, and services get it too. A comment needs its own line."
            );
        }

        return notes;
    }

    private static string? KeyWithEmptyPart(ConfigNode tree) =>
        FlatSettings
            .Of(tree)
            .Select(static setting => setting.Key)
            .FirstOrDefault(static key => key.Split(KeyText.Separator).Contains(""));

    private static bool LooksCommented(string? value) =>
        value is not null
        && (value.Contains(" # ", StringComparison.Ordinal) || value.Contains(" ; ", StringComparison.Ordinal));

    /// <summary>
    /// The imports that the services of an environment lose when the environment gets its own list of imports. That
    /// list replaces the list of the defaults.
    /// </summary>
    private static List<Import> LostImports(ConfigState state, ConfigPath path, ConfigDocument document)
    {
        var defaults = path with { Environment = ConfigNames.DefaultEnvironment };
        return
            path.Environment != ConfigNames.DefaultEnvironment
            && state.Head(path) is not { Removed: false }
            && state.Rights.MayRead(defaults)
            && state.Head(defaults) is { Removed: false } head
            ? state.Imports(head).Except(Imports.Parse(document, path.Application)).ToList()
            : [];
    }
}
