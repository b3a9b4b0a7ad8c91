using System.Buffers.Binary;
using System.Security.Cryptography;
using Concord.Api.Errors;
using Concord.Http.Calls;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Protocol.Etcd;
using Concord.Store;
using Google.Protobuf;
using Grpc.Core;

namespace Concord.Api.Etcd;

/// <summary>etcd's Lease service. Times are whole seconds.</summary>
public sealed class LeaseService(EtcdStore store, EtcdStreams streams) : Lease.LeaseBase
{
    /// <summary>The answer of TimeToLive for a lease that does not exist.</summary>
    private const long NoSuchLease = -1;

    /// <summary>The memory of a lease or a key in a list. It is several times what they take in a message.</summary>
    private const long ListedBytes = 56;

    public override async Task<LeaseGrantResponse> LeaseGrant(LeaseGrantRequest request, ServerCallContext context) =>
        await GrantAsync(request, store.Enter(context), isBrief: false, context.CancellationToken)
            .ConfigureAwait(false);

    /// <param name="isBrief">See <see cref="EtcdStore.ProposeAsync(Command, bool, CancellationToken)"/>.</param>
    public async ValueTask<LeaseGrantResponse> GrantAsync(
        LeaseGrantRequest request,
        Caller? caller,
        bool isBrief,
        CancellationToken cancellation
    )
    {
        if (request.TTL > EtcdLimits.LeaseTtlSecondsMax)
        {
            throw EtcdErrors.LeaseTtlTooLarge();
        }

        var grant = NewGrant(store, caller, request.ID, request.TTL);
        var result = await store.ProposeAsync(grant, isBrief, cancellation).ConfigureAwait(false);
        return new LeaseGrantResponse
        {
            Header = store.Header(result.Revision),
            ID = grant.Lease.Value,
            TTL = grant.TtlSeconds,
        };
    }

    /// <param name="id">0 lets the server choose.</param>
    public static LeaseGrantCommand NewGrant(EtcdStore store, Caller? caller, long id, long ttlSeconds)
    {
        // A collision of a random id is not the client's fault.
        LeaseId lease;
        do
        {
            lease = id == 0 ? RandomId(caller) : new(id);
        } while (id == 0 && store.View.LeaseTtl(lease) is not null);

        return new(lease, Math.Max(ttlSeconds, store.Limits.LeaseTtlSecondsMin)) { Caller = caller };
    }

    public override async Task<LeaseRevokeResponse> LeaseRevoke(
        LeaseRevokeRequest request,
        ServerCallContext context
    ) =>
        await RevokeAsync(request, store.Enter(context), isBrief: false, context.CancellationToken)
            .ConfigureAwait(false);

    /// <inheritdoc cref="GrantAsync"/>
    public async ValueTask<LeaseRevokeResponse> RevokeAsync(
        LeaseRevokeRequest request,
        Caller? caller,
        bool isBrief,
        CancellationToken cancellation
    )
    {
        if (request.ID == 0)
        {
            // This id means "no lease" everywhere, so no lease has it.
            throw EtcdErrors.LeaseNotFound();
        }

        var revoke = new LeaseRevokeCommand(new LeaseId(request.ID)) { Caller = caller };
        var result = await store.ProposeAsync(revoke, isBrief, cancellation).ConfigureAwait(false);
        return new LeaseRevokeResponse { Header = store.Header(result.Revision) };
    }

    /// <summary>
    /// Answers each request in order. A missing lease gets 0 seconds, and the stream stays open.
    /// </summary>
    public override async Task LeaseKeepAlive(
        IAsyncStreamReader<LeaseKeepAliveRequest> requestStream,
        IServerStreamWriter<LeaseKeepAliveResponse> responseStream,
        ServerCallContext context
    )
    {
        var caller = store.Enter(context);
        await streams.RunRenewalsAsync(context, RenewAsync).ConfigureAwait(false);

        async Task RenewAsync(CancellationTokenSource ending)
        {
            while (await requestStream.MoveNext(ending.Token).ConfigureAwait(false))
            {
                var id = requestStream.Current.ID;
                await RequireAsync(caller, new(id), Access.Write, ending.Token).ConfigureAwait(false);
                var header = store.Header(store.View.Revision);
                var seconds = await store.Raw.KeepAliveAsync(new LeaseId(id), ending.Token).ConfigureAwait(false);
                await responseStream
                    .WriteAsync(
                        new LeaseKeepAliveResponse
                        {
                            Header = header,
                            ID = id,
                            TTL = seconds,
                        },
                        ending.Token
                    )
                    .ConfigureAwait(false);
            }
        }
    }

