using Concord.Mvcc;
using Concord.Registry.Model;
using Concord.Registry.Records;
using Concord.Registry.Views;

namespace Concord.Registry.Planning;

/// <summary>
/// Pure functions that turn a state and a request into a plan, or null if there is nothing to change. Nothing here
/// reads a clock or waits. If the state has changed before the plan is written, the caller makes a new plan.
/// </summary>
/// <remarks>
/// A generation is the revision that the registration was planned to get. So it grows with each registration of an id,
/// and nothing has to be stored about removed ids.
/// </remarks>
public static class RegistryPlanner
{
    /// <summary>
    /// Registers an instance, or continues one. If an operator has set the instance to draining, it stays draining when
    /// it is continued, unless the client has become passing. The reason is that a client that only moved to another
    /// server does not know about the operator's change.
    /// </summary>
    /// <param name="generation">The generation to continue. 0 means a new registration.</param>
    /// <param name="lease">The lease that keeps the instance; none if it needs no renewal.</param>
    public static RegistryPlan Register(
        RegistryState state,
        Registration registration,
        long generation,
        LeaseId lease,
        long now,
        RegistryRoom? room
    )
    {
        var (service, id) = (registration.Service, registration.Id);
        var required = state.Rights.RequireRegister(service, id, registration.Environment);
        var known = state.Instance(service, id);
        if (known is not null && known.Environment != registration.Environment)
        {
            required = [.. required, .. state.RequireRegister(service, id)];
        }

        if (
            (known?.Record.Source, registration.Source) is ({ Scope: { } held } first, { Scope: { } wanted } second)
            && first.Api == second.Api
            && held != wanted
        )
        {
            throw new RegistryException(
                RegistryErrorCode.Contention,
                $"An instance of another scope has just taken the id {service}/{id}.",
                "id",
                "Register again."
            );
        }

        if (registration.Nonce != 0 && known?.Record.Nonce == registration.Nonce)
        {
            // This may be an abandoned attempt. It must not supersede the one that the client has made since.
            StreamOwnership.RequireNewest(state, known, registration.Attempt);
            generation = generation == 0 ? known.Record.Generation : generation;
        }

        if (registration.BasedOn is { } basis && basis != (known?.Revision ?? 0))
        {
            throw new RegistryException(
                RegistryErrorCode.Contention,
                $"{service}/{id} has changed during its registration.",
                "id",
                "Register again."
            );
        }

        generation = registration.Continues && known is not null ? known.Record.Generation : generation;
        if (generation != 0)
        {
            Require(state, service, id, generation);
        }
        else if (known is null)
        {
            RequirePlaces(state, service, 1);
        }

        var number =
            generation != 0
            && !HasNewAgentCheck(registration, known!.Record)
            && !ContinuesWithOtherChecks(registration, known.Record)
                ? generation
                : state.Revision + 1;
        var record = InstanceRecord.Of(registration, number, now);
        var key = RegistryKeys.Instance(service, id);
        var writes = new List<Operation>();
        if ((generation != 0 || registration.KeepsDrain) && known is not null)
        {
            if (
                StaysDrained(known.Record, record.State)
                || (known.Record.State == InstanceState.Draining && (known.Record.Said ?? record.State) == record.State)
            )
            {
                record = record with { State = InstanceState.Draining, Reason = known.Record.Reason };
            }

            if (registration.Continues && known.Record.State == InstanceState.Draining)
            {
                record = record with
                {
                    State = InstanceState.Draining,
                    Reason = known.Record.Reason,
                    BeforeDrain = registration.State,
                };
            }

            record = InstanceOverride.Apply(known.Record.Override, record) with
            {
                RegisteredUnixMs = known.Record.RegisteredUnixMs,
                StateSinceUnixMs = known.Record.State == record.State ? known.Record.StateSinceUnixMs : now,
            };
        }

        var encoded = RegistryRecords.Encode(record);
        var present = state.Get(key);
        var isUnchanged = present?.ValueSpan.SequenceEqual(encoded) == true;
        if (!isUnchanged)
        {
            room?.Require(state.Store, encoded, present);
            writes.Add(new PutOperation(key, encoded));
        }

        var newEnvironment = record.Environment is { } named && !state.WasRegistered(service, named) ? named : null;
        if (newEnvironment is not null)
        {
            writes.Add(new PutOperation(RegistryKeys.Environment(newEnvironment, service), default));
        }

        if (CheckListPlanner.Requests(state, registration) is { } requests)
        {
            writes.Add(requests);
        }

        if (registration.NeedsRenewal)
        {
            writes.Add(StreamOwnership.Take(registration, lease));
        }
        else if (known is { BeatRevision: > 0 })
        {
            writes.Add(new DeleteOperation(KeyRange.Single(RegistryKeys.Beat(service, id))));
        }

        // Stored data may have a maintenance that should have ended when its instance expired.
        if (
            known is null
            && state.Get(RegistryKeys.Maintenance(service, id)) is { } left
            && MaintenanceRecord.EndsWithInstance(RegistryRecords.DecodeMaintenance(left.ValueSpan).Reason)
        )
        {
            writes.Add(MaintenancePlanner.End(service, id, left.ModRevision));
        }

        return RegistryPlan.Of(
            known is null
                ? [RegistryPlan.At(key, present?.ModRevision ?? 0)]
                : [Unchanged(known), StreamOwnership.SameLease(known)],
            writes,
            required
        ) with
        {
            Generation = number,
            NewEnvironment = newEnvironment,
            IsAboutKnown = known is not null,
            Unchanged = isUnchanged ? known : null,
        };
    }

