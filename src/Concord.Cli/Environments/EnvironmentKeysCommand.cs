using System.CommandLine;
using Concord.Cli.Output;

namespace Concord.Cli.Environments;

internal sealed record EnvironmentKeysJson(IReadOnlyList<string> Keys);

internal sealed class EnvironmentKeysCommand : CliCommand
{
    private readonly Argument<string> _application = new("APP") { Description = "The application" };
    private readonly Option<string[]> _add = new("--add")
    {
        HelpName = "KEY",
        Description = "Mark a key or a group; * stands for any text. May be given several times",
    };
    private readonly Option<string[]> _remove = new("--remove") { HelpName = "KEY", Description = "Remove a mark" };

    public EnvironmentKeysCommand()
        : base(
            "env-keys",
            "List or mark the keys that are specific to each environment, which 'concord config promote' never copies."
        )
    {
        Add(_application);
        Add(_add);
        Add(_remove);
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } = ["concord config env-keys orders --add '*:Host'"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var (application, add, remove) = (call.Get(_application), call.Get(_add) ?? [], call.Get(_remove) ?? []);
        var edit = new Protocol.V1.EditEnvironmentKeysRequest
        {
            Application = application,
            Add = { add },
            Remove = { remove },
            Author = call.Author,
        };
        var environments = call.Client.Environments;
        var list =
            add.Length + remove.Length == 0
                ? await environments.GetEnvironmentKeysAsync(
                    new() { Application = application },
                    cancellationToken: stop
                )
                : await environments.EditEnvironmentKeysAsync(edit, cancellationToken: stop);
        if (call.WantsJson)
        {
            call.WriteJson(new(list.Keys), OutputJson.Pretty.EnvironmentKeysJson);
        }
        else
        {
            call.Screen.Line(string.Join('\n', list.Keys.Select(Visible.Of).DefaultIfEmpty("No key is marked.")));
        }

        return ExitCode.Ok;
    }
}
