using Concord.Mvcc;
using Concord.Registry.Expiry;
using Concord.Registry.Model;
using Concord.Registry.Planning;
using Concord.Registry.Records;
using Concord.Registry.Views;

namespace Concord.Registry;

/// <summary>The answer to a registration.</summary>
/// <param name="TtlSeconds">0 if the instance needs no renewal.</param>
public sealed record Registered(long Generation, long Revision, int TtlSeconds);

/// <param name="Revision">Null if nothing was written.</param>
/// <param name="Warning">Empty unless the drain leaves callers without a healthy instance.</param>
public sealed record DrainResult(long? Revision, InstanceState State, string Warning);

/// <summary>
/// Registers, renews, changes and removes instances. Each call makes a plan from the newest state and writes it. If the
/// state has changed meanwhile, it makes a new plan.
/// </summary>
public sealed class RegistryWriter(RegistryStore store, TimeProvider time)
{
    /// <summary>
    /// The agent that forwarded the call. Null if there was none. The instance then depends on the agent's host.
    /// </summary>
    public string? Node { get; init; }

    /// <summary>Null where memory is not counted.</summary>
    public RegistryRoom? Room { get; init; }

    private long Now => time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Registers an instance without a stream. If it needs renewal, it gets a lease of its own.</summary>
    public async Task<Registered> RegisterAsync(
        Registration registration,
        long generation,
        int ttlSeconds,
        CancellationToken cancellation
    )
    {
        var ttl = registration.Check is { Kind: HealthCheckKind.Ttl } check
            ? check.TtlSeconds
            : RegistryNames.Number(
                ttlSeconds,
                RegistryLimits.TtlSecondsMin,
                RegistryLimits.TtlSecondsMax,
                RegistryLimits.TtlSecondsDefault,
                "ttl_seconds"
            );
        ttl = registration.NeedsRenewal ? ttl : 0;
        return await RegisterAsync(registration, generation, LeaseId.None, ttl, cancellation);
    }

    /// <summary>The reason why the caller may no longer renew an instance. Null if it may.</summary>
    public RegistryError? Refusal(string service, string id)
    {
        try
        {
            store.State().RequireRegister(service, id);
            return null;
        }
        catch (RegistryException refusal)
        {
            return refusal.Error;
        }
    }

    /// <exception cref="RegistryException">The user was deleted, or its credentials are no longer valid.</exception>
    public void RequireCaller() => store.State();

    /// <summary>Registers an instance on a lease that the caller renews.</summary>
    /// <param name="lease">With none, an instance that needs a lease gets a new one.</param>
    public async Task<Registered> RegisterAsync(
        Registration registration,
        long generation,
        LeaseId lease,
        int ttlSeconds,
        CancellationToken cancellation
    ) => (await RegisterAsync(registration, generation, lease, ttlSeconds, tryResume: null, cancellation)).Answer;

    /// <summary>The revision of the answer is that of the heartbeat key.</summary>
    /// <param name="tryResume">Is offered an unchanged instance. If it accepts, nothing is written.</param>
    internal async Task<(Registered Answer, LeaseId Lease, bool IsResumed)> RegisterAsync(
        Registration registration,
        long generation,
        LeaseId lease,
        int ttlSeconds,
        Func<RegistryInstance, Task<bool>>? tryResume,
        CancellationToken cancellation
    )
    {
        registration = registration with { Node = Node };
        var name = (registration.Service, registration.Id);
        for (var attempt = 0; attempt < RegistryLimits.WriteAttempts; attempt++)
        {
            var grant = lease.IsNone && registration.NeedsRenewal ? RegistryStore.NewGrant(ttlSeconds) : null;
            var used = grant?.Lease ?? lease;
            var plan = RegistryPlanner.Register(
                await store.ReadAsync(cancellation),
                registration,
                generation,
                used,
                Now,
                Room
            );
            if (registration.Checks is { } checks)
            {
                foreach (var check in checks.Where(static one => one.Check.Kind == HealthCheckKind.Ttl))
                {
                    var own = await store.GrantAsync(check.Check.TtlSeconds, cancellation, plan.IsAboutKnown);
                    plan = plan.And(CheckListPlanner.Beat(name.Service, name.Id, check, own));
                }
            }

            if (plan.Unchanged is { BeatRevision: > 0 } known && tryResume is not null && await tryResume(known))
            {
                return (new(plan.Generation, known.BeatRevision, ttlSeconds), new(known.Lease), true);
            }

            if (await store.Registrations.WriteAsync(new(store, name, plan, grant, cancellation)) is { } revision)
            {
                return (new(plan.Generation, revision, ttlSeconds), used, false);
            }
        }

        throw Contention($"{name.Service}/{name.Id}");
    }