    internal static void RequirePlaces(RegistryState state, string service, int added)
    {
        if (state.CountInstances(service) + added > RegistryLimits.InstancesPerService)
        {
            throw new RegistryException(
                RegistryErrorCode.TooMany,
                $"{service} can have {RegistryLimits.InstancesPerService} instances; more are not allowed.",
                "service",
                "Divide it into several services, such as one per region."
            );
        }
    }

    /// <summary>
    /// An agent checks its own host for the generations that it has forwarded, and any caller can name that agent. So
    /// such a generation must not get another target, not even by leaving the agent and returning to it.
    /// </summary>
    private static bool HasNewAgentCheck(Registration registration, InstanceRecord known) =>
        registration is { Node: { } node, Check: { Kind: not HealthCheckKind.Ttl } check }
        && (known.Node != node || (known.Check?.Kind, known.Check?.Target) != (check.Kind, check.Target));

    /// <summary>A check that is still running must neither count for the new ones nor send their headers.</summary>
    private static bool ContinuesWithOtherChecks(Registration registration, InstanceRecord known) =>
        registration.Continues
        && (
            known.Check != registration.Check
            || !(known.Checks ?? [])
                .Select(static one => (one.Id, one.Check))
                .SequenceEqual((registration.Checks ?? []).Select(static one => (one.Id, one.Check)))
        );

    /// <summary>
    /// A renewal makes an instance passing only if a missing renewal was the reason for its state. Any other reason is
    /// more specific and stays.
    /// </summary>
    public static bool IsRevivedByRenewal(InstanceRecord record) =>
        record is { Check.Kind: HealthCheckKind.Ttl }
        && (
            record.State == InstanceState.Starting
            || record.IsSilent
            || record is { State: InstanceState.Critical, Said: InstanceState.Critical, Reason: "" }
        );

