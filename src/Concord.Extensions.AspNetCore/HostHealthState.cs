using Concord.Client.Registry;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Concord.Extensions.AspNetCore;

/// <summary>The result of the host's health checks as a state in the registry.</summary>
internal readonly record struct HostHealthState(InstanceState State, string Reason)
{
    /// <summary>The most characters of a reason. The server refuses more.</summary>
    private const int ReasonCharacters = 512;

    /// <param name="wasReady">Before it has been ready once, an unhealthy application counts as starting.</param>
    public static HostHealthState Of(HealthReport report, bool wasReady) =>
        report.Status switch
        {
            HealthStatus.Healthy => new(InstanceState.Passing, ""),
            HealthStatus.Degraded => new(InstanceState.Warning, ReasonOf(report)),
            _ => new(wasReady ? InstanceState.Critical : InstanceState.Starting, ReasonOf(report)),
        };

    /// <summary>The health checks could not be run.</summary>
    public static HostHealthState Failed(string reason, bool wasReady) =>
        new(wasReady ? InstanceState.Critical : InstanceState.Starting, Line(reason));

    private static string ReasonOf(HealthReport report) =>
        Line(
            string.Join(
                "; ",
                report
                    .Entries.Where(entry => entry.Value.Status != HealthStatus.Healthy)
                    .OrderBy(entry => entry.Value.Status)
                    .ThenBy(entry => entry.Key, StringComparer.Ordinal)
                    .Select(entry =>
                        $"{entry.Key}: "
                        + (entry.Value.Description ?? entry.Value.Exception?.Message ?? entry.Value.Status.ToString())
                    )
            )
        );

    private static string Line(string text)
    {
        var line = new string([.. text.Select(c => char.IsControl(c) ? ' ' : c)]);
        return line.Length <= ReasonCharacters ? line : line[..(ReasonCharacters - 1)] + "…";
    }
}
