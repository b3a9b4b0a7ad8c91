using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Serialization;

namespace Concord.Api.Native.Rpc;

internal static class NativeServices
{
    public static IServiceCollection AddNative<
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] T
    >(this IServiceCollection services)
        where T : class =>
        services
            .AddSingleton<T>()
            .AddGrpc()
            .AddServiceOptions<T>(static grpc => grpc.Interceptors.Add<NativeInterceptor>())
            .Services;

    public static IServiceCollection AddJson(this IServiceCollection services, JsonSerializerContext bodies) =>
        services.ConfigureHttpJsonOptions(json => json.SerializerOptions.TypeInfoResolverChain.Insert(0, bodies));
}
