using Concord.Documents.Formats;
using Concord.Documents.Merging;
using Concord.Protocol.V1;

namespace Concord.Configuration.Drafts;

/// <summary>
/// Finds where a write may have put the value of a secret that has left its key. It decrypts nothing, because an editor
/// could then test thousands of guesses with one document, and because the value may be a new one.
/// </summary>
/// <param name="before">The values of the document, with masks.</param>
/// <param name="isRemoved">Says whether a key that is not written is gone afterwards.</param>
internal sealed class SecretMoves(
    List<(string Key, string Text)> before,
    List<(string Key, string Text)> written,
    Func<string, bool> isRemoved
)
{
    private readonly ILookup<string, string> _after = written.ToLookup(
        static one => one.Key,
        static one => one.Text,
        KeyText.Identity
    );

    private readonly HashSet<(string, string)> _known = [.. before.Select(InItsList)];

    /// <summary>
    /// The secrets whose key is gone or has the value of another element, and whose mask was not sent.
    /// </summary>
    private List<string> Displaced =>
        field ??= [
            .. before
                .Where(static one => SecretMask.IsIn(one.Text))
                .ExceptBy(written.Select(static one => one.Text), static one => one.Text)
                .Select(static one => one.Key)
                .Where(key =>
                    _after.Contains(key)
                        ? _after[key].Any(text => _known.Contains(InItsList((key, text))))
                        : isRemoved(key)
                ),
        ];

    /// <summary>The keys with a value that is new to their list, if a secret has left its index there.</summary>
    public HashSet<string> InLists()
    {
        var lists = Displaced.Select(DocumentMerge.UnitOf).ToHashSet(KeyText.Identity);
        return written
            .Where(one =>
                lists.Contains(DocumentMerge.UnitOf(one.Key))
                && SecretSealer.IsPlain(one.Text)
                && !_known.Contains(InItsList(one))
            )
            .Select(static one => one.Key)
            .ToHashSet(KeyText.Identity);
    }

    /// <summary>A secret that is gone, and a new key that stays in clear text. Null if there is no such pair.</summary>
    public (string From, string To)? Renamed(Func<string, bool> staysPlain) =>
        Displaced is [var from, ..]
        && written
            .Where(static one => SecretSealer.IsPlain(one.Text))
            .Select(static one => one.Key)
            .Except(before.Select(static one => one.Key), KeyText.Identity)
            .FirstOrDefault(staysPlain)
            is { } to
            ? (from, to)
            : null;

    private static (string, string) InItsList((string Key, string Text) setting) =>
        (SecretSealer.WithoutIndexes(setting.Key).ToUpperInvariant(), setting.Text);
}
