using System.CommandLine;
using Concord.Cli.Output;
using Concord.Connectors;
using Concord.Protocol.V1;

namespace Concord.Cli.Engines;

internal static class EngineCommands
{
    public static CommandGroup Create() =>
        new(
            "engine",
            "Choose where the cluster stores its data: on its own servers, or in Redis, etcd or ZooKeeper.",
            new EngineStatusCommand(),
            new EngineMoveCommand()
        );

    public static string Show(string url) => url.Length == 0 ? "its servers" : MirrorStores.Show(url);

    /// <summary>
    /// Where the data of the cluster is, and where it is moving. A store that orders the changes is in the list of
    /// members.
    /// </summary>
    public static async Task<EngineProgress> LookAsync(Invocation call, CancellationToken stop)
    {
        var move = await call.Client.Kv.GetAsync(EngineRecords.MoveKey, cancellationToken: stop);
        var stored = await call.Client.Kv.GetAsync(EngineRecords.StateKey, cancellationToken: stop);
        return EngineProgress.Of(
            move is null ? null : EngineRecords.DecodeMove(move.Value.Span),
            stored is null ? null : EngineRecords.DecodeState(stored.Value.Span)
        );
    }
}

internal sealed class EngineStatusCommand : CliCommand
{
    public EngineStatusCommand()
        : base("status", "Show where the cluster stores its data.") => Add(OutputOption.TableOrJson());

    public override IReadOnlyList<string> Examples { get; } = ["concord engine status"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var engine = await EngineCommands.LookAsync(call, stop);
        if (call.WantsJson)
        {
            call.WriteJson(engine, OutputJson.Pretty.EngineProgress);
            return ExitCode.Ok;
        }

        call.Screen.Line("The data of the cluster is kept by ", Ink.Strong(Visible.Of(engine.Store ?? "its servers")));
        if (engine.MovesTo is { } target)
        {
            call.Screen.Line($"It is moving to {(target.Length == 0 ? "its servers" : Visible.Of(target))}");
        }

        if (engine.Error is { } error)
        {
            call.Screen.Line(new Ink("The move has to wait: ", Palette.Removed), Visible.Of(error));
        }

        foreach (var risk in engine.Risks)
        {
            call.Screen.Line(new Ink("Risk: ", Palette.Removed), Visible.Of(risk));
        }

        return ExitCode.Ok;
    }
}

internal sealed class EngineMoveCommand : CliCommand
{
    private static readonly TimeSpan LookInterval = TimeSpan.FromMilliseconds(300);

    private readonly Argument<string> _target = new("TARGET")
    {
        Description =
            "A store: redis://HOST:PORT, redis+sentinel://HOST:PORT/MASTER, "
            + "etcd://HOST:PORT or zookeeper://HOST:PORT, "
            + "with USER:PASSWORD@ before the host if it asks for one; or 'servers'",
    };

    private readonly Option<bool> _failover = new("--failover")
    {
        Description =
            "Accept a store with replicas, such as a Redis with Sentinel. "
            + "If a replica takes over, acknowledged writes can be lost, and two clients can have the same lock",
    };

    public EngineMoveCommand()
        : base(
            "move",
            "Move all data to another store, or back to the servers. Clients can read and write during the move."
        )
    {
        Add(_target);
        Add(_failover);
    }

    public override IReadOnlyList<string> Examples { get; } =
    ["concord engine move redis://127.0.0.1:6379", "concord engine move servers"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var target = call.Get(_target);
        var url = target == EngineRecords.Servers ? "" : target;
        if (url.Length > 0 && MirrorStores.Problem(url, "concord") is { } problem)
        {
            throw new CommandException(
                ExitCode.Usage,
                $"TARGET is neither a store nor '{EngineRecords.Servers}'.",
                $"{char.ToUpperInvariant(problem[0])}{problem[1..]}."
            );
        }

        var request = new MoveEngineRequest
        {
            Target = url.Length == 0 ? EngineRecords.Servers : url,
            AcceptFailover = call.Get(_failover),
        };
        await new Stores.StoresClient(call.Client.Invoker).MoveEngineAsync(request, cancellationToken: stop);

        string? shown = null;
        while (true)
        {
            var engine = await EngineCommands.LookAsync(call, stop);
            if (engine.MovesTo is null && engine.Error is null)
            {
                if (engine.Store == (url.Length == 0 ? null : MirrorStores.Show(url)))
                {
                    break;
                }

                throw new CommandException(
                    ExitCode.Failure,
                    $"The move was cancelled, and the data is kept by {engine.Store ?? "the servers"}.",
                    "Check whether somebody else moves the data. Then run this command again."
                );
            }

            if (engine.Error is { } error && error != shown)
            {
                call.Screen.Line(new Ink("Waiting: ", Palette.Removed), Visible.Of(error));
                call.Screen.Hint("The cluster keeps trying. Ctrl+C ends only this command.");
                shown = error;
            }

            await Task.Delay(LookInterval, call.Host.Time, stop);
        }

        call.Screen.Line("The data of the cluster is kept by ", Ink.Strong(EngineCommands.Show(url)));
        call.Screen.Hint(
            url.Length == 0
                ? "Start the servers without --engine from now on."
                : $"Start the servers with --engine "
                    + $"{MirrorStores.Show(url)}{(call.Get(_failover) ? " --engine-failover" : "")} from now on, "
                    + $"so that they also find their data if they lose their disks."
        );
        return ExitCode.Ok;
    }
}