    /// <summary>Writes a batch. Returns the claim on each instance that it has registered.</summary>
    /// <param name="lease">With none, the instances get a new one.</param>
    public async Task<StreamClaim> WriteAsync(
        InstanceBatch batch,
        LeaseId lease,
        int ttlSeconds,
        CancellationToken cancellation
    )
    {
        if (lease.IsNone && batch.Registered is [var first, ..])
        {
            // A caller without the right must not cause a grant.
            store.State().Rights.RequireRegister(first.Service, first.Id, first.Environment);
            return await OnLeaseAsync(
                ttlSeconds,
                own => WriteAsync(batch, own, ttlSeconds, cancellation),
                cancellation
            );
        }

        RegistryPlan? plan = null;
        var revision = await WriteAsync(
            state => plan = BatchPlanner.Plan(state, batch, lease, Now, Room),
            batch.Service,
            cancellation
        );
        return new(plan?.Generation ?? 0, lease, revision ?? 0);
    }

    /// <summary>True if the claim still holds, and this registration would not change the instance.</summary>
    internal bool IsCurrent(RegistryState state, Registration registration, StreamClaim claim) =>
        state.Instance(registration.Service, registration.Id) is { } known
        && (known.Record.Generation, known.BeatRevision) == (claim.Generation, claim.BeatRevision)
        && RegistryPlanner.Register(state, registration, claim.Generation, claim.Lease, Now, null).Unchanged
            is not null;

    /// <summary>Renews an instance. Returns the seconds until the next renewal is due.</summary>
    public async Task<int> RenewAsync(string service, string id, long generation, CancellationToken cancellation)
    {
        var state = await store.ReadAsync(cancellation);
        state.RequireRegister(service, id);
        var known = RegistryPlanner.Require(state, service, id, generation);
        if (!known.Record.NeedsRenewal)
        {
            throw new RegistryException(
                RegistryErrorCode.InvalidRequest,
                $"{service}/{id} is persistent and needs no renewal.",
                "id",
                "Set its state instead, or register it with a TTL check."
            );
        }

        var left = known.BeatRevision > 0 ? await store.KeepAlive(new(known.Lease), cancellation) : 0;
        if (known.Record.Check is not { Kind: HealthCheckKind.Ttl } check)
        {
            return left > 0
                ? (int)left
                : throw new RegistryException(
                    RegistryErrorCode.Expired,
                    $"The time to live of {service}/{id} ended before this renewal.",
                    "generation",
                    "Register it again. Pass the same generation to continue the registration."
                );
        }

        if (left > 0 && !RegistryPlanner.IsRevivedByRenewal(known.Record))
        {
            return (int)left;
        }

        return left > 0
            ? await ReviveAsync(new(known.Lease))
            : await OnLeaseAsync(check.TtlSeconds, ReviveAsync, cancellation);

        async Task<int> ReviveAsync(LeaseId lease)
        {
            await WriteAsync(
                now => RegistryPlanner.Revive(now, service, id, generation, lease, Now),
                $"{service}/{id}",
                cancellation
            );
            return check.TtlSeconds;
        }
    }

    /// <summary>
    /// Renews an ephemeral instance as this member knows it. It takes no permit, so a request that goes on waiting can
    /// call it. Returns the time to live in seconds, or 0 if only <see cref="RenewAsync"/> can do or tell more.
    /// </summary>
    public async ValueTask<long> ExtendAsync(string service, string id, long generation, CancellationToken cancellation)
    {
        var state = store.State();
        state.RequireRegister(service, id);
        var known = RegistryPlanner.Require(state, service, id, generation);
        return known is { BeatRevision: > 0, Record: { NeedsRenewal: true, Check: null } }
            ? await store.KeepAlive(new(known.Lease), cancellation)
            : 0;
    }

