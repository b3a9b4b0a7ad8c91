using V1 = Concord.Protocol.V1;

namespace Concord.Client.Subscriptions;

/// <summary>How a process uses its settings. It names keys as the server does, and has no values.</summary>
internal sealed class KeyUsageReport
{
    /// <summary>The keys whose changes the process follows.</summary>
    public IReadOnlyList<string> Live { get; init; } = [];

    /// <summary>The keys whose first value the process keeps.</summary>
    public IReadOnlyList<string> AtStart { get; init; } = [];

    /// <summary>The keys that it has asked for, and that nothing sets.</summary>
    public IReadOnlyList<string> Missing { get; init; } = [];

    /// <summary>The keys that have other values than at its start. A schema may say that they need a restart.</summary>
    public IReadOnlyList<string> Changed { get; init; } = [];

    /// <summary>The keys of which it still uses an earlier value.</summary>
    public IReadOnlyList<string> Outdated { get; init; } = [];

    internal V1.WatchConfigRequest.Types.Report ToMessage() =>
        new()
        {
            Usage = V1.UsageLimits.Cut(
                new V1.KeyUsage
                {
                    Live = { Live },
                    AtStart = { AtStart },
                    Missing = { Missing },
                }
            ),
            ChangedKeys = { V1.UsageLimits.Cut(Changed) },
            RestartKeys = { Outdated.Take(V1.UsageLimits.RestartKeys) },
        };
}
