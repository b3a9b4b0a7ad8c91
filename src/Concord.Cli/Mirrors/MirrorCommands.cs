using System.CommandLine;
using Concord.Client.Kv;
using Concord.Connectors;

namespace Concord.Cli.Mirrors;

internal static class MirrorCommands
{
    public static CommandGroup Create() =>
        new(
            "mirror",
            "Keep published settings in another store, for services that read them there.",
            new MirrorAddCommand(),
            new MirrorListCommand(),
            new MirrorRemoveCommand()
        );

    public static KvBytes KeyOf(string name) => MirrorRecords.Prefix + name;
}

internal sealed class MirrorAddCommand : CliCommand, IStoreCommand
{
    private readonly Argument<string> _url = new("URL")
    {
        Description =
            "The store: redis://[USER:PASSWORD@]HOST:PORT[/DATABASE], etcd://[USER:PASSWORD@]HOST:PORT[,HOST:PORT…] "
            + "or zookeeper://[USER:PASSWORD@]HOST:PORT[,HOST:PORT…][/PATH]; "
            + "rediss://, etcds:// and zookeepers:// with TLS. "
            + "Redis Cluster: redis://HOST:PORT,HOST:PORT. Sentinel: redis+sentinel://HOST:PORT,HOST:PORT/MASTER",
    };
    private readonly Option<string> _application = new("--app")
    {
        HelpName = "APP",
        Description = "The application whose settings are kept there",
        Required = true,
    };
    private readonly Option<string> _environment = new("--env")
    {
        HelpName = "ENV",
        Description = "The environment",
        DefaultValueFactory = static _ => "default",
    };
    private readonly Option<string?> _key = new("--store-key")
    {
        HelpName = "KEY",
        Description =
            "Where services read the settings: a hash in Redis, a prefix in etcd, a node in ZooKeeper. "
            + "Default: the application's name",
    };
    private readonly Option<string?> _name = new("--name")
    {
        HelpName = "NAME",
        Description = "The name of the mirror. Default: APP-ENV",
    };
    private readonly Option<string?> _separator = SeparatorOption.Create(
        "The separator between the parts of a setting's name in the store"
    );
    private readonly Option<string?> _document = DocumentOption();
    private readonly Option<bool> _replace = new("--replace")
    {
        Description = "Replace settings there that Concord did not write. They are lost",
    };

    private readonly Option<bool> _withSecrets = new("--with-secrets")
    {
        Description = "Write secrets there too, in clear text. Without it, a release with secrets stops the mirror",
    };

    public MirrorAddCommand()
        : base("add", "Copy an application's settings to another store, and update them with every release.")
    {
        Add(_url);
        Add(_application);
        Add(_environment);
        Add(_key);
        Add(_name);
        Add(_separator);
        Add(_document);
        Add(_replace);
        Add(_withSecrets);
    }

    public override IReadOnlyList<string> Examples { get; } =
    [
        "concord mirror add redis://127.0.0.1:6379 --app orders --env prod",
        "concord mirror add etcd://127.0.0.1:2379 --app orders --env prod --store-key /config/orders",
        "concord mirror add zookeeper://127.0.0.1:2181/config --app orders --env prod",
    ];

    public bool LacksStoreKey(ParseResult parsed) => parsed.GetValue(_key) is null;

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var url = call.Get(_url);
        if (MirrorStores.Problem(url, call.GetStoreKey(_key) ?? call.Get(_application)!) is { } problem)
        {
            throw new CommandException(
                ExitCode.Usage,
                "URL is not the address of a supported store.",
                $"{char.ToUpperInvariant(problem[0])}{problem[1..]}."
            );
        }

        if (call.Get(_document) is not null && !MirrorStores.HoldDocuments(url))
        {
            throw new CommandException(
                ExitCode.Usage,
                "--document is for zookeeper:// only.",
                "Leave it out: Redis and etcd store each setting separately."
            );
        }

