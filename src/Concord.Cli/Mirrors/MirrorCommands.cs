using System.CommandLine;
using Concord.Connectors;
using Concord.Protocol.V1;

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

    /// <summary>It reads keys, so that a user without the root role can list mirrors too.</summary>
    public static async Task<List<(string Name, MirrorRecord Record, long Revision)>> ReadAsync(
        Invocation call,
        CancellationToken stop
    )
    {
        var mirrors = new List<(string, MirrorRecord, long)>();
        await foreach (var pair in call.Client.Kv.GetPrefixAsync(MirrorRecords.Prefix, cancellationToken: stop))
        {
            if (MirrorRecords.DecodeRecord(pair.Value.Span) is { } record && pair.Key.TryGetText(out var key))
            {
                mirrors.Add((key[MirrorRecords.Prefix.Length..], record, pair.ModRevision));
            }
        }

        return mirrors;
    }
}

internal sealed class MirrorAddCommand : CliCommand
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

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var url = call.Get(_url);
        var (application, environment) = (call.Get(_application)!, call.Get(_environment)!);
        var name = call.Get(_name) ?? $"{application}-{environment}";
        var record = new MirrorRecord(
            url,
            application,
            environment,
            call.Get(_key) ?? application,
            call.Get(_separator) ?? MirrorStores.SeparatorOf(url),
            call.Get(_replace),
            call.Get(_document)
        )
        {
            WithSecrets = call.Get(_withSecrets),
        };
        RequireValid(record);
        var request = new Mirror
        {
            Name = name,
            Url = url,
            Application = application,
            Environment = environment,
            Key = record.Key,
            Separator = record.Separator,
            Replace = record.Replaces,
            Document = record.Document ?? "",
            WithSecrets = record.WithSecrets,
        };
        var added = await new Stores.StoresClient(call.Client.Invoker).AddMirrorAsync(request, cancellationToken: stop);
        await MirrorFirstResult.ReportAsync(call, name, record, added.Revision, stop);
        return ExitCode.Ok;
    }

    private static void RequireValid(MirrorRecord record)
    {
        try
        {
            MirrorRules.RequireValid(record);
        }
        catch (MirrorException refused)
        {
            throw new CommandException(ExitCode.Usage, refused.Message, refused.Remedy);
        }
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
        var stores = new Stores.StoresClient(call.Client.Invoker);
        await stores.RemoveMirrorAsync(new() { Name = call.Get(_name) }, cancellationToken: stop);
        call.Screen.Line("Removed; the other store keeps what it has.");
        return ExitCode.Ok;
    }
}
