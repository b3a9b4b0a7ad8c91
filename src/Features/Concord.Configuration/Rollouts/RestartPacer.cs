using RestartMode = Concord.Protocol.V1.WatchConfigRequest.Types.RestartMode;

namespace Concord.Configuration.Rollouts;

/// <summary>
/// Chooses the canaries that restart now. Nothing is stored: the order is fixed, and a chosen workload keeps its permit
/// until its successor is ready. So a repeated request, or another leader, chooses the same ones. A pure state machine.
/// </summary>
internal sealed class RestartPacer
{
    /// <summary>This share of an environment's workloads may be unavailable, and at least one.</summary>
    private const int UnavailablePercent = 10;

    private readonly HashSet<string> _onceRegistered = [];

    /// <summary>The environments that have had several workloads. One that is down is not in the fleet.</summary>
    private readonly HashSet<string> _onceSeveral = [];

    public static int PermitsOf(int size) => Math.Max(1, size * UnavailablePercent / 100);

    /// <summary>
    /// The canaries that wait for a request to restart. The processes of a workload stop together, so they get none
    /// if they are all that their environment has.
    /// </summary>
    public static IEnumerable<Subscriber> Automatic(Fleet fleet)
    {
        var sizes = SizesOf(fleet);
        return fleet.Canaries.Where(one =>
            one is { NeedsRestart: true, RestartMode: RestartMode.OnRequest, Workload: not null }
            && (sizes[EnvironmentOf(one)] > 1 || fleet.Processes[one.Name].Count() == 1)
        );
    }

    /// <summary>It never chooses the last healthy workload of several.</summary>
    /// <param name="settled">The uptake of a canary that has answered its present settings.</param>
    public IReadOnlyList<string> Choose(Fleet fleet, Uptake settled)
    {
        var (unavailable, sizes) = (Unavailable(fleet, settled), SizesOf(fleet));
        _onceSeveral.UnionWith(sizes.Where(static one => one.Value > 1).Select(static one => one.Key));
        var permits = sizes.ToDictionary(static one => one.Key, one => PermitsOf(one.Value) - unavailable);
        var serving = fleet.Canaries.Concat(fleet.Rest).Where(IsServing).CountBy(EnvironmentOf).ToDictionary();
        List<string> chosen = [];
        foreach (var one in Automatic(fleet).Where(one => one.Uptake == settled).OrderBy(fleet.KeyOf))
        {
            var (environments, lost) = (
                fleet.Linked(one).Where(static other => other.Workload is not null).Select(EnvironmentOf).ToList(),
                IsServing(one) ? 1 : 0
            );
            if (
                environments.TrueForAll(name =>
                    permits[name] > 0
                    && (lost == 0 || !_onceSeveral.Contains(name) || serving.GetValueOrDefault(name) > 1)
                )
            )
            {
                environments.ForEach(name =>
                    (permits[name], serving[name]) = (permits[name] - 1, serving.GetValueOrDefault(name) - lost)
                );
                chosen.Add(one.Name);
            }
        }

        return chosen;

        bool IsServing(Subscriber one) =>
            !fleet.IsRestarting(one)
            && (
                !fleet.IsRegistered(one) || fleet.RegistrationsOf([one]).Any(static registered => registered.IsHealthy)
            );
    }

    /// <summary>
    /// The environment of a disconnected canary is not known, so each counts against all environments.
    /// </summary>
    public int Unavailable(Fleet fleet, Uptake settled)
    {
        _onceRegistered.UnionWith(fleet.Canaries.Where(fleet.IsRegistered).Select(static one => one.Name));
        return fleet.Counts.Disconnected
            + fleet.Canaries.Count(one =>
                (one.Uptake != settled && one.Uptake != Uptake.Delivered)
                || fleet.IsRestarting(one)
                || (!one.NeedsRestart && IsUnhealthy(one))
            );

        bool IsUnhealthy(Subscriber one) =>
            _onceRegistered.Contains(one.Name)
            && fleet.RegistrationsOf([one]).All(static registered => registered.Failure is not null);
    }

    private static Dictionary<string, int> SizesOf(Fleet fleet) =>
        fleet.Canaries.Concat(fleet.Rest).CountBy(EnvironmentOf).ToDictionary();

    private static string EnvironmentOf(Subscriber one) =>
        one.Workload is { } name ? name[..name.IndexOf('/', one.Application.Length + 1)] : "";
}