        // Report an unknown name now. Otherwise the mirror would be added and never work.
        var (application, environment) = (call.Get(_application)!, call.Get(_environment)!);
        await call.Client.Configs.GetMaskedAsync(new(application, environment), cancellationToken: stop);
        var name = call.Get(_name) ?? $"{application}-{environment}";
        var record = new MirrorRecord(
            url,
            application,
            environment,
            call.GetStoreKey(_key) ?? application,
            call.Get(_separator) ?? MirrorStores.SeparatorOf(url),
            call.Get(_replace),
            call.Get(_document)
        )
        {
            WithSecrets = call.Get(_withSecrets),
        };
        var there = await call.Client.Kv.GetAsync(MirrorCommands.KeyOf(name), cancellationToken: stop);
        if (
            there is not null
            && MirrorRecords.DecodeRecord(there.Value.Span) is { } other
            && (
                (other.Application, other.Environment) != (application, environment)
                || !MirrorStores.AreInOnePlace(other, record)
            )
        )
        {
            throw new CommandException(
                ExitCode.Conflict,
                $"There is a mirror '{name}' already, "
                    + $"of {other.Application}/{other.Environment} in '{other.Key}' at {MirrorStores.Show(other.Url)}.",
                "Choose another --name, or remove that one."
            );
        }

        if (await FindOtherAsync(call, name, record, stop) is { } rival)
        {
            throw new CommandException(
                ExitCode.Conflict,
                $"The mirror '{rival}' writes there already.",
                "Choose a --store-key that is neither above nor below that of the other mirror, or remove that mirror."
            );
        }

        var added = await call.Client.Kv.PutAsync(
            MirrorCommands.KeyOf(name),
            MirrorRecords.Encode(record),
            cancellationToken: stop
        );
        await MirrorFirstResult.ReportAsync(call, name, record, added.Revision, stop);
        return ExitCode.Ok;
    }

    /// <summary>Another mirror in, above or below the place. The two would undo each other's writes.</summary>
    private static async Task<string?> FindOtherAsync(
        Invocation call,
        string name,
        MirrorRecord record,
        CancellationToken stop
    )
    {
        await foreach (var pair in call.Client.Kv.GetPrefixAsync(MirrorRecords.Prefix, cancellationToken: stop))
        {
            if (
                pair.Key.TryGetText(out var key)
                && key[MirrorRecords.Prefix.Length..] is var other
                && other != name
                && MirrorRecords.DecodeRecord(pair.Value.Span) is { } there
                && MirrorStores.Overlap(there, record)
            )
            {
                return other;
            }
        }

        return null;
    }

    private static Option<string?> DocumentOption()
    {
        var option = new Option<string?>("--document")
        {
            HelpName = "json|yaml|properties",
            Description =
                "For ZooKeeper: write all settings as one document into the node. Default: one node for each setting",
        };
        option.AcceptOnlyFromAmong("json", "yaml", "properties");
        return option;
    }
}

internal sealed class MirrorRemoveCommand : CliCommand
{
    private readonly Argument<string> _name = new("NAME")
    {
        Description = "The name of the mirror, as in 'concord mirror list'",
    };

    public MirrorRemoveCommand()
        : base("remove", "Stop updating the settings in another store. They are not deleted there.") => Add(_name);

    public override IReadOnlyList<string> Examples { get; } = ["concord mirror remove orders-prod"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var name = call.Get(_name);
        var key = MirrorCommands.KeyOf(name);
        var removal = await call
            .Client.Kv.Transaction()
            .When(KvCondition.Exists(key))
            .Then(
                KvOperation.Delete(KeyRange.Single(key)),
                KvOperation.Delete(KeyRange.Single(MirrorRecords.StatePrefix + name))
            )
            .CommitAsync(stop);
        if (!removal.Succeeded)
        {
            throw new CommandException(
                ExitCode.NotFound,
                $"There is no mirror '{name}'.",
                "See 'concord mirror list'."
            );
        }

        call.Screen.Line("Removed; the other store keeps what it has.");
        return ExitCode.Ok;
    }
}
