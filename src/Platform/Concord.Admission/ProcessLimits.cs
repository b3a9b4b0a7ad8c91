using System.Globalization;

namespace Concord.Admission;

/// <summary>
/// The limits that the system sets for this process. In a container, these are the limits of the container.
/// </summary>
public static class ProcessLimits
{
    private const string LimitsFile = "/proc/self/limits";
    private const string DescriptorsRow = "Max open files";

    /// <summary>
    /// The maximum size of the managed heap: the memory of the host, or three quarters of that of a container.
    /// </summary>
    public static long MemoryBytes => GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;

    /// <summary>
    /// The number of file descriptors that may be open at once. Null if the system does not report it.
    /// </summary>
    public static long? Descriptors
    {
        get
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
}
