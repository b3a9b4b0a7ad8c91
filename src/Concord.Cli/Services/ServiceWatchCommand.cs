using Concord.Cli.Output;
using Concord.Client;
using Concord.Client.Connection;
using Concord.Client.Registry;

namespace Concord.Cli.Services;

internal sealed class ServiceWatchCommand : CliCommand
{
    private readonly FilterOptions _filter = new(severalServices: true);

    public ServiceWatchCommand()
        : base("watch", "Print changes of instances as they happen, until Ctrl-C.")
    {
        _filter.AddTo(this);
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } =
    [
        "concord service watch orders",
        "concord service watch --prefix shop- --tag blue",
        "concord service watch --tag blue -o json",
    ];

    /// <summary>A watch runs until the user stops it, so stopping it is success.</summary>
    protected override ExitCode WhenInterrupted => ExitCode.Ok;

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var filter = _filter.Of(call);
        var printer = new ServiceWatchPrinter(call, filter);
        await foreach (var news in call.Client.Registry.WatchAsync(filter, stop))
        {
            if (news is ServiceWatchEvent.Interrupted { Reason: var reason } lost && !printer.HasShown)
            {
                if (!lost.HaveAllFailed)
                {
                    continue;
                }

                // The watch has never reached a server. The user should learn that, and not wait for nothing.
                throw reason is ConcordUnavailableException && call.Endpoints.Count > 1
                    ? new ConcordUnavailableException(CallErrors.NoneReached(call.Endpoints, reason.Message), reason)
                    : reason;
            }

            printer.Write(news);
            await call.Host.Out.FlushAsync(stop);
        }

        return ExitCode.Ok;
    }
}
