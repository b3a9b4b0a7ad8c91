using System.CommandLine;
using Concord.Cli.Output;

namespace Concord.Cli.Config;

/// <summary>The commands "pin" and "unpin".</summary>
internal sealed class PinCommand : CliCommand
{
    private readonly Argument<string> _environment = new("APP/ENV") { Description = "The environment that needs it" };
    private readonly Argument<long?> _release = NumberOption.Release("RELEASE", "The number of the release");
    private readonly bool _pins;

    public PinCommand(bool pins)
        : base(pins ? "pin" : "unpin", pins ? "Protect a release from pruning." : "Remove the pin of a release.")
    {
        _pins = pins;
        Add(_environment);
        Add(_release);
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples => [$"concord config {Name} orders/prod 41"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var (holder, release) = (call.Get(_environment), call.Get(_release)!.Value);
        if (holder.Split('/') is not [var application, var environment])
        {
            throw new CommandException(ExitCode.Usage, $"'{holder}' is not APP/ENV.", $"Example: {Examples[0]}");
        }

        if (_pins)
        {
            await call.Client.History.PinAsync(application, environment, release, call.Author, stop);
        }
        else if (!await call.Client.History.UnpinAsync(application, environment, release, call.Author, stop))
        {
            throw new CommandException(
                ExitCode.NotFound,
                $"{holder} has no pin on release {release}.",
                "List the pins: concord config pins"
            );
        }

        if (call.WantsJson)
        {
            call.WriteJson(new(release, holder), OutputJson.Pretty.PinnedRelease);
        }
        else
        {
            call.Screen.Line($"Release {release} is {(_pins ? "" : "no longer ")}pinned for {holder}.");
        }

        return ExitCode.Ok;
    }
}
