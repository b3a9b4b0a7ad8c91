using Grpc.Core;
using Command = Concord.Protocol.V1.ControlRolloutRequest.Types.Command;
using V1 = Concord.Protocol.V1;

namespace Concord.Client.Configs;

/// <summary>Publishes in steps. The servers run a rollout, so it continues without this client.</summary>
public sealed class RolloutsClient
{
    private readonly V1.Rollouts.RolloutsClient _rollouts;
    private readonly V1.Regions.RegionsClient _regions;

    internal RolloutsClient(CallInvoker invoker) => (_rollouts, _regions) = (new(invoker), new(invoker));

    /// <summary>Makes a release of the drafts, which at first only the canaries get.</summary>
    public async Task<PublishResult> StartAsync(
        IEnumerable<ReleaseTarget> targets,
        PublishOptions publish,
        RolloutOptions rollout,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(rollout);
        var request = new V1.StartRolloutRequest
        {
            Publish = ConfigsClient.PublishRequest(targets, publish),
            Plan = rollout.ToMessage(),
        };
        var call =
            rollout.Regions.Count == 0
                ? _rollouts.StartRolloutAsync(request, cancellationToken: cancellationToken)
                : _regions.StartRegionalRolloutAsync(
                    new()
                    {
                        Publish = request.Publish,
                        Plan = request.Plan,
                        Regions = { rollout.Regions },
                    },
                    cancellationToken: cancellationToken
                );
        return (await call.ResponseAsync.ConfigureAwait(false)).ToRecord();
    }

    public async Task<RolloutProgress> GetAsync(long release, CancellationToken cancellationToken = default)
    {
        var call = _rollouts.GetRolloutAsync(new() { Release = release }, cancellationToken: cancellationToken);
        return (await call.ResponseAsync.ConfigureAwait(false)).ToRecord();
    }

    /// <param name="application">Null is any; so is a null environment. With both, the page has all rollouts that
    /// reach the environment, also through its defaults and imports.</param>
    /// <param name="limit">At most 200; 0 means 20.</param>
    /// <param name="before">Only rollouts with a smaller number; 0 begins with the newest.</param>
    public async Task<RolloutPage> ListAsync(
        string? application = null,
        string? environment = null,
        int limit = 0,
        long before = 0,
        CancellationToken cancellationToken = default
    )
    {
        var request = new V1.ListRolloutsRequest
        {
            Application = application ?? "",
            Environment = environment ?? "",
            Limit = limit,
            Before = before,
        };
        var call = _rollouts.ListRolloutsAsync(request, cancellationToken: cancellationToken);
        var page = await call.ResponseAsync.ConfigureAwait(false);
        return new([.. page.Rollouts.Select(static one => one.ToRecord())], page.More);
    }

    public async Task<RolloutProgress> ControlAsync(
        long release,
        RolloutAction action,
        string author,
        string reason,
        CancellationToken cancellationToken = default
    )
    {
        var request = new V1.ControlRolloutRequest
        {
            Release = release,
            Command = (Command)action,
            Author = author,
            Reason = reason,
        };
        var call = _rollouts.ControlRolloutAsync(request, cancellationToken: cancellationToken);
        return (await call.ResponseAsync.ConfigureAwait(false)).ToRecord();
    }

    /// <summary>What instances have done with any release, also one without a rollout.</summary>
    public async Task<ReleaseUptake> GetOutcomeAsync(long release, CancellationToken cancellationToken = default)
    {
        var call = _rollouts.GetOutcomeAsync(new() { Release = release }, cancellationToken: cancellationToken);
        return (await call.ResponseAsync.ConfigureAwait(false)).ToRecord();
    }
}

public enum RolloutAction
{
    Pause = 1,
    Resume = 2,

    /// <summary>Ends the present step without waiting for its gates.</summary>
    Promote = 3,

    /// <summary>Skips all remaining steps.</summary>
    Complete = 4,
    Abort = 5,

    /// <summary>Lets a step end that waits for a person. Its gates must still pass.</summary>
    Continue = 6,
}
