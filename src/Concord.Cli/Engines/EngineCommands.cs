using System.CommandLine;
using Concord.Cli.Output;
using Concord.Connectors;

namespace Concord.Cli.Engines;

/// <param name="Store">Where the changes are ordered; null if the servers do it.</param>
/// <param name="MovesTo">Where the cluster is moving; empty for its servers, null if it does not move.</param>
/// <param name="Risks">The risks of the store's settings.</param>
internal sealed record EngineJson(string? Store, string? MovesTo, string? Error, string[] Risks);

internal static class EngineCommands
{
    /// <summary>The value of the argument that means the cluster's own servers.</summary>
    public const string Servers = "servers";

    public static CommandGroup Create() =>
        new(
            "engine",
            "Choose what orders and keeps the data of the cluster: its servers, or a Redis, etcd or ZooKeeper.",
            new EngineStatusCommand(),
            new EngineMoveCommand()
        );

    public static string Show(string url) => url.Length == 0 ? "its servers" : MirrorStores.Show(url);

    /// <summary>
    /// Where the data of the cluster is, and where it is moving. A store that orders the changes is in the list of
    /// members.
    /// </summary>
    public static async Task<EngineJson> LookAsync(Invocation call, CancellationToken stop)
    {
        var wish = await call.Client.Kv.GetAsync(EngineRecords.WishKey, cancellationToken: stop);
        var stored = await call.Client.Kv.GetAsync(EngineRecords.StateKey, cancellationToken: stop);
        var wanted = wish is null ? null : EngineRecords.DecodeWish(wish.Value.Span)?.Url;
        var state = stored is null ? null : EngineRecords.DecodeState(stored.Value.Span);
        var store = state is { IsDone: true, Url.Length: > 0 } ? state.Url : null;

        // A cancelled move may have gone further than its state shows.
        var isUnderWay = state is { IsLeaving: true } or { IsDone: false, Store: > 0 };
        return new(
            store is null ? null : MirrorStores.Show(store),
            wanted is null || (wanted == (store ?? "") && !isUnderWay) ? null
                : wanted.Length == 0 ? ""
                : MirrorStores.Show(wanted),
            state?.Error,
            store is null || state?.Risks is null ? [] : state.Risks.Split('\n')
        );
    }
}

internal sealed class EngineStatusCommand : CliCommand
{
    public EngineStatusCommand()
        : base("status", "Show what orders and keeps the data of the cluster.") => Add(OutputOption.TableOrJson());

    public override IReadOnlyList<string> Examples { get; } = ["concord engine status"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var engine = await EngineCommands.LookAsync(call, stop);
        if (call.WantsJson)
        {
            call.WriteJson(engine, OutputJson.Pretty.EngineJson);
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
        var url = target == EngineCommands.Servers ? "" : target;
        if (url.Length > 0 && MirrorStores.Problem(url, "concord") is { } problem)
        {
            throw new CommandException(
                ExitCode.Usage,
                $"TARGET is neither a store nor '{EngineCommands.Servers}'.",
                $"{char.ToUpperInvariant(problem[0])}{problem[1..]}."
            );
        }

        await call.Client.Kv.PutAsync(
            EngineRecords.WishKey,
            EngineRecords.Encode(new EngineWish(url, call.Get(_failover))),
            cancellationToken: stop
        );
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
