namespace Concord.Extensions.Following;

/// <summary>
/// The environment and the labels that <c>builder.AddConcord()</c> was given. Other parts use them if they get none of
/// their own.
/// </summary>
internal sealed record ConfiguredEnvironment(string Environment, IReadOnlyDictionary<string, string> Labels)
{
    public static ConfiguredEnvironment Of(FollowerSettings settings) =>
        new(settings.View.Environment, settings.View.Labels);
}
