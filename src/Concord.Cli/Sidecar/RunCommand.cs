using System.CommandLine;
using Concord.Client.Subscriptions;

namespace Concord.Cli.Sidecar;

internal sealed class RunCommand : SidecarCommand
{
    private readonly ProgramArguments _program = new();
    private readonly Option<bool> _restart = new("--restart")
    {
        Description =
            "Restart the program when its settings change, a few instances at a time, and take part in rollouts",
    };
    private readonly Option<bool> _pace = new("--pace")
    {
        Description = "Has no effect: --restart always paces the restarts",
    };
    private readonly Option<TimeSpan?> _startTime = TimeOption.Create(
        "--start-time",
        "A program that fails within this time rejects its settings. Default: 5s",
        canBeZero: true
    );
    private readonly Option<TimeSpan?> _watchTime = TimeOption.Create(
        "--watch-time",
        "A program that fails within this time after --start-time also rejects its settings. Default: 1m",
        canBeZero: true
    );
    private readonly Option<TimeSpan?> _stopTime = TimeOption.Create(
        "--stop-time",
        "The time between SIGTERM and SIGKILL, both for a restart and for processes that a stopped program "
            + "leaves behind. Default: 10s"
    );

    public RunCommand()
        : base("run", "Run a program with its settings as environment variables.")
    {
        _program.AddTo(this);
        AddOptions(_restart, _pace, _startTime, _watchTime, _stopTime);
    }

    public override IReadOnlyList<string> Examples { get; } =
    [
        "concord run orders/prod --upper -- env",
        "concord run orders/prod --restart --register orders --address http://127.0.0.1:8080 -- node server.js",
    ];

    public override bool RelaysSignals => true;

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        using var context = ContextOf(call);
        await using var program = new Supervisor(
            call,
            context.Log,
            _program.CommandOf(call),
            _program.InstanceOf(call, context.View)
        )
        {
            StartTime = call.Get(_startTime) ?? TimeSpan.FromSeconds(5),
            WatchTime = call.Get(_watchTime) ?? TimeSpan.FromMinutes(1),
            StopTime = call.Get(_stopTime) ?? TimeSpan.FromSeconds(10),
        };
        call.Host.RelaySignals(program.Signal);
        return await program.RunAsync(
            ending =>
                call.Get(_restart) ? FollowAsync(context, program, ending) : RunOnceAsync(context, program, ending),
            stop
        );
    }

    private static async Task FollowAsync(SidecarContext context, Supervisor program, CancellationToken stop)
    {
        await using var restarter = new ProgramRestarter(context, program);
        await restarter.RunAsync(stop);
    }

    /// <summary>A job must not run twice, and a program that gets no changes must not be chosen as a canary.</summary>
    private static async Task RunOnceAsync(SidecarContext context, Supervisor program, CancellationToken stop)
    {
        SettingsSnapshot settings;
        var silent = new ConfigSubscriptionOptions { HoldReports = true };
        await using (var delivery = new SettingsDelivery(context, static (_, _) => Task.FromResult(false), silent))
        {
            settings = await delivery.ReceiveAsync(stop);
        }

        await program.StartAsync(context.Variables.Of(context.Secrets.Resolve(settings).Settings), Watch.None, stop);
        context.Cache.Save(settings);
    }
}