    /// <summary>
    /// A renewal with a new lease, for an instance whose time to live was over or that has no lease yet.
    /// </summary>
    public static RegistryPlan Revive(
        RegistryState state,
        string service,
        string id,
        long generation,
        LeaseId lease,
        long now
    )
    {
        var required = state.RequireRegister(service, id);
        var known = Require(state, service, id, generation);
        var writes = new List<Operation>
        {
            new PutOperation(RegistryKeys.Beat(service, id), default) { Lease = lease },
        };
        if (IsRevivedByRenewal(known.Record))
        {
            writes.Add(
                Put(
                    service,
                    id,
                    known.Record with
                    {
                        State = InstanceState.Passing,
                        Reason = "",
                        StateSinceUnixMs = now,
                    }
                )
            );
        }

        return Known([Unchanged(known)], writes, required);
    }

    /// <summary>
    /// A state reported by the instance or by an operator. The last report wins, with one exception. An instance does
    /// not know that an operator has drained it. So its own report ends that drain only if the reported state is
    /// passing.
    /// </summary>
    /// <param name="generation">0: any generation.</param>
    /// <param name="isOwn">The instance reports it itself, on its own stream.</param>
    public static RegistryPlan? SetState(
        RegistryState state,
        string service,
        string id,
        long generation,
        InstanceState next,
        string reason,
        long now,
        bool isOwn = false
    )
    {
        var required = state.RequireRegister(service, id);
        var known = Require(state, service, id, generation);

        // Without a stream that accepts its reports, an instance reports by a call that names its generation.
        if ((isOwn || generation != 0) && StaysDrained(known.Record, next))
        {
            return Write(known, known.Record with { Said = next, BeforeDrain = null })?.Requiring(required);
        }

        // Register must know that the instance was passing before a drain, or it would take that for a recovery. Other
        // states in a call are not noted, because an operator may name the generation too.
        return Evaluate(known, next, reason, now, isOwn || (generation != 0 && next == InstanceState.Passing))
            ?.Requiring(required);
    }

    /// <summary>An operator has drained the instance, and this report of the instance does not end that.</summary>
    private static bool StaysDrained(InstanceRecord record, InstanceState reported) =>
        record is { State: InstanceState.Draining, Said: not InstanceState.Draining }
        && reported is not (InstanceState.Passing or InstanceState.Draining);

    /// <summary>
    /// The result of a check by the servers. It does not change a draining instance or another generation. If the
    /// instance's host is lost, it changes the state that the instance gets when the host returns, unless the host's
    /// agent knows better.
    /// </summary>
    /// <param name="isHostForgotten">The gossip group no longer knows the host. Then the instance is treated like any
    /// other.</param>
    public static RegistryPlan? CheckResult(
        RegistryState state,
        string service,
        string id,
        long generation,
        InstanceState next,
        string reason,
        long now,
        bool isHostForgotten = false
    )
    {
        if (
            state.Instance(service, id) is not { } known
            || known.Record.Generation != generation
            || known.Record.State == InstanceState.Draining
        )
        {
            return null;
        }

        return known.Record.BeforeLoss is not { } before || (isHostForgotten && next != InstanceState.Critical)
                ? Change(known, next, reason, now)
            : before == next || (next == InstanceState.Critical && known.Record.LostRun is null) ? null
            : Evaluate(known, next, reason, now);
    }

    /// <summary>The result of a check by the agent of its host.</summary>
    public static RegistryPlan? CheckReport(
        RegistryState state,
        string node,
        string service,
        string id,
        long generation,
        InstanceState next,
        string reason,
        long now
    )
    {
        var required = state.RequireRegister(service, id);
        var known = Require(state, service, id, generation);
        if (known.Record.Node != node)
        {
            throw new RegistryException(
                RegistryErrorCode.InvalidRequest,
                $"{service}/{id} was not registered through {node}.",
                "id",
                "Only the agent that registered the instance may report on it. Register it again."
            );
        }

        if (known.Record.State == InstanceState.Draining)
        {
            return null;
        }

        return Evaluate(known, next, reason, now, isFromHost: true)?.Requiring(required);
    }

