using System.CommandLine;
using Concord.Cli.Access;
using Concord.Cli.Output;
using Concord.Members.Keys;
using Concord.Protocol.V1;
using Google.Protobuf;
using KeyringOperation = Concord.Protocol.V1.KeyringOperation;

namespace Concord.Cli.Members;

internal static class KeyringCommands
{
    public static CommandGroup Create() =>
        new(
            "keyring",
            "The keys that encrypt gossip. They can be rotated while all members run.",
            new KeyringGenerateCommand(),
            new KeyringListCommand(),
            new KeyringAddCommand(),
            new PlainCommand(
                "concord keyring use 5d41402abc4b2a76",
                "Make every member encrypt with a key that all of them have.",
                [("FINGERPRINT", "Fingerprint of a key that all members have")],
                static (call, names, stop) =>
                    ChangeAsync(
                        call,
                        new() { Operation = KeyringOperation.Use, Fingerprint = names[0] },
                        names[0],
                        stop
                    )
            ),
            new PlainCommand(
                "concord keyring remove 5d41402abc4b2a76",
                "Remove a key from every member.",
                [("FINGERPRINT", "Fingerprint of a key that no member uses")],
                static (call, names, stop) =>
                    ChangeAsync(
                        call,
                        new() { Operation = KeyringOperation.Remove, Fingerprint = names[0] },
                        names[0],
                        stop
                    )
            )
        );

    /// <summary>Prints the answers of all members. Returns a failure if a member has not made the change.</summary>
    public static async Task<ExitCode> ChangeAsync(
        Invocation call,
        ChangeKeyringRequest request,
        string? fingerprint,
        CancellationToken stop
    )
    {
        var answers = (await call.Client.Gossip.ChangeKeyringAsync(request, cancellationToken: stop)).Members;
        var isDone = answers.All(static one => one.Error.Length == 0);
        if (call.WantsJson)
        {
            call.WriteJson(
                new(
                    fingerprint,
                    [
                        .. answers.Select(static one => new MemberKeyringJson(
                            one.Member,
                            one.Error.Length > 0 ? one.Error : null,
                            one.Fingerprints
                        )),
                    ]
                ),
                OutputJson.Pretty.KeyringJson
            );
            return isDone ? ExitCode.Ok : ExitCode.Failure;
        }

        var table = new TableView(new("MEMBER"), new("IN USE", KeepWidth: true), new("OTHER KEYS"), new("PROBLEM"));
        foreach (var one in answers)
        {
            table.Row(
                Ink.Strong(Visible.Of(one.Member)),
                one.Fingerprints is [var used, ..] ? used : "-",
                one.Fingerprints.Count > 1 ? string.Join(' ', one.Fingerprints.Skip(1)) : "-",
                one.Error.Length > 0 ? Visible.Of(one.Error) : "-"
            );
        }

        call.Screen.Table(table);
        return isDone ? ExitCode.Ok : ExitCode.Failure;
    }
}

internal sealed class KeyringGenerateCommand : CliCommand
{
    private readonly Argument<string?> _file = new("FILE")
    {
        Description = "The keyring file to make. Default: print the key",
        Arity = ArgumentArity.ZeroOrOne,
    };

    public KeyringGenerateCommand()
        : base("generate", "Make a new key. Needs no server.") => Add(_file);

    public override IReadOnlyList<string> Examples { get; } =
    ["concord keyring generate gossip.keys", "concord keyring generate"];

    protected override Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var key = GossipKey.Generate();
        if (call.GetOptional(_file) is not { } path)
        {
            call.Host.Out.WriteLine(key.Text);
            return Task.FromResult(ExitCode.Ok);
        }

        if (File.Exists(path))
        {
            throw new CommandException(
                ExitCode.Conflict,
                $"'{path}' already exists.",
                "Choose another file. To rotate the key of running members, use 'concord keyring add'."
            );
        }

        try
        {
            new KeyringFile(path).Write(GossipKeys.Of([key]));
        }
        catch (KeyringException error)
        {
            throw new CommandException(ExitCode.Failure, error.Message, "Choose a directory that you may write to.");
        }

        call.Screen.Line(
            $"Key {key.Fingerprint} is in {path}. "
                + $"Copy it to every server and agent, and start them with --gossip-key-file."
        );
        return Task.FromResult(ExitCode.Ok);
    }
}

internal sealed class KeyringListCommand : CliCommand
{
    public KeyringListCommand()
        : base("list", "List the keys of every member, by their fingerprints.") => Add(OutputOption.TableOrJson());

    public override IReadOnlyList<string> Examples { get; } = ["concord keyring list"];

    protected override Task<ExitCode> RunAsync(Invocation call, CancellationToken stop) =>
        KeyringCommands.ChangeAsync(call, new() { Operation = KeyringOperation.List }, null, stop);
}

internal sealed class KeyringAddCommand : CliCommand
{
    private readonly Argument<string?> _key = new("KEY")
    {
        Description = "The key: 16, 24 or 32 bytes as base64; '-' reads it from standard input. Default: a new key",
        Arity = ArgumentArity.ZeroOrOne,
    };

    public KeyringAddCommand()
        : base("add", "Give every member an additional key for decryption.")
    {
        Add(_key);
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } = ["concord keyring add", "concord keyring add -"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        GossipKey key;
        try
        {
            key = call.GetOptional(_key) is { } text
                ? GossipKey.Parse(await PasswordText.ReadAsync(call, text, stop, "key"))
                : GossipKey.Generate();
        }
        catch (KeyringException error)
        {
            throw new CommandException(ExitCode.Usage, error.Message, "Leave KEY out to make a new key.");
        }

        var request = new ChangeKeyringRequest
        {
            Operation = KeyringOperation.Add,
            Key = ByteString.FromBase64(key.Text),
        };
        var exitCode = await KeyringCommands.ChangeAsync(call, request, key.Fingerprint, stop);
        if (exitCode == ExitCode.Ok && !call.WantsJson)
        {
            call.Screen.Hint($"Encrypt with it: concord keyring use {key.Fingerprint}");
        }

        return exitCode;
    }
}
