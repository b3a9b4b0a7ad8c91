using System.Buffers.Binary;
using System.IO.Compression;
using System.Text;
using Concord.Documents.Formats;

namespace Concord.Configuration.Storage;

/// <summary>
/// One version of a configuration: its content in one release. The first byte of the stored value names its kind and
/// encoding, so a new encoding needs a new mark.
/// </summary>
internal abstract record ReleaseContent
{
    private const byte RemovedMark = 0;
    private const byte PrunedMark = 253;
    private const byte DeltaMark = 254;
    private const byte ReferenceMark = 255;
    private const byte KeepsReferences = 64;
    private const byte NewRules = 32;

    private ReleaseContent() { }

    /// <summary>
    /// The format, plus 64 if <c>${…}</c> stays as it is, plus 32 for the rules of 0.6. Then the document as written.
    /// </summary>
    public sealed record Written(ConfigDocument Document) : ReleaseContent
    {
        public override byte[] Encode()
        {
            var value = new byte[1 + Encoding.UTF8.GetByteCount(Document.Content)];
            var marks =
                (Document.KeepsReferences is true ? KeepsReferences : 0) | (Document.HasOldRules ? 0 : NewRules);
            value[0] = (byte)((byte)Document.Format | marks);
            Encoding.UTF8.GetBytes(Document.Content, value.AsSpan(1));
            return value;
        }

        public static ConfigDocument Read(ReadOnlySpan<byte> value) =>
            new((ConfigFormat)(value[0] & ~(KeepsReferences | NewRules)), Encoding.UTF8.GetString(value[1..]))
            {
                KeepsReferences = (value[0] & KeepsReferences) != 0,
                HasOldRules = (value[0] & NewRules) == 0,
                IsReleased = true,
            };
    }

    public sealed record Removed : ReleaseContent
    {
        public override byte[] Encode() => [RemovedMark];
    }

    /// <summary>The document of an earlier release. So a rollback always fits into one transaction.</summary>
    /// <param name="Release">It holds a text, never another reference.</param>
    public sealed record Reference(long Release) : ReleaseContent
    {
        public override byte[] Encode()
        {
            var value = new byte[9];
            value[0] = ReferenceMark;
            BinaryPrimitives.WriteInt64BigEndian(value.AsSpan(1), Release);
            return value;
        }

        public static Reference? Read(ReadOnlySpan<byte> value) =>
            value is [ReferenceMark, .. var release] ? new(BinaryPrimitives.ReadInt64BigEndian(release)) : null;
    }

    /// <summary>An encoded <see cref="Written"/>, as a <see cref="ByteDelta"/> from a later one.</summary>
    /// <param name="Base">The next release that holds a text of the configuration.</param>
    /// <param name="Checksum">Of the result, so that a base that was edited by hand cannot give wrong settings.</param>
    /// <param name="ChangedKeys">The keys that the base adds or changes, for <see cref="KeyHistory"/>.</param>
    public sealed record Delta(long Base, uint Checksum, IReadOnlyList<string> ChangedKeys, byte[] Instructions)
        : ReleaseContent
    {
        public override byte[] Encode()
        {
            using var value = new MemoryStream();
            using var writer = new BinaryWriter(value);
            writer.Write(DeltaMark);
            writer.Write7BitEncodedInt64(Base);
            writer.Write(Checksum);
            WriteKeys(writer, ChangedKeys);
            writer.Write(Instructions);
            return value.ToArray();
        }

        public static Delta? Read(ReadOnlySpan<byte> value)
        {
            if (!IsDelta(value))
            {
                return null;
            }

            using var reader = new BinaryReader(new MemoryStream(value[1..].ToArray()));
            var (later, checksum) = (reader.Read7BitEncodedInt64(), reader.ReadUInt32());
            return new(later, checksum, ReadKeys(reader), reader.ReadBytes(value.Length));
        }
    }

    /// <summary>
    /// A gap: this version and all up to the next stored one were pruned. Without the marker, a read in the gap would
    /// get the version before it.
    /// </summary>
    /// <param name="Origins">Where the values of the version after the gap come from.</param>
    public sealed record Pruned(IReadOnlyList<KeyOrigin> Origins) : ReleaseContent
    {
        public override byte[] Encode()
        {
            using var value = new MemoryStream();
            value.WriteByte(PrunedMark);

            // Full keys repeat their groups, so they can be many times as long as their document.
            using (var writer = new BinaryWriter(new DeflateStream(value, CompressionLevel.Optimal)))
            {
                writer.Write7BitEncodedInt(Origins.Count);
                foreach (var (release, author, keys) in Origins)
                {
                    writer.Write7BitEncodedInt64(release);
                    writer.Write(author);
                    WriteKeys(writer, keys);
                }
            }

            return value.ToArray();
        }

        public static Pruned? Read(ReadOnlySpan<byte> value)
        {
            if (!IsPruned(value))
            {
                return null;
            }

            using var compressed = new MemoryStream(value[1..].ToArray());
            using var reader = new BinaryReader(new DeflateStream(compressed, CompressionMode.Decompress));
            var origins = new List<KeyOrigin>();
            for (var left = reader.Read7BitEncodedInt(); left > 0; left--)
            {
                origins.Add(new(reader.Read7BitEncodedInt64(), reader.ReadString(), ReadKeys(reader)));
            }

            return new(origins);
        }
    }

    /// <summary>True for a whole document and for a delta.</summary>
    public static bool HoldsText(ReadOnlySpan<byte> value) =>
        value is [not (RemovedMark or PrunedMark or ReferenceMark), ..];

    public static bool IsDelta(ReadOnlySpan<byte> value) => value is [DeltaMark, ..];

    public static bool IsPruned(ReadOnlySpan<byte> value) => value is [PrunedMark, ..];

    public abstract byte[] Encode();

    private static void WriteKeys(BinaryWriter writer, IReadOnlyList<string> keys)
    {
        writer.Write7BitEncodedInt(keys.Count);
        foreach (var key in keys)
        {
            writer.Write(key);
        }
    }

    private static List<string> ReadKeys(BinaryReader reader)
    {
        var keys = new List<string>();
        for (var left = reader.Read7BitEncodedInt(); left > 0; left--)
        {
            keys.Add(reader.ReadString());
        }

        return keys;
    }
}

/// <summary>The keys to which one release gave their values.</summary>
internal sealed record KeyOrigin(long Release, string Author, IReadOnlyList<string> Keys);
