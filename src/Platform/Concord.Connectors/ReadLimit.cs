namespace Concord.Connectors;

/// <summary>The most that is read from one place. Other programs can write any amount there.</summary>
public sealed record ReadLimit(int Bytes)
{
    /// <summary>A short setting takes far more memory than its text, so their number is limited too.</summary>
    private const int BytesPerSetting = 80;

    public static ReadLimit Full { get; } = new(MirrorStores.ReadBytesMax);

    /// <summary>For reads of which any number may be in progress.</summary>
    public static ReadLimit Small { get; } = new(256 << 10);

    /// <summary>
    /// The limit for an answer of an engine. This is enough for the blocks that a server asks for at once. After a
    /// failure, it asks for a single one. An answer is in memory up to four times while it is read and decoded.
    /// </summary>
    internal static int EngineBytes { get; } =
        (int)Math.Clamp(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 16, 16 << 20, 128 << 20);

    public int Settings => Bytes / BytesPerSetting;

    internal MirrorException Exceeded(string key) =>
        new(
            $"'{key}' holds more than {Bytes} bytes or {Settings} settings.",
            "There is far more under this key than one configuration. Choose another --store-key."
        )
        {
            IsTooLarge = true,
        };
}
