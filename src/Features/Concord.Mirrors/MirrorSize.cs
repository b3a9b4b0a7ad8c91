using Concord.Connectors;

namespace Concord.Mirrors;

/// <summary>
/// Tells which mirrors need a permit to write. Each has several copies of its view, and one release can make the views
/// of all mirrors large.
/// </summary>
internal static class MirrorSize
{
    /// <summary>About 500 usual settings. Smaller mirrors never wait for the store of another one.</summary>
    private const int SmallBytes = 256 << 10;

    /// <summary>The memory of a setting, or of a parent node in ZooKeeper, in addition to its text.</summary>
    private const int NodeBytes = 128;

    /// <summary>A value is in memory as it was read and as it is wanted, as text and encoded.</summary>
    private const int BytesPerCharacter = 6;

    public static bool IsLarge(MirroredSettings? settings) =>
        settings?.Values.Sum(static pair =>
            ((1L + pair.Key.AsSpan().Count('/')) * (NodeBytes + pair.Key.Length))
            + (BytesPerCharacter * pair.Value.Length)
        ) > SmallBytes;
}
