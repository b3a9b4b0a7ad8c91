using System.Globalization;
using System.Text;
using Concord.Mvcc;
using Concord.Protocol.V1;

namespace Concord.Regions;

/// <summary>
/// The rollout with which a region takes over a shared release, because its policy requires one. The note commits with
/// the start. It stays until the rollout is completed, or a later version replaces it.
/// </summary>
internal readonly record struct SharedRollout(long Version, long Release)
{
    public static string Key(string target) => $"{RegionKeys.Followed}{target}/rollout";

    public static SharedRollout? Read(KeySpaceView view, string target) =>
        view.Get(KnownValues.Bytes(Key(target))) is { } item ? Decode(item.ValueSpan) : null;

    public static SharedRollout? Decode(ReadOnlySpan<byte> text) =>
        Encoding.UTF8.GetString(text).Split(' ') is [var first, var second]
        && long.TryParse(first, CultureInfo.InvariantCulture, out var version)
        && long.TryParse(second, CultureInfo.InvariantCulture, out var release)
            ? new(version, release)
            : null;

    /// <summary>Deletes the note that the view has, and no later one.</summary>
    public static TransactionOperation Delete(KeySpaceView view, string target)
    {
        var key = KnownValues.Bytes(Key(target));
        return new(
            [KnownValues.Unchanged(key, view.Get(key)!.ModRevision)],
            [new DeleteOperation(KeyRange.Single(key))],
            []
        );
    }

    public PutOperation Put(string target) =>
        new(
            KnownValues.Bytes(Key(target)),
            KnownValues.Bytes(string.Create(CultureInfo.InvariantCulture, $"{Version} {Release}"))
        );
}
