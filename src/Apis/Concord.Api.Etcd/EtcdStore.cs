using Concord.Admission;
using Concord.Api.Errors;
using Concord.Http;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Protocol.Etcd;
using Concord.Store;
using Grpc.Core;
using Microsoft.AspNetCore.Connections.Features;

namespace Concord.Api.Etcd;

/// <summary>The store for the services of etcd's API, with etcd's headers and errors.</summary>
public sealed class EtcdStore(
    AdmissionControl admission,
    IStore store,
    EtcdLimits limits,
    PutCheck? checkPut = null,
    LeaderMonitor? leader = null
)
{
    /// <summary>The indexes into <see cref="_reads"/>.</summary>
    private const int Ranges = 0,
        Transactions = 1;

    private readonly StripedCounters _reads = new(2);
    private volatile ResponseHeader? _sharedHeader;

    /// <summary>The store itself. Its errors are not converted to those of etcd.</summary>
    public IStore Raw => store;

    /// <inheritdoc cref="IStore.View"/>
    public KeySpaceView View => store.View;

    public EtcdLimits Limits { get; } = limits;

    public LongReads LongReads { get; } = new(admission);

    public ListingWrites ListingWrites { get; } = new(admission);

    /// <summary>The ranges that were read from views, including those of read-only transactions.</summary>
    public long RangesRead => _reads[Ranges];

    /// <summary>The read-only transactions that were answered from views.</summary>
    public long TransactionsRead => _reads[Transactions];

    /// <param name="revision">0 if the call does not concern the key space.</param>
    public ResponseHeader Header(long revision)
    {
        var status = store.Status;
        return new ResponseHeader
        {
            ClusterId = status.ClusterId,
            MemberId = status.MemberId,
            RaftTerm = (ulong)status.Term,
            Revision = revision,
        };
    }

    /// <summary>A header that thousands of answers about one change may use. The caller must not change it.</summary>
    public ResponseHeader SharedHeader(long revision) =>
        _sharedHeader is { } last && last.Revision == revision && last.RaftTerm == (ulong)store.Status.Term
            ? last
            : _sharedHeader = Header(revision);

    /// <summary>Refuses a call that requires a leader if there has been none for longer than an election.</summary>
    public void CheckLeader(ServerCallContext context) => CheckLeader(context.GetHttpContext());

    private void CheckLeader(HttpContext http)
    {
        // Reading the headers costs more than reading the leader, and there is almost always a leader.
        if (store.LeaderId == 0 && leader?.IsOutage != false && RequiresLeader(http))
        {
            throw SendAway(http);
        }
    }

    /// <summary>
    /// Returns the error "no leader" and drains the connection (GOAWAY). Behind a load balancer, the client would
    /// otherwise retry at this member for ever.
    /// </summary>
    public static RpcException SendAway(HttpContext http)
    {
        // All clients of the JSON gateway share its connection, which has no socket.
        if (http.Features.Get<IConnectionSocketFeature>() is not null)
        {
            http.Connection.RequestClose();
        }

        return EtcdErrors.NoLeader();
    }

    /// <summary>
    /// As <see cref="CheckLeader(ServerCallContext)"/>. Returns the caller, or null if access control is off.
    /// </summary>
    public Caller? Enter(ServerCallContext context) => Enter(context.GetHttpContext());

    public Caller? Enter(HttpContext? http)
    {
        if (http is null)
        {
            return null;
        }

        CheckLeader(http);
        return store.View.Auth.IsEnabled ? http.Caller() : null;
    }

    /// <exception cref="RpcException">The store refused the range.</exception>
    public RangeResult Range(KeySpaceView view, RangeOperation operation)
    {
        _reads.Add(Ranges);
        return WithHistory(view, operation, static (view, operation) =>
        {
            var error = view.Range(operation, out var result);
            return error == StoreError.None ? result! : throw EtcdErrors.From(error);
        });
    }

    /// <summary>Runs a transaction that only reads.</summary>
    /// <exception cref="RpcException">The store refused it.</exception>
    public CommandResult Read(KeySpaceView view, TransactionOperation transaction)
    {
        var result = WithHistory(view, transaction, static (view, transaction) => view.Read(transaction));
        _reads.Add(Transactions);
        _reads.Add(Ranges, (result.Result as TransactionResult)?.Results.Count ?? 0);
        return result.IsOk ? result : throw EtcdErrors.From(result.Error);
    }

    /// <summary>Runs a read that may need spilled versions.</summary>
    /// <exception cref="RpcException">They are unreadable. The code tells the client to try again.</exception>
    public static T WithHistory<TRequest, T>(KeySpaceView view, TRequest request, Func<KeySpaceView, TRequest, T> read)
    {
        try
        {
            return read(view, request);
        }
        catch (StoreException exception)
        {
            throw EtcdErrors.From(exception);
        }
    }

    /// <summary>Throws if the caller lacks a permission in the state that answers the call.</summary>
    public static void Require(StoreError access)
    {
        if (access != StoreError.None)
        {
            throw EtcdErrors.From(access);
        }
    }

    /// <summary>
    /// Throws if the caller lacks a permission now. This member may not have received a new permission yet. So before
    /// it refuses a call, it reads a state with everything that was acknowledged before.
    /// </summary>
    public async ValueTask RequireAsync(Func<KeySpaceView, StoreError> access, CancellationToken cancellation)
    {
        if (access(store.View) != StoreError.None)
        {
            Require(access(await ReadAsync(serializable: false, cancellation).ConfigureAwait(false)));

            // The caller may have long work, and this thread also completes the calls of others.
            await Task.Yield();
        }
    }

    public static bool RequiresLeader(ServerCallContext context) => RequiresLeader(context.GetHttpContext());

    private static bool RequiresLeader(HttpContext http) =>
        http.Request.Headers.TryGetValue(EtcdHeaders.RequireLeader, out var value) && value == "true";

    public async ValueTask<KeySpaceView> ReadAsync(bool serializable, CancellationToken cancellation)
    {
        if (serializable)
        {
            return store.View;
        }

        try
        {
            return await store.ReadAsync(cancellation).ConfigureAwait(false);
        }
        catch (StoreException exception)
        {
            throw EtcdErrors.From(exception);
        }
    }

    /// <summary>Sends a command through the log, and returns the result if it succeeded.</summary>
    /// <remarks>
    /// The permissions are checked when the command is applied. They are also checked here, so that refused commands do
    /// not fill the log. If this member's data may be old, it asks the leader first.
    /// </remarks>
    public ValueTask<CommandResult> ProposeAsync(Command command, CancellationToken cancellation) =>
        ProposeAsync(command, isBrief: false, cancellation);

    /// <inheritdoc cref="ProposeAsync(Command, CancellationToken)"/>
    /// <param name="isBrief">The caller only writes a short answer afterwards, so any thread may continue it.</param>
    public async ValueTask<CommandResult> ProposeAsync(Command command, bool isBrief, CancellationToken cancellation)
    {
        try
        {
            return Succeeded(await BeginProposal(command, isBrief, cancellation).ConfigureAwait(false));
        }
        catch (StoreException exception)
        {
            throw EtcdErrors.From(exception);
        }
    }

    /// <summary>
    /// The first part of a proposal, for a caller that waits for the store itself. That caller must convert each
    /// <see cref="StoreException"/> and call <see cref="Succeeded"/>.
    /// </summary>
    public ValueTask<CommandResult> BeginProposal(Command command, bool isBrief, CancellationToken cancellation) =>
        store.View.CheckAccess(command) != StoreError.None
            ? CheckAndSubmitAsync(command, isBrief, cancellation)
            : Submit(command, isBrief, cancellation);

    /// <exception cref="RpcException">The key space has refused the command.</exception>
    public static CommandResult Succeeded(CommandResult result) =>
        result.IsOk ? result : throw EtcdErrors.From(result.Error);

    public async ValueTask<(TransactionResult Result, long Revision)> WriteAsync(
        Caller? caller,
        TransactionOperation transaction,
        CancellationToken cancellation,
        HttpContext? http = null
    )
    {
        var result = await ProposeAsync(RawWrites.Command(transaction, caller, http), cancellation)
            .ConfigureAwait(false);
        return ((TransactionResult)result.Result!, result.Revision);
    }

    private async ValueTask<CommandResult> CheckAndSubmitAsync(
        Command command,
        bool isBrief,
        CancellationToken cancellation
    )
    {
        var view = await ReadAsync(serializable: false, cancellation).ConfigureAwait(false);
        Require(view.CheckAccess(command));

        return await Submit(command, isBrief, cancellation).ConfigureAwait(false);
    }

    private ValueTask<CommandResult> Submit(Command command, bool isBrief, CancellationToken cancellation)
    {
        if (command is WriteCommand write)
        {
            CheckPuts(write.Operation);
        }

        return KeptValues.AreIn(command) ? ProposeQueuedAsync(WorkClass.KeptValueWrite, command, cancellation)
            : command is AuthCommand ? ProposeQueuedAsync(WorkClass.AuthChange, command, cancellation)
            : store.ProposeAsync(command, isBrief, cancellation);
    }

    private async ValueTask<CommandResult> ProposeQueuedAsync(
        WorkClass work,
        Command command,
        CancellationToken cancellation
    )
    {
        var user = command.Caller?.User ?? "";
        using var permit = await admission.Scheduler(work).AcquireAsync(user, cancellation).ConfigureAwait(false);

        // A cancelled command is still applied, so it keeps its permit.
        return await store.ProposeAsync(command, CancellationToken.None).ConfigureAwait(false);
    }

    private void CheckPuts(Operation operation)
    {
        if (operation is PutOperation put)
        {
            checkPut?.Invoke(put);
        }
        else if (operation is TransactionOperation transaction)
        {
            CheckPuts(transaction.Success);
            CheckPuts(transaction.Failure);
        }
    }

    private void CheckPuts(IReadOnlyList<Operation> branch)
    {
        for (var i = 0; i < branch.Count; i++)
        {
            CheckPuts(branch[i]);
        }
    }
}
