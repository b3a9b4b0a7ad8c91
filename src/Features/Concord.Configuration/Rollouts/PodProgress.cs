namespace Concord.Configuration.Rollouts;

/// <summary>
/// Tells whether workloads are getting on with replacing their pods. Only a new maximum of ready pods counts, so pods
/// that flap cannot hold a timeout back for ever.
/// </summary>
internal sealed class PodProgress
{
    private readonly Dictionary<string, (long Release, int Ready)> _most = [];

    public bool HasAdvanced(Fleet fleet)
    {
        var hasAdvanced = false;
        foreach (var one in fleet.Canaries)
        {
            var now = (one.PodsRelease, Ready: one.Pods?.Ready ?? 0);
            if (now.Ready > 0 && now.CompareTo(_most.GetValueOrDefault(one.Name)) > 0)
            {
                _most[one.Name] = now;
                hasAdvanced = true;
            }
        }

        return hasAdvanced;
    }
}