    /// <summary>
    /// The stream of the instance broke. The instance is critical until it returns or its time to live is over.
    /// </summary>
    public static RegistryPlan? Lost(
        RegistryState state,
        string service,
        string id,
        StreamClaim claim,
        string reason,
        long now
    ) =>
        state.Instance(service, id) is { } known
        && known.Record.Generation == claim.Generation
        && !StreamOwnership.HasMoved(known, claim)
        && known.Record.State != InstanceState.Draining
            ? StreamOwnership.Fence(Change(known, InstanceState.Critical, reason, now), known, claim)
            : null;

    /// <summary>Null if there is no such instance.</summary>
    /// <param name="generation">0: any generation.</param>
    public static RegistryPlan? Deregister(RegistryState state, string service, string id, long generation)
    {
        var required = state.RequireRegister(service, id);
        if (state.Instance(service, id) is not { } known)
        {
            return null;
        }

        Require(state, service, id, generation);
        return Known([Unchanged(known)], Removal(known), required);
    }

    /// <summary>
    /// Marks expired instances as critical, or removes them. One transaction covers many, because a dead member leaves
    /// many at once.
    /// </summary>
    public static RegistryPlan Expire(
        IReadOnlyList<RegistryInstance> critical,
        IReadOnlyList<RegistryInstance> gone,
        long now
    )
    {
        var comparisons = new List<Comparison>();
        var writes = new List<Operation>();
        foreach (var one in critical)
        {
            comparisons.Add(Unchanged(one));
            comparisons.Add(RegistryPlan.At(RegistryKeys.Beat(one.Service, one.Id), 0));
            writes.Add(
                Put(
                    one.Service,
                    one.Id,
                    one.Record with
                    {
                        State = InstanceState.Critical,
                        Reason = InstanceRecord.NoSignOfLife,
                        StateSinceUnixMs = now,
                        BeforeLoss = null,
                        LostRun = null,
                    }
                )
            );
        }

        foreach (var one in gone)
        {
            comparisons.Add(Unchanged(one));
            comparisons.Add(RegistryPlan.At(RegistryKeys.Beat(one.Service, one.Id), one.BeatRevision));
            writes.AddRange(Removal(one));
        }

        return Known(comparisons, writes, []);
    }

    /// <summary>
    /// The gossip group has found the host dead. Its instances become critical, although their leases may still run.
    /// Their former state is kept, in case the host was only cut off.
    /// </summary>
    /// <param name="runs">The value of <see cref="Concord.Registry.Expiry.HostView.Runs"/>.</param>
    public static RegistryPlan LoseHost(
        IReadOnlyList<RegistryInstance> lost,
        long now,
        IReadOnlyDictionary<string, long>? runs = null
    ) =>
        Known(
            [
                .. lost.SelectMany(static one =>
                    new[] { Unchanged(one), RegistryPlan.At(RegistryKeys.Beat(one.Service, one.Id), one.BeatRevision) }
                ),
            ],
            [
                .. lost.Select(one =>
                    Put(
                        one.Service,
                        one.Id,
                        one.Record with
                        {
                            State = InstanceState.Critical,
                            Reason = HostIsDead(one.Record),
                            StateSinceUnixMs = now,
                            BeforeLoss = one.Record.State,
                            LostRun = RunOf(one, runs),
                        }
                    )
                ),
            ],
            []
        );

