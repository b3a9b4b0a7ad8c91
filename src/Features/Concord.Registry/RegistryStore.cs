using System.Globalization;
using System.Security.Cryptography;
using Concord.Admission;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Registry.Expiry;
using Concord.Registry.Model;
using Concord.Registry.Planning;
using Concord.Registry.Views;
using Concord.Store;

namespace Concord.Registry;

/// <summary>The store as the service registry uses it for one caller.</summary>
public sealed class RegistryStore : CallerStore
{
    private readonly OtherGossip? _others;

    /// <summary>For the server itself.</summary>
    public RegistryStore(AdmissionControl admission, IStore store, OtherGossip? others = null)
        : this(store, null, isServer: true, others, admission, new()) { }

    private RegistryStore(
        IStore store,
        Caller? caller,
        bool isServer,
        OtherGossip? others,
        AdmissionControl admission,
        RegistrationBatcher registrations
    )
        : base(store, caller, isServer) => (_others, Admission, Registrations) = (others, admission, registrations);

    public AdmissionControl Admission { get; }

    public ListScheduler Lists => new(Admission);

    /// <summary>Changes of known instances may go beyond the quota until the key space has this size.</summary>
    public long SizeBytesMax { get; init; } = long.MaxValue;

    /// <summary>The user whose permissions are checked; empty: none.</summary>
    public string User => Caller?.User ?? "";

    internal RegistrationBatcher Registrations { get; }

    internal Caller? Proposer => IsServer ? Caller.Server : Caller;

    /// <summary>The name of this member among those that share health checks; unique.</summary>
    public string Member() => Store.Status.MemberId.ToString("x", CultureInfo.InvariantCulture);

    /// <summary>This member leads, so it handles expired instances.</summary>
    public bool Leads() => Store.Status.Leads;

    /// <summary>This member knows who leads.</summary>
    public bool HasLeader() => Store.Status.HasLeader;

    /// <inheritdoc cref="StoreStatus.IsStalled"/>
    public bool IsStalled() => Store.Status.IsStalled;

    /// <summary>The cluster has no other member.</summary>
    public bool IsAlone() => Store.IsAlone;

    /// <summary>Other members gossip, as they have told this one.</summary>
    public bool OthersGossip() => _others?.IsThere() == true;

    /// <summary>
    /// Restarts the countdown of a lease. Returns its TTL in seconds, or 0 if there is no such lease.
    /// </summary>
    public ValueTask<long> KeepAlive(LeaseId lease, CancellationToken cancellation) =>
        Store.KeepAliveAsync(lease, cancellation);

    /// <summary>Whole seconds, or 0 if there is no such lease.</summary>
    internal async Task<long> SecondsLeftAsync(LeaseId lease, CancellationToken cancellation) =>
        (await Store.TimeToLiveAsync(lease, cancellation)).SecondsLeft ?? 0;

    /// <summary>The store as one caller may use it.</summary>
    public RegistryStore For(RequestContext request) =>
        new(Store, request.Caller, isServer: false, _others, Admission, Registrations)
        {
            Context = request,
            IsForPage = request.IsForPage,
            SizeBytesMax = SizeBytesMax,
        };

    /// <summary>The permissions of the caller in a state.</summary>
    /// <exception cref="Concord.Registry.Model.RegistryException">The caller's credentials were rejected.</exception>
    public RegistryRights Rights(KeySpaceView view) =>
        Identify(view, out var rights) is not StoreError.None and var error ? throw RegistryRights.Refused(error)
        : rights is null ? RegistryRights.Everything
        : new(rights, User);

    public RegistryState State() => State(View());

    public RegistryState State(KeySpaceView view) => new(view, Rights(view));

    public async ValueTask<RegistryState> ReadAsync(CancellationToken cancellation) =>
        State(await ReadForWorkAsync(cancellation));

    /// <summary>
    /// For callers of services: the newest state if there is a leader, else the state of this member.
    /// </summary>
    public async ValueTask<RegistryState> ReadToServeAsync(CancellationToken cancellation) =>
        (await ReadIfKnownAsync(cancellation)).State;

    /// <summary>As <see cref="ReadToServeAsync"/>. Also returns whether the state is the newest one.</summary>
    public async ValueTask<(RegistryState State, bool IsNewest)> ReadIfKnownAsync(CancellationToken cancellation)
    {
        var (view, isNewest) = await ReadIfPossibleAsync(cancellation);
        return (State(view), isNewest);
    }

