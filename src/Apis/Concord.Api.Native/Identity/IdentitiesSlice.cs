using Concord.Api.Native.Rpc;

namespace Concord.Api.Native.Identity;

/// <summary>Adds the API for tokens, trust rules and rights. Needs access control and configurations.</summary>
public static class IdentitiesSlice
{
    public static IServiceCollection AddIdentities(this IServiceCollection services)
    {
        services
            .AddGrpc()
            .AddServiceOptions<IdentitiesService>(static grpc => grpc.Interceptors.Add<NativeInterceptor>());
        return services.AddSingleton<IdentitiesService>();
    }

    public static void MapIdentities(this LazyRoutes routes)
    {
        // A call that removes its own caller must still report its success.
        var user = EndpointPolicy.User with { HandlesRevocation = true };
        var root = EndpointPolicy.Root with { HandlesRevocation = true };
        routes.AddGrpc<IdentitiesService>("concord.v1.Identities", method => method switch
            {
                "WhoAmI" or "ListRights" => user with { IsReadOnly = true },
                "ChangeOwnPassword" or "GrantRight" or "RevokeRight" => user,
                "ListTokens" or "ListTrustRules" => root with { IsReadOnly = true },
                "CreateToken" or "RevokeToken" or "AddTrustRule" or "DeleteTrustRule" => root,
                _ => null,
            });
    }
}
