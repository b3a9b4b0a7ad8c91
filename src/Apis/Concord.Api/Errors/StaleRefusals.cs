using Concord.Kernel;
using Concord.Store;

namespace Concord.Api.Errors;

/// <summary>
/// Only the newest state can tell that something is missing or forbidden. Clients believe such a refusal and ask no
/// other member. So a member that may be behind answers <c>no_leader</c> instead, in every protocol.
/// </summary>
public static class StaleRefusals
{
    private const string Remedy =
        "Use another member. If the error stays, check that a majority of the members is running.";

    /// <summary>The error that the client gets for the error of a handler.</summary>
    public static RequestError For(this RequestError error, HttpContext http) =>
        error.For(http.Features.Get<RequestContext>(), http.RequestServices.GetRequiredService<IStore>());

    /// <inheritdoc cref="For(RequestError, HttpContext)"/>
    public static RequestError For(this RequestError error, RequestContext? request, IStore store)
    {
        if (request is { HasWritten: true })
        {
            // "no_leader" promises that nothing was written, so the client would repeat the write.
            return error.Word == ApiError.NoLeader ? ApiError.Of(StoreFailures.NoLeaderInTime()) : error;
        }

        // A page says itself that its server has no leader.
        var isUncertain =
            error.Kind is ErrorKind.NotFound or ErrorKind.PermissionDenied
            && request is { IsForPage: false }
            && (request.IsBehind || !store.Status.HasLeader);
        if (!isUncertain)
        {
            return error;
        }

        var message = $"This member has no leader, so this answer may be out of date: {error.Message}";
        return new ApiError(ErrorKind.Unavailable, ApiError.NoLeader, message, Remedy) { Field = error.Field };
    }
}
