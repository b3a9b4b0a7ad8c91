using System.Globalization;
using System.Reflection;
using Concord.Client;
using Concord.Client.Cache;
using Concord.Client.Configs;
using Microsoft.Extensions.Configuration;

namespace Concord.Extensions.Following;

/// <summary>
/// Completes the options that code has set, from environment variables, the present configuration and the names of the
/// host. It reads only strings, so it needs neither reflection nor generated code.
/// </summary>
internal static class SettingsResolver
{
    public const string Section = "Concord";

    private static readonly TimeSpan StartupBudget = TimeSpan.FromSeconds(10);

    /// <exception cref="ArgumentException">Some options are invalid. The message names all of them, each with a
    /// remedy.</exception>
    public static FollowerSettings Resolve(
        ConcordConfigurationOptions options,
        IConfiguration? configuration,
        string? hostApplication,
        string? hostEnvironment
    )
    {
        var faults = new List<string>();
        var section = configuration?.GetSection(Section);
        var application = options.Application
            ?? section?["Application"]
            ?? ServerNames.Application(hostApplication ?? configuration?["applicationName"] ?? EntryAssemblyName());
        var environment = options.Environment ?? EnvironmentOf(configuration, hostEnvironment);
        var names = options.Names.Count > 0 ? [.. options.Names] : Values(section?.GetSection("Names"));
        CheckName(application, nameof(options.Application), faults);
        CheckName(environment, nameof(options.Environment), faults);
        foreach (var name in names)
        {
            CheckName(name, nameof(options.Names), faults);
        }

        var budget = options.StartupBudget ?? TimeOf(section, nameof(options.StartupBudget), StartupBudget, faults);
        if (budget <= TimeSpan.Zero)
        {
            faults.Add($"{nameof(options.StartupBudget)} is {budget}: set a positive time.");
        }

        var tls = Tls(options, section, faults);
        var connection = ConnectionText.Parse(configuration?.GetConnectionString("concord"));
        var endpoints = Endpoints(options, configuration, connection.Endpoints, tls != new ConcordTlsOptions(), faults);
        var credentials = Credentials(options, section, connection, faults);
        var optional = options.Optional || Flag(section?["Optional"], false, "Optional", faults);
        var stops = options.StopForRestart || Flag(section?["StopForRestart"], false, "StopForRestart", faults);
        var clearSecrets =
            options.Cache.AllowClearSecrets
            || Flag(section?["Cache:AllowClearSecrets"], false, "Cache:AllowClearSecrets", faults);
        var cached = options.Cache.Enabled && Flag(section?["Cache:Enabled"], true, "Cache:Enabled", faults);
        var enabled = options.Enabled ?? Flag(section?["Enabled"], true, "Enabled", faults);
        var precedence = options.Precedence ?? PrecedenceOf(section?["Precedence"], faults);
        var references = options.References.ToSettings(faults);
        var release = options.Release ?? ReleaseOf(section?["Release"], faults);
        if (release < 0)
        {
            faults.Add($"{nameof(options.Release)} is {release}: give the number of a release.");
        }

        if (faults.Count > 0)
        {
            throw new ArgumentException($"Concord's configuration source cannot be set up. {string.Join(" ", faults)}");
        }

        return new FollowerSettings
        {
            Enabled = enabled,
            Precedence = precedence,
            Endpoints = endpoints,
            Tls = tls,
            Credentials = credentials,
            // The server ignores case in names.
            View = new ConfigurationView(application.ToLowerInvariant(), environment.ToLowerInvariant())
            {
                Names = [.. names.Select(name => name.ToLowerInvariant())],
                Labels = LabelsOf(configuration, options.Labels),
                Release = release,
            },
            Mapping = new KeyMapping(
                options.TrimKeyPrefix ?? section?["TrimKeyPrefix"],
                options.KeyPrefix ?? section?["KeyPrefix"]
            )
            {
                Sections = string.Join(
                    '\n',
                    options.Sections.Count > 0 ? options.Sections : Values(section?.GetSection("Sections"))
                ),
                MapValue = options.MapValue,
            },
            References = references,
            Optional = optional,
            StopForRestart = stops,
            Workload = options.Workload ?? section?["Workload"],
            StartupBudget = LongTimes.ForTimer(budget),
            CacheDirectory = cached
                ? options.Cache.Directory ?? section?["Cache:Directory"] ?? ConfigCacheFile.DefaultDirectory
                : null,
            Protector = options.Cache.Protector,
            AllowClearSecrets = clearSecrets,
            ConfigureClient = options.ConfigureClient,
        };
    }

