using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Shared.Conventions;

namespace Concord.Configuration.Drafts;

/// <summary>Warnings that need only the document, so that drafts, plans and the offline check all give them.</summary>
internal static class ContentNotes
{
    /// <param name="keys">The keys that were set. Empty for a whole document.</param>
    public static IEnumerable<string> Of(ConfigPath path, ConfigNode tree, IReadOnlyList<string> keys)
    {
        var notes = CredentialNote.Of(path, tree, keys).ToList();

        // The section is not converted here, because a .NET service may read it as ordinary settings.
        if (
            path.Name == FlagDocuments.Name
            && tree.Children.FirstOrDefault(static one => SpringKeys.Relaxed(one.Name) == "featuremanagement")
                is { } section
        )
        {
            notes.Add(
                $"{path}: '{section.Name}' is an ordinary setting and gives no flags, which are top-level entries. "
                    + "To replace this document with its flags: 'concord migrate --from azure FILE "
                    + $"--application {path.Application} --environment {path.Environment} --force'."
            );
        }

        return notes;
    }
}
