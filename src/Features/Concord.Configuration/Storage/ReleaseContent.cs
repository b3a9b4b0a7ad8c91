using System.Buffers.Binary;
using System.Text;
using Concord.Documents.Formats;

namespace Concord.Configuration.Storage;

/// <summary>
/// The content of one configuration in one release. The value in the store begins with one byte. A format (plus 64 if
/// <c>${…}</c> stays as it is) is followed by the document as written. 0 means "removed". 255 is followed by the number
/// of a release (big endian) and means "the document of that release". So a rollback copies no documents, and always
/// fits into one transaction.
/// </summary>
internal abstract record ReleaseContent
{
    private const byte RemovedMark = 0;
    private const byte ReferenceMark = 255;
    private const byte KeepsReferences = 64;

    private ReleaseContent() { }

    public sealed record Written(ConfigDocument Document) : ReleaseContent;

    public sealed record Removed : ReleaseContent;

    /// <param name="Release">It holds a <see cref="Written"/>, never another reference.</param>
    public sealed record Reference(long Release) : ReleaseContent;

    public byte[] Encode()
    {
        switch (this)
        {
            case Written { Document: var document }:
                var written = new byte[1 + Encoding.UTF8.GetByteCount(document.Content)];
                written[0] = (byte)((byte)document.Format | (document.KeepsReferences is true ? KeepsReferences : 0));
                Encoding.UTF8.GetBytes(document.Content, written.AsSpan(1));
                return written;
            case Reference { Release: var release }:
                var reference = new byte[9];
                reference[0] = ReferenceMark;
                BinaryPrimitives.WriteInt64BigEndian(reference.AsSpan(1), release);
                return reference;
            default:
                return [RemovedMark];
        }
    }

    public static ReleaseContent Decode(ReadOnlySpan<byte> value) =>
        value[0] switch
        {
            RemovedMark => new Removed(),
            ReferenceMark => new Reference(BinaryPrimitives.ReadInt64BigEndian(value[1..])),
            var format => new Written(
                new((ConfigFormat)(format & ~KeepsReferences), Encoding.UTF8.GetString(value[1..]))
                {
                    KeepsReferences = (format & KeepsReferences) != 0,
                    IsReleased = true,
                }
            ),
        };
}
