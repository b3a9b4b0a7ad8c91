using Concord.Extensions;
using Concord.Extensions.Following;
using Concord.Shared.Conventions;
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
        var settings = Resolve(builder, configure);
        // Parts that are added later read this setting.
        if (!settings.Enabled && SettingsResolver.IsEnabled(builder.Configuration))
        {
            builder.Configuration.AddInMemoryCollection([
                new($"{SettingsResolver.Section}:{nameof(settings.Enabled)}", "false"),
            ]);
        }

        AddSource(builder, settings);
        return builder;
    }

    /// <summary>
    /// Adds the feature flags of this service where Microsoft.FeatureManagement finds them. They follow releases, and
    /// the service starts without them if none are published yet.
    /// </summary>
    /// <param name="configure">Default: the options of an earlier <see cref="AddConcord"/>.</param>
    /// <exception cref="ArgumentException">An option is invalid.</exception>
    public static TBuilder AddConcordFlags<TBuilder>(
        this TBuilder builder,
        Action<ConcordConfigurationOptions>? configure = null
    )
        where TBuilder : IHostApplicationBuilder
    {
        ArgumentNullException.ThrowIfNull(builder);
        var earlier = builder.Configuration.Sources.OfType<ConcordConfigurationSource>().FirstOrDefault();
        var settings = configure is null && earlier is not null ? earlier.Settings : Resolve(builder, configure);
        var view = settings.View with { Names = [FlagDocuments.Name] };
        AddSource(builder, settings with { View = view, Mapping = KeyMapping.Flags });
        return builder;
    }

    private static FollowerSettings Resolve(
        IHostApplicationBuilder builder,
        Action<ConcordConfigurationOptions>? configure
    )
    {
        var (options, host) = (new ConcordConfigurationOptions(), builder.Environment);
        configure?.Invoke(options);
        return SettingsResolver.Resolve(options, builder.Configuration, host.ApplicationName, host.EnvironmentName);
    }

    private static void AddSource(IHostApplicationBuilder builder, FollowerSettings settings)
    {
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
        var settings = Resolve(builder, configure);
        AddClient(builder.Services, settings);
        return builder;
    }
}
