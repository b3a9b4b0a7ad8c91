using System.Text.RegularExpressions;
using Concord.Client.Configs;
using Concord.Migration.Model;
using Concord.Shared.Text;

namespace Concord.Cli.Config;

/// <summary>
/// The configuration that a file becomes. NAME.EXT becomes the configuration NAME. But services read 'application' by
/// default. So the files in which frameworks keep the settings of a service, such as appsettings.json and .env, become
/// that one. If they have an environment in their name (appsettings.Production.json, application-prod.yml), they go to
/// that environment.
/// </summary>
/// <param name="Literal">The configuration by the name of the file alone. It is used if such a configuration exists
/// already.</param>
/// <param name="Profile">The environment as the file's name spells it. Null if it names none.</param>
internal sealed partial record ImportTarget(ConfigurationPath Path, ConfigurationPath Literal, string? Profile)
{
    private const string ServiceName = "application";
    private const string Defaults = "default";

    /// <summary>True for a file of an export. It is one configuration, so no rule of a framework applies.</summary>
    public bool IsExported { get; private init; }

    /// <summary>The target of a file on the disk.</summary>
    public static async Task<ImportTarget> FindAsync(Invocation call, string file, Scope scope, CancellationToken stop)
    {
        var target = Of(file, scope);
        return ExportMark.Exists(file)
            ? new(target.Literal, target.Literal, null) { IsExported = true }
            : await target.OrExistingAsync(call, stop);
    }

    public static ImportTarget Of(string file, Scope scope)
    {
        var name = System.IO.Path.GetFileNameWithoutExtension(file);
        var isEnv = DocumentExtensions.IsEnv(file);
        var literal = PathOf(file, scope.Application!, scope.Environment!, isEnv ? ServiceName : name);
        var environment =
            isEnv ? DotEnv().Match(System.IO.Path.GetFileName(file)).Groups[1].Value
            : AppSettings().Match(name) is { Success: true } match ? match.Groups[1].Value
            : ProfileOf(file, ServiceName);
        if (environment is null)
        {
            return new(literal, literal, null);
        }

        // Spring uses its profile 'default' only if no other one is active, so it cannot become the defaults.
        var isNoProfile = Defaults.Equals(ProfileOf(file, ServiceName), StringComparison.OrdinalIgnoreCase);
        var own = isNoProfile ? Names.NoProfile : EnvironmentOf(environment);
        var path = PathOf(file, scope.Application!, environment.Length > 0 ? own : scope.Environment!, ServiceName);

        // No configuration has the name of a .env file.
        return new(path, isEnv ? path : literal, own == Defaults ? null : environment);
    }

    /// <summary>
    /// The target by the name of the file alone, if that configuration exists: services ask for that name.
    /// </summary>
    public async Task<ImportTarget> OrExistingAsync(Invocation call, CancellationToken stop) =>
        !Path.Equals(Literal) && await ReplacedDocument.ExistsAsync(call, Literal, stop)
            ? new(Literal, Literal, null)
            : this;

    /// <summary>The same text for all spellings of one configuration.</summary>
    public string Identity =>
        $"{Path.Application.ToLowerInvariant()}/{EnvironmentOf(Path.Environment)}/{Path.Name.ToLowerInvariant()}"
        + Path.LocalName[Path.Name.Length..];

    /// <summary>An import to the defaults also takes the files of single environments.</summary>
    public bool IsInScope(Scope scope) =>
        EnvironmentOf(scope.Environment!) == Defaults || scope.Includes(Path.Application, Path.Environment);

    /// <exception cref="CommandException">The file is for another environment.</exception>
    public ImportTarget Within(Scope scope, string file) =>
        IsInScope(scope)
            ? this
            : throw new CommandException(
                ExitCode.Usage,
                $"'{file}' is for the environment {Path.Environment}, not {scope.Environment}.",
                $"Import it to {scope.Application}/default: it goes to the environment in its file name. Or put it "
                    + $"where you want it: concord config put {scope.Application}/{scope.Environment} --file FILE"
            );

    /// <summary>The name on the server for the environment of a framework.</summary>
    public static string EnvironmentOf(string name) =>
        name.ToLowerInvariant() switch
        {
            "" => Defaults,
            "development" => "dev",
            "production" => "prod",
            var other => other,
        };

    /// <summary>
    /// The profile of a Spring file NAME[-PROFILE].yml. It is empty without a profile, and null if the file is not of
    /// this kind.
    /// </summary>
    public static string? ProfileOf(string file, string name)
    {
        var own = System.IO.Path.GetFileNameWithoutExtension(file);
        if (
            System.IO.Path.GetExtension(file).ToLowerInvariant() is not (".yml" or ".yaml" or ".properties")
            || own.Contains('@', StringComparison.Ordinal)
        )
        {
            return null;
        }

        return own.Equals(name, StringComparison.OrdinalIgnoreCase) ? ""
            : own.StartsWith(name + "-", StringComparison.OrdinalIgnoreCase) && own.Length > name.Length + 1
                ? own[(name.Length + 1)..]
            : null;
    }

    private static ConfigurationPath PathOf(string file, string application, string environment, string name) =>
        ConfigurationPath.TryParse($"{application}/{environment}/{name}", out var path, out var problem)
            ? path
            : throw new CommandException(
                ExitCode.Usage,
                $"The name of '{file}' cannot name a configuration: {problem}.",
                "Rename it to NAME.EXT or NAME@LABEL=VALUE.EXT."
            );

    [GeneratedRegex(@"\A\.env(?:\.(.+))?\z", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex DotEnv();

    [GeneratedRegex(@"\Aappsettings(?:\.([A-Za-z0-9_-]+))?\z", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex AppSettings();
}
