using Concord.Configuration.Releases.Impacts;
using Presence = Concord.Protocol.V1.ListInstancesResponse.Types.Presence;

namespace Concord.Configuration.Delivery;

/// <summary>
/// Finds the subscribers of an environment that are one process, such as those for its settings and its flags. The
/// Python and Node clients give each subscription its own id, so the host and the process id count. Containers can
/// share both, so two ids that follow the same configurations are two processes.
/// </summary>
internal static class Processes
{
    /// <summary>Gives the subscribers of one process the same number.</summary>
    public static Dictionary<ConnectedInstance, int> Number(IEnumerable<ConnectedInstance> all)
    {
        var numbers = new Dictionary<ConnectedInstance, int>(ReferenceEqualityComparer.Instance);
        foreach (var same in all.GroupBy(static one => Origin.Of(one.Status)))
        {
            var first = numbers.Count;
            if (same.Count() == 1)
            {
                numbers[same.First()] = first;
                continue;
            }

            var taken = new Dictionary<string, int>();
            foreach (var id in same.GroupBy(static one => one.Status.Instance.Id))
            {
                var names = id.SelectMany(static one => one.Status.View.Names).ToList();
                var place = names.Max(name => (int?)taken.GetValueOrDefault(name)) ?? 0;
                names.ForEach(name => taken[name] = place + 1);
                foreach (var one in id)
                {
                    numbers[one] = first + place;
                }
            }
        }

        return numbers;
    }

    /// <summary>The subscribers of a process share their first id, so an impact counts and names it once.</summary>
    public static IEnumerable<CountedInstance> Counted(IEnumerable<ConnectedInstance> all) =>
        from pair in Number(all)
        group pair.Key by pair.Value into process
        let id = process.Select(static one => one.Status.Instance.Id).Min(StringComparer.Ordinal)!
        from one in process
        select one.Counted(id);

    /// <param name="IsLost">A container's successor has the same host and process id.</param>
    private readonly record struct Origin(
        string Application,
        string Environment,
        string User,
        string HostOrId,
        int ProcessId,
        bool IsLost
    )
    {
        public static Origin Of(InstanceStatus one) =>
            new(
                one.View.Application,
                one.View.Environment,
                one.User,
                one.Instance.ProcessId == 0 ? one.Instance.Id : one.Instance.Host,
                one.Instance.ProcessId,
                one.Presence == Presence.Lost
            );
    }
}
