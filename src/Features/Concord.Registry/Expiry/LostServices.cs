using System.Text;
using Concord.Mvcc;
using Concord.Registry.Model;
using Concord.Registry.Planning;
using Concord.Registry.Records;
using Concord.Registry.Views;

namespace Concord.Registry.Expiry;

/// <param name="Environment">Empty if the last instance served all environments.</param>
public sealed record LostService(string Service, string Environment);

/// <summary>
/// Remembers the services whose last instance has expired. Otherwise the worst outage would leave no trace in the
/// registry. Pure, like <see cref="RegistryPlanner"/>.
/// </summary>
internal static class LostServices
{
    /// <summary>Jobs with a new name for each run would otherwise add markers for ever.</summary>
    private const int MarkersMax = 1_000;

    private const string Prefix = "/concord/lost-services/";

    private static readonly KeyRange All = KeyRange.Prefix(Encoding.UTF8.GetBytes(Prefix));

    /// <summary>Those that the caller may see.</summary>
    public static IReadOnlyList<LostService> In(RegistryState state, string prefix) =>
        [
            .. Marked(state)
                .Where(one =>
                    one.Service.StartsWith(prefix, StringComparison.Ordinal)
                    && state.Rights.MaySee(one.Service, one.Environment)
                    && !IsServed(state, one)
                ),
        ];

    /// <summary>
    /// It is written before the removal, so that a change of leader between the two hides nothing. A marker does not
    /// count while an instance is left.
    /// </summary>
    public static IEnumerable<RegistryPlan> Mark(
        RegistryState state,
        IReadOnlyList<RegistryInstance> instances,
        IReadOnlyList<RegistryInstance> gone
    )
    {
        var ids = gone.Select(static one => one.Id).ToHashSet();
        return gone.Where(static one => one.Record.Said != InstanceState.Draining)
            .Select(static one => new LostService(one.Service, one.Environment))
            .Distinct()
            .Where(lost =>
                instances.All(one => ids.Contains(one.Id) || !one.Serves(lost.Environment))
                && state.Get(KeyOf(lost)) is null
                && state.Count(All) < MarkersMax
            )
            .Select(static lost => RegistryPlanner.Known([], [new PutOperation(KeyOf(lost), default)], []));
    }

    /// <summary>A service that has returned may later stop on purpose, and is not lost then.</summary>
    public static IEnumerable<RegistryPlan> ForgetReturned(RegistryState state) =>
        Marked(state)
            .Where(one => state.Instances(one.Service).Any(found => found.Serves(one.Environment) && !found.IsExpired))
            .Select(static one => Removal(one, []));

    /// <summary>Null if the service is not marked.</summary>
    public static RegistryPlan? Acknowledge(RegistryState state, LostService lost)
    {
        state.Rights.RequireMaintain(lost.Service, "");
        return state.Get(KeyOf(lost)) is null ? null : Removal(lost, RegistryRights.ToMaintain(lost.Service, ""));
    }

    private static RegistryPlan Removal(LostService lost, IReadOnlyList<Mvcc.Auth.RequiredRight> required) =>
        RegistryPlanner.Known([], [new DeleteOperation(KeyRange.Single(KeyOf(lost)))], required);

    private static bool IsServed(RegistryState state, LostService lost) =>
        state.Instances(lost.Service).Any(one => one.Serves(lost.Environment));

    private static IEnumerable<LostService> Marked(RegistryState state) =>
        state
            .Range(All)
            .Select(static item => RegistryKeys.NameOf(item, Prefix))
            .Select(static name => new LostService(name.Service, name.Id));

    private static byte[] KeyOf(LostService lost) =>
        Encoding.UTF8.GetBytes($"{Prefix}{lost.Service}/{lost.Environment}");
}
