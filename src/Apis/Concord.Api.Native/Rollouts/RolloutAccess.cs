using Concord.Api.Native.Configs;
using Concord.Configuration.Delivery;
using Concord.Configuration.Model;
using Concord.Configuration.Releases;
using Concord.Configuration.Rollouts;
using Concord.Documents.Model;
using Concord.Protocol.V1;
using Concord.Regions.Rollouts;

namespace Concord.Api.Native.Rollouts;

/// <summary>Gives rollouts to a request, with the rights of its caller.</summary>
public sealed class RolloutAccess(
    ConfigAccess access,
    ReleaseOutcomes outcomes,
    IRolloutRegistry registry,
    GateClient gates,
    FleetInstances fleet,
    RegionalRollouts regional
)
{
    public ConfigRollouts For(HttpContext http) => For(http, access.Releases(http));

    /// <summary>A rollout that the result starts continues in the other regions.</summary>
    public async Task<ConfigRollouts> AcrossAsync(HttpContext http, IReadOnlyList<string> regions) =>
        For(http, access.Releases(http).With(await regional.PrepareAsync(regions, http.RequestAborted)));

    /// <summary>A rollout that is completed here can still be aborted while later regions run it.</summary>
    public async Task<Rollout> ControlAsync(
        HttpContext http,
        long release,
        RolloutCommand command,
        string author,
        string reason
    )
    {
        try
        {
            return await For(http).ControlAsync(release, command, author, reason, http.RequestAborted);
        }
        catch (ConfigException ended) when (ended.Error.Code == ConfigErrorCode.Conflict)
        {
            if (
                !await regional.TryControlAsync(
                    access.Store(http),
                    release,
                    command,
                    author,
                    reason,
                    http.RequestAborted
                )
            )
            {
                throw;
            }

            return await For(http).GetAsync(release, http.RequestAborted);
        }
    }

    public RolloutStatus Status(HttpContext http, Rollout rollout)
    {
        var status = RolloutMessages.Status(rollout);

        // Somebody who may abort a rollout but not see it gets no plan.
        if (rollout.Plan.Steps.Count > 0 && regional.Find(access.Store(http), rollout.Release) is { } all)
        {
            status.Regional = RolloutMessages.Regional(all);
        }

        return status;
    }

    private ConfigRollouts For(HttpContext http, ConfigReleases releases) =>
        new(access.Store(http), releases, outcomes, registry, gates, fleet);
}