    /// <summary>Renews one TTL check of a list. It writes only if the state changes or the lease has ended.</summary>
    public async Task RenewCheckAsync(
        string service,
        string id,
        string checkId,
        InstanceState next,
        string reason,
        CancellationToken cancellation
    )
    {
        RegistryNames.Text(reason, RegistryLimits.ReasonCharacters, "reason");
        var first = await store.ReadAsync(cancellation);
        first.RequireRegister(service, id);
        var (instance, check) = Find(first);
        if (
            first.Get(RegistryKeys.CheckBeat(service, id, checkId)) is not { Lease: var running }
            || await store.KeepAlive(running, cancellation) == 0
        )
        {
            await OnLeaseAsync(check.Check.TtlSeconds, ReportOnAsync, cancellation);
        }
        else if (CheckListPlanner.Report(instance, check, next, reason, LeaseId.None, Now) is not null)
        {
            await ReportOnAsync(LeaseId.None);
        }

        Task<long?> ReportOnAsync(LeaseId lease) =>
            WriteAsync(
                state =>
                {
                    var required = state.RequireRegister(service, id);
                    var (known, present) = Find(state);
                    return CheckListPlanner.Report(known, present, next, Fit(reason), lease, Now)?.Requiring(required);
                },
                $"{service}/{id}",
                cancellation
            );

        (RegistryInstance, InstanceCheck) Find(RegistryState state)
        {
            var known = RegistryPlanner.Require(state, service, id, 0);
            return
                known.Record.Checks?.FirstOrDefault(one => one.Id == checkId)
                    is { Check.Kind: HealthCheckKind.Ttl } found
                ? (known, found)
                : throw new RegistryException(
                    RegistryErrorCode.InvalidRequest,
                    $"{service}/{id} has no TTL check {checkId}.",
                    "id",
                    "Register the check again."
                );
        }
    }

    /// <param name="isOwn">The instance reports it itself, on its own stream.</param>
    /// <param name="stream">The claim of that stream.</param>
    public Task<long?> SetStateAsync(
        string service,
        string id,
        long generation,
        InstanceState next,
        string reason,
        CancellationToken cancellation,
        bool isOwn = false,
        StreamClaim? stream = null
    )
    {
        var said = InstanceStates.Said(next, "state");
        RegistryNames.Text(reason, RegistryLimits.ReasonCharacters, "reason");
        return WriteAsync(
            state =>
                StreamOwnership.Fence(
                    RegistryPlanner.SetState(state, service, id, generation, said, Fit(reason), Now, isOwn),
                    state.Instance(service, id),
                    stream
                ),
            $"{service}/{id}",
            cancellation,
            said == InstanceState.Draining
                ? RegistryAudit.OfOperator("instance.drain", service, id, generation, reason)
                : null
        );
    }

    /// <summary>Drains an instance as an operator, or undoes that.</summary>
    public async Task<DrainResult> SetDrainAsync(
        string service,
        string id,
        bool enabled,
        string reason,
        bool dryRun,
        CancellationToken cancellation,
        string author = ""
    )
    {
        RegistryNames.Text(reason, RegistryLimits.ReasonCharacters, "reason");
        RegistryNames.Text(author, RegistryLimits.AuthorCharacters, "author");
        var warning = "";
        var audit = new AuditEvent(enabled ? "instance.drain" : "instance.undrain", $"{service}/{id}")
        {
            Reason = reason,
            Author = author,
        };
        var revision = await WriteAsync(Plan, $"{service}/{id}", cancellation, audit);
        var after = (await store.ReadToServeAsync(cancellation)).Instance(service, id);
        return new(revision, after?.State ?? InstanceState.Draining, warning);

        RegistryPlan? Plan(RegistryState state)
        {
            if (dryRun && enabled && state.Rights.MayMaintain(service, id))
            {
                warning = DrainPlanner.Warning(state, RegistryPlanner.Require(state, service, id, 0));
                return null;
            }

            var plan = enabled
                ? RegistryPlanner.SetState(state, service, id, 0, InstanceState.Draining, Fit(reason), Now)
                : DrainPlanner.Undo(state, service, id, Now);
            warning = enabled ? DrainPlanner.Warning(state, state.Instance(service, id)!) : "";
            return dryRun ? null : plan;
        }
    }

