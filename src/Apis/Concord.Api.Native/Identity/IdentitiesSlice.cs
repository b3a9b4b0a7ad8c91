using Concord.Api.Native.Rpc;

namespace Concord.Api.Native.Identity;

/// <summary>Adds the API for tokens, trust rules and rights. Needs access control and configurations.</summary>
public static class IdentitiesSlice
{
    public static IServiceCollection AddIdentities(this IServiceCollection services) =>
        services.AddNative<IdentitiesService>();

    public static void MapIdentities(this LazyRoutes routes) => routes.AddService<IdentitiesService>("Identities");
}
