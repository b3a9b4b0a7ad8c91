using System.CommandLine;
using System.Globalization;
using Concord.Cli.Output;
using Concord.Configuration.Encryption;

namespace Concord.Cli.Secrets;

internal static class SecretsCommands
{
    public static CommandGroup Create() =>
        new(
            "secrets",
            "List and mark secrets, and manage the keys that encrypt them.",
            new SecretsListCommand(),
            new SecretsKeygenCommand(),
            new SecretsMarkCommand(),
            new SecretsStatusCommand(),
            new SecretsRotateCommand()
        );
}

internal sealed class SecretsKeygenCommand() : CliCommand("keygen", "Print a new master key for --secrets-key-file.")
{
    public override IReadOnlyList<string> Examples { get; } = ["concord secrets keygen"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        await call.Host.Out.WriteAsync(LocalMasterKey.Generate() + "\n");
        return ExitCode.Ok;
    }
}

internal sealed class SecretsStatusCommand : CliCommand
{
    public SecretsStatusCommand()
        : base("status", "Show the keys that encrypt secrets. The exit code is 1 if a member cannot use them.") =>
        Add(OutputOption.TableOrJson());

    public override IReadOnlyList<string> Examples { get; } = ["concord secrets status"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var status = SecretsStatus.Of(await call.Client.SecretKeys.GetStatusAsync(new(), cancellationToken: stop));
        if (call.WantsJson)
        {
            call.WriteJson(status, OutputJson.Pretty.SecretsStatus);
        }
        else
        {
            Write(call.Screen, status);
        }

        return status.Members.Any(static one => one.Problem is not null) ? ExitCode.Failure : ExitCode.Ok;
    }

    private static void Write(Screen screen, SecretsStatus status)
    {
        var masters = status.MasterKeys.DefaultIfEmpty("none (see 'concord secrets keygen --help')");
        screen.Line("Master keys of this member: ", Ink.Strong(Visible.Of(string.Join(", ", masters))));
        if (status.DataKeys.Count == 0)
        {
            screen.Line("No secret has been stored yet.");
            return;
        }

        var keys = new TableView(new("DATA KEY"), new("STATE"), new("VALUES"), new("MASTER KEY"), new("CREATED"));
        foreach (var key in status.DataKeys)
        {
            keys.Row(
                new Ink(Visible.Of(key.Id), Palette.Name),
                Visible.Of(key.State),
                key.Values.ToString(CultureInfo.InvariantCulture),
                Visible.Of(key.MasterKey),
                key.Created.ToString("u", CultureInfo.InvariantCulture)
            );
        }

        var members = new TableView(new("MEMBER"), new("STATE"));
        foreach (var (name, isReady, problem) in status.Members)
        {
            members.Row(
                new Ink(Visible.Of(name), Palette.Name),
                isReady
                    ? new Ink("ready", Palette.Added)
                    : new Ink(Visible.Of(problem ?? "no report yet"), Palette.Warning)
            );
        }

        screen.Line();
        screen.Table(keys);
        screen.Line();
        screen.Table(members);
        foreach (var path in status.Unprotected)
        {
            screen.Line(
                $"The history of {Visible.Of(path)} is not encrypted yet. If that lasts, see the leader's log."
            );
        }
    }
}

internal sealed class SecretsRotateCommand : CliCommand
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    private readonly Option<string?> _masterKey = new("--master-key")
    {
        HelpName = "ID",
        Description = "The master key to use, from 'concord secrets status'. Default: the first",
    };

    private readonly Option<bool> _force = new("--force")
    {
        Description = "Do not wait for members that are down or lack the master key",
    };

    public SecretsRotateCommand()
        : base("rotate", "Encrypt all secrets with a new data key. Services notice nothing.")
    {
        Add(_masterKey);
        Add(_force);
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } = ["concord secrets rotate"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var (secrets, time) = (call.Client.SecretKeys, call.Host.Time);
        var request = new Protocol.V1.RotateSecretsRequest
        {
            MasterKey = call.Get(_masterKey) ?? "",
            Force = call.Get(_force),
        };
        var status = SecretsStatus.Of(await secrets.RotateAsync(request, cancellationToken: stop));
        var (done, advanced) = (0L, time.GetTimestamp());
        while (status.DataKeys is [_, .., var newest])
        {
            if (newest.Values > done)
            {
                (done, advanced) = (newest.Values, time.GetTimestamp());
                call.ErrorScreen.Line(Ink.Dim($"{done} of {status.DataKeys.Sum(static key => key.Values)} values"));
            }
            else if (
                time.GetElapsedTime(advanced) > call.Timeout
                || status.Members.Any(one => one.Problem is not null && !call.Get(_force))
            )
            {
                throw Unfinished(status);
            }

            await Task.Delay(PollInterval, time, stop);
            status = SecretsStatus.Of(await secrets.GetStatusAsync(new(), cancellationToken: stop));
        }

        if (call.WantsJson)
        {
            call.WriteJson(status, OutputJson.Pretty.SecretsStatus);
        }
        else if (status.DataKeys is [var only])
        {
            call.Screen.Line(
                Visible.Of($"All secrets use the data key {only.Id} under the master key {only.MasterKey}.")
            );
            call.Screen.Hint("Older backups still need the master key of their time.");
        }

        return ExitCode.Ok;
    }

    private static CommandException Unfinished(SecretsStatus status) =>
        new(
            ExitCode.Failure,
            "The rotation is not complete."
                + string.Concat(
                    status
                        .Members.Where(static one => !one.Ready)
                        .Select(static one => $" {one.Name}: {one.Problem ?? "no report yet."}")
                ),
            "It continues by itself when all members have the key; see 'concord secrets status'. Keep the old master "
                + "key until then. --force does not wait for members."
        );
}
