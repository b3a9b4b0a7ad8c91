using Concord.Api.Errors;
using Concord.Http;
using Concord.Mvcc;
using Concord.Store;
using Grpc.Core;

namespace Concord.Api;

/// <summary>
/// Without a leader, the <see cref="AuthGate"/> decides by old permissions, so that operators can still save the data
/// of a member. That is not enough for a call that gets newer data or acts on other servers. If no command of the store
/// checks the caller of such a call, its service uses this class.
/// </summary>
public static class RootCheck
{
    /// <summary>Requires the role root in the newest state.</summary>
    /// <exception cref="RpcException">The caller does not have it.</exception>
    /// <exception cref="StoreException">This member cannot get the newest state now.</exception>
    public static async Task RequireRootAsync(this IStore store, ServerCallContext context)
    {
        var view = await store.ReadAsync(context.CancellationToken).ConfigureAwait(false);

        // The store completes many calls on one thread, and the work of this call would delay the others.
        await Task.Yield();
        view.RequireRoot(context);
    }

    /// <exception cref="RpcException">The caller does not have the role root in this state.</exception>
    public static void RequireRoot(this KeySpaceView view, ServerCallContext context)
    {
        var refusal = AuthGate.Evaluate(view.Auth, context.GetHttpContext().Caller(), AccessLevel.Root);
        if (refusal != AuthRefusal.None)
        {
            throw EtcdErrors.From(refusal);
        }
    }
}
