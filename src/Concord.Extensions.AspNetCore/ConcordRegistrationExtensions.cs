using Concord.Client;
using Concord.Extensions.AspNetCore;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

// This is the namespace of the extended type, so that people find these methods.
namespace Microsoft.Extensions.Hosting;

public static class ConcordRegistrationExtensions
{
    /// <summary>
    /// Registers this application in Concord's registry for as long as it runs. The registration begins when the server
    /// listens. It has the addresses that the server is bound to, and the state follows from the health checks. When
    /// the host stops, the instance is draining first, then it is deregistered, and only then the server stops. If a
    /// connection to the registry breaks, the registration continues over a new one.
    /// </summary>
    /// <remarks>
    /// Uses the client that <c>builder.AddConcord()</c> or <c>AddConcordClient</c> has added. Without one, it creates a
    /// client for the same servers as <c>AddConcord()</c> does.
    /// </remarks>
    /// <exception cref="ArgumentException">An option is invalid.</exception>
    public static TBuilder AddConcordRegistration<TBuilder>(
        this TBuilder builder,
        Action<ConcordRegistrationOptions>? configure = null
    )
        where TBuilder : IHostApplicationBuilder
    {
        ArgumentNullException.ThrowIfNull(builder);
        var options = new ConcordRegistrationOptions();
        configure?.Invoke(options);
        if (
            RegistrationSettings.Resolve(options, builder.Configuration, builder.Environment.ApplicationName)
            is not { } settings
        )
        {
            return builder;
        }

        if (builder.Services.All(service => service.ServiceType != typeof(ConcordClient)))
        {
            builder.AddConcordClient();
        }

        builder.Services.AddHealthChecks();
        builder.Services.AddHostedService(provider => new RegistrationService(
            provider.GetRequiredService<ConcordClient>(),
            settings with
            {
                Environment = settings.Environment ?? provider.GetConcordEnvironment(),
            },
            provider.GetService<IServer>(),
            provider.GetService<IOptions<KestrelServerOptions>>()?.Value,
            provider.GetRequiredService<HealthCheckService>(),
            provider.GetRequiredService<IOptions<HostOptions>>().Value,
            GuardedLogger.Create(provider.GetRequiredService<ILoggerFactory>(), "Concord.Registration")
        ));
        return builder;
    }
}
