using System.CommandLine;
using Concord.Cli.Config;
using Concord.Cli.Sidecar;
using Concord.Client.Configs;
using Concord.Client.Registry;

namespace Concord.Cli.Development;

/// <summary>
/// Runs a program against a <see cref="DevServer"/> on this machine, which reads from the cluster as the person who
/// has signed in, and writes nothing there.
/// </summary>
internal sealed class DevCommand : CliCommand
{
    private readonly Argument<ConfigurationView> _view = ConfigArguments.View();
    private readonly ProgramArguments _program = new();
    private readonly Option<Dictionary<string, string>> _set = new("--set")
    {
        HelpName = "KEY=VALUE",
        Description =
            "Override a setting, or a flag with flags/NAME=on|off|VARIANT. KEY:=JSON also sets the type; "
            + "may be given several times",
        AllowMultipleArgumentsPerToken = false,
        CustomParser = result => ConfigArguments.ParsePairs(result, "KEY=VALUE"),
    };
    private readonly Option<string?> _file = new("--file", "-f")
    {
        HelpName = "FILE",
        Description = $"The file with your own values, which --set overrides. Default: {LocalOverrides.DefaultFile}",
    };
    private readonly Option<bool> _restart = new("--restart")
    {
        Description = "Restart a program without a Concord library after a release too, not only after your own edits",
    };
    private readonly Option<bool> _noVariables = new("--no-variables")
    {
        Description = "Do not pass the settings as environment variables, and never restart the program",
    };
    private readonly VariableOptions _variables = new();
    private readonly ReferenceOptions _references = new();
    private readonly Option<Dictionary<string, string>> _labels = ConfigArguments.Labels();

    public DevCommand()
        : base("dev", "Run a program on your machine with an environment's settings, flags and services.")
    {
        Add(_view);
        _program.AddTo(this);
        Add(_set);
        Add(_file);
        Add(_restart);
        Add(_noVariables);
        _variables.AddTo(this);
        _references.AddTo(this);
        Add(_labels);
    }

    public override IReadOnlyList<string> Examples { get; } =
    [
        "concord dev orders/dev --set Pricing:Discount=0.5 -- env",
        "concord dev orders/dev --set Db:Host=localhost --set flags/new-checkout=on -- go run .",
    ];

    public override bool RelaysSignals => true;

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var (log, view) = (new SidecarLog(call.ErrorScreen), call.Get(_view).With(call.Get(_labels)));
        var overrides = await LocalOverrides.OpenAsync(call, call.Get(_file), call.Get(_set) ?? [], log, stop);
        var settings = new DevSettings(call, view, overrides, log);
        var first = await settings.CheckAsync(stop);

        using var secrets = _references.Of(call, log);
        using var local = LocalInstances.Open(call, view.Environment, log);
        if (_program.InstanceOf(call, view) is { } instance)
        {
            local.Register(RegistryMapping.ToMessage(instance));
        }

        await using var services = new DevServices(call, view.Environment, local);
        await using var server = await DevServer.StartAsync(settings, services, stop);
        await using var supervisor = new Supervisor(call, log, _program.CommandOf(call), instance: null)
        {
            StartTime = TimeSpan.Zero,
            WatchTime = TimeSpan.Zero,
            StopTime = TimeSpan.FromSeconds(10),
            WithheldVariables = DevServer.Credentials,
        };
        var program = new DevProgram(supervisor, settings, server.VariablesFor(view), log)
        {
            Variables = call.Get(_noVariables) ? null : (_variables.Of(call, log), secrets),
            RestartsForReleases = call.Get(_restart),
        };
        call.Host.RelaySignals(supervisor.Signal);
        log.Note($"Running with {view.Application}/{view.Environment}{overrides.Summary}.");
        return await supervisor.RunAsync(
            async ending => await await Task.WhenAny(overrides.FollowAsync(ending), program.RunAsync(first, ending)),
            stop
        );
    }
}
