namespace Concord.Client.Configs;

/// <summary>
/// The configurations that a publish, a comparison or a rollback covers: all of an application in an environment, or
/// only one.
/// </summary>
public sealed record ReleaseTarget(string Application, string Environment)
{
    /// <summary>
    /// The name of one configuration. Null: all configurations of the application in the environment.
    /// </summary>
    public string? Name { get; init; }

    /// <summary>The labels of an overlay. They need a <see cref="Name"/>.</summary>
    public IReadOnlyDictionary<string, string> Labels { get; init; } = new Dictionary<string, string>();

    /// <summary>
    /// The newest release of this application in this environment that the caller knows. If a newer one exists, the
    /// request fails with the code <c>conflict</c> instead of overwriting it.
    /// </summary>
    public long? ExpectedRelease { get; init; }

    /// <summary>
    /// <see cref="ExpectedRelease"/> may be a release of any environment, so one number serves all targets.
    /// </summary>
    public bool OrOlder { get; init; }

    /// <summary>
    /// Only these drafted keys or groups, for a publish, a rollout or a review; '*' stands for any text. The others
    /// stay drafted. Empty means all.
    /// </summary>
    public IReadOnlyList<string> Keys { get; init; } = [];

    public static ReleaseTarget Of(ConfigurationPath path)
    {
        ArgumentNullException.ThrowIfNull(path);
        return new(path.Application, path.Environment) { Name = path.Name, Labels = path.Labels };
    }
}
