using System.Globalization;

namespace Concord.IntegrationTests.Chaos;

/// <summary>The resources of a process at one moment, as the operating system counts them.</summary>
internal sealed record Usage(double MemoryMiB, int Threads, int Descriptors)
{
    public static Usage Of(int process)
    {
        var status = File.ReadAllLines($"/proc/{process}/status")
            .Select(line => line.Split(':', 2))
            .ToDictionary(parts => parts[0], parts => parts[^1].Trim());
        return new(
            double.Parse(status["VmRSS"].Split(' ')[0], CultureInfo.InvariantCulture) / 1024,
            int.Parse(status["Threads"], CultureInfo.InvariantCulture),
            Directory.GetFileSystemEntries($"/proc/{process}/fd").Length
        );
    }

    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"{MemoryMiB:0} MiB, {Threads} threads, {Descriptors} descriptors");
}
