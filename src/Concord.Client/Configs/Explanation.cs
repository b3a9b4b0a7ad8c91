using System.Text.Json.Serialization;

namespace Concord.Client.Configs;

/// <summary>Where the values of a view come from.</summary>
internal sealed record Explanation
{
    public required IReadOnlyList<ExplainedKey> Keys { get; init; }

    /// <summary>All layers of the view, the lowest first. Layers without keys are included.</summary>
    public required IReadOnlyList<ConfigurationLayer> Layers { get; init; }
}

internal sealed record ExplainedKey
{
    public required string Key { get; init; }

    public required string Value { get; init; }

    /// <summary>The value before interpolation.</summary>
    public required string RawValue { get; init; }

    public required ValueSource Source { get; init; }

    /// <summary>The values in lower layers, the highest first.</summary>
    public required IReadOnlyList<ValueSource> Hidden { get; init; }
}

/// <summary>
/// The value of a key in one layer. <paramref name="Release"/> is the release that gave it this value there.
/// </summary>
internal sealed record ValueSource(ConfigurationPath Path, long Release, string Value)
{
    /// <summary>The author of that release. Null if the server does not report it.</summary>
    public string? Author { get; init; }

    /// <summary>The people who wrote the change. Null if that was only <see cref="Author"/>, the publisher.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? WrittenBy { get; init; }

    /// <summary>Null if nobody has approved that release.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? ApprovedBy { get; init; }
}

/// <summary>
/// One layer. <paramref name="Kind"/> is the server's name for it: import, defaults, environment or overlay.
/// </summary>
internal sealed record ConfigurationLayer(ConfigurationPath Path, long Release, string Kind);
