using System.CommandLine;
using Concord.Cli.Access;
using Concord.Cli.Errors;
using Concord.Cli.Output;
using Concord.Client;
using Concord.Protocol.V1;
using Grpc.Core;

namespace Concord.Cli.Contexts;

internal sealed class LoginCommand : CliCommand
{
    private readonly Option<bool> _passwordStdin = new("--password-stdin")
    {
        Description = "Read the password of --user from standard input",
    };

    private readonly Option<bool> _noBrowser = new("--no-browser") { Description = "Only print the link" };

    public LoginCommand()
        : base(
            "login",
            "Sign in with a browser, or with --user NAME and a password, and save the session in a context."
        )
    {
        Add(_passwordStdin);
        Add(_noBrowser);
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } =
    ["concord login", "concord login --endpoints 127.0.0.1:2379 --context dev"];

    /// <summary>The name that the confirming page shows, in the characters that the servers accept.</summary>
    internal static string MachineOf(CliHost host) =>
        string.Concat(host.DefaultAuthor.Take(64).Select(static one => one is >= '!' and <= '~' ? one : '_'));

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        ContextFile.RequirePath(call.Host);
        var context = Target(call);
        context = context with { Session = await SignInAsync(call, context, stop) };

        var before = await ContextFile.UpdateAsync(
            call.Host,
            file => file.With(context) with { Current = context.Name },
            stop
        );
        if (before.Find(context.Name) is { Session: not null } replaced)
        {
            await RevokeAsync(call, replaced, stop);
        }

        string[] winners =
        [
            ConcordCredentials.TokenVariable,
            ConcordCredentials.TokenFileVariable,
            ConcordCredentials.UserVariable,
        ];
        if (Array.Find(winners, name => !string.IsNullOrEmpty(call.Host.Variable(name))) is { } variable)
        {
            call.ErrorScreen.Line($"warning: {variable} is set, and wins over this context. Unset it.");
        }

        var who = context.Session is { } session
            ? $"Signed in as {session.User} until {Moment.Local(session.Expires, call.Host.Time)}."
            : "Access control is off, so no sign-in is needed.";
        return ContextCommands.Report(call, context, $"{who} The current context is {context.Name}.");
    }

    /// <summary>The old servers may be gone, which must not fail the new sign-in.</summary>
    private static async Task RevokeAsync(Invocation call, SavedContext replaced, CancellationToken stop)
    {
        try
        {
            await LogoutCommand.RevokeAsync(call, replaced, stop);
        }
        catch (Exception error) when (error is not OperationCanceledException)
        {
            call.ErrorScreen.Line(
                Visible.Of(
                    $"warning: The previous session is not revoked. {error.Message} "
                        + $"End it at {replaced.Endpoints[0].Authority} with "
                        + $"'concord session revoke {replaced.Session!.Id}'."
                )
            );
        }
    }

    /// <summary>The context to sign in to. A new one is named after its first endpoint by default.</summary>
    private static SavedContext Target(Invocation call)
    {
        var (global, parsed, host) = (call.Global, call.Parsed, call.Host);
        var (file, name, named) = (
            ContextFile.Read(host),
            global.ContextOf(parsed, host),
            global.NamedEndpointsOf(parsed, host)
        );
        var saved =
            name is not null || named is null
                ? file.Find(name ?? file.Current)
                : file.Contexts.OrderBy(one => one.Name != file.Current).FirstOrDefault(one => one.Covers(named));
        if (saved is not null && !saved.Covers(named ?? []))
        {
            // Only a flag moves a context to other servers, because a variable may have been forgotten.
            saved = parsed.GetValue(global.Endpoints) is null ? throw ContextChoice.Mismatch(saved.Name) : null;
        }

        var endpoints = saved?.Endpoints ?? global.EndpointsOf(parsed, host);
        var tls = global.TlsOf(parsed, host);
        tls = saved?.Complete(tls) ?? tls;
        return new(name ?? saved?.Name ?? endpoints[0].Authority, endpoints)
        {
            CaFile = Absolute(tls.CaFile),
            CertificateFile = Absolute(tls.CertificateFile),
            KeyFile = Absolute(tls.KeyFile),
            SkipVerification = tls.SkipVerification,
        };

        static string? Absolute(string? path) => path is null ? null : Path.GetFullPath(path);
    }

    /// <summary>Null if access control is off.</summary>
    private async Task<SavedSession?> SignInAsync(Invocation call, SavedContext context, CancellationToken stop)
    {
        var user = call.Get(call.Global.User);
        if (string.IsNullOrEmpty(user) && call.Get(_passwordStdin))
        {
            throw new CommandException(ExitCode.Usage, "--password-stdin needs a user.", "Add --user NAME.");
        }

        try
        {
            await using var client = call.Connect(context with { Session = null });
            var login = string.IsNullOrEmpty(user)
                ? await new BrowserLogin(call, context).RunAsync(client, opens: !call.Get(_noBrowser), stop)
                : await client.Identities.LoginAsync(await RequestAsync(call, user, stop), cancellationToken: stop);
            return login.Session is { } made
                ? new(made.Id, made.User, DateTimeOffset.FromUnixTimeMilliseconds(made.ExpiresUnixMs), login.Token)
                : null;
        }
        catch (ConcordServerException error)
            when (ServerErrors.LacksUser(error) || error.Status == StatusCode.Unimplemented)
        {
            throw new CommandException(
                ExitCode.Failure,
                "This endpoint has no sessions: it is not a Concord server.",
                "Name a server instead of an agent, or use CONCORD_USER or CONCORD_TOKEN."
            );
        }
    }

    private async Task<LoginRequest> RequestAsync(Invocation call, string user, CancellationToken stop)
    {
        var request = new LoginRequest { User = user, Machine = MachineOf(call.Host) };
        if (call.Get(_passwordStdin))
        {
            request.Password = await PasswordText.ReadAsync(call, PasswordText.FromInput, stop);
        }
        else if (
            user.Contains(':', StringComparison.Ordinal)
            || !string.IsNullOrEmpty(call.Host.Variable(ConcordCredentials.PasswordVariable))
        )
        {
            var given = call.Global.CredentialsOf(call.Parsed, call.Host)!;
            (request.User, request.Password) = (given.User, given.Password);
        }
        else
        {
            request.Password = await Question.AskSecretAsync(call, $"Password of {Visible.Of(user)}:", stop)
                ?? throw new CommandException(
                    ExitCode.Usage,
                    "There is no terminal to ask for the password.",
                    "Use --password-stdin."
                );
        }

        return request;
    }
}
