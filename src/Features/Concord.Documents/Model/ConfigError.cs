using Concord.Kernel;

namespace Concord.Documents.Model;

/// <summary>An error about configurations, with its position in a document or both sides of a conflict.</summary>
public sealed record ConfigError(ConfigErrorCode Code, string Message, string Field, string Remedy)
    : RequestError(Message, Field, Remedy)
{
    public override ErrorKind Kind => Code.Kind();

    public override string Word => Code.Word();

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

    /// <summary>The words that would confirm the refused harms.</summary>
    public IReadOnlyList<string> Confirm { get; init; } = [];

    /// <summary>The mark of the plan that does them. Empty if there is none.</summary>
    public string Plan { get; init; } = "";

    /// <summary>The configuration concerned, if one is.</summary>
    public ConfigPath? Path { get; init; }
}

/// <summary>
/// Carries a <see cref="ConfigError"/> out of the slice. It is an exception because most errors come from deep inside
/// the readers of documents.
/// </summary>
public sealed class ConfigException(ConfigError error, Exception? inner = null) : RequestException(error.Message, inner)
{
    public override ConfigError Error { get; } = error;
}
