using System.CommandLine;

namespace Concord.Cli.Rollouts;

/// <summary>Each gate has its own headers, so that the token of one system never reaches the other.</summary>
internal sealed class GateHeaderOption : Option<string[]>
{
    public GateHeaderOption(string gate)
        : base($"{gate}-header")
    {
        HelpName = "NAME=SECRET";
        Description = $"A header for {gate}, whose value is the published secret APP/ENV:KEY. Can be repeated";
    }

    public Dictionary<string, string> Read(Invocation call, Option<string?> gate)
    {
        var headers = new Dictionary<string, string>();
        foreach (var text in call.Get(this) ?? [])
        {
            if (call.Get(gate) is null)
            {
                throw new CommandException(ExitCode.Usage, $"{Name} has no gate.", $"Give {gate.Name} too.");
            }

            if (text.Split('=', 2) is not [var name, var secret] || !headers.TryAdd(name, secret))
            {
                throw new CommandException(
                    ExitCode.Usage,
                    $"{Name} is not NAME=SECRET, or repeats a name.",
                    "Write it as Authorization=monitoring/prod:Token."
                );
            }
        }

        return headers;
    }
}
