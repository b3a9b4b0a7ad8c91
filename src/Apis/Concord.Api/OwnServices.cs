using Concord.Admission;
using Concord.Protocol.V1;

namespace Concord.Api;

/// <summary>Maps the services of Concord's own API with the policies that <see cref="MethodTable"/> declares.</summary>
public static class OwnServices
{
    /// <param name="name">Without the package. Reading it from the generated code would be slow.</param>
    /// <param name="map">For a service that is mapped in its own way.</param>
    public static void AddService<TService>(
        this LazyRoutes routes,
        string name,
        Func<IEndpointRouteBuilder, IEndpointConventionBuilder>? map = null
    )
        where TService : class
    {
        routes.Implementations.Add(name, typeof(TService));

        // Any user learns that a newer method is not implemented. One that the table lacks needs root.
        routes.AddGrpc(
            [MethodTable.Package + name],
            map ?? (static endpoints => endpoints.MapGrpcService<TService>()),
            method => PolicyOf($"{name}/{method}"),
            unknown: EndpointPolicy.User
        );
    }

    /// <param name="method">As <c>Service/Method</c>.</param>
    public static EndpointPolicy? PolicyOf(string method) =>
        MethodTable.All.TryGetValue(method, out var traits)
            ? new(
                traits.HasFlag(MethodTraits.Root) ? AccessLevel.Root
                : traits.HasFlag(MethodTraits.Open) ? AccessLevel.Open
                : AccessLevel.User
            )
            {
                Work =
                    traits.HasFlag(MethodTraits.ConfigRead) ? WorkClass.ConfigRead
                    : traits.HasFlag(MethodTraits.ConfigEdit) ? WorkClass.ConfigEdit
                    : traits.HasFlag(MethodTraits.Searches) ? WorkClass.ConfigSearch
                    : traits.HasFlag(MethodTraits.Scans) ? WorkClass.LongRange
                    : null,
                IsReadOnly = traits.HasFlag(MethodTraits.Read),
                IsSubscription = traits.HasFlag(MethodTraits.Subscription),
                IsServedWhileJoining = traits.HasFlag(MethodTraits.WhileJoining),
                HandlesRevocation = traits.HasFlag(MethodTraits.HandlesRevocation),
                OutlivesJwt = traits.HasFlag(MethodTraits.OutlivesJwt),
            }
            : null;
}
