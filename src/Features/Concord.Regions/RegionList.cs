using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Concord.Configuration.Model;
using Concord.Documents.Formats;

namespace Concord.Regions;

/// <param name="Urls">Addresses of its servers, for clients.</param>
/// <param name="User">A user with the root role there; empty if that cluster does not check access.</param>
/// <param name="Id">
/// The id is created when the region is added, and is stored there. It distinguishes the cluster from a new one at the
/// same address, and from a copy. Empty until then.
/// </param>
public sealed record Region(
    string Name,
    IReadOnlyList<string> Urls,
    string User = "",
    string Password = "",
    string Id = ""
)
{
    /// <summary>Whether both are reached in the same way.</summary>
    public bool IsReachedLike(Region other) =>
        Urls.SequenceEqual(other.Urls) && (User, Password) == (other.User, other.Password);
}

/// <summary>
/// The regions that decide about shared values. Each region stores the same list. A change of the list gets a new
/// number, and the regions refuse requests with another number. So two different majorities can never decide.
/// </summary>
/// <param name="Next">The list that comes next, while the values are being copied. Nobody changes them
/// meanwhile.</param>
/// <param name="Before">The number of the list before this one; 0 if it is the first.</param>
/// <param name="Group">
/// The <see cref="Region.Id"/> of the first region. All lists that come from the same first one have it, so that no
/// region adopts the list of another group.
/// </param>
public sealed record RegionList(
    long Number,
    IReadOnlyList<Region> Regions,
    RegionList? Next = null,
    long Before = 0,
    string Group = ""
)
{
    public static RegionList Empty { get; } = new(0, []);

    public byte[] Encode() => JsonSerializer.SerializeToUtf8Bytes(this, RegionJson.Default.RegionList);

    public Region? Find(string id) => id.Length == 0 ? null : Regions.FirstOrDefault(one => one.Id == id);

    /// <summary>
    /// An empty list if there is none. Users with the root role can write anything there, and that counts as none.
    /// </summary>
    public static RegionList Decode(ReadOnlySpan<byte> value)
    {
        try
        {
            return
                value.Length > 0
                && JsonSerializer.Deserialize(value, RegionJson.Default.RegionList)
                    is { Regions: not null, Group: not null } list
                && list.Regions.All(static one =>
                    one is { Name: not null, Urls.Count: > 0, User: not null, Password: not null, Id: not null }
                )
                ? list
                : Empty;
        }
        catch (JsonException)
        {
            return Empty;
        }
    }
}

/// <summary>What a region stores about itself. Requests compare it, so only the right cluster can answer.</summary>
/// <param name="Number">The list whose requests it takes.</param>
/// <param name="Region">
/// The <see cref="Concord.Regions.Region.Id"/> of this region. Empty if the cluster is not in a group of regions.
/// </param>
/// <param name="IsStopped">It takes no requests, because the next list is about to begin.</param>
public readonly record struct RegionEpoch(long Number, string Region, bool IsStopped)
{
    /// <summary>
    /// An operator has told the cluster to decide without other regions.
    /// </summary>
    public bool IsAlone { get; init; }

    private string Suffix =>
        IsAlone ? " alone"
        : IsStopped ? " stopped"
        : "";

    public static RegionEpoch Parse(ReadOnlySpan<byte> stored)
    {
        var parts = Encoding.UTF8.GetString(stored).Split(' ');
        return long.TryParse(parts[0], NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? new(number, parts.Length > 1 ? parts[1] : "", parts.Length > 2) { IsAlone = parts is [_, "", "alone"] }
            : new(0, "", IsStopped: true);
    }

    public byte[] Encode() =>
        Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{Number} {Region}{Suffix}"));
}

/// <summary>A configuration as one region has published it for all.</summary>
public sealed record SharedDocument(
    string Name,
    IReadOnlyDictionary<string, string> Labels,
    string Format,
    string Content,
    bool? KeepsReferences
)
{
    /// <summary>The opposite of <c>HasOldRules</c>, because regions before 0.6 do not send it.</summary>
    public bool HasNewRules { get; init; }
}

/// <param name="Region">Where it was published.</param>
public sealed record SharedRelease(
    string Region,
    string Author,
    string Message,
    IReadOnlyList<SharedDocument> Documents
)
{
    /// <summary>The name of the environment in that region. If it is null, the name of the value gives it.</summary>
    public string? Environment { get; init; }

    /// <summary>The id of that region. A stored release may lack it.</summary>
    public string? RegionId { get; init; }

    /// <summary>The revision at which that region has read the documents.</summary>
    public long Revision { get; init; }

    /// <summary>That of the last release there.</summary>
    public Clearance? Clearance { get; init; }

    /// <summary>
    /// By <see cref="SharedClearance.NameOf"/>: that of the release that made or removed each document. Null if none
    /// has one, or if the stored release lacks the field.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<string, Clearance?>? Clearances { get; init; }

    /// <summary>Null if the value is not a release. Users who may write keys can write anything there.</summary>
    public static SharedRelease? Decode(ReadOnlySpan<byte> value)
    {
        try
        {
            return
                JsonSerializer.Deserialize(value, RegionJson.Default.SharedRelease)
                    is { Region: not null, Author: not null, Message: not null, Documents: not null } release
                && release.Documents.All(static one =>
                    one is { Name: not null, Labels: not null, Content: not null }
                    && Enum.TryParse<ConfigFormat>(one.Format, out _)
                )
                ? release
                : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(RegionList))]
[JsonSerializable(typeof(RegionHealth))]
[JsonSerializable(typeof(SharedRelease))]
public sealed partial class RegionJson : JsonSerializerContext;
