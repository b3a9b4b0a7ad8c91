using Concord.Http;
using Concord.Protocol.V1;
using Concord.Registry;
using Concord.Registry.Model;
using Concord.Registry.Planning;

namespace Concord.Api.Native.Registry;

/// <summary>
/// The registry with the permissions of a request's caller. The APIs have no other access to it, so they cannot skip
/// the check.
/// </summary>
internal sealed class RegistryAccess(RegistryStore store, RegistryRoom room, TimeProvider time)
{
    public RegistryStore Store(HttpContext http) => store.For(http.Context());

    /// <exception cref="RegistryException">The agent name is invalid.</exception>
    public RegistryWriter Writer(HttpContext http) => new(Store(http), time) { Node = NodeOf(http), Room = room };

    /// <summary>The agent that calls.</summary>
    /// <exception cref="RegistryException">The caller is not an agent, or its name is invalid.</exception>
    public static string Node(HttpContext http) => NodeOf(http) ?? throw RegistryWriter.NoNode();

    public RegistryReader Reader(HttpContext http) => new(Store(http));

    private static string? NodeOf(HttpContext http) =>
        http.Request.Headers[ConcordHeaders.Node].ToString() is { Length: > 0 } name
            ? RegistryNames.Word(name, ConcordHeaders.Node)
            : null;
}
