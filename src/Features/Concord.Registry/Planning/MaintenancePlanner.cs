using Concord.Mvcc;
using Concord.Registry.Model;
using Concord.Registry.Records;
using Concord.Registry.Views;

namespace Concord.Registry.Planning;

/// <summary>The maintenance of instances and zones. Pure, like <see cref="RegistryPlanner"/>.</summary>
internal static class MaintenancePlanner
{
    /// <summary>Null if there is nothing to change.</summary>
    public static RegistryPlan? Maintain(RegistryState state, string service, string id, MaintenanceRecord? record)
    {
        state.Rights.RequireMaintain(service, id);
        var present = state.Get(RegistryKeys.Maintenance(service, id));

        // Maintenance lasts longer than the instance, so it can be ended even if the instance is gone.
        if (record is not null && state.Instance(service, id) is null)
        {
            throw RegistryPlanner.Unknown(state, service, id);
        }

        return Maintain(RegistryKeys.Maintenance(service, id), present, record, RegistryRights.ToMaintain(service, id));
    }

    /// <summary>
    /// As <see cref="Maintain(RegistryState, string, string, MaintenanceRecord?)"/>, for a maintenance that ends with
    /// the instance. The right to register is enough, because it already allows a drain and a removal. It gives no
    /// power over a maintenance that outlasts the instance.
    /// </summary>
    public static RegistryPlan? MaintainOwn(RegistryState state, string service, string id, MaintenanceRecord? record)
    {
        var key = RegistryKeys.Maintenance(service, id);
        var present = state.Get(key);
        return
            state.Instance(service, id) is { } known
            && state.Rights.MayRegister(service, id, known.Environment)
            && (present is null || known.BoundMaintenanceRevision > 0)
            && (record is null || MaintenanceRecord.EndsWithInstance(record.Reason))
            ? Maintain(key, present, record, state.RequireRegister(service, id))
            : Maintain(state, service, id, record);
    }

    public static RegistryPlan? MaintainZone(RegistryState state, string zone, MaintenanceRecord? record)
    {
        state.Rights.RequireMaintainZone(zone);
        if (record is not null && !RegistryRoom.HasPlaceForZone(state.Store, RegistryKeys.Zone(zone).Span))
        {
            throw new RegistryException(
                RegistryErrorCode.TooMany,
                $"{RegistryLimits.ZonesOut} zones are in maintenance; more are not allowed.",
                "zone",
                "End the maintenance of zones that no longer exist."
            );
        }

        return Maintain(
            RegistryKeys.Zone(zone),
            state.Get(RegistryKeys.Zone(zone)),
            record,
            RegistryRights.ToMaintainZone(zone)
        );
    }

    /// <summary>A maintenance that an operator has begun meanwhile stays.</summary>
    public static TransactionOperation End(string service, string id, long revision)
    {
        var key = RegistryKeys.Maintenance(service, id);
        return new([RegistryPlan.At(key, revision)], [new DeleteOperation(KeyRange.Single(key))], []);
    }

    private static RegistryPlan? Maintain(
        ReadOnlyMemory<byte> key,
        KeyVersion? present,
        MaintenanceRecord? record,
        IReadOnlyList<Mvcc.Auth.RequiredRight> required
    )
    {
        if (record is null)
        {
            return present is null
                ? null
                : RegistryPlanner.Known(
                    [RegistryPlan.At(key, present.ModRevision)],
                    [new DeleteOperation(KeyRange.Single(key))],
                    required
                );
        }

        return present is not null && RegistryRecords.DecodeMaintenance(present.ValueSpan).Reason == record.Reason
            ? null
            : RegistryPlanner.Known(
                [RegistryPlan.At(key, present?.ModRevision ?? 0)],
                [new PutOperation(key, RegistryRecords.Encode(record))],
                required
            );
    }
}
