using Concord.Mvcc;
using Concord.Registry.Model;
using Concord.Registry.Records;
using Concord.Registry.Views;

namespace Concord.Registry.Planning;

/// <summary>The drains and overrides of operators. Pure, like <see cref="RegistryPlanner"/>.</summary>
internal static class DrainPlanner
{
    /// <summary>Restores the last known state, so a failing instance gets no calls. Null without a drain.</summary>
    public static RegistryPlan? Undo(RegistryState state, string service, string id, long now)
    {
        state.RequireRegister(service, id);
        var known = RegistryPlanner.Require(state, service, id, 0);
        if (known.Record.State != InstanceState.Draining)
        {
            return null;
        }

        if (known.Record.Said == InstanceState.Draining)
        {
            throw new RegistryException(
                RegistryErrorCode.InvalidRequest,
                $"{service}/{id} reports itself that it is draining, so it is probably stopping.",
                "id",
                "Start the instance again. Only the drain of an operator can be undone."
            );
        }

        var (next, reason) =
            known.IsExpired ? (InstanceState.Critical, InstanceRecord.NoSignOfLife)
            : known.Record.Checks is { } checks && InstanceCheck.WorstOf(checks) is var worst
                ? (worst.State, worst.Reason)
            : (known.Record.BeforeDrain ?? known.Record.Said ?? InstanceState.Passing, "");
        return RegistryPlanner.SetState(state, service, id, 0, next, reason, now);
    }

    /// <summary>Replaces the override of an instance, or ends it. Null if there is nothing to change.</summary>
    public static RegistryPlan? Override(
        RegistryState state,
        string service,
        string id,
        InstanceOverride? wanted,
        RegistryRoom? room
    )
    {
        var required = state.RequireRegister(service, id);
        var known = RegistryPlanner.Require(state, service, id, 0);
        var encoded = RegistryRecords.Encode(InstanceOverride.Apply(wanted, known.Record));
        if (encoded.AsSpan().SequenceEqual(RegistryRecords.Encode(known.Record)))
        {
            return null;
        }

        var key = RegistryKeys.Instance(service, id);
        room?.Require(state.Store, encoded, state.Get(key));
        return RegistryPlanner.Known([RegistryPlanner.Unchanged(known)], [new PutOperation(key, encoded)], required);
    }

    /// <summary>Empty unless the callers of some environment have no other healthy instance.</summary>
    public static string Warning(RegistryState state, RegistryInstance drained)
    {
        if (!drained.State.IsHealthy() || !state.Rights.MaySee(drained))
        {
            return "";
        }

        var all = state.Instances(drained.Service);
        var healthy = all.Where(one => one.Id != drained.Id && one.State.IsHealthy() && one.Record.Weight > 0)
            .DistinctBy(static one => one.Environment)
            .ToList();
        var unserved = all.Select(static one => one.Environment)
            .Distinct()
            .Where(name => name.Length > 0 && drained.Serves(name) && !healthy.Exists(one => one.Serves(name)))
            .Order(StringComparer.Ordinal)
            .ToList();
        var start = $"{drained.Id} is the last healthy instance of {drained.Service}";
        return unserved.Count > 0 ? $"{start} in {string.Join(", ", unserved)}."
            : !healthy.Exists(one => one.Serves(drained.Environment)) ? $"{start}{Remainder()}."
            : "";

        string Remainder() => healthy.Count == 0 ? "" : " that serves all environments";
    }
}
