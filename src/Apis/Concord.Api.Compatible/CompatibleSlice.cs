using Concord.Admission;
using Concord.Api.Compatible.Apollo;
using Concord.Api.Compatible.Consul;
using Concord.Api.Compatible.Dns;
using Concord.Api.Compatible.Eureka;
using Concord.Api.Compatible.Nacos;
using Concord.Api.Compatible.Spring;
using Concord.Http.Grpc;
using Concord.Settings;

namespace Concord.Api.Compatible;

/// <summary>The HTTP or gRPC API of another system, on a listener of its own.</summary>
internal interface IAdapter
{
    void Map(LazyRoutes routes);
}

/// <summary>Registers the APIs for clients of other systems. docs/design/0055-compatible-apis.md.</summary>
public static class CompatibleSlice
{
    public static void AddCompatibleApis(this IServiceCollection services, ServerOptions options)
    {
        services.AddSingleton(options.Compatible);
        if (services.AddAdapter<ConsulApi>("consul", options, ConsulApi.Policy))
        {
            ConsulApi.AddServices(services);
            services.AddHostedService(static all => all.GetRequiredService<NamedViews>());
        }

        if (services.AddAdapter<EurekaApi>("eureka", options, EurekaApi.Policy))
        {
            services.AddSingleton<EurekaFleet>().AddSingleton<EurekaLists>().AddSingleton<EurekaWrites>();
            services.AddHostedService(static all => all.GetRequiredService<EurekaFleet>());
        }

        if (options.Compatible.DnsUrls.Count > 0)
        {
            DnsPort.AddServices(services, options.Compatible.DnsUrls);
        }

        services.AddSingleton<AdapterRegistry>();

        services.AddSingleton<NamedViews>().AddSingleton<LongPolls>();
        services.AddSingleton(static all => new SharedAnswers(
            all.GetRequiredService<AdmissionControl>().Budget(MemoryPool.SharedAnswers)
        ));
        services.AddAdapter<SpringApi>("spring", options, SpringApi.Policy);
        if (services.AddAdapter<NacosApi>("nacos", options, NacosApi.Policy))
        {
            services.AddSingleton<NacosCalls>().AddSingleton<NacosStreams>();
            services.AddSingleton<NacosBypass>().AddSingleton<BypassCounts>();
            services.AddSingleton(static all => new AnonymousStreams(
                all.GetRequiredService<AdmissionControl>().Budget(MemoryPool.AnonymousStreams)
            ));
            services.AddSingleton<NacosConfigs>().AddSingleton<NacosNaming>().AddSingleton<NacosSpaces>();
            services.AddSingleton<NacosDocuments>().AddSingleton<DubboMetadata>().AddSingleton<NacosCallers>();
            services.AddSingleton<NacosHttpConfigs>().AddSingleton<NacosHttpNaming>().AddSingleton<NacosClock>();
            services.AddSingleton<Registry.Checks.ImplicitChecks>();
            services.AddHostedService(static all => all.GetRequiredService<NamedViews>());
        }

        if (services.AddAdapter<ApolloApi>("apollo", options, ApolloApi.Policy))
        {
            services.AddSingleton<ApolloSignatures>();
            services.AddHostedService(static all => all.GetRequiredService<NamedViews>());
        }
    }

    /// <param name="unmatched">The policy for paths without a route.</param>
    /// <returns>False if the API is off.</returns>
    private static bool AddAdapter<T>(
        this IServiceCollection services,
        string name,
        ServerOptions options,
        EndpointPolicy unmatched
    )
        where T : class, IAdapter
    {
        if (Array.Find(options.Compatible.Listeners, one => one.Name == name) is not { } listener)
        {
            return false;
        }

        services.AddSingleton<T>();
        services.AddSingleton(all => new ProtocolListener(name, listener.Urls, unmatched, routes =>
            all.GetRequiredService<T>().Map(routes)
        ));
        return true;
    }
}
