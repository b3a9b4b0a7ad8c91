using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Json;

namespace Concord.Storage;

/// <summary>
/// "member.json", which names the member that the data directory belongs to. It is written last when a directory is set
/// up, so a directory with this file has, or had, a log.
/// </summary>
public static class MemberFile
{
    public const string Path = "member.json";
    internal const string TemporaryPath = Path + ".tmp";

    private const int FormatVersion = 1;
    private const int BytesMax = 64 << 10;

    /// <summary>Reads the file. Null if there is none, as in a new data directory.</summary>
    public static MemberIdentity? TryRead(IDisk disk)
    {
        if (!disk.Exists(Path))
        {
            return null;
        }

        using IDiskFile file = disk.Open(Path, writable: false);
        var bytes = new byte[Math.Min(file.Length, BytesMax)];
        int count = file.ReadStored(bytes, 0);
        MemberDocument document;
        try
        {
            using JsonDocument json = JsonDocument.Parse(bytes.AsMemory(0, count));
            document = MemberDocument.Of(json.RootElement);
        }
        catch (JsonException error)
        {
            throw new StorageDamagedException(
                Path,
                error.BytePositionInLine ?? 0,
                $"its JSON is invalid. {error.Message}"
            );
        }
        catch (Exception error) when (error is InvalidOperationException or FormatException)
        {
            throw new StorageDamagedException(
                Path,
                0,
                "formatVersion must be a whole number. clusterId, memberId, name and checksum must be texts in UTF-8."
            );
        }

        return Check(document);
    }

    /// <summary>Writes or replaces the file in one durable step.</summary>
    internal static void Write(IDisk disk, MemberIdentity identity)
    {
        var document = new MemberDocument(
            FormatVersion,
            Hex(identity.ClusterId),
            Hex(identity.MemberId),
            identity.Name,
            Checksum(identity),
            identity.HasDefaultRetention
        );
        if (disk.Exists(TemporaryPath))
        {
            disk.Delete(TemporaryPath);
        }

        using (IDiskFile file = disk.Create(TemporaryPath))
        {
            file.Write(document.ToJson(), 0);
            file.Flush();
        }

        disk.Rename(TemporaryPath, Path);
        disk.FlushDirectory("");
    }

    private static MemberIdentity Check(MemberDocument document)
    {
        if (document.Name is null)
        {
            throw new StorageDamagedException(
                Path,
                0,
                "the fields formatVersion, clusterId, memberId, name and checksum are needed."
            );
        }

        if (document.FormatVersion != FormatVersion)
        {
            throw new StorageMismatchException(
                $"'{Path}' has format version {document.FormatVersion}; "
                    + $"this program reads version {FormatVersion}. Use the "
                    + "program version that wrote it, or a newer one."
            );
        }

        if (
            !ulong.TryParse(
                document.ClusterId,
                NumberStyles.AllowHexSpecifier,
                CultureInfo.InvariantCulture,
                out ulong cluster
            )
            || !ulong.TryParse(
                document.MemberId,
                NumberStyles.AllowHexSpecifier,
                CultureInfo.InvariantCulture,
                out ulong member
            )
        )
        {
            throw new StorageDamagedException(Path, 0, "clusterId and memberId must be hexadecimal numbers.");
        }

        var identity = new MemberIdentity(cluster, member, document.Name)
        {
            HasDefaultRetention = document.HasDefaultRetention,
        };
        return document.Checksum == Checksum(identity)
            ? identity
            : throw new StorageDamagedException(
                Path,
                0,
                "the checksum does not match the other fields; the file was changed."
            );
    }

    private static string Checksum(MemberIdentity identity) =>
        Crc32C
            .Compute(
                Encoding.UTF8.GetBytes(
                    $"{FormatVersion} {Hex(identity.ClusterId)} {Hex(identity.MemberId)} {identity.Name}"
                )
            )
            .ToString("x8", CultureInfo.InvariantCulture);

    private static string Hex(ulong value) => value.ToString("x", CultureInfo.InvariantCulture);
}

/// <summary>The fields of the file. Loading .NET's serializer for them would take a twentieth of a start.</summary>
/// <param name="HasDefaultRetention">Optional and outside the checksum, because the first format lacks it.</param>
internal sealed record MemberDocument(
    int FormatVersion,
    string? ClusterId,
    string? MemberId,
    string? Name,
    string? Checksum,
    bool HasDefaultRetention
)
{
    /// <exception cref="InvalidOperationException">A value has the wrong type, or a text is not UTF-8.</exception>
    /// <exception cref="FormatException">The version is no whole number.</exception>
    public static MemberDocument Of(JsonElement json)
    {
        return new(
            json.TryGetProperty("formatVersion", out JsonElement version) ? version.GetInt32() : 0,
            Text("clusterId"),
            Text("memberId"),
            Text("name"),
            Text("checksum"),
            json.TryGetProperty("defaultRetention", out JsonElement retention)
                && retention.ValueKind == JsonValueKind.True
        );

        string? Text(string name) => json.TryGetProperty(name, out JsonElement text) ? text.GetString() : null;
    }

    public ReadOnlySpan<byte> ToJson()
    {
        var bytes = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(bytes, new() { Indented = true }))
        {
            json.WriteStartObject();
            json.WriteNumber("formatVersion", FormatVersion);
            json.WriteString("clusterId", ClusterId);
            json.WriteString("memberId", MemberId);
            json.WriteString("name", Name);
            json.WriteString("checksum", Checksum);
            if (HasDefaultRetention)
            {
                json.WriteBoolean("defaultRetention", true);
            }

            json.WriteEndObject();
        }

        return bytes.WrittenSpan;
    }
}
