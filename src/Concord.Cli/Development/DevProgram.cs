using Concord.Cli.Sidecar;
using Concord.Client.Subscriptions;
using Concord.Protocol.V1;

namespace Concord.Cli.Development;

/// <summary>Starts a developer's program, and restarts it if only new variables can bring it a change.</summary>
/// <param name="connection">The variables that lead a library to the <see cref="DevServer"/>.</param>
internal sealed class DevProgram(
    Supervisor supervisor,
    DevSettings settings,
    IReadOnlyDictionary<string, string> connection,
    SidecarLog log
)
{
    private readonly HashSet<string> _told = [];

    /// <summary>Null if the program gets no settings as variables.</summary>
    public required (EnvironmentVariables Names, ExternalSecrets Secrets)? Variables { get; init; }

    /// <summary>Off by default, because a colleague's release must not interrupt a migration or a test run.</summary>
    public required bool RestartsForReleases { get; init; }

    /// <param name="reader">It has its first answer.</param>
    public async Task RunAsync(DevSettings.Reader reader, CancellationToken stop)
    {
        var (present, local) = (VariablesOf(reader.Answer!.Settings), reader.Local);
        await supervisor.StartAsync(present, Watch.None, stop);
        while (true)
        {
            var next = (await reader.NextAsync(stop)).Settings;
            var isOwnChange = !ReferenceEquals(local, reader.Local);
            local = reader.Local;
            if (settings.IsFollowed || VariablesOf(next) is var wanted && wanted.SequenceEqual(present))
            {
                continue;
            }

            if (isOwnChange || RestartsForReleases)
            {
                log.Note($"Restarting {supervisor.Name} with the new settings.");
                await supervisor.StartAsync(present = wanted, Watch.None, stop);
            }
            else
            {
                log.Note($"Release {next.Release} changes the variables. {supervisor.Name} gets it at its next start.");
            }
        }
    }

    /// <summary>A setting that cannot be a variable is left out, because a program with a library needs none.</summary>
    private SortedDictionary<string, string> VariablesOf(EffectiveConfiguration view)
    {
        var variables = new SortedDictionary<string, string>(connection.ToDictionary(), StringComparer.Ordinal);
        view.Problems.Where(_told.Add).ToList().ForEach(log.Warn);
        if (Variables is not var (names, secrets))
        {
            return variables;
        }

        foreach (var setting in view.Settings)
        {
            try
            {
                var resolved = secrets.Resolve(SettingsSnapshot.From(new() { Settings = { setting } }));
                var (name, value) = names.Of(resolved.Settings).Single();
                if (!variables.TryAdd(name, value) && variables[name] != value)
                {
                    throw new CommandException(ExitCode.Failure, $"Another key sets {name}.", "Rename one.");
                }
            }
            catch (CommandException fault)
            {
                if (_told.Add(setting.Key))
                {
                    log.Warn($"'{setting.Key}' is not passed as a variable. {fault.Message} {fault.Remedy}".TrimEnd());
                }
            }
        }

        return variables;
    }
}
