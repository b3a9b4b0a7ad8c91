using System.CommandLine;
using Concord.Cli.Services;
using Concord.Client.Registry;
using Concord.Client.Subscriptions;

namespace Concord.Cli.Sidecar;

internal sealed class RunCommand : SidecarCommand
{
    private readonly Argument<string[]> _command = new("COMMAND")
    {
        Description = "The program and its arguments, after --",
        Arity = ArgumentArity.OneOrMore,
    };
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
    private readonly Option<string?> _register = new("--register")
    {
        HelpName = "SERVICE",
        Description = "Register the program as an instance of this service, once it accepts connections",
    };
    private readonly Option<ServiceEndpoint[]> _addresses = new("--address")
    {
        HelpName = "[NAME=]URL",
        Description = "With --register: the address of the program, such as http://10.0.0.1:8080",
        CustomParser = RegistrationArguments.ParseAddresses,
    };
    private readonly Option<string?> _id = new("--id")
    {
        HelpName = "ID",
        Description = "With --register: the id of the instance. Default: HOST:PORT",
    };

    public RunCommand()
        : base("run", "Run a program with its settings as environment variables.")
    {
        Add(_command);
        AddOptions(_restart, _pace, _startTime, _watchTime, _stopTime, _register, _addresses, _id);
        Validators.Add(result =>
        {
            if (result.GetResult(_register) is null != result.GetResult(_addresses) is null)
            {
                result.AddError("--register and --address belong together");
            }

            if (result.GetResult(_command)?.Tokens is [{ Value: ['-', ..] } word, ..])
            {
                result.AddError($"there is no option '{word.Value}'");
            }
        });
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
        await using var program = new Supervisor(context, call.Get(_command), InstanceOf(context))
        {
            StartTime = call.Get(_startTime) ?? TimeSpan.FromSeconds(5),
            WatchTime = call.Get(_watchTime) ?? TimeSpan.FromMinutes(1),
            StopTime = call.Get(_stopTime) ?? TimeSpan.FromSeconds(10),
        };
        call.Host.RelaySignals(program.Signal);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var running = call.Get(_restart)
            ? FollowAsync(context, program, ending.Token)
            : RunOnceAsync(context, program, ending.Token);
        await Task.WhenAny(running, program.Exit);
        await ending.CancelAsync();
        try
        {
            await running;
        }
        catch (OperationCanceledException) when (program.Exit.IsCompleted)
        {
            // The program has ended, so it needs no more settings.
        }
        catch (CommandException) when (program.FailedWith is { } code)
        {
            return (ExitCode)code;
        }

        return (ExitCode)await program.Exit.WaitAsync(stop);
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

    private InstanceRegistration? InstanceOf(SidecarContext context) =>
        context.Call.Get(_addresses) is [var first, ..] endpoints
            ? new()
            {
                Service = context.Call.Get(_register)!,
                Id = context.Call.Get(_id) ?? $"{first.Host.TrimStart(':')}:{first.Port}",
                Endpoints = endpoints,
                Environment = context.View.Environment,
                Zone = context.View.Labels.GetValueOrDefault("zone", ""),
                Version = context.View.Labels.GetValueOrDefault("version", ""),
            }
            : null;
}
