using Concord.Admission;
using Concord.Connectors;

namespace Concord.Mirrors;

/// <summary>
/// Limits the mirrors that work on large views at the same time. Each has several copies of its view, and one release
/// can make the views of all mirrors large. Thread-safe.
/// </summary>
public sealed class MirrorPlaces(int count)
{
    /// <summary>About 500 usual settings. Smaller mirrors never wait for the store of another one.</summary>
    private const int SmallBytes = 256 << 10;

    /// <summary>The memory of a setting, or of a parent node in ZooKeeper, in addition to its text.</summary>
    private const int NodeBytes = 128;

    /// <summary>A value is in memory as it was read and as it is wanted, as text and encoded.</summary>
    private const int BytesPerCharacter = 6;

    /// <summary>The size of a view is known only after it was resolved, so small mirrors take these too.</summary>
    public FairPlaces Resolving { get; } = new(count);

    public FairPlaces Large { get; } = new(count);

    /// <summary>For large mirrors whose last try has failed, because a silent store keeps its place for long.</summary>
    public FairPlaces Retrying { get; } = new(1);

    public static bool IsLarge(MirroredSettings? settings) =>
        settings?.Values.Sum(static pair =>
            ((1L + pair.Key.AsSpan().Count('/')) * (NodeBytes + pair.Key.Length))
            + (BytesPerCharacter * pair.Value.Length)
        ) > SmallBytes;
}
