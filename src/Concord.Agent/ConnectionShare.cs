using Concord.Admission;

namespace Concord.Agent;

/// <summary>How many connections leave the agent enough memory and file descriptors for its own work.</summary>
internal static class ConnectionShare
{
    /// <summary>An idle connection takes about 26 KB, so all of them take a fifth of the memory.</summary>
    private const long MemoryPerConnection = 128 << 10;

    /// <summary>For the runtime, gossip and health checks.</summary>
    private const long OwnDescriptors = 544;

    public static long OfProcess() => Of(ProcessLimits.MemoryBytes, ProcessLimits.Descriptors);

    /// <param name="descriptors">Null if the system does not report a limit.</param>
    public static long Of(long memoryBytes, long? descriptors) =>
        Math.Min(
            memoryBytes / MemoryPerConnection,
            descriptors is { } most ? Math.Max(most - OwnDescriptors, most / 4) : long.MaxValue
        );
}
