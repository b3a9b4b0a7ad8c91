using Concord.Configuration.Storage;
using Concord.Documents.Formats;

namespace Concord.Configuration.Delivery;

internal static class WrittenValues
{
    /// <summary>
    /// Turns parsed values back into what the document says. The parser escapes each <c>${</c> of a document that keeps
    /// its references. The document is read only if a value has such an escape.
    /// </summary>
    public static Func<string, string> Of(ConfigState state, PublishedHead head)
    {
        bool? isKept = null;
        return text =>
            ReferenceText.Unescape(text) is var plain
            && plain != text
            && (isKept ??= state.Document(head) is { KeepsReferences: true })
                ? plain
                : text;
    }
}
