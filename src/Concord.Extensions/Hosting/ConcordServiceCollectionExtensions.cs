using Concord.Extensions;
using Concord.Extensions.Live;
using Concord.Extensions.Status;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Options;

// This is the namespace of the extended type, so that people find these methods.
namespace Microsoft.Extensions.DependencyInjection;

public static class ConcordServiceCollectionExtensions
{
    /// <summary>
    /// Adds the services that accompany the configuration source: options that keep their last good value and announce
    /// only changes that concern them, reports about releases, and <see cref="ConcordStatus"/>.
    /// <c>builder.AddConcord()</c> calls this.
    /// </summary>
    public static IServiceCollection AddConcord(this IServiceCollection services)
    {
        ArgumentNullException.ThrowIfNull(services);
        if (services.Any(service => service.ServiceType == typeof(LiveOptionsValidator)))
        {
            return services;
        }

        services.AddOptions();
        services.AddSingleton<LiveOptionsValidator>();
        services.AddSingleton(provider => new ConcordStatus(provider.GetRequiredService<LiveOptionsValidator>()));
        services.AddHostedService<ConfirmationService>();
        services.Replace(ServiceDescriptor.Transient(typeof(IOptionsFactory<>), typeof(LiveOptionsFactory<>)));
        services.Replace(ServiceDescriptor.Singleton(typeof(IOptionsMonitor<>), typeof(LiveOptionsMonitor<>)));
        if (
            services.Last(static one => one.ServiceType == typeof(IOptions<>)).ImplementationType?.Assembly
            == typeof(IOptions<>).Assembly
        )
        {
            services.Replace(ServiceDescriptor.Singleton(typeof(IOptions<>), typeof(KeptOptions<>)));
        }

        return services;
    }

    /// <summary>
    /// Says whether the service is connected and runs the newest release. By default a service that is cut off or has
    /// rejected a release is Degraded, not Unhealthy: it keeps working with its current settings.
    /// </summary>
    public static IHealthChecksBuilder AddConcord(
        this IHealthChecksBuilder builder,
        string name = "concord",
        HealthStatus failureStatus = HealthStatus.Degraded,
        IEnumerable<string>? tags = null
    )
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Services.AddConcord();
        return builder.Add(
            new HealthCheckRegistration(
                name,
                provider => new ConcordHealthCheck(provider.GetRequiredService<ConcordStatus>()),
                failureStatus,
                tags
            )
        );
    }
}
