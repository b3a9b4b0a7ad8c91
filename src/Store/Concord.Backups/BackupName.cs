using System.Globalization;
using System.Security.Cryptography;

namespace Concord.Backups;

/// <summary>The file name of a scheduled backup. Names sort by time, and a listing needs to open no file.</summary>
/// <param name="Nonce">Clusters founded with the same flags have the same id, but need different names.</param>
public sealed record BackupName(DateTimeOffset Time, ulong ClusterId, long Revision, uint Nonce)
{
    private const string TimeFormat = "yyyyMMdd'T'HHmmss'Z'";

    private static CultureInfo Invariant => CultureInfo.InvariantCulture;

    public static BackupName New(DateTimeOffset time, ulong clusterId, long revision) =>
        new(time, clusterId, revision, (uint)RandomNumberGenerator.GetInt32(1 << 24));

    /// <summary>Null for any other file.</summary>
    public static BackupName? Parse(string text) =>
        text.Split('-', '.') is [var first, var second, ['r', .. var third], var fourth, _]
        && DateTimeOffset.TryParseExact(first, TimeFormat, Invariant, DateTimeStyles.AssumeUniversal, out var time)
        && ulong.TryParse(second, NumberStyles.AllowHexSpecifier, Invariant, out var cluster)
        && long.TryParse(third, NumberStyles.None, Invariant, out var revision)
        && uint.TryParse(fourth, NumberStyles.AllowHexSpecifier, Invariant, out var nonce)
        && new BackupName(time, cluster, revision, nonce) is var name
        && name.ToString() == text
            ? name
            : null;

    public override string ToString() =>
        Time.UtcDateTime.ToString(TimeFormat, Invariant)
        + string.Create(Invariant, $"-{ClusterId:x}-r{Revision}-{Nonce:x6}.snapshot");
}
