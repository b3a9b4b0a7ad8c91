namespace Concord.Documents.Model;

/// <summary>
/// Every refusal of the configuration centre has this form: what is wrong, where, and what to do about it. gRPC sends
/// all of it in a trailer, REST as problem details.
/// </summary>
/// <param name="Field">The field of the request at fault, in the proto's names.</param>
/// <param name="Remedy">What the caller can do; never empty.</param>
public sealed record ConfigError(ConfigErrorCode Code, string Message, string Field, string Remedy)
{
    /// <summary>Where in a document, from 1; 0 if not in a document.</summary>
    public int Line { get; init; }

    public int Column { get; init; }

    /// <summary>
    /// For a conflict: the release that the caller expected. <see cref="ActualRelease"/> is the present one.
    /// </summary>
    public long ExpectedRelease { get; init; }

    public long ActualRelease { get; init; }

    /// <summary>
    /// For a conflict: the keys that two people changed to different values, as far as the caller may see them.
    /// </summary>
    public IReadOnlyList<KeyCollision> Collisions { get; init; } = [];

    /// <summary>The configuration concerned, if one is.</summary>
    public ConfigPath? Path { get; init; }
}

/// <summary>
/// Carries a <see cref="ConfigError"/> out of the slice. It is an exception because most errors come from deep inside
/// the readers of documents. Only gRPC and REST catch it.
/// </summary>
public sealed class ConfigException(ConfigError error, Exception? inner = null) : Exception(error.Message, inner)
{
    public ConfigError Error { get; } = error;
}
