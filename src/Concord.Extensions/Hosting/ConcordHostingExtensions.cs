using Concord.Extensions;
using Concord.Extensions.Following;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;

// This is the namespace of the extended type, so that people find these methods.
namespace Microsoft.Extensions.Hosting;

public static class ConcordHostingExtensions
{
    /// <summary>
    /// Adds the configuration that Concord holds for this service. Options follow releases and reject bad ones. It also
    /// adds <see cref="ConcordStatus"/>, and a <see cref="Concord.Client.ConcordClient"/> on the same connection.
    /// Application and environment are those of the host.
    /// </summary>
    /// <exception cref="ArgumentException">An option is invalid.</exception>
    /// <exception cref="Concord.Client.ConcordUnavailableException">The source is required, and there is neither a
    /// server nor a last known good file.</exception>
    public static TBuilder AddConcord<TBuilder>(
        this TBuilder builder,
        Action<ConcordConfigurationOptions>? configure = null
    )
        where TBuilder : IHostApplicationBuilder
    {
        ArgumentNullException.ThrowIfNull(builder);
        var options = new ConcordConfigurationOptions();
        configure?.Invoke(options);
        var settings = SettingsResolver.Resolve(
            options,
            builder.Configuration,
            builder.Environment.ApplicationName,
            builder.Environment.EnvironmentName
        );
        // Parts that are added later read this setting.
        if (!settings.Enabled && SettingsResolver.IsEnabled(builder.Configuration))
        {
            builder.Configuration.AddInMemoryCollection([
                new($"{SettingsResolver.Section}:{nameof(options.Enabled)}", "false"),
            ]);
        }

        var source = new ConcordConfigurationSource(settings with { ConfirmedByHost = true });
        if (settings.Precedence == ConcordPrecedence.OverFiles)
        {
            builder.Configuration.Sources.Insert(AfterFiles(builder.Configuration.Sources), source);
        }
        else
        {
            builder.Configuration.Add(source);
        }

        builder.Services.AddConcord();
        AddClient(builder.Services, settings);
        return builder;
    }

    private static void AddClient(IServiceCollection services, FollowerSettings settings)
    {
        var options = settings.ToClientOptions();
        options.Validate();
        services.TryAddSingleton(ConfiguredEnvironment.Of(settings));
        services.TryAddSingleton(provider =>
        {
            var logs = provider.GetRequiredService<ILoggerFactory>();
            return FollowerPool.ShareConnection(settings.Client, logs) ?? new(options with { LoggerFactory = logs });
        });
    }

    /// <summary>
    /// The place after the last settings file of the host: appsettings.json, APPLICATION.settings.json, and those of
    /// the environment. The host puts user secrets, environment variables and the command line after these files.
    /// </summary>
    private static int AfterFiles(IList<IConfigurationSource> sources)
    {
        for (var i = sources.Count - 1; i >= 0; i--)
        {
            if (
                sources[i] is FileConfigurationSource { Path: { } path }
                && Path.GetFileName(path) is var name
                && (
                    name.StartsWith("appsettings", StringComparison.OrdinalIgnoreCase)
                    || name.Contains(".settings.", StringComparison.OrdinalIgnoreCase)
                )
            )
            {
                return i + 1;
            }
        }

        return 0;
    }

    /// <summary>
    /// Adds a <see cref="Concord.Client.ConcordClient"/> for the servers that <see cref="AddConcord"/> would use,
    /// unless there is one. It adds no configuration source.
    /// </summary>
    /// <exception cref="ArgumentException">An option is invalid.</exception>
    public static TBuilder AddConcordClient<TBuilder>(
        this TBuilder builder,
        Action<ConcordConfigurationOptions>? configure = null
    )
        where TBuilder : IHostApplicationBuilder
    {
        ArgumentNullException.ThrowIfNull(builder);
        var options = new ConcordConfigurationOptions();
        configure?.Invoke(options);
        var settings = SettingsResolver.Resolve(
            options,
            builder.Configuration,
            builder.Environment.ApplicationName,
            builder.Environment.EnvironmentName
        );
        AddClient(builder.Services, settings);
        return builder;
    }
}
