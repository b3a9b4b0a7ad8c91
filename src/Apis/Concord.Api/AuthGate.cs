using Concord.AccessControl;
using Concord.Api.Errors;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Store;

namespace Concord.Api;

/// <summary>Serves a request that has passed the gate. The caller is null if it was not identified.</summary>
public delegate Task CallerDelegate(HttpContext http, Caller? caller);

/// <summary>
/// Identifies the caller of each request, and checks the access level of the <see cref="EndpointPolicy"/>. The features
/// check the permissions on the data.
/// </summary>
public sealed class AuthGate(IStore store, NewMember newMember, CallerAuthenticator callers, OpenCalls calls)
{
    /// <summary>
    /// How long an administrative call waits for the newest state, because access control may have just been switched
    /// on. Without a majority the call continues after that. See <see cref="RootCheck"/>.
    /// </summary>
    private static readonly TimeSpan CatchUpMax = TimeSpan.FromSeconds(1);

    public Task InvokeAsync(HttpContext http, CallerDelegate next) =>
        newMember.IsBehind && !http.Policy().IsServedWhileJoining ? JoinAsync(http, next) : PassAsync(http, next);

    /// <summary>A new member does not know the present users yet. See <see cref="NewMember"/>.</summary>
    private async Task JoinAsync(HttpContext http, CallerDelegate next)
    {
        try
        {
            await store.ReadAsync(http.RequestAborted).ConfigureAwait(false);
        }
        catch (StoreException)
        {
            if (newMember.IsBehind)
            {
                await RefuseAsync(http, AuthRefusal.Unavailable).ConfigureAwait(false);
                return;
            }
        }

        // The store completes many calls on one thread, and the work of this call would delay the others.
        await Task.Yield();
        await PassAsync(http, next).ConfigureAwait(false);
    }

    private Task PassAsync(HttpContext http, CallerDelegate next)
    {
        var access = http.Policy().Access;
        return store.View.Auth.IsEnabled ? CheckAsync(http, next, access)
            : access == AccessLevel.Root ? CatchUpAsync(http, next)
            : RunAsync(http, next, null, access);
    }

    /// <summary>
    /// Access control is off, as far as this member knows. Calls about keys are checked again when they are applied.
    /// Some administrative calls are checked only here, so this member reads the newest state first.
    /// </summary>
    private async Task CatchUpAsync(HttpContext http, CallerDelegate next)
    {
        // A founder that starts late knows nothing about the users, but it can already change the keys of gossip.
        var status = store.Status;
        var isNew = status.AppliedIndex == 0;
        if (isNew || status.HasLeader)
        {
            using var timeLimit = CancellationTokenSource.CreateLinkedTokenSource(http.RequestAborted);
            timeLimit.CancelAfter(isNew ? Timeout.InfiniteTimeSpan : CatchUpMax);
            try
            {
                if ((await store.ReadAsync(timeLimit.Token).ConfigureAwait(false)).Auth.IsEnabled)
                {
                    await CheckAsync(http, next, AccessLevel.Root).ConfigureAwait(false);
                    return;
                }
            }
            catch (Exception error)
                when (error is StoreException or OperationCanceledException
                    && !http.RequestAborted.IsCancellationRequested
                )
            {
                // There is no majority. See CatchUpMax.
                if (isNew)
                {
                    await RefuseAsync(http, AuthRefusal.Unavailable).ConfigureAwait(false);
                    return;
                }
            }
        }

        await RunAsync(http, next, null, AccessLevel.Root).ConfigureAwait(false);
    }

    private async Task CheckAsync(HttpContext http, CallerDelegate next, AccessLevel access)
    {
        Caller? caller = null;
        if (access != AccessLevel.Open)
        {
            (caller, var refusal) = await callers.IdentifyAsync(http).ConfigureAwait(false);
            refusal = caller is null
                ? refusal
                : await EvaluateAsync(caller, access, http.RequestAborted).ConfigureAwait(false);
            if (refusal != AuthRefusal.None)
            {
                await RefuseAsync(http, refusal).ConfigureAwait(false);
                return;
            }
        }

        await RunAsync(http, next, caller, access).ConfigureAwait(false);
    }

    /// <summary>Runs a call, and ends it when its caller loses the right to it.</summary>
    private Task RunAsync(HttpContext http, CallerDelegate next, Caller? caller, AccessLevel access)
    {
        // A caller may have given up while its request was queued. The abort rules out an empty "200 OK".
        if (http.RequestAborted.IsCancellationRequested)
        {
            http.Abort();
            return Task.CompletedTask;
        }

        return access == AccessLevel.Open || http.Policy().HandlesRevocation
            ? next(http, caller)
            : RunRevocableAsync(http, next, caller, access);
    }

    private async Task RunRevocableAsync(HttpContext http, CallerDelegate next, Caller? caller, AccessLevel access)
    {
        AuthRefusal refusal;
        using (var call = calls.Add(http, caller, access))
        {
            try
            {
                await next(http, caller).ConfigureAwait(false);
            }
            catch (Exception) when (call.Refusal != AuthRefusal.None)
            {
                // The service has learned that the client is gone, and it reports that in its own way.
            }

            refusal = call.Refusal;
        }

        if (refusal != AuthRefusal.None)
        {
            await http.Policy().Errors.RevokeAsync(http, ApiError.Of(refusal)).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// This member may not have received a new right yet. So a call is refused only after a read of the newest state.
    /// </summary>
    private async ValueTask<AuthRefusal> EvaluateAsync(
        Caller caller,
        AccessLevel access,
        CancellationToken cancellation
    )
    {
        if (Evaluate(store.View.Auth, caller, access) == AuthRefusal.None)
        {
            return AuthRefusal.None;
        }

        try
        {
            return Evaluate((await store.ReadAsync(cancellation).ConfigureAwait(false)).Auth, caller, access);
        }
        catch (StoreException)
        {
            return AuthRefusal.Unavailable;
        }
    }

    private static Task RefuseAsync(HttpContext http, AuthRefusal refusal) =>
        http.Policy().Errors.RefuseAsync(http, ApiError.Of(refusal));

    public static AuthRefusal Evaluate(AuthState state, Caller? caller, AccessLevel access)
    {
        var error = state.Identify(caller, out var rights);
        return error != StoreError.None ? AuthRefusals.Of(error)
            : access == AccessLevel.Root && !rights!.IsRoot ? AuthRefusal.PermissionDenied
            : AuthRefusal.None;
    }
}
