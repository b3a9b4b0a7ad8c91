using Concord.Client.Coordination;

namespace Concord.Extensions.Leading;

/// <summary>How the instances of a service elect the one that runs it.</summary>
public sealed record LeaderElectedOptions
{
    /// <summary>
    /// How long the other instances wait for a leader that has died, see <see cref="LockOptions.Ttl"/>.
    /// </summary>
    public TimeSpan Ttl { get; init; } = new LockOptions().Ttl;

    /// <summary>The value that others see for the leader. Default: the machine and the process.</summary>
    public string Value { get; init; } = $"{Environment.MachineName}/{Environment.ProcessId}";
}
