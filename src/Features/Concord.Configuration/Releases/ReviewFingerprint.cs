using System.Security.Cryptography;
using System.Text;
using Concord.Documents.Formats;

namespace Concord.Configuration.Releases;

/// <summary>
/// Identifies the exact change that somebody approves: its documents, and what they do to the effective settings.
/// Nothing has to void an approval. It counts only while its fingerprint is that of the change.
/// </summary>
internal static class ReviewFingerprint
{
    /// <summary>Short enough for a command line. Nobody can search for a collision without the salt.</summary>
    private const int Bytes = 10;

    public static string Of(ChangeContext context, byte[] salt)
    {
        using var hash = IncrementalHash.CreateHMAC(HashAlgorithmName.SHA256, salt);
        foreach (var document in context.Change.Documents)
        {
            Add("document", document.Path.Text, Text(document.Before), Text(document.After));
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

    private static string? Text(ConfigDocument? document) =>
        document is null ? null : $"{document.Format} {document.KeepsReferences is true} {document.Content}";
}
