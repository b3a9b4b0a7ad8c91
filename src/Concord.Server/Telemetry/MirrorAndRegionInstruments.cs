using System.Diagnostics.Metrics;
using Concord.Mirrors;
using Concord.Regions;
using Concord.Store;

namespace Concord.Server.Telemetry;

/// <summary>
/// The same on every member. No label has a name, because anybody may read metrics, and mirrors are named after
/// applications.
/// </summary>
internal static class MirrorAndRegionInstruments
{
    public static void Add(Meter meter, IServiceProvider services)
    {
        var (store, regions) = (services.GetRequiredService<IStore>(), services.GetRequiredService<RegionDirectory>());
        Gauge("concord_mirrors", "Mirrors of this cluster.", () => StoredMirrors.Records(store.View).Count);
        Gauge("concord_mirrors_failing", "Mirrors whose last attempt failed.", () =>
            StoredMirrors.Failing(store.View).Count()
        );
        Gauge("concord_regions", "Regions that share values, including this one.", () => regions.List.Regions.Count);
        Gauge("concord_regions_failing", "Regions that do not answer this one, or refuse it.", () =>
            RegionHealth.Read(store.View).Failures.Count
        );
        Gauge(
            "concord_region_releases_refused",
            "Releases made with --all-regions that this region cannot publish.",
            () => RegionHealth.Read(store.View).Refused.Count
        );

        void Gauge(string name, string description, Func<long> read) =>
            meter.CreateObservableGauge(name, read, description: description);
    }
}
