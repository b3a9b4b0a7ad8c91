using System.Runtime.InteropServices;
using System.Text.RegularExpressions;
using Concord.Admission;
using Concord.Server.CommandLine;
using Concord.Settings;

namespace Concord.Server.Hosting.Logging;

/// <summary>The first lines of the log: the version, the system and the settings.</summary>
internal static partial class StartReport
{
    public static void Write(HostLog log, ServerOptions options)
    {
        log.Starting(
            ServerVersion.Product,
            ServerVersion.EtcdApi,
            RuntimeInformation.FrameworkDescription,
            RuntimeInformation.OSDescription,
            Environment.ProcessorCount,
            ProcessLimits.MemoryBytes,
            ProcessLimits.Descriptors is { } most ? FlagValue.Show(most) : "any number of"
        );
        log.Settings(Settings(options));
        foreach (var setting in options.WithoutEffect)
        {
            log.WithoutEffect(setting);
        }
    }

    /// <summary>
    /// All settings that differ from their defaults, in the form of the command line, without secrets.
    /// </summary>
    internal static string Settings(ServerOptions options)
    {
        var defaults = new ServerOptions();
        return string.Join(
            ' ',
            ServerFlags
                .All.Where(flag => !flag.IsHidden && flag.Show(options) != flag.Show(defaults))
                .Select(flag =>
                    flag.IsSwitch ? flag.Option : $"{flag.Option}={Quote(WithoutSecrets(flag.Show(options)))}"
                )
        );
    }

    private static string Quote(string value) =>
        value.Length > 0 && !value.AsSpan().ContainsAny(' ', '"', '\'') ? value : $"\"{value}\"";

    /// <summary>A URL may contain a user name and a password, or a secret in its query.</summary>
    /// <remarks>Most values have neither, and the first regular expression would delay the start.</remarks>
    private static string WithoutSecrets(string value) =>
        value.AsSpan().ContainsAny('@', '?')
            ? QueryOfUrl().Replace(UserOfUrl().Replace(value, "://***@"), "$1?***")
            : value;

    [GeneratedRegex("://[^/]*@")]
    private static partial Regex UserOfUrl();

    [GeneratedRegex(@"(://[^?,]*)\?[^,]*")]
    private static partial Regex QueryOfUrl();
}
