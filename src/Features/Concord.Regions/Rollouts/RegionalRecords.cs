using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Concord.Mvcc;
using Concord.Protocol.V1;

namespace Concord.Regions.Rollouts;

/// <summary>
/// What each region stores below <see cref="RegionKeys.Rollouts"/>. Ids have one length, and sort by their start.
/// <code>
/// format           exists once all members of this region can take part
/// manual           exists once all of them let a step wait for a person
/// states/ID        the RegionalRollout
/// changes/ID       the RegionalChange, while this region has work to do
/// parts/ID         this region's RegionPart
/// numbers/RELEASE  the id that a rollout of this region belongs to
/// </code>
/// </summary>
internal static class RegionalRecords
{
    public const int Format = 1;
    public const string FormatKey = RegionKeys.Rollouts + "format";
    public const string ManualKey = RegionKeys.Rollouts + "manual";
    public const string States = RegionKeys.Rollouts + "states/";
    public const string Changes = RegionKeys.Rollouts + "changes/";
    public const string Parts = RegionKeys.Rollouts + "parts/";

    public static string NumberKey(long release) => $"{RegionKeys.Rollouts}numbers/{release:D10}";

    public static byte[]? Raw(this KeySpaceView view, string key) => view.Get(KnownValues.Bytes(key))?.Value.ToArray();

    public static RegionalRollout? Record(this KeySpaceView view, string id) =>
        Decode<RegionalRollout>(view.Raw(States + id));

    public static RegionalChange? Change(this KeySpaceView view, string id) =>
        Decode<RegionalChange>(view.Raw(Changes + id));

    public static RegionPart? Part(this KeySpaceView view, string id) => Decode<RegionPart>(view.Raw(Parts + id));

    public static List<string> Ids(this KeySpaceView view, string prefix)
    {
        view.Range(new(KeyRange.Prefix(KnownValues.Bytes(prefix))), out var found);
        return [.. found!.Items.Select(one => Encoding.UTF8.GetString(one.KeySpan[prefix.Length..]))];
    }

    public static RegionCondition Same(string key, byte[]? value) => new(key, ComparisonResult.Equal, value);

    public static Operation[] PutPart(string id, RegionPart part) =>
        [
            new PutOperation(KnownValues.Bytes(Parts + id), Encode(part)),
            new PutOperation(KnownValues.Bytes(NumberKey(part.Release)), KnownValues.Bytes(id)),
        ];

    public static byte[] Encode<T>(T value) =>
        JsonSerializer.SerializeToUtf8Bytes(
            new Versioned<T>(Format, value),
            typeof(Versioned<T>),
            RegionalJson.Default
        );

    public static T? Decode<T>(byte[]? stored)
        where T : class =>
        stored is null ? null
        : JsonSerializer.Deserialize(stored, typeof(Versioned<T>), RegionalJson.Default)
            is Versioned<T> { Format: Format } known
            ? known.Value
        : throw new InvalidDataException($"A key below {RegionKeys.Rollouts} has an unknown format.");

    internal sealed record Versioned<T>(int Format, T Value);
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(RegionalRecords.Versioned<RegionalRollout>))]
[JsonSerializable(typeof(RegionalRecords.Versioned<RegionalChange>))]
[JsonSerializable(typeof(RegionalRecords.Versioned<RegionPart>))]
internal sealed partial class RegionalJson : JsonSerializerContext;
