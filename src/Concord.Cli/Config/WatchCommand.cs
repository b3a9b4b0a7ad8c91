using System.CommandLine;
using System.Threading.Channels;
using Concord.Cli.Output;
using Concord.Client;
using Concord.Client.Configs;
using Concord.Client.Connection;
using Concord.Client.Subscriptions;

namespace Concord.Cli.Config;

internal sealed class WatchCommand : CliCommand
{
    /// <summary>
    /// How many snapshots wait while the terminal is paused. Older ones are dropped. The next printed one shows all
    /// changes since the last printed one.
    /// </summary>
    private const int NewsMax = 64;

    private readonly Argument<ConfigurationView> _view = ConfigArguments.View();
    private readonly Option<Dictionary<string, string>> _labels = ConfigArguments.Labels();

    public WatchCommand()
        : base("watch", "Print the changes of an effective configuration as they happen, until Ctrl-C.")
    {
        Add(_view);
        Add(_labels);
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } =
    ["concord config watch orders/prod", "concord config watch orders/prod --label zone=eu-1 -o json"];

    /// <summary>A watch never ends by itself, so it succeeds if somebody stops it.</summary>
    protected override ExitCode WhenInterrupted => ExitCode.Ok;

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var view = call.Get(_view).With(call.Get(_labels));
        var news = Channel.CreateBounded<Action<WatchPrinter>>(
            new BoundedChannelOptions(NewsMax) { SingleReader = true, FullMode = BoundedChannelFullMode.DropOldest }
        );
        await using var subscription = call.Client.Subscribe(
            view,
            new()
            {
                // This command applies nothing, so it reports nothing and answers no questions.
                HoldReports = true,
                Validator = "",
                // This is called from the first snapshot on. An event handler is added later and could miss it.
                Judge = snapshot =>
                {
                    news.Writer.TryWrite(printer => printer.Snapshot(snapshot));
                    return ConfigVerdict.Accepted;
                },
            }
        );
        subscription.StateChanged += state => news.Writer.TryWrite(printer => printer.State(state));
        news.Writer.TryWrite(printer => printer.State(subscription.State));

        await subscription.FirstAttempt.WaitAsync(stop);
        if (subscription is { Received: null, State: { Refusal: null, LastError: { } reason } })
        {
            throw new ConcordUnavailableException(CallErrors.NoneReached(call.Endpoints, reason));
        }

        var printer = new WatchPrinter(call, view);
        await foreach (var print in news.Reader.ReadAllAsync(stop))
        {
            print(printer);
            await call.Host.Out.FlushAsync(stop);
        }

        return ExitCode.Ok;
    }
}