    /// <summary>
    /// The host is back, and its instances get their former state, unless another one was reported meanwhile. If the
    /// agent was restarted, perhaps the host was too, and the processes may be gone. Then instances with a check wait
    /// for the next result.
    /// </summary>
    /// <param name="runs">The value of <see cref="Concord.Registry.Expiry.HostView.Runs"/>.</param>
    public static RegistryPlan FindHost(
        IReadOnlyList<RegistryInstance> found,
        long now,
        IReadOnlyDictionary<string, long>? runs = null
    ) =>
        Known(
            [.. found.Select(Unchanged)],
            [
                .. found.Select(one =>
                {
                    var isNewRun =
                        one.Record is { Check.Spec: not null, LostRun: { } lost }
                        && RunOf(one, runs) is { } run
                        && run != lost;
                    return Put(
                        one.Service,
                        one.Id,
                        one.Record with
                        {
                            State = isNewRun ? InstanceState.Starting : one.Record.OnReturn!.Value,
                            Reason =
                                isNewRun
                                    ? $"its host {one.Record.Node} was started anew, "
                                        + $"and the instance was not checked since"
                                : one.Record.OnReturn == InstanceState.Critical ? one.Record.Reason
                                : "",
                            StateSinceUnixMs = now,
                            BeforeLoss = null,
                            BeforeForgotten = null,
                            LostRun = null,
                        }
                    );
                }),
            ],
            []
        );

    /// <summary>
    /// The gossip group no longer knows the lost host. Instances with checks or renewals get their former state, and
    /// the checks or renewals correct it later. Nothing is known about the other instances, so they stay critical until
    /// the host is back or a new state is reported.
    /// </summary>
    public static RegistryPlan ForgetHost(IReadOnlyList<RegistryInstance> forgotten, long now) =>
        Known(
            [.. forgotten.Select(Unchanged)],
            [
                .. forgotten.Select(one =>
                    Put(
                        one.Service,
                        one.Id,
                        one.Record.NeedsRenewal || one.Record.Check is not null
                            ? one.Record with
                            {
                                State = one.Record.BeforeLoss!.Value,
                                Reason = "",
                                StateSinceUnixMs = now,
                                BeforeLoss = null,
                                LostRun = null,
                            }
                            : one.Record with
                            {
                                BeforeForgotten = one.Record.BeforeLoss,
                                BeforeLoss = null,
                                LostRun = null,
                            }
                    )
                ),
            ],
            []
        );

    public static RegistryPlan Configure(RegistryState state, string service, ServiceRecord record)
    {
        state.Rights.RequireConfigure(service);
        return RegistryPlan.Of(
            [],
            [new PutOperation(RegistryKeys.Service(service), RegistryRecords.Encode(record))],
            RegistryRights.ToConfigure(service)
        );
    }

    /// <summary>Returns the instance; throws unless it exists and has this generation (0: any).</summary>
    public static RegistryInstance Require(RegistryState state, string service, string id, long generation)
    {
        if (state.Instance(service, id) is not { } known)
        {
            throw new RegistryException(
                RegistryErrorCode.UnknownInstance,
                $"{service} has no instance {id}.",
                "id",
                "Register it (again); 'concord service show' lists the existing instances."
            );
        }

        // The generations in a backup say nothing about those that another store has given out since.
        return generation == 0 || known.Record.Generation == generation ? known
            : generation < known.Record.Generation && !state.Store.IsRestoredSince(known.Record.Generation)
                ? throw new RegistryException(
                    RegistryErrorCode.Superseded,
                    $"{service}/{id} was registered again since, as generation {known.Record.Generation}; "
                        + $"{generation} is no longer valid.",
                    "generation",
                    "Give each process its own id, or stop the one that has this id."
                )
            : throw new RegistryException(
                RegistryErrorCode.UnknownInstance,
                $"{service}/{id} has generation {known.Record.Generation}; the store does not know {generation}.",
                "generation",
                "Register it again."
            );
    }

    /// <summary>No such instance, or no such service.</summary>
    public static RegistryException Unknown(RegistryState state, string service, string id) =>
        state.CountInstances(service) == 0
            ? new(
                RegistryErrorCode.UnknownService,
                $"There is no service {service}.",
                "service",
                "'concord service list' lists the existing services."
            )
            : new(
                RegistryErrorCode.UnknownInstance,
                $"{service} has no instance {id}.",
                "id",
                "'concord service show' lists the existing instances."
            );

