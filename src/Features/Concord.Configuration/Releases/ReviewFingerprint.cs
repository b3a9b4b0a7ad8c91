using System.Security.Cryptography;
using System.Text;
using Concord.Configuration.Approvals;
using Concord.Documents.Formats;
using Concord.Documents.Merging;

namespace Concord.Configuration.Releases;

/// <summary>
/// Identifies the exact change that somebody approves: its documents, and what they do to the effective settings.
/// Nothing has to void an approval. It counts only while its fingerprint is that of the change.
/// </summary>
internal static class ReviewFingerprint
{
    /// <summary>Short enough for a command line. Nobody can search for a collision without the salt.</summary>
    private const int Bytes = 10;

    public static string Of(ChangeContext context, ReviewRecord review)
    {
        using var hash = IncrementalHash.CreateHMAC(HashAlgorithmName.SHA256, review.Salt);
        foreach (var document in context.Change.Documents)
        {
            if (!review.HasKeys)
            {
                Add("document", document.Path.Text, Text(document.Before), Text(document.After));
                continue;
            }

            // The texts change when somebody else publishes other keys.
            foreach (
                var (key, old, now) in ChangeUnits
                    .Of(document.Path, document.Before, document.After)
                    .SelectMany(static unit => unit)
            )
            {
                Add("value", document.Path.Text, key, old.Text, Form(old), now.Text, Form(now));
            }
        }

        foreach (var view in context.Effects())
        {
            Add("view", view.Key.Text);
            foreach (var change in view.Changes)
            {
                Add("key", change.Key, change.Old, change.New, $"{change.OldIsNull} {change.NewIsNull}");
            }
        }

        return Convert.ToHexStringLower(hash.GetHashAndReset().AsSpan(0, Bytes));

        void Add(params ReadOnlySpan<string?> texts)
        {
            foreach (var text in texts)
            {
                hash.AppendData(Encoding.UTF8.GetBytes($"{text?.Length}:{text}"));
            }
        }
    }

    private static string Form(Written value) =>
        $"{value.Type.Word()} {value.Shape} {value.IsKept} {value.IsInherited}";

    private static string? Text(ConfigDocument? document) =>
        document is null ? null : $"{document.Format} {document.KeepsReferences is true} {document.Content}";
}
