using Concord.Configuration.FeatureFlags;
using Concord.Configuration.Releases;
using Concord.Documents.Model;

namespace Concord.Regions;

/// <summary>
/// Refuses a shared release that would switch on a flag which this region has turned off since the last one. Its
/// publisher has seen only the flags of another region.
/// </summary>
internal sealed class LocalKillPolicy(ReleaseNote last) : IChangePolicy
{
    public void Apply(ChangeContext context)
    {
        if (
            context.Change.Paths.Any(static path => path == FlagSet.PathOf(path))
            && context.Impact.KilledFlags.FirstOrDefault(one =>
                context.Before.Release(one.Release)?.Revision > last.NotedAt
            )
                is { } killed
        )
        {
            throw new ConfigException(
                new(
                    ConfigErrorCode.Conflict,
                    $"The shared release would switch on the flag '{killed.Name}', which release {killed.Release} has "
                        + "turned off in this region.",
                    "",
                    "Turn it off in the first region too and publish for all regions again, or turn it on here."
                )
            );
        }
    }
}