    /// <summary>Sets an instance's weight and metadata as an operator. Null restores its own.</summary>
    public Task<long?> OverrideAsync(
        string service,
        string id,
        InstanceOverride? wanted,
        CancellationToken cancellation
    ) =>
        WriteAsync(
            state => DrainPlanner.Override(state, service, id, wanted, Room),
            $"{service}/{id}",
            cancellation,
            new("instance.override", $"{service}/{id}") { Detail = wanted is null ? "off" : "on" }
        );

    /// <summary>Makes an instance passing if it is critical by its own report. A drain stays.</summary>
    public Task<long?> HealAsync(string service, string id, CancellationToken cancellation) =>
        WriteAsync(
            state =>
                state.Instance(service, id)?.Record
                    is { State: InstanceState.Critical, Said: InstanceState.Critical } record
                    ? RegistryPlanner.SetState(state, service, id, record.Generation, InstanceState.Passing, "", Now)
                    : null,
            $"{service}/{id}",
            cancellation
        );

    /// <summary>Stores the result of a check by this server.</summary>
    /// <param name="isHostForgotten">True if the gossip group no longer knows the host of the instance.</param>
    public Task<long?> CheckedAsync(
        string service,
        string id,
        long generation,
        InstanceState next,
        string reason,
        bool isHostForgotten,
        CancellationToken cancellation
    ) =>
        WriteAsync(
            state => RegistryPlanner.CheckResult(state, service, id, generation, next, reason, Now, isHostForgotten),
            $"{service}/{id}",
            cancellation
        );

    /// <summary>Stores the result of one check of a list, unless its generation has ended.</summary>
    internal Task<long?> CheckedOneAsync(
        string service,
        string id,
        long generation,
        string checkId,
        InstanceState next,
        string reason,
        CancellationToken cancellation
    ) =>
        WriteAsync(
            state =>
                state.Instance(service, id) is { } known
                && known.Record.Generation == generation
                && known.Record.Checks?.FirstOrDefault(one => one.Id == checkId) is { } check
                    ? CheckListPlanner.Report(known, check, next, reason, LeaseId.None, Now)
                    : null,
            $"{service}/{id}",
            cancellation
        );

    /// <summary>Stores the result of a check by the calling agent.</summary>
    public Task<long?> ReportAsync(
        string service,
        string id,
        long generation,
        InstanceState next,
        string reason,
        CancellationToken cancellation
    )
    {
        if (Node is not { } node)
        {
            throw NoNode();
        }

        if (generation <= 0 || next is not (InstanceState.Passing or InstanceState.Warning or InstanceState.Critical))
        {
            throw new RegistryException(
                RegistryErrorCode.InvalidRequest,
                "A check result must name one registration, and be passing, warning or critical.",
                generation <= 0 ? "generation" : "state",
                "Report the generation and one of these states."
            );
        }

        RegistryNames.Text(reason, RegistryLimits.ReasonCharacters, "reason");
        return WriteAsync(
            state => RegistryPlanner.CheckReport(state, node, service, id, generation, next, Fit(reason), Now),
            $"{service}/{id}",
            cancellation
        );
    }

    /// <inheritdoc cref="StreamOwnership.Challenge"/>
    internal Task<long?> ChallengeAsync(string service, string id, StreamClaim claim, CancellationToken cancellation) =>
        WriteAsync(
            state => StreamOwnership.Challenge(state.Instance(service, id), claim),
            $"{service}/{id}",
            cancellation
        );

    public Task<long?> LoseAsync(
        string service,
        string id,
        StreamClaim claim,
        string reason,
        CancellationToken cancellation
    ) =>
        WriteAsync(
            state => RegistryPlanner.Lost(state, service, id, claim, reason, Now),
            $"{service}/{id}",
            cancellation
        );

    /// <summary>Returns the revision of the removal. Null if there was no such instance.</summary>
    /// <param name="stream">The claim of a stream that must still have the instance.</param>
    public Task<long?> DeregisterAsync(
        string service,
        string id,
        long generation,
        CancellationToken cancellation,
        StreamClaim? stream = null
    ) =>
        WriteAsync(
            state =>
                StreamOwnership.Guard(
                    RegistryPlanner.Deregister(state, service, id, generation),
                    state.Instance(service, id),
                    stream
                ),
            $"{service}/{id}",
            cancellation,
            RegistryAudit.OfOperator("instance.deregister", service, id, generation, "")
        );

