using Concord.Protocol.V1;
using Concord.Server.Auth;
using Concord.Server.Calls;
using Concord.Server.Http.InProcess;
using Concord.Server.Registry.Planning;

namespace Concord.Server.Registry;

/// <summary>
/// The registry with the permissions of a request's caller. The APIs have no other access to it, so they cannot skip
/// the check.
/// </summary>
internal sealed class RegistryAccess(RegistryStore store, RegistryRoom room, TimeProvider time)
{
    public RegistryStore Store(HttpContext http) =>
        store.For(http.Caller(), http.Features.Get<CallReservation>(), ForwardedClient.IsForPage(http));

    /// <exception cref="Model.RegistryException">The agent name is invalid.</exception>
    public RegistryWriter Writer(HttpContext http) => new(Store(http), time) { Node = NodeOf(http), Room = room };

    /// <summary>The agent that calls.</summary>
    /// <exception cref="Model.RegistryException">The caller is not an agent, or its name is invalid.</exception>
    public static string Node(HttpContext http) => NodeOf(http) ?? throw RegistryWriter.NoNode();

    public RegistryReader Reader(HttpContext http) => new(Store(http));

    private static string? NodeOf(HttpContext http) =>
        http.Request.Headers[ConcordHeaders.Node].ToString() is { Length: > 0 } name
            ? Model.RegistryNames.Word(name, ConcordHeaders.Node)
            : null;
}
