using System.Globalization;

namespace Concord.Configuration.Storage;

/// <summary>
/// What a writer had read: the release of the configuration, and the revision that wrote its draft (0 if there was no
/// draft). As text it is the configuration's ETag. A release alone, such as <c>12</c>, means the document that this
/// release published.
/// </summary>
public readonly record struct ConfigETag(long Release, long DraftRevision)
{
    public static ConfigETag Of(PublishedHead? head, StoredDraft? draft) =>
        new(head?.Release ?? 0, draft?.Revision ?? 0);

    public static bool TryParse(string text, out ConfigETag mark)
    {
        mark = default;
        if (text.AsSpan().Count('-') > 1)
        {
            return false;
        }

        var parts = text.Split('-');
        if (!TryNumber(parts[0], out var release))
        {
            return false;
        }

        var draft = 0L;
        var isMark = parts.Length == 1 || TryNumber(parts[1], out draft);
        mark = new(release, draft);
        return isMark;
    }

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Release}-{DraftRevision}");

    private static bool TryNumber(string text, out long number) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out number);
}