    /// <summary>
    /// The environment on the server if code names none: that of the section, otherwise that of the host.
    /// </summary>
    public static string EnvironmentOf(IConfiguration? configuration, string? hostEnvironment) =>
        configuration?.GetSection(Section)["Environment"]?.ToLowerInvariant()
        ?? ServerNames.Environment(hostEnvironment ?? configuration?["environment"] ?? EnvironmentVariable());

    /// <summary>The labels of the section. Those that code sets win.</summary>
    public static Dictionary<string, string> LabelsOf(
        IConfiguration? configuration,
        IEnumerable<KeyValuePair<string, string>> set
    )
    {
        var labels = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var label in configuration?.GetSection(Section).GetSection("Labels").GetChildren() ?? [])
        {
            labels[label.Key] = label.Value ?? "";
        }

        foreach (var (label, value) in set)
        {
            labels[label] = value;
        }

        return labels;
    }

    /// <summary>
    /// Whether the section switches Concord off. Parts without options of their own ask here. <see cref="Resolve"/>
    /// refuses a value that is neither true nor false.
    /// </summary>
    public static bool IsEnabled(IConfiguration? configuration) =>
        !bool.TryParse(configuration?[$"{Section}:Enabled"], out var enabled) || enabled;

    public static bool IsDisabled() => IsTrue(ConcordConfigurationOptions.DisabledVariable);

    private static bool IsTrue(string variable) =>
        System.Environment.GetEnvironmentVariable(variable) is { } text
        && (text == "1" || text.Equals("true", StringComparison.OrdinalIgnoreCase));

    private static IReadOnlyList<Uri> Endpoints(
        ConcordConfigurationOptions options,
        IConfiguration? configuration,
        string connection,
        bool isSecure,
        List<string> faults
    )
    {
        var listed = configuration?.GetSection($"{Section}:Endpoints");
        string?[] candidates =
        [
            string.Join(',', options.Endpoints),
            System.Environment.GetEnvironmentVariable(ConcordEndpoints.EnvironmentVariable),
            connection,
            listed?.Value ?? string.Join(',', Values(listed)),
        ];
        try
        {
            return candidates.FirstOrDefault(text => !string.IsNullOrWhiteSpace(text)) is { } found
                ? ConcordEndpoints.Parse(found, isSecure)
                : [ConcordEndpoints.Default];
        }
        catch (FormatException error)
        {
            faults.Add(error.Message);
            return [];
        }
    }

    private static ConcordTlsOptions Tls(
        ConcordConfigurationOptions options,
        IConfigurationSection? section,
        List<string> faults
    )
    {
        string? File(string? set, string variable, string key) =>
            set ?? Set(System.Environment.GetEnvironmentVariable(variable)) ?? Set(section?[$"Tls:{key}"]);

        return new()
        {
            CaFile = File(options.Tls?.CaFile, ConcordTlsOptions.CaFileVariable, nameof(ConcordTlsOptions.CaFile)),
            CertificateFile = File(
                options.Tls?.CertificateFile,
                ConcordTlsOptions.CertificateFileVariable,
                nameof(ConcordTlsOptions.CertificateFile)
            ),
            KeyFile = File(options.Tls?.KeyFile, ConcordTlsOptions.KeyFileVariable, nameof(ConcordTlsOptions.KeyFile)),
            SkipVerification =
                options.Tls?.SkipVerification is true
                || IsTrue(ConcordTlsOptions.SkipVerificationVariable)
                || Flag(section?["Tls:SkipVerification"], false, "Tls:SkipVerification", faults),
        };
    }

    private static string? Set(string? text) => string.IsNullOrWhiteSpace(text) ? null : text;

    private static ConcordCredentials? Credentials(
        ConcordConfigurationOptions options,
        IConfigurationSection? section,
        ConnectionText connection,
        List<string> faults
    )
    {
        try
        {
            return options.Credentials
                ?? ConcordCredentials.FromEnvironment()
                ?? ConcordCredentials.FromTokenOrFile(connection.Token, connection.TokenFile)
                ?? ConcordCredentials.Parse(connection.User, connection.Password)
                ?? ConcordCredentials.FromTokenOrFile(section?["Token"], section?["TokenFile"])
                ?? ConcordCredentials.Parse(section?["User"], section?["Password"]);
        }
        catch (FormatException error)
        {
            faults.Add(error.Message);
            return null;
        }
    }

    private static ConcordPrecedence PrecedenceOf(string? text, List<string> faults)
    {
        if (string.IsNullOrEmpty(text))
        {
            return ConcordPrecedence.OverAll;
        }

        if (Enum.TryParse<ConcordPrecedence>(text, ignoreCase: true, out var precedence) && Enum.IsDefined(precedence))
        {
            return precedence;
        }

        faults.Add(
            $"{Section}:Precedence is '{text}': "
                + $"write {nameof(ConcordPrecedence.OverAll)} or {nameof(ConcordPrecedence.OverFiles)}."
        );
        return ConcordPrecedence.OverAll;
    }

    private static long ReleaseOf(string? text, List<string> faults)
    {
        if (string.IsNullOrEmpty(text))
        {
            return 0;
        }

        if (long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var release))
        {
            return release;
        }

        faults.Add($"{Section}:Release is '{text}': write the number of a release.");
        return 0;
    }

    /// <summary>
    /// The values of a list. One text with commas is a list too, because that is easier in an environment variable.
    /// </summary>
    private static string[] Values(IConfigurationSection? section) =>
        section?.Value is { Length: > 0 } text
            ? text.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
            : [.. (section?.GetChildren() ?? []).Select(child => child.Value).OfType<string>()];

    private static TimeSpan TimeOf(IConfigurationSection? section, string key, TimeSpan value, List<string> faults)
    {
        if (section?[key] is not { Length: > 0 } text)
        {
            return value;
        }

        if (SettingTime.TryRead(text, out var parsed))
        {
            return parsed;
        }

        faults.Add($"{Section}:{key} is '{text}': {SettingTime.Advice}.");
        return value;
    }

    private static bool Flag(string? text, bool otherwise, string key, List<string> faults)
    {
        if (string.IsNullOrEmpty(text))
        {
            return otherwise;
        }

        if (bool.TryParse(text, out var flag))
        {
            return flag;
        }

        faults.Add($"{Section}:{key} is '{text}': write true or false.");
        return otherwise;
    }

    private static void CheckName(string name, string option, List<string> faults)
    {
        if (!ConfigurationView.IsName(name.ToLowerInvariant()))
        {
            faults.Add(
                $"{option} '{name}' is not a name on the server: use letters a-z, digits, '.', '_' and '-', "
                    + "beginning with a letter or digit."
            );
        }
    }

    private static string EntryAssemblyName() => Assembly.GetEntryAssembly()?.GetName().Name ?? "";

    private static string EnvironmentVariable() =>
        System.Environment.GetEnvironmentVariable("ASPNETCORE_ENVIRONMENT")
        ?? System.Environment.GetEnvironmentVariable("DOTNET_ENVIRONMENT")
        ?? "Production";
}
