using System.Globalization;

namespace Concord.Benchmarks.Measure;

/// <summary>The processor time and memory of a process, as Linux reports them (proc(5)).</summary>
internal readonly record struct ProcessUsage(TimeSpan Processor, double ResidentMebibytes, double PeakMebibytes)
{
    /// <summary>
    /// The unit of processor time in /proc (sysconf _SC_CLK_TCK). It is the same on all current Linux systems.
    /// </summary>
    private const double TicksPerSecond = 100;

    private const double KibibytesPerMebibyte = 1024;

    /// <exception cref="InvalidOperationException">There is no such process.</exception>
    public static ProcessUsage Of(int processId)
    {
        try
        {
            // The name in parentheses may contain any character. The other fields follow it, beginning with the state,
            // field 3.
            var stat = File.ReadAllText($"/proc/{processId}/stat");
            var fields = stat[(stat.LastIndexOf(')') + 2)..].Split(' ');
            var ticks = Number(fields[11]) + Number(fields[12]);
            var status = File.ReadAllLines($"/proc/{processId}/status");
            return new(
                TimeSpan.FromSeconds(ticks / TicksPerSecond),
                Mebibytes(status, "VmRSS:"),
                Mebibytes(status, "VmHWM:")
            );
        }
        catch (IOException exception)
        {
            throw new InvalidOperationException(
                $"There is no process {processId} to measure (--server-pid).",
                exception
            );
        }
    }

    private static double Mebibytes(string[] status, string name)
    {
        var line = status.First(line => line.StartsWith(name, StringComparison.Ordinal));
        return Number(line[name.Length..^"kB".Length]) / KibibytesPerMebibyte;
    }

    private static long Number(string text) => long.Parse(text.AsSpan().Trim(), CultureInfo.InvariantCulture);
}
