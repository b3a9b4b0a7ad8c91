using System.Runtime.InteropServices;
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
    public static Dictionary<ConnectedInstance, int> Number(IEnumerable<ConnectedInstance> all) =>
        new(
            Of(all).SelectMany(static (process, number) => process.Select(one => KeyValuePair.Create(one, number))),
            ReferenceEqualityComparer.Instance
        );

    /// <summary>The subscribers of a process share their first id, so an impact counts and names it once.</summary>
    public static IEnumerable<CountedInstance> Counted(IEnumerable<ConnectedInstance> all)
    {
        foreach (var process in Of(all))
        {
            var id = process is [var only]
                ? only.Status.Instance.Id
                : process.Select(static one => one.Status.Instance.Id).Min(StringComparer.Ordinal)!;
            foreach (var one in process)
            {
                yield return one.Counted(id);
            }
        }
    }

    /// <summary>A release waits for this. Most processes of a large fleet have one subscriber.</summary>
    private static IEnumerable<List<ConnectedInstance>> Of(IEnumerable<ConnectedInstance> all)
    {
        var byOrigin = new Dictionary<Origin, List<ConnectedInstance>>(all.TryGetNonEnumeratedCount(out var n) ? n : 0);
        foreach (var one in all)
        {
            (CollectionsMarshal.GetValueRefOrAddDefault(byOrigin, Origin.Of(one.Status), out _) ??= new(1)).Add(one);
        }

        return byOrigin.Values.SelectMany(static same => same.Count == 1 ? [same] : Divide(same));
    }

    private static List<List<ConnectedInstance>> Divide(List<ConnectedInstance> ofOneOrigin)
    {
        var (processes, taken) = (new List<List<ConnectedInstance>>(), new Dictionary<string, int>());
        foreach (var id in ofOneOrigin.GroupBy(static one => one.Status.Instance.Id))
        {
            var names = id.SelectMany(static one => one.Status.View.Names).ToList();
            var place = names.Max(name => (int?)taken.GetValueOrDefault(name)) ?? 0;
            names.ForEach(name => taken[name] = place + 1);
            if (place == processes.Count)
            {
                processes.Add([]);
            }

            processes[place].AddRange(id);
        }

        return processes;
    }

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
