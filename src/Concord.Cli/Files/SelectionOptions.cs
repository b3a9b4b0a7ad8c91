using System.CommandLine;
using Concord.Protocol.V1;

namespace Concord.Cli.Files;

/// <summary>The options of plan, apply and pull that select a part of the directory.</summary>
internal sealed class SelectionOptions
{
    private readonly Option<string[]> _applications = new("--app")
    {
        HelpName = "APP",
        Description = "Only this application. Can be repeated",
    };
    private readonly Option<string[]> _environments = new("--env")
    {
        HelpName = "ENV",
        Description = "Only this environment. The defaults are the environment 'default'. Can be repeated",
    };

    public void AddTo(Command command)
    {
        command.Add(_applications);
        command.Add(_environments);
    }

    /// <summary>It also has the patterns that the directory ignores.</summary>
    public FileSelection Of(Invocation call, ConfigDirectory directory)
    {
        var selection = new FileSelection
        {
            Applications = { call.Get(_applications) ?? [] },
            Environments = { call.Get(_environments) ?? [] },
            Ignore = { directory.Manifest.Ignore ?? [] },
        };
        return directory.Count > 0 || selection is { Applications: [], Environments: [] }
            ? selection
            : throw new CommandException(ExitCode.Usage, "--app and --env select configurations, but none are read.");
    }
}
