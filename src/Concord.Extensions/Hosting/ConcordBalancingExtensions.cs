using Concord.Client;
using Concord.Client.Balancing.Following;
using Concord.Extensions.Balancing;
using Concord.Extensions.Balancing.Discovery;
using Concord.Extensions.Balancing.Grpc;
using Concord.Extensions.Balancing.Http;
using Concord.Extensions.Following;
using Grpc.Net.Client.Balancer;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Http;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.ServiceDiscovery;

// This is the namespace of the extended type, so that people find these methods.
namespace Microsoft.Extensions.DependencyInjection;

public static class ConcordBalancingExtensions
{
    /// <summary>
    /// Adds the services for load balancing: a <see cref="ServiceDirectory"/> that follows the called services, and the
    /// rules that operators publish for them (<see cref="ConcordBalancingOptions.FollowRouting"/>). It needs a client:
    /// <c>builder.AddConcord()</c> or <c>services.AddConcordClient(…)</c>. You can call it several times, and every
    /// configuration applies.
    /// </summary>
    public static IServiceCollection AddConcordBalancing(
        this IServiceCollection services,
        Action<ConcordBalancingOptions>? configure = null
    )
    {
        ArgumentNullException.ThrowIfNull(services);
        services.AddOptions();
        if (configure is not null)
        {
            services.Configure(configure);
        }

        services.TryAddSingleton(provider => new ServiceDirectory(
            provider.GetService<ConcordClient>()
                ?? throw new InvalidOperationException(
                    "Load balancing needs a client: call builder.AddConcord() or services.AddConcordClient(...)."
                ),
            provider.GetRequiredService<IOptions<ConcordBalancingOptions>>().Value.ToDirectoryOptions(PlaceOf(provider))
        ));
        return services;
    }

    /// <summary>
    /// Sends calls of this client to <c>http://orders/…</c> to instances of the service "orders". Each attempt chooses
    /// an instance again, so a retry goes to another one. The retry budget of the pool limits retries and hedges. You
    /// can call it before or after other handlers, such as <c>AddStandardResilienceHandler</c> or
    /// <c>AddStandardHedgingHandler</c>. One part of it always runs outside of them, and one part inside.
    /// </summary>
    /// <remarks>Requests to addresses that name no service (IP addresses, localhost) go there unchanged.</remarks>
    public static IHttpClientBuilder AddConcordBalancing(
        this IHttpClientBuilder builder,
        Action<ConcordHttpBalancingOptions>? configure = null
    )
    {
        ArgumentNullException.ThrowIfNull(builder);
        var options = new ConcordHttpBalancingOptions();
        configure?.Invoke(options);
        builder.Services.AddConcordBalancing();
        // This runs after all other handlers were added. The call handler must be outside of all retries, and the
        // attempt handler inside.
        builder.Services.PostConfigure<HttpClientFactoryOptions>(builder.Name, factory =>
            factory.HttpMessageHandlerBuilderActions.Add(handlers =>
            {
                // If Concord is switched off, requests go to their addresses unchanged.
                if (!SettingsResolver.IsEnabled(handlers.Services.GetService<IConfiguration>()))
                {
                    return;
                }

                var directory = handlers.Services.GetRequiredService<ServiceDirectory>();
                handlers.AdditionalHandlers.Insert(0, new CallHandler());
                handlers.AdditionalHandlers.Add(new AttemptHandler(directory, options));
            })
        );
        return builder;
    }

    /// <summary>
    /// Provides Concord's instances to Microsoft's service discovery (<c>AddServiceDiscovery</c>), for libraries that
    /// are built on it. It uses round robin and does not report how calls ended: weights, latencies, ejections and
    /// retry budgets need <see cref="AddConcordBalancing(IHttpClientBuilder, Action{ConcordHttpBalancingOptions}?)"/>.
    /// </summary>
    public static IServiceCollection AddConcordServiceEndpointProvider(this IServiceCollection services)
    {
        ArgumentNullException.ThrowIfNull(services);
        services.AddConcordBalancing();
        services.TryAddEnumerable(
            ServiceDescriptor.Singleton<IServiceEndpointProviderFactory, ConcordEndpointProviderFactory>()
        );
        return services;
    }

    /// <summary>
    /// Lets gRPC channels to <c>concord:///orders</c> call instances of the service "orders". A channel needs the
    /// services of this application: <c>GrpcChannel.ForAddress("concord:///orders", new() { ServiceProvider = services,
    /// Credentials = ChannelCredentials.Insecure })</c>. Clients of <c>AddGrpcClient</c> have them already. This uses a
    /// programming interface of grpc-dotnet that is marked as experimental.
    /// </summary>
    public static IServiceCollection AddConcordGrpcBalancing(this IServiceCollection services)
    {
        ArgumentNullException.ThrowIfNull(services);
        services.AddConcordBalancing();
        services.TryAddEnumerable(ServiceDescriptor.Singleton<ResolverFactory, ConcordResolverFactory>());
        services.TryAddEnumerable(ServiceDescriptor.Singleton<LoadBalancerFactory, ConcordBalancerFactory>());
        return services;
    }

    /// <summary>
    /// The environment of this process as the servers name it, such as "prod": that of <c>builder.AddConcord()</c>,
    /// else the setting Concord:Environment, else the host's. Empty if that is not a valid name.
    /// </summary>
    internal static string GetConcordEnvironment(this IServiceProvider provider) =>
        ServerNames.OrNone(PlaceOf(provider).Environment);

    private static ConfiguredEnvironment PlaceOf(IServiceProvider provider)
    {
        if (provider.GetService<ConfiguredEnvironment>() is { } known)
        {
            return known;
        }

        var configuration = provider.GetService<IConfiguration>();
        return new(
            SettingsResolver.EnvironmentOf(configuration, provider.GetService<IHostEnvironment>()?.EnvironmentName),
            SettingsResolver.LabelsOf(configuration, [])
        );
    }
}
