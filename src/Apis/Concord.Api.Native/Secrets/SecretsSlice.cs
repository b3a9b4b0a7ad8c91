using Concord.Api.Native.Rpc;
using Concord.Configuration.Secrets;

namespace Concord.Api.Native.Secrets;

/// <summary>Registers the administration of secrets. Needs the configuration centre.</summary>
public static class SecretsSlice
{
    public static IServiceCollection AddSecrets(this IServiceCollection services)
    {
        services.AddSingleton<SecretsKeeper>();
        services.AddHostedService(static all => all.GetRequiredService<SecretsKeeper>());
        services.AddSingleton<SecretsAdministration>();
        services.AddSingleton<SecretWarnings>();
        services.AddNative<SecretKeysService>();
        return services.AddJson(SecretsRestJson.Default);
    }

    public static void MapSecrets(this LazyRoutes routes) => routes.AddService<SecretKeysService>("SecretKeys");
}
