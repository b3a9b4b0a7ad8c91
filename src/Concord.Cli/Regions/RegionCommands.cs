using System.CommandLine;
using Concord.Cli.Output;
using Concord.Client.Cluster;

namespace Concord.Cli.Regions;

internal sealed record RegionJson(
    string Name,
    IReadOnlyList<string> Urls,
    bool IsHere,
    DateTimeOffset? Heard,
    string Problem
);

internal sealed record RegionListJson(IReadOnlyList<RegionJson> Regions);

internal static class RegionCommands
{
    public static CommandGroup Create() =>
        new(
            "region",
            "Connect this cluster with the clusters of other regions, so that they share global values.",
            new RegionAddCommand(),
            new RegionListCommand(),
            new PlainCommand(
                "concord region remove asia",
                "Remove a region, even one that is lost. The others continue without it.",
                [("NAME", "The name of the region, as in 'concord region list'")],
                static async (call, names, stop) => Show(call, await call.Client.Regions.RemoveAsync(names[0], stop))
            ),
            new RegionLeaveCommand()
        );

    public static ExitCode Show(Invocation call, IReadOnlyList<Region> regions)
    {
        if (call.WantsJson)
        {
            call.WriteJson(
                new([
                    .. regions.Select(static one => new RegionJson(
                        one.Name,
                        one.Urls,
                        one.IsHere,
                        one.Heard,
                        one.Problem
                    )),
                ]),
                OutputJson.Pretty.RegionListJson
            );
            return ExitCode.Ok;
        }

        if (regions.Count == 0)
        {
            call.Screen.Hint("This cluster shares no values with other regions.");
            return ExitCode.Ok;
        }

        var table = new TableView(new("NAME"), new("ADDRESSES"), new("HEARD", KeepWidth: true));
        foreach (var region in regions)
        {
            table.Row(
                Ink.Strong(Visible.Of(region.Name)),
                Visible.Of(string.Join(' ', region.Urls)),
                region.IsHere ? "here"
                    : region.Heard is { } heard ? Moment.Since(heard, call.Host.Time)
                    : region.Problem.Length == 0 ? "no failure known"
                    : "not by this server"
            );
        }

        call.Screen.Table(table);
        foreach (var region in regions.Where(static one => one.Problem.Length > 0))
        {
            call.ErrorScreen.Line(new Ink("note: ", Palette.Warning), Visible.Of(region.Problem));
        }

        return ExitCode.Ok;
    }
}

internal sealed class RegionAddCommand : CliCommand
{
    private readonly Argument<string> _name = new("NAME") { Description = "The name of the other region" };
    private readonly Argument<string[]> _urls = new("URL")
    {
        Description = "Addresses of its servers, for clients",
        Arity = ArgumentArity.OneOrMore,
    };
    private readonly Option<string?> _user = new("--region-user")
    {
        HelpName = "NAME:PASSWORD",
        Description = "A user with the root role there, if that cluster checks access",
    };
    private readonly Option<string?> _here = new("--here")
    {
        HelpName = "NAME",
        Description = "The name of this region. Only needed when you add the first one",
    };
    private readonly Option<string[]> _hereUrls = new("--here-url")
    {
        HelpName = "URL",
        Description = "How the others reach this region. Default: the addresses that its servers advertise",
        DefaultValueFactory = static _ => [],
    };
    private readonly Option<string?> _hereUser = new("--here-user")
    {
        HelpName = "NAME:PASSWORD",
        Description = "A user with the root role here, for the other regions",
    };

    public RegionAddCommand()
        : base(
            "add",
            "Add a region, or change the addresses or the user of one. All values are copied to a new region first."
        )
    {
        Add(_name);
        Add(_urls);
        Add(_user);
        Add(_here);
        Add(_hereUrls);
        Add(_hereUser);
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } =
    ["concord region add eu https://eu.example:2379 --here us", "concord region add asia https://asia.example:2379"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var region = Region(call.Get(_name), call.Get(_urls)!, _user, call);
        var here = call.Get(_here) is { } name ? Region(name, call.Get(_hereUrls)!, _hereUser, call) : null;
        return RegionCommands.Show(call, await call.Client.Regions.AddAsync(region, here, stop));
    }

    private static NewRegion Region(string name, string[] urls, Option<string?> user, Invocation call)
    {
        var parts = call.Get(user)?.Split(':', 2);
        return parts is null or { Length: 2 }
            ? new(name, urls) { User = parts?[0], Password = parts?[1] }
            : throw new CommandException(
                ExitCode.Usage,
                $"{user.Name} has no password.",
                $"Write {user.Name} {parts[0]}:PASSWORD."
            );
    }
}

internal sealed class RegionListCommand : CliCommand
{
    public RegionListCommand()
        : base("list", "List the regions, and the time of the last contact with each.") =>
        Add(OutputOption.TableOrJson());

    public override IReadOnlyList<string> Examples { get; } = ["concord region list"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop) =>
        RegionCommands.Show(call, await call.Client.Regions.ListAsync(stop));
}

internal sealed class RegionLeaveCommand : CliCommand
{
    public RegionLeaveCommand()
        : base(
            "leave",
            "Let this region continue alone, without asking the others. "
                + "It keeps the values. Use it if the others are lost."
        ) { }

    public override IReadOnlyList<string> Examples { get; } = ["concord region leave"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        await call.Client.Regions.LeaveAsync(stop);
        call.Screen.Line("This region is alone now and keeps the values. If other regions still run, remove it there.");
        return ExitCode.Ok;
    }
}
