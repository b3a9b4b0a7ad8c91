using System.Text.Json;
using System.Text.Json.Serialization;
using Concord.Gossip;

namespace Concord.Members;

/// <summary>
/// What a member tells about itself, besides its name and address. It is compact JSON, so that any tool can show it.
/// </summary>
/// <param name="Role"><see cref="Server"/>, <see cref="Agent"/>, or the name that another program has chosen.</param>
public sealed record MemberMetadata(string Role)
{
    public const string Server = "server";

    public const string Agent = "agent";

    /// <summary>The id of a server in its cluster, as hexadecimal digits.</summary>
    public string? Id { get; init; }

    /// <summary>The URLs of a server for its clients.</summary>
    public IReadOnlyList<string>? Urls { get; init; }

    public string? Zone { get; init; }

    public string? Version { get; init; }

    /// <summary>
    /// True for an agent that runs the health checks of the instances that were registered through it.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Checks { get; init; }

    /// <summary>
    /// The user of an agent that runs checks. Its rights decide which instances these are.
    /// </summary>
    public string? User { get; init; }

    /// <summary>
    /// When this run of the member began, in Unix milliseconds. If two runs have the same name, the later one keeps it.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long Started { get; init; }

    /// <summary>
    /// Encodes the metadata. If it is too large for a member, addresses are left out, the last ones first, and then the
    /// user and the zone.
    /// </summary>
    public byte[] Encode()
    {
        var shown = this;
        while (true)
        {
            var bytes = JsonSerializer.SerializeToUtf8Bytes(shown, MemberMetadataJson.Default.MemberMetadata);
            if (bytes.Length <= MemberInfo.MetadataBytesMax)
            {
                return bytes;
            }

            shown =
                shown.Urls is { Count: > 0 } urls ? shown with { Urls = urls.Count > 1 ? [.. urls.SkipLast(1)] : null }
                : shown.User is not null ? shown with { User = null }
                : shown.Zone is not null ? shown with { Zone = null }
                : new MemberMetadata(Role.Length <= MemberInfo.NameBytesMax ? Role : "")
                {
                    Checks = Checks,
                    Started = Started,
                };
        }
    }

    /// <summary>True if the second of two records with the same name is from a later run than the first.</summary>
    internal static bool IsLaterRun(MemberInfo known, MemberInfo other) =>
        Decode(known.Metadata.Span).Started is > 0 and var before && Decode(other.Metadata.Span).Started > before;

    /// <summary>
    /// Decodes the metadata. For another program's or damaged bytes, the role is empty and nothing is known.
    /// </summary>
    public static MemberMetadata Decode(ReadOnlySpan<byte> bytes)
    {
        try
        {
            return
                JsonSerializer.Deserialize(bytes, MemberMetadataJson.Default.MemberMetadata) is { Role: not null } read
                ? read
                : new("");
        }
        catch (JsonException)
        {
            return new("");
        }
    }
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull
)]
[JsonSerializable(typeof(MemberMetadata))]
internal sealed partial class MemberMetadataJson : JsonSerializerContext;
