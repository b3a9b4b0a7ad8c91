using System.Globalization;

namespace Concord.Agent;

/// <summary>How many connections leave the agent enough memory and file descriptors for its own work.</summary>
internal static class ConnectionShare
{
    /// <summary>An idle connection takes about 26 KB, so all of them take a fifth of the memory.</summary>
    private const long MemoryPerConnection = 128 << 10;

    /// <summary>For the runtime, gossip and health checks.</summary>
    private const long OwnDescriptors = 544;

    private const string LimitsFile = "/proc/self/limits";
    private const string DescriptorsRow = "Max open files";

    public static long OfProcess() => Of(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes, Descriptors());

    /// <param name="descriptors">Null if the system does not report a limit.</param>
    public static long Of(long memoryBytes, long? descriptors) =>
        Math.Min(
            memoryBytes / MemoryPerConnection,
            descriptors is { } most ? Math.Max(most - OwnDescriptors, most / 4) : long.MaxValue
        );

    private static long? Descriptors()
    {
        if (!File.Exists(LimitsFile))
        {
            return null;
        }

        var row = File.ReadLines(LimitsFile)
            .FirstOrDefault(static line => line.StartsWith(DescriptorsRow, StringComparison.Ordinal));
        var soft = row?[DescriptorsRow.Length..].Split(' ', StringSplitOptions.RemoveEmptyEntries)[0];
        return long.TryParse(soft, NumberStyles.None, CultureInfo.InvariantCulture, out var limit) ? limit : null;
    }
}
