using System.CommandLine;
using Concord.Settings;

namespace Concord.Server.CommandLine;

/// <summary>
/// The command line of <c>concord-server</c>. It makes the options of the parser and its help from the table of flags.
/// </summary>
internal static class ServerCommand
{
    public static RootCommand Create(Func<ServerOptions, CancellationToken, Task<int>> run)
    {
        var command = new RootCommand(
            """
            Runs a Concord server: configuration, service registry and coordination in one replicated store. The server also
            speaks etcd's v3 API.

            Examples:
              concord-server --dev                          a server with a demonstration, for experiments
              concord-server --data-dir /var/lib/concord    a single server
            'concord init' writes the files of a cluster: docs/operate/production.md.

            Every option can also be set as an environment variable (--data-dir is CONCORD_DATA_DIR) or in the YAML file of
            --config-file (data-dir: …). Options take precedence over variables, and variables over the file. etcd's variables
            (ETCD_DATA_DIR) and its configuration file work too.

            Flags of etcd that have no effect here are accepted with a warning.
            docs/reference/etcd-compatibility.md lists them.

            Exit codes: 0 stopped normally; 1 wrong settings, or an address is in use; 3 the data directory is damaged or in
            use; 4 the disk has failed; 5 a bug in the program; 6 this member's data differs from the majority's; 7 this
            member was removed from the cluster; 8 the memory is used up.
            """
        );
        var defaults = new ServerOptions();
        var options = new List<(ServerFlag Flag, Option Option)>();
        foreach (var flag in ServerFlags.All)
        {
            Option option = flag.IsSwitch
                ? new Option<bool>(flag.Option) { Description = flag.Help, Hidden = flag.IsHidden }
                : new Option<string>(flag.Option)
                {
                    Description = Describe(flag, defaults),
                    HelpName = flag.Hint,
                    Hidden = flag.IsHidden,
                };
            command.Options.Add(option);
            options.Add((flag, option));
        }

        var file = new Option<string>("--" + ServerFlags.ConfigFile)
        {
            Description = "YAML file with settings. Paths in it are relative to its folder",
            HelpName = "FILE",
        };
        command.Options.Add(file);

        command.SetAction(
            async (parsed, cancellation) =>
            {
                var flags = new Dictionary<string, string>(StringComparer.Ordinal);
                foreach (var (flag, option) in options)
                {
                    if (parsed.GetResult(option) is { Implicit: false })
                    {
                        flags[flag.Name] = flag.IsSwitch
                            ? (parsed.GetValue((Option<bool>)option) ? "true" : "false")
                            : parsed.GetValue((Option<string>)option) ?? "";
                    }
                }

                if (parsed.GetValue(file) is { } path)
                {
                    flags[ServerFlags.ConfigFile] = path;
                }

                var (settings, problems) = ServerOptionsReader.Read(flags, Environment.GetEnvironmentVariable);
                settings = settings with
                {
                    WithoutEffect =
                    [
                        .. settings.WithoutEffect,
                        .. ServerOptionsReader.Misspelt(Environment.GetEnvironmentVariables().Keys.Cast<string>()),
                    ],
                };
                if (problems.Count == 0)
                {
                    return await run(settings, cancellation);
                }

                await parsed.InvocationConfiguration.Error.WriteLineAsync("concord-server cannot start:");
                foreach (var problem in problems)
                {
                    await parsed.InvocationConfiguration.Error.WriteLineAsync($"  {problem}");
                }

                return ExitCode.Settings;
            }
        );
        return command;
    }

    private static string Describe(ServerFlag flag, ServerOptions defaults) =>
        flag.Show(defaults) is { Length: > 0 } value ? $"{flag.Help} [default: {value}]" : flag.Help;
}
