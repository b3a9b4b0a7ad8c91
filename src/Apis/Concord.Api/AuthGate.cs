using Concord.AccessControl;
using Concord.Http;
using Concord.Http.Errors;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Store;

namespace Concord.Api;

/// <summary>
/// Checks every request on the client port: who sends it, and whether it may reach its service. The services check the
/// rights on single keys.
/// </summary>
public sealed class AuthGate(IStore store, NewMember newMember, CallerAuthenticator callers, OpenCalls calls)
{
    /// <summary>
    /// How long an administrative call waits for the newest state, because access control may have just been switched
    /// on. Without a majority the call continues after that. See <see cref="RootCheck"/>.
    /// </summary>
    private static readonly TimeSpan CatchUpMax = TimeSpan.FromSeconds(1);

    public Task InvokeAsync(HttpContext http, RequestDelegate next) =>
        newMember.IsBehind && Guards.NeedsPresentRights(http.Request.Path)
            ? JoinAsync(http, next)
            : PassAsync(http, next);

    /// <summary>A new member does not know the present users yet. See <see cref="NewMember"/>.</summary>
    private async Task JoinAsync(HttpContext http, RequestDelegate next)
    {
        try
        {
            await store.ReadAsync(http.RequestAborted).ConfigureAwait(false);
        }
        catch (StoreException)
        {
            if (newMember.IsBehind)
            {
                await AuthRefusalAnswer.WriteAsync(http, AuthRefusal.Unavailable).ConfigureAwait(false);
                return;
            }
        }

        // The store completes many calls on one thread, and the work of this call would delay the others.
        await Task.Yield();
        await PassAsync(http, next).ConfigureAwait(false);
    }

    private Task PassAsync(HttpContext http, RequestDelegate next)
    {
        var guard = Guards.Of(http.Request.Path);
        return store.View.Auth.IsEnabled ? CheckAsync(http, next, guard)
            : guard == Guard.Root ? CatchUpAsync(http, next)
            : RunAsync(http, next, null, guard);
    }

    /// <summary>
    /// Access control is off, as far as this member knows. Calls about keys are checked again when they are applied.
    /// Some administrative calls are checked only here, so this member reads the newest state first.
    /// </summary>
    private async Task CatchUpAsync(HttpContext http, RequestDelegate next)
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
                    await CheckAsync(http, next, Guard.Root).ConfigureAwait(false);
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
                    await AuthRefusalAnswer.WriteAsync(http, AuthRefusal.Unavailable).ConfigureAwait(false);
                    return;
                }
            }
        }

        await RunAsync(http, next, null, Guard.Root).ConfigureAwait(false);
    }

    private async Task CheckAsync(HttpContext http, RequestDelegate next, Guard guard)
    {
        Caller? caller = null;
        if (guard != Guard.Open)
        {
            (caller, var refusal) = await callers.IdentifyAsync(http).ConfigureAwait(false);
            refusal = caller is null
                ? refusal
                : await EvaluateAsync(caller, guard, http.RequestAborted).ConfigureAwait(false);
            if (refusal != AuthRefusal.None)
            {
                await AuthRefusalAnswer.WriteAsync(http, refusal).ConfigureAwait(false);
                return;
            }

            http.Features.Set(new CallerFeature(caller!));
        }

        await RunAsync(http, next, caller, guard).ConfigureAwait(false);
    }

    /// <summary>Runs a call, and ends it when its caller loses the right to it.</summary>
    private Task RunAsync(HttpContext http, RequestDelegate next, Caller? caller, Guard guard) =>
        guard == Guard.Open || Guards.LooksAfterItself(http.Request.Path)
            ? next(http)
            : RunGuardedAsync(http, next, caller, guard);

    private async Task RunGuardedAsync(HttpContext http, RequestDelegate next, Caller? caller, Guard guard)
    {
        AuthRefusal refusal;
        using (var call = calls.Add(http, caller, guard))
        {
            try
            {
                await next(http).ConfigureAwait(false);
            }
            catch (Exception) when (call.Refusal != AuthRefusal.None)
            {
                // The service has learned that the client is gone, and it reports that in its own way.
            }

            refusal = call.Refusal;
        }

        if (refusal != AuthRefusal.None)
        {
            await AuthRefusalAnswer.EndAsync(http, refusal).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// This member may not have received a new right yet. So a call is refused only after a read of the newest state.
    /// </summary>
    private async ValueTask<AuthRefusal> EvaluateAsync(Caller caller, Guard guard, CancellationToken cancellation)
    {
        if (Evaluate(store.View.Auth, caller, guard) == AuthRefusal.None)
        {
            return AuthRefusal.None;
        }

        try
        {
            return Evaluate((await store.ReadAsync(cancellation).ConfigureAwait(false)).Auth, caller, guard);
        }
        catch (StoreException)
        {
            return AuthRefusal.Unavailable;
        }
    }

    public static AuthRefusal Evaluate(AuthState state, Caller? caller, Guard guard)
    {
        var error = state.Identify(caller, out var rights);
        return error != StoreError.None ? AuthRefusals.Of(error)
            : guard == Guard.Root && !rights!.IsRoot ? AuthRefusal.PermissionDenied
            : AuthRefusal.None;
    }
}