    public override async Task<LeaseTimeToLiveResponse> LeaseTimeToLive(
        LeaseTimeToLiveRequest request,
        ServerCallContext context
    )
    {
        var caller = store.Enter(context);
        var lease = new LeaseId(request.ID);
        await RequireAsync(caller, lease, request.Keys ? Access.Read : Access.None, context.CancellationToken)
            .ConfigureAwait(false);
        long? left;
        try
        {
            (left, _) = await store.Raw.TimeToLiveAsync(lease, context.CancellationToken).ConfigureAwait(false);
        }
        catch (StoreException exception)
        {
            throw EtcdErrors.From(exception);
        }

        return await store
            .LongReads.RunAsync(
                () => request.Keys ? store.View.CountLeaseKeys(lease) : 0,
                context.GetHttpContext(),
                () => Describe(request, caller, left, context),
                context.CancellationToken
            )
            .ConfigureAwait(false);
    }

    /// <summary>Reads the present state, so that a call keeps no old one while it waits for its place.</summary>
    private LeaseTimeToLiveResponse Describe(
        LeaseTimeToLiveRequest request,
        Caller? caller,
        long? left,
        ServerCallContext context
    )
    {
        var (view, lease) = (store.View, new LeaseId(request.ID));
        EtcdStore.Require(view.CheckLeaseAccess(caller, lease, request.Keys ? Access.Read : Access.None));
        var granted = view.LeaseTtl(lease);
        var answer = new LeaseTimeToLiveResponse { Header = store.Header(view.Revision), ID = request.ID };
        if (left is null || granted is null)
        {
            answer.TTL = NoSuchLease;
            return answer;
        }

        answer.TTL = left.Value;
        answer.GrantedTTL = granted.Value;
        if (request.Keys)
        {
            // The list counts before it is made, because many calls may ask for it at once.
            GrpcCharges.Retain(context.GetHttpContext(), ListedBytes * view.CountLeaseKeys(lease));
            answer.Keys.AddRange(KeysOf(view, lease, store.Limits.AnswerBytesMax));
        }

        return answer;
    }

    /// <exception cref="RpcException">
    /// The names of the keys are too long in total, because the answer is made in one piece.
    /// </exception>
    internal static IEnumerable<ByteString> KeysOf(KeySpaceView view, LeaseId lease, long bytesMax)
    {
        var keys = view.LeaseKeys(lease);
        return keys.Sum(static key => (long)key.Length) > bytesMax
            ? throw EtcdErrors.LeaseKeysTooLarge(bytesMax)
            : keys.Select(UnsafeByteOperations.UnsafeWrap);
    }

    public override Task<LeaseLeasesResponse> LeaseLeases(LeaseLeasesRequest request, ServerCallContext context)
    {
        store.CheckLeader(context);
        return store
            .LongReads.RunAsync(
                () => store.View.LeaseCount,
                context.GetHttpContext(),
                () => ListLeases(context),
                context.CancellationToken
            )
            .AsTask();
    }

    private LeaseLeasesResponse ListLeases(ServerCallContext context)
    {
        var view = store.View;
        var answer = new LeaseLeasesResponse { Header = store.Header(view.Revision) };
        GrpcCharges.Retain(context.GetHttpContext(), ListedBytes * view.LeaseCount);
        answer.Leases.AddRange(view.Leases().Select(lease => new LeaseStatus { ID = lease.Value }));
        return answer;
    }

    /// <summary>
    /// Renewing a lease keeps its keys alive, and listing them reveals their names. So both need permissions on the
    /// keys.
    /// </summary>
    private async ValueTask RequireAsync(Caller? caller, LeaseId lease, Access access, CancellationToken cancellation)
    {
        await store
            .RequireAsync(view => view.CheckLeaseAccess(caller, lease, access), cancellation)
            .ConfigureAwait(false);
    }

    /// <summary>The id is positive, so that languages without unsigned numbers print the same number.</summary>
    private static LeaseId RandomId(Caller? caller)
    {
        Span<byte> bytes = stackalloc byte[sizeof(long)];
        while (true)
        {
            RandomNumberGenerator.Fill(bytes);
            var id = LeaseOwner.Make(BinaryPrimitives.ReadInt64LittleEndian(bytes), caller?.User);
            if (!id.IsNone)
            {
                return id;
            }
        }
    }
}
