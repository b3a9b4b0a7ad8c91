using Concord.Api.Native.Rpc;

namespace Concord.Api.Native.FeatureFlags;

/// <summary>Registers feature flags. Needs the configuration centre.</summary>
public static class FlagsSlice
{
    public static IServiceCollection AddFlags(this IServiceCollection services)
    {
        services.AddNative<FlagsService>();
        return services.AddJson(OfrepJson.Default);
    }

    public static void MapFlags(this LazyRoutes routes) => routes.AddService<FlagsService>("Flags");
}
