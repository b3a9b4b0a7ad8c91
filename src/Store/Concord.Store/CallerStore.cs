using Concord.Mvcc;
using Concord.Mvcc.Auth;

namespace Concord.Store;

/// <summary>
/// The store with the permissions of one caller. Each feature derives a class from it, with its own reads and writes.
/// </summary>
/// <param name="caller">The user whose permissions are checked. Null while access control is off.</param>
/// <param name="isServer">True if the server itself makes the call. It may do everything.</param>
public abstract class CallerStore(IStore store, Caller? caller, bool isServer)
{
    /// <summary>The request that uses the store. Null for the server's own work.</summary>
    public RequestContext? Context { get; protected init; }

    /// <summary>The user. Null while access control is off.</summary>
    protected Caller? Caller => caller;

    protected bool IsServer => isServer;

    /// <summary>
    /// True if a person waits for a web page. Without a leader, the page then shows at once what this server has.
    /// </summary>
    protected bool IsForPage { get; init; }

    protected IStore Store => store;

    /// <summary>The newest applied view. It does not wait.</summary>
    public KeySpaceView View() => store.View;

    public bool Has(Feature feature) => store.Has(feature);

    /// <inheritdoc cref="NewFeatures.Require"/>
    public void Require(Feature feature) => store.Require(feature);

    /// <inheritdoc cref="Auditing.RecordAsync"/>
    public Task RecordAsync(AuditEvent audit, CancellationToken cancellation) =>
        store.RecordAsync(audit.By(Context), cancellation);

    /// <summary>For background work that follows the store.</summary>
    /// <param name="failed">Gets each failure, for the log.</param>
    public StoreFollower Follower(TimeProvider time, Action<Exception> failed) => new(store, time, failed);

    /// <summary>Completes when users or permissions change.</summary>
    public Task AuthChange() => store.AuthChange;

    /// <summary>Returns a view with every write that was acknowledged before the call.</summary>
    public ValueTask<KeySpaceView> Read(CancellationToken cancellation) => store.ReadAsync(cancellation);

    /// <summary>
    /// The author of a change. For a known user it contains the user's name, whatever author the request gives.
    /// </summary>
    public string AuthorOf(string given) =>
        caller?.User is not { } user ? given
        : given.Length == 0 || given == user ? user
        : $"{given} (as {user})";

    /// <summary>Looks up the permissions of the caller in a state. Null means that everything is allowed.</summary>
    protected StoreError Identify(KeySpaceView view, out AccessRights? rights)
    {
        rights = null;
        return isServer || !view.Auth.IsEnabled ? StoreError.None : view.Auth.Identify(caller, out rights);
    }

    /// <summary>Like <see cref="Read"/>, but the caller's code may run for a long time afterwards.</summary>
    protected async ValueTask<KeySpaceView> ReadForWorkAsync(CancellationToken cancellation)
    {
        await CatchUpAsync(cancellation).ConfigureAwait(false);
        return await AdmitAsync().ConfigureAwait(false);
    }

    /// <summary>
    /// The call gets its view only after the wait. An earlier one would keep all values that the store drops meanwhile,
    /// and a write from it might conflict.
    /// </summary>
    private async ValueTask<KeySpaceView> AdmitAsync()
    {
        if (Context is { } request)
        {
            await request.AdmitAsync().ConfigureAwait(false);
        }

        return View();
    }

    /// <summary>Waits until this member has every write that was acknowledged before the call.</summary>
    protected async ValueTask CatchUpAsync(CancellationToken cancellation)
    {
        var read = IsForPage ? store.ReadForPageAsync(cancellation) : store.ReadAsync(cancellation);
        var waits = !read.IsCompleted;
        await read.ConfigureAwait(false);
        if (waits)
        {
            // The store completes many calls on one thread. Planning and resolving would delay the other ones.
            await Task.Yield();
        }
    }

    /// <summary>As <see cref="CatchUpAsync"/>. False if no leader answers.</summary>
    public async ValueTask<bool> TryCatchUpAsync(CancellationToken cancellation)
    {
        try
        {
            await CatchUpAsync(cancellation).ConfigureAwait(false);
            Context?.IsBehind = false;
            return !IsForPage || store.Status.HasLeader;
        }
        catch (StoreException e) when (e.Failure is StoreFailure.NoLeader or StoreFailure.TimedOut)
        {
            Context?.IsBehind = true;
            return false;
        }
    }

    /// <summary>
    /// Returns the newest state if possible, and otherwise the state of this server. It is for data that services need
    /// to start and to find each other while there is no leader. Data that is some seconds old is then better than
    /// none.
    /// </summary>
    protected async ValueTask<(KeySpaceView View, bool IsNewest)> ReadIfPossibleAsync(CancellationToken cancellation)
    {
        var isNewest = await TryCatchUpAsync(cancellation).ConfigureAwait(false);
        return (await AdmitAsync().ConfigureAwait(false), isNewest);
    }

    /// <param name="required">The permissions that the caller needs. They are checked again when the write is
    /// applied.</param>
    protected Caller? Requiring(IReadOnlyList<RequiredRight> required) =>
        caller is { } known ? known with { Required = required } : null;
}
