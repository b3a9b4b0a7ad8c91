using Concord.Registry.Model;
using Concord.Registry.Records;

namespace Concord.Registry.Views;

/// <summary>The health of the instances in a zone.</summary>
/// <param name="Reason">Why it is out of service; null if it is not.</param>
public sealed record ZoneView(string Name, int Total, int Healthy, string? Reason)
{
    /// <param name="zonesOut">The zones that are out of service. They are listed even if they have no instance.</param>
    public static IReadOnlyList<ZoneView> Of(
        IEnumerable<RegistryInstance> instances,
        IReadOnlyDictionary<string, MaintenanceRecord> zonesOut
    )
    {
        var counts = zonesOut.Keys.ToDictionary(static zone => zone, static _ => (Total: 0, Healthy: 0));
        foreach (var one in instances.Where(static one => one.Record.Zone.Length > 0))
        {
            var (total, healthy) = counts.GetValueOrDefault(one.Record.Zone);
            counts[one.Record.Zone] = (total + 1, healthy + (one.State.IsHealthy() ? 1 : 0));
        }

        return
        [
            .. counts
                .OrderBy(static zone => zone.Key, StringComparer.Ordinal)
                .Select(zone => new ZoneView(
                    zone.Key,
                    zone.Value.Total,
                    zone.Value.Healthy,
                    zonesOut.GetValueOrDefault(zone.Key)?.Reason
                )),
        ];
    }
}
