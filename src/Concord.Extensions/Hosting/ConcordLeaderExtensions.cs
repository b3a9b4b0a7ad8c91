using System.Diagnostics.CodeAnalysis;
using Concord.Client;
using Concord.Extensions.Following;
using Concord.Extensions.Leading;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

// This is the namespace of the extended type, so that people find these methods.
namespace Microsoft.Extensions.DependencyInjection;

public static class ConcordLeaderExtensions
{
    /// <summary>
    /// Adds a <see cref="ConcordClient"/> for these servers, unless there is one: <c>builder.AddConcord()</c> adds the
    /// client that reads the configuration. It signs in with <c>CONCORD_TOKEN</c> or <c>CONCORD_USER</c>.
    /// </summary>
    /// <exception cref="FormatException">An address or the user cannot be read.</exception>
    public static IServiceCollection AddConcordClient(this IServiceCollection services, string endpoints)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(endpoints);
        return services.AddConcordClient(
            new ConcordClientOptions
            {
                Endpoints = ConcordEndpoints.Parse(endpoints),
                Credentials = ConcordCredentials.FromEnvironment(),
            }
        );
    }

    /// <summary>Adds a <see cref="ConcordClient"/>, unless there is one. It uses the host's logging.</summary>
    /// <exception cref="ArgumentException">An option is invalid.</exception>
    public static IServiceCollection AddConcordClient(this IServiceCollection services, ConcordClientOptions options)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(options);
        options.Validate();
        services.TryAddSingleton(provider => new ConcordClient(
            options with
            {
                LoggerFactory = provider.GetRequiredService<ILoggerFactory>(),
            }
        ));
        return services;
    }

    /// <summary>
    /// Runs a hosted service on exactly one of all instances that add it with the same name. The elected instance
    /// creates and starts the service. If it loses the leadership, it stops the service before another instance can
    /// lead, and is a candidate again. Each term has a new instance of the service, which can get its
    /// <see cref="LeaderTerm"/> by dependency injection.
    /// </summary>
    /// <remarks>
    /// An instance that is frozen for longer than the time to live cannot stop the service in time. So writes that must
    /// not happen twice should carry <see cref="LeaderTerm.FencingToken"/>.
    /// </remarks>
    /// <param name="name">The name of the election. <c>concord elect</c> and <c>etcdctl elect</c> take part with the
    /// same name.</param>
    public static IServiceCollection AddLeaderElected<
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] TService
    >(this IServiceCollection services, string name, LeaderElectedOptions? options = null)
        where TService : class, IHostedService
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentException.ThrowIfNullOrEmpty(name);
        options ??= new();
        if (options.Ttl <= TimeSpan.Zero)
        {
            throw new ArgumentException($"Ttl is {options.Ttl}: set a positive time.", nameof(options));
        }

        services.TryAddScoped<LeaderTerm>();
        services.AddSingleton<IHostedService>(provider => new LeaderElectedService<TService>(
            provider.GetRequiredService<IServiceScopeFactory>(),
            !SettingsResolver.IsEnabled(provider.GetService<IConfiguration>())
                ? null
                : provider.GetService<ConcordClient>()
                    ?? throw new InvalidOperationException(
                        $"{typeof(TService).Name} is leader-elected, which needs a client: "
                            + $"call builder.AddConcord() or services.AddConcordClient(...)."
                    ),
            name,
            options,
            GuardedLogger.Create(provider.GetRequiredService<ILoggerFactory>(), "Concord.Leading")
        ));
        return services;
    }
}
