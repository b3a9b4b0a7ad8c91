using System.Globalization;
using Concord.Admission;

namespace Concord.Gateway.Admission;

/// <summary>
/// Shows the whole memory of the process to a <see cref="HeapGuard"/>. The TLS library takes 40 to 250 KiB for a
/// connection outside of the heap, and the client decides how much.
/// </summary>
/// <param name="measure">Returns the bytes that the process has.</param>
/// <param name="release">Returns the unused memory to the system.</param>
internal sealed class ResidentMemory(long most, Func<long> measure, Action release, TimeProvider time) : IHeap
{
    /// <summary>Closed connections need a moment to free their memory.</summary>
    public static readonly TimeSpan ClosingTime = TimeSpan.FromSeconds(2);

    /// <summary>When a collection last left too much memory in use. Null if the last one has freed enough.</summary>
    private long? _fullAt;

    public long Most => most;

    public long UsedBytes => measure();

    /// <summary>The heap has three quarters of a container, or all memory of a host.</summary>
    public static ResidentMemory OfProcess(TimeProvider time) =>
        new(
            Math.Min(ProcessLimits.MemoryBytes / 3 * 4, Read("/proc/meminfo", "MemTotal:") ?? long.MaxValue),
            static () => Read("/proc/self/status", "RssAnon:") ?? 0,
            new ShrinkingHeap().Shrink,
            time
        );

    /// <summary>
    /// The allocators keep the memory of closed connections. The guard would take it for stored data, and would act
    /// later in each shortage.
    /// </summary>
    public void DropPooled()
    {
        if (_fullAt is { } since && time.GetElapsedTime(since) >= ClosingTime)
        {
            Collect(isFull: true);
        }
    }

    /// <summary>Only a full collection returns memory to the system.</summary>
    public long Collect(bool isFull)
    {
        if (isFull)
        {
            release();
            _fullAt = UsedBytes >= most / 4 * 3 ? time.GetTimestamp() : null;
        }

        return UsedBytes;
    }

    /// <summary>The bytes of a row such as "MemTotal: 1024 kB". Null if the system does not report it.</summary>
    private static long? Read(string file, string name)
    {
        try
        {
            var rows = OperatingSystem.IsLinux() ? File.ReadLines(file) : [];
            var row = rows.FirstOrDefault(one => one.StartsWith(name, StringComparison.Ordinal));
            return long.TryParse(row?[name.Length..^2], CultureInfo.InvariantCulture, out var size) ? size << 10 : null;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // A shortage of descriptors must not end the guard's thread, and the process with it.
            return null;
        }
    }
}
