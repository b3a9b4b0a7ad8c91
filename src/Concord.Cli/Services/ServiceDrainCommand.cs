using System.CommandLine;
using Concord.Cli.Output;

namespace Concord.Cli.Services;

internal sealed class ServiceDrainCommand : CliCommand
{
    private readonly Argument<string> _service = ServiceArguments.Service();
    private readonly Argument<string> _id = ServiceArguments.Id();
    private readonly Option<string?> _reason = ServiceArguments.Reason();
    private readonly Option<bool> _off = new("--off") { Description = "Undo the drain" };

    public ServiceDrainCommand()
        : base("drain", "Tell callers that an instance takes no new calls and will stop soon.")
    {
        Add(_service);
        Add(_id);
        Add(_reason);
        Add(_off);
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } =
    ["concord service drain printer p1 --reason 'new drum'", "concord service drain printer p1 --off"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var (service, id, isOff) = (call.Get(_service), call.Get(_id), call.Get(_off));
        var outcome = await call.Client.Registry.SetDrainAsync(
            service,
            id,
            !isOff,
            call.Get(_reason) ?? "",
            call.Author,
            stop
        );
        if (outcome.Warning is { } warning)
        {
            ServiceText.Warn(call, $"{warning} Undo the drain: concord service drain {service} {id} --off");
        }

        var (name, state) = (Visible.Of($"{service}/{id}"), ServiceText.Word(outcome.State));
        return ServiceText.Changed(
            call,
            new ServiceChangedJson
            {
                Done = isOff ? "drain off" : "draining",
                Service = service,
                Id = id,
                Changed = outcome.Changed,
                Warning = outcome.Warning,
            },
            isOff
                ? $"{name} {(outcome.Changed ? "is no longer" : "was not")} draining. Its state is {state}."
                : $"{name} is draining."
        );
    }
}