    /// <summary>
    /// Writes a plan. Returns its revision, or null if the state has changed since the plan was made.
    /// </summary>
    /// <exception cref="Concord.Registry.Model.RegistryException">The caller no longer has the permission.</exception>
    public async ValueTask<long?> TryWriteAsync(
        RegistryPlan plan,
        CancellationToken cancellation,
        AuditEvent? audit = null
    ) =>
        await WriteAsync(plan, audit, cancellation) is { Result: TransactionResult { Succeeded: true } } result
            ? result.Revision
            : null;

    /// <summary>Writes plans with distinct keys in one command. Each has its own conditions and result.</summary>
    internal async Task<long?[]> TryWriteEachAsync(RegistryPlan[] plans)
    {
        var all = RegistryPlan.Of(
            [],
            [.. plans.Select(static one => one.Transaction)],
            [.. plans.SelectMany(static one => one.Required)]
        );
        var isAboutKnown = plans.All(static one => one.IsAboutKnown);
        var result = await WriteAsync(all with { IsAboutKnown = isAboutKnown }, audit: null, CancellationToken.None);
        var each = ((TransactionResult)result.Result!).Results;
        return [.. each.Select(one => one is TransactionResult { Succeeded: true } ? result.Revision : (long?)null)];
    }

    private async ValueTask<CommandResult> WriteAsync(
        RegistryPlan plan,
        AuditEvent? audit,
        CancellationToken cancellation
    )
    {
        var write = new WriteCommand(plan.Transaction)
        {
            Caller = IsServer ? Caller.Server : Requiring(plan.Required),
            Audit = audit?.By(Context),
            IsBulk = plan.IsBulk,
        };
        var result = await ProposeAsync(write, plan.IsAboutKnown, cancellation);
        return result.Error switch
        {
            StoreError.None => result,
            StoreError.LeaseNotFound => throw new RegistryException(
                RegistryErrorCode.Expired,
                "The time to live of the registration ended before it could be written.",
                "",
                "Register it again."
            ),
            StoreError.PermissionDenied or StoreError.UserEmpty or StoreError.AuthOldRevision =>
                throw RegistryRights.Refused(result.Error),
            var error => throw new InvalidOperationException($"The store refused a write: {error}."),
        };
    }

    /// <summary>Grants a lease. It belongs to the server, so that it can be revoked when the client is gone.</summary>
    /// <param name="isForKnown">
    /// The lease is for an instance that is registered already. That must stay possible when the quota is reached.
    /// </param>
    public async ValueTask<LeaseId> GrantAsync(int ttlSeconds, CancellationToken cancellation, bool isForKnown = false)
    {
        while (true)
        {
            var grant = NewGrant(ttlSeconds);
            if (await TryGrantAsync(grant, isForKnown, cancellation))
            {
                return grant.Lease;
            }
        }
    }

    internal static LeaseGrantCommand NewGrant(int ttlSeconds)
    {
        var random = BitConverter.ToInt64(RandomNumberGenerator.GetBytes(sizeof(long)));
        return new(LeaseOwner.Make(random, Caller.Server.User), ttlSeconds) { Caller = Caller.Server };
    }

    /// <summary>False if the id is in use.</summary>
    internal async ValueTask<bool> TryGrantAsync(
        LeaseGrantCommand grant,
        bool isForKnown,
        CancellationToken cancellation
    ) =>
        (await ProposeAsync(grant, isForKnown, cancellation)).Error switch
        {
            StoreError.None => true,
            StoreError.LeaseExists => false,
            var error => throw new InvalidOperationException($"The store refused a lease: {error}."),
        };

    /// <summary>Ends a lease that nothing needs any more.</summary>
    public async ValueTask RevokeAsync(LeaseId lease, CancellationToken cancellation) =>
        await Store.ProposeAsync(new LeaseRevokeCommand(lease) { Caller = Caller.Server }, cancellation);

    /// <param name="isAboutKnown">The command concerns registered instances. These can change even if the quota of the
    /// key space is reached.</param>
    private ValueTask<CommandResult> ProposeAsync(Command command, bool isAboutKnown, CancellationToken cancellation) =>
        isAboutKnown && Store.View.SizeBytes <= SizeBytesMax
            ? Store.ProposeOverQuotaAsync(command, cancellation)
            : Store.ProposeAsync(command, cancellation);
}
