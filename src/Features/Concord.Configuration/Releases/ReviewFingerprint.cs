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

            Add([.. Rearranged(document)]);
        }

        var effects = review.IsNarrow
            ? ApprovedEffects.Of(context)
            : context.Effects().Select(static one => (one.Key.Text, one.Changes));
        foreach (var (view, all) in effects)
        {
            // A review without keys covers the text, so its fingerprint omits changes of a type or a spelling alone.
            var changes = all.Where(one => review.HasKeys || (one.Old, one.OldIsNull) != (one.New, one.NewIsNull))
                .ToList();
            Add(changes.Count > 0 ? ["view", view] : []);
            foreach (var change in changes)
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

    /// <summary>The keys that a document keeps, if they get another spelling or order.</summary>
    private static List<string> Rearranged(DocumentChange document)
    {
        var settings = new ComparedSettings(document.Path, document.Before, document.After);
        var (before, after) = (settings.Of(document.Before), settings.Of(document.After));
        var kept = after.Keys.Where(before.ContainsKey).ToList();
        return kept.SequenceEqual(before.Keys.Where(after.ContainsKey)) ? [] : kept;
    }

    private static string Form(Written value) =>
        $"{value.Type.Word()} {value.Shape} {value.IsKept} {value.IsInherited}";

    private static string? Text(ConfigDocument? document) =>
        document is null ? null : $"{document.Format} {document.KeepsReferences is true} {document.Content}";
}