    /// <summary>
    /// Applies a reported state. While the host counts as dead, this changes only the state that the instance gets when
    /// the host returns. Gossip decides about hosts. Otherwise the report and gossip would keep overwriting each other.
    /// </summary>
    /// <param name="isFromHost">The host's agent reports it, so the real state of the instance is known.</param>
    private static RegistryPlan? Evaluate(
        RegistryInstance known,
        InstanceState next,
        string reason,
        long now,
        bool isOwn = false,
        bool isFromHost = false
    )
    {
        if (known.Record.BeforeLoss is null || next == InstanceState.Draining)
        {
            return Change(known, next, reason, now, isOwn);
        }

        return Write(
            known,
            known.Record with
            {
                BeforeLoss = next,
                Reason = next == InstanceState.Critical ? reason : HostIsDead(known.Record),
                LostRun = isFromHost ? null : known.Record.LostRun,
                Said = isOwn ? next : known.Record.Said,
            }
        );
    }

    private static RegistryPlan? Change(
        RegistryInstance known,
        InstanceState next,
        string reason,
        long now,
        bool isOwn = false
    ) =>
        Write(
            known,
            known.Record with
            {
                State = next,
                Reason = reason,
                StateSinceUnixMs = known.Record.State == next ? known.Record.StateSinceUnixMs : now,
                BeforeDrain = next == InstanceState.Draining ? Undrained(known.Record) : null,
                BeforeLoss = null,
                BeforeForgotten = null,
                LostRun = null,
                Said = isOwn ? next : known.Record.Said,
            }
        );

    /// <summary>Null if there is nothing to change.</summary>
    private static RegistryPlan? Write(RegistryInstance known, InstanceRecord record) =>
        record == known.Record
            ? null
            : Known(
                [Unchanged(known)],
                [Put(known.Service, known.Id, record)],
                RegistryRights.ToRegister(known.Service, known.Id)
            );

    /// <summary>Silence and a dead host are not remembered. They are noticed again if they outlast the drain.</summary>
    private static InstanceState? Undrained(InstanceRecord record) =>
        record.State == InstanceState.Draining ? record.BeforeDrain
        : record.IsSilent ? null
        : record.BeforeLoss ?? record.State;

    private static string HostIsDead(InstanceRecord record) =>
        $"its host {record.Node} is dead, say the members that gossip";

    private static long? RunOf(RegistryInstance one, IReadOnlyDictionary<string, long>? runs) =>
        runs is not null && one.Record.Node is { } node && runs.TryGetValue(node, out var run) ? run : null;

    internal static RegistryPlan Known(
        IReadOnlyList<Comparison> comparisons,
        IReadOnlyList<Operation> writes,
        IReadOnlyList<Mvcc.Auth.RequiredRight> required
    ) => RegistryPlan.Of(comparisons, writes, required) with { IsAboutKnown = true };

    private static List<Operation> Removal(RegistryInstance known)
    {
        var writes = new List<Operation>
        {
            new DeleteOperation(KeyRange.Single(RegistryKeys.Instance(known.Service, known.Id))),
        };
        if (known.BeatRevision > 0)
        {
            writes.Add(new DeleteOperation(KeyRange.Single(RegistryKeys.Beat(known.Service, known.Id))));
        }

        if (known.Record.Checks is not null)
        {
            writes.Add(new DeleteOperation(KeyRange.Single(RegistryKeys.CheckRequests(known.Service, known.Id))));
        }

        if (known.BoundMaintenanceRevision > 0)
        {
            writes.Add(MaintenancePlanner.End(known.Service, known.Id, known.BoundMaintenanceRevision));
        }

        return writes;
    }

    internal static Comparison Unchanged(RegistryInstance known) =>
        RegistryPlan.At(RegistryKeys.Instance(known.Service, known.Id), known.Revision);

    internal static PutOperation Put(string service, string id, InstanceRecord record) =>
        new(RegistryKeys.Instance(service, id), RegistryRecords.Encode(record));
}
