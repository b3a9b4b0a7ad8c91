using Concord.Cli.Output;
using Concord.Client.Configs;

namespace Concord.Cli.Config;

internal sealed record PinList(IReadOnlyList<PinnedRelease> Pins);

internal sealed class PinsCommand : CliCommand
{
    public PinsCommand()
        : base("pins", "List the pinned releases.") => Add(OutputOption.TableOrJson());

    public override IReadOnlyList<string> Examples { get; } = ["concord config pins"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var pins = await call.Client.History.ListPinsAsync(stop);
        if (call.WantsJson)
        {
            call.WriteJson(new(pins), OutputJson.Pretty.PinList);
        }
        else if (pins.Count == 0)
        {
            call.Screen.Line("No pins.");
        }
        else
        {
            var table = new TableView(new("RELEASE", KeepWidth: true, Right: true), new("PINNED FOR"));
            foreach (var (release, holder) in pins)
            {
                table.Row(Ink.Strong($"{release}"), Visible.Of(holder));
            }

            call.Screen.Table(table);
        }

        return ExitCode.Ok;
    }
}
