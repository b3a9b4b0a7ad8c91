using System.CommandLine;
using Concord.Agent;
using Concord.Cli;
using Concord.Gateway.Hosting;
using Concord.Server.CommandLine;
using Concord.Tests.Rules;

namespace Concord.Tests.Installing;

/// <summary>
/// Scripts and service units that were written for the previous release still find their commands and options.
/// </summary>
public sealed class EarlierCommandsTests
{
    private const string Folder = "tests/Concord.IntegrationTests/Upgrades";

    [Fact]
    public void Every_command_and_option_is_still_there()
    {
        var known = new[]
        {
            LinesOf("concord", new ConcordCommand(80), []),
            LinesOf("concord-server", ServerCommand.Create(static (_, _) => Task.FromResult(0)), []),
            LinesOf("concord-agent", AgentCommand.Create(static (_, _) => Task.FromResult(0)), []),
            LinesOf("concord-gateway", GatewayCommand.Create(static (_, _) => Task.FromResult(0)), []),
        }
            .SelectMany(lines => lines)
            .ToHashSet();

        var list = Assert.Single(
            Directory.GetFiles(Repository.PathOf(Folder), "commands.txt", SearchOption.AllDirectories)
        );
        var before = File.ReadAllText(list).Split('\n', StringSplitOptions.RemoveEmptyEntries);

        Assert.NotEmpty(before);
        Assert.Empty(before.Except(known));
    }

    /// <summary>
    /// A line for the command and one for each of its options, then the same for the commands below it.
    /// </summary>
    private static IEnumerable<string> LinesOf(string path, Command command, IEnumerable<Option> fromAbove)
    {
        List<Option> options = [.. command.Options, .. fromAbove];
        return
        [
            path,
            .. options.SelectMany(option => option.Aliases.Prepend(option.Name)).Select(name => $"{path} {name}"),
            .. command.Subcommands.SelectMany(below =>
                LinesOf($"{path} {below.Name}", below, options.Where(option => option.Recursive))
            ),
        ];
    }
}