    /// <param name="mayBeOwn">See <see cref="MaintenancePlanner.MaintainOwn"/>.</param>
    public Task<long?> MaintainAsync(
        string service,
        string id,
        bool enabled,
        string reason,
        string author,
        CancellationToken cancellation,
        bool mayBeOwn = false
    )
    {
        var record = enabled ? Maintenance(reason, author) : null;
        return WriteAsync(
            state =>
            {
                var fitting = record is null ? null : record with { Reason = Fit(record.Reason) };
                return mayBeOwn
                    ? MaintenancePlanner.MaintainOwn(state, service, id, fitting)
                    : MaintenancePlanner.Maintain(state, service, id, fitting);
            },
            $"{service}/{id}",
            cancellation,
            RegistryAudit.Maintenance("instance", $"{service}/{id}", enabled, reason, author)
        );
    }

    public Task<long?> AcknowledgeAsync(LostService lost, CancellationToken cancellation) =>
        WriteAsync(
            state => LostServices.Acknowledge(state, lost),
            lost.Service,
            cancellation,
            new("service.acknowledge", lost.Service) { Detail = lost.Environment }
        );

    public Task<long?> MaintainZoneAsync(
        string zone,
        bool enabled,
        string reason,
        string author,
        CancellationToken cancellation
    )
    {
        var record = enabled ? Maintenance(reason, author) : null;
        return WriteAsync(
            state => MaintenancePlanner.MaintainZone(state, zone, record),
            zone,
            cancellation,
            RegistryAudit.Maintenance("zone", zone, enabled, reason, author)
        );
    }

    public Task<long?> ConfigureAsync(string service, int panicPercent, CancellationToken cancellation) =>
        panicPercent is >= 0 and <= 100
            ? WriteAsync(
                state => RegistryPlanner.Configure(state, service, new(panicPercent)),
                service,
                cancellation,
                new("service.configure", service) { Detail = $"panic at {panicPercent} %" }
            )
            : throw new RegistryException(
                RegistryErrorCode.InvalidRequest,
                $"{panicPercent} is not a valid percentage.",
                "panic_percent",
                "Use 0 to 100; 0 switches it off."
            );

    private string Fit(string reason) => Room?.Fit(store.View(), reason) ?? reason;

    private MaintenanceRecord Maintenance(string reason, string author) =>
        new(
            RegistryNames.Text(reason.Length == 0 ? "maintenance" : reason, RegistryLimits.ReasonCharacters, "reason"),
            store.AuthorOf(RegistryNames.Text(author, RegistryLimits.AuthorCharacters, "author")),
            Now
        );

    /// <summary>Returns the revision of the change. Null if nothing had to change.</summary>
    private async Task<long?> WriteAsync(
        Func<RegistryState, RegistryPlan?> make,
        string what,
        CancellationToken cancellation,
        AuditEvent? audit = null
    )
    {
        for (var attempt = 0; attempt < RegistryLimits.WriteAttempts; attempt++)
        {
            if (make(await store.ReadAsync(cancellation)) is not { } plan)
            {
                return null;
            }

            if (await store.TryWriteAsync(plan, cancellation, audit) is { } revision)
            {
                return revision;
            }
        }

        throw Contention(what);
    }

    private static RegistryException Contention(string what) =>
        new(
            RegistryErrorCode.Contention,
            $"Other callers changed {what} during every attempt to write it.",
            "",
            "Try again, and check who else registers under this id."
        );

    /// <summary>Grants a lease for the following write, and revokes it if that fails.</summary>
    private async Task<T> OnLeaseAsync<T>(int ttlSeconds, Func<LeaseId, Task<T>> write, CancellationToken cancellation)
    {
        var lease = await store.GrantAsync(ttlSeconds, cancellation, isForKnown: true);
        try
        {
            return await write(lease);
        }
        catch (RegistryException)
        {
            await store.RevokeAsync(lease, cancellation);
            throw;
        }
    }

    public static RegistryException NoNode() =>
        new(
            RegistryErrorCode.InvalidRequest,
            "This call is only for agents, and the request has no agent name.",
            Protocol.V1.ConcordHeaders.Node,
            "Only concord-agent uses this method."
        );
}
