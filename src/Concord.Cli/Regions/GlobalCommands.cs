using System.CommandLine;
using System.Text;
using Concord.Cli.Output;
using Concord.Client.Cluster;
using Concord.Client.Kv;
using RegionKeys = Concord.Protocol.V1.RegionKeys;

namespace Concord.Cli.Regions;

internal sealed record GlobalJson(string Key, string Value, long Version, DateTimeOffset? Agreed);

internal static class GlobalCommands
{
    public static CommandGroup Create() =>
        new(
            "global",
            "Read and change values that all regions share, such as a kill switch.",
            new GlobalGetCommand(),
            new GlobalSetCommand(),
            new GlobalWatchCommand()
        );

    public static Argument<string> Key() => new("KEY") { Description = "The name of the value" };

    public static ExitCode Show(Invocation call, string key, GlobalValue value)
    {
        var text = Encoding.UTF8.GetString(value.Value.Span);
        if (call.WantsJson)
        {
            call.WriteJson(new(key, text, value.Version, value.Agreed), OutputJson.Pretty.GlobalJson);
        }
        else
        {
            call.Screen.Line(Visible.Of(text));
        }

        return ExitCode.Ok;
    }
}

internal sealed class GlobalGetCommand : CliCommand
{
    private readonly Argument<string> _key = GlobalCommands.Key();
    private readonly Option<bool> _local = new("--local")
    {
        Description = "Read this region's copy. Works even if the other regions cannot be reached",
    };

    public GlobalGetCommand()
        : base("get", "Print a shared value, as a majority of the regions has it.")
    {
        Add(_key);
        Add(_local);
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } =
    ["concord global get checkout-enabled", "concord global get checkout-enabled --local"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var (key, local) = (call.Get(_key)!, call.Get(_local));
        var value = await call.Client.Regions.GetAsync(key, local, stop);
        if (value.Version == 0)
        {
            throw new CommandException(
                ExitCode.NotFound,
                $"'{key}' was never set{(local ? ", or this region does not know it yet" : "")}.",
                "Set it: concord global set KEY VALUE."
            );
        }

        GlobalCommands.Show(call, key, value);
        if (local && !call.WantsJson)
        {
            call.Screen.Hint(
                value.Agreed is { } agreed
                    ? $"This region last agreed with the others {Moment.Since(agreed, call.Host.Time)} ago."
                    : "This region has not agreed with the others yet."
            );
        }

        return ExitCode.Ok;
    }
}

internal sealed class GlobalSetCommand : CliCommand
{
    private readonly Argument<string> _key = GlobalCommands.Key();
    private readonly Argument<string> _value = new("VALUE") { Description = "The new value" };
    private readonly Option<long?> _expect = NumberOption.Create(
        "--expect",
        "VERSION",
        "Only if the value has this version (0: none). Otherwise nothing changes and the exit code is 3"
    );

    public GlobalSetCommand()
        : base("set", "Change a shared value. It succeeds when a majority of the regions has it.")
    {
        Add(_key);
        Add(_value);
        Add(_expect);
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } = ["concord global set checkout-enabled false"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var key = call.Get(_key)!;
        var value = Encoding.UTF8.GetBytes(call.Get(_value)!);
        var set = await call.Client.Regions.SetAsync(key, value, call.Get(_expect), stop);
        if (call.WantsJson)
        {
            return GlobalCommands.Show(call, key, set);
        }

        call.Screen.Line(
            $"Version {set.Version} of ",
            Ink.Strong(Visible.Of(key)),
            " is set in a majority of the regions"
        );
        return ExitCode.Ok;
    }
}

internal sealed class GlobalWatchCommand : CliCommand
{
    private readonly Argument<string> _key = GlobalCommands.Key();

    public GlobalWatchCommand()
        : base("watch", "Print a shared value now and whenever this region learns of a change, until Ctrl-C.") =>
        Add(_key);

    public override IReadOnlyList<string> Examples { get; } = ["concord global watch checkout-enabled"];

    /// <summary>A watch runs until the user stops it, so stopping it is success.</summary>
    protected override ExitCode WhenInterrupted => ExitCode.Ok;

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        KvBytes key = RegionKeys.Values + call.Get(_key);
        var present = await call.Client.Kv.GetAsync(key, cancellationToken: stop);
        if (present is not null)
        {
            call.Screen.Line(Visible.Of(Encoding.UTF8.GetString(present.Value.Span)));
            await call.Host.Out.FlushAsync(stop);
        }

        // Without a value, the watch begins at the first revision. So it does not miss a change that comes now.
        var options = new WatchOptions { StartRevision = (present?.ModRevision ?? 0) + 1 };
        await foreach (var news in call.Client.Kv.WatchAsync(KeyRange.Single(key), options, stop))
        {
            var values = news switch
            {
                KvWatchEvent.Changed changed => changed.Changes.Select(static change => change.Current),
                KvWatchEvent.Relisted relisted => relisted.Pairs,
                _ => [],
            };
            foreach (var value in values.OfType<KeyValue>())
            {
                call.Screen.Line(Visible.Of(Encoding.UTF8.GetString(value.Value.Span)));
            }

            await call.Host.Out.FlushAsync(stop);
        }

        return ExitCode.Ok;
    }
}
