using System.CommandLine;
using Concord.Client;

namespace Concord.Cli;

/// <summary>The options that every command takes.</summary>
internal sealed class GlobalOptions
{
    /// <summary>
    /// An address and not "localhost", because that name may mean ::1 first. If the server listens only on IPv4, every
    /// call would begin with a failed attempt.
    /// </summary>
    private const string DefaultEndpoints = "http://" + DefaultAddress;

    private const string DefaultAddress = "127.0.0.1:2379";

    public Option<string?> Endpoints { get; } =
        new("--endpoints")
        {
            Description =
                $"The servers, separated by commas; the first one that answers is used. "
                + $"Default: $CONCORD_ENDPOINTS, else those of the context, else {DefaultEndpoints}",
            HelpName = "URL,…",
            Recursive = true,
        };

    public Option<string?> Context { get; } =
        new("--context")
        {
            Description = "A cluster that 'concord login' has saved. Default: $CONCORD_CONTEXT, else the current one",
            HelpName = "NAME",
            Recursive = true,
        };

    public Option<TimeSpan> Timeout { get; } =
        new("--timeout")
        {
            Description = "How long a call may take, such as 30, 500ms or 1m. Default: 10s",
            HelpName = "TIME",
            Recursive = true,
            CustomParser = static result => TimeOption.Parse(result, "--timeout") ?? default,
        };

    public Option<string?> User { get; } =
        new("--user")
        {
            Description =
                $"The user for the calls, if the servers check access. "
                + $"Default: ${ConcordCredentials.TokenVariable}, ${ConcordCredentials.TokenFileVariable} or "
                + $"${ConcordCredentials.UserVariable}; for a name without a password, "
                + $"the password is taken from ${ConcordCredentials.PasswordVariable}",
            HelpName = "NAME:PASSWORD",
            Recursive = true,
        };

    public Option<string?> Author { get; } =
        new("--author")
        {
            Description = "The author of drafts and releases. Default: $CONCORD_AUTHOR, else user@host",
            HelpName = "NAME",
            Recursive = true,
        };

    public Option<bool> NoColor { get; } =
        new("--no-color") { Description = "No colours; NO_COLOR=1 does the same", Recursive = true };

    public Option<string?> CaFile { get; } =
        new("--cacert")
        {
            Description =
                $"Certificate authorities of the servers (PEM). "
                + $"Default: ${ConcordTlsOptions.CaFileVariable}, else the system's",
            HelpName = "FILE",
            Recursive = true,
        };

    public Option<string?> CertificateFile { get; } =
        new("--cert")
        {
            Description = $"Client certificate (PEM). Default: ${ConcordTlsOptions.CertificateFileVariable}",
            HelpName = "FILE",
            Recursive = true,
        };

    public Option<string?> KeyFile { get; } =
        new("--key")
        {
            Description = $"Key of that certificate (PEM). Default: ${ConcordTlsOptions.KeyFileVariable}",
            HelpName = "FILE",
            Recursive = true,
        };

    public Option<bool> SkipVerification { get; } =
        new("--insecure-skip-tls-verify")
        {
            Description =
                $"Do not check the server's certificate; "
                + $"${ConcordTlsOptions.SkipVerificationVariable}=true does the same",
            Recursive = true,
        };

    public TimeSpan TimeoutOf(ParseResult parsed) =>
        parsed.GetResult(Timeout) is null ? TimeSpan.FromSeconds(10) : parsed.GetValue(Timeout);

    public string? ContextOf(ParseResult parsed, CliHost host) =>
        Set(parsed.GetValue(Context)) ?? Set(host.Variable("CONCORD_CONTEXT"));

    /// <summary>Null if no flag or variable names endpoints.</summary>
    public IReadOnlyList<Uri>? NamedEndpointsOf(ParseResult parsed, CliHost host) =>
        (parsed.GetValue(Endpoints) ?? Set(host.Variable(ConcordEndpoints.EnvironmentVariable))) is null
            ? null
            : EndpointsOf(parsed, host);

    /// <summary>An endpoint without a scheme is https if any option about certificates is set.</summary>
    public IReadOnlyList<Uri> EndpointsOf(ParseResult parsed, CliHost host)
    {
        var isSecure = TlsOf(parsed, host) != new ConcordTlsOptions();
        var text = parsed.GetValue(Endpoints)
            ?? Set(host.Variable(ConcordEndpoints.EnvironmentVariable))
            ?? (isSecure ? DefaultAddress : DefaultEndpoints);
        try
        {
            return ConcordEndpoints.Parse(text, isSecure);
        }
        catch (FormatException exception)
        {
            throw new CommandException(ExitCode.Usage, exception.Message, "Check --endpoints and CONCORD_ENDPOINTS.");
        }
    }

    public ConcordTlsOptions TlsOf(ParseResult parsed, CliHost host)
    {
        var keyFile = parsed.GetValue(KeyFile);
        var certificate = Set(
            parsed.GetValue(CertificateFile) ?? host.Variable(ConcordTlsOptions.CertificateFileVariable)
        );
        keyFile ??= certificate is null ? null : Config.DraftedKeysOption.KeyFileOf(parsed);
        var tls = new ConcordTlsOptions
        {
            CaFile = Set(parsed.GetValue(CaFile) ?? host.Variable(ConcordTlsOptions.CaFileVariable)),
            CertificateFile = certificate,
            KeyFile = Set(keyFile ?? host.Variable(ConcordTlsOptions.KeyFileVariable)),
            SkipVerification =
                parsed.GetValue(SkipVerification)
                || host.Variable(ConcordTlsOptions.SkipVerificationVariable) is { } text
                    && (text == "1" || text.Equals("true", StringComparison.OrdinalIgnoreCase)),
        };
        if (tls.CertificateFile is null != tls.KeyFile is null)
        {
            throw new CommandException(
                ExitCode.Usage,
                "--cert and --key belong together, but one of them is missing.",
                "Give both, or neither."
            );
        }

        if (tls.CaFile is not null && tls.SkipVerification)
        {
            throw new CommandException(
                ExitCode.Usage,
                "--insecure-skip-tls-verify makes --cacert useless.",
                "Leave out one of them."
            );
        }

        foreach (
            var (option, file) in new[]
            {
                ("--cacert", tls.CaFile),
                ("--cert", tls.CertificateFile),
                ("--key", tls.KeyFile),
            }
        )
        {
            if (file is not null && !File.Exists(file))
            {
                throw new CommandException(
                    ExitCode.Usage,
                    $"{option} '{file}' does not exist.",
                    "Name a file with PEM text."
                );
            }
        }

        return tls;
    }

    /// <summary>Null if no user is given.</summary>
    public ConcordCredentials? CredentialsOf(ParseResult parsed, CliHost host)
    {
        try
        {
            var password = host.Variable(ConcordCredentials.PasswordVariable);
            return ConcordCredentials.Parse(Set(parsed.GetValue(User)), password)
                ?? ConcordCredentials.FromVariables(name =>
                    name == ConcordCredentials.PasswordVariable ? password : Set(host.Variable(name))
                );
        }
        catch (FormatException exception)
        {
            throw new CommandException(
                ExitCode.Usage,
                exception.Message,
                "Check --user, CONCORD_USER and CONCORD_PASSWORD."
            );
        }
    }

    /// <summary>A malformed token counts too. A session in its place could have far more rights.</summary>
    public bool NamesCaller(ParseResult parsed, CliHost host) =>
        CredentialsOf(parsed, host) is not null || Set(host.Variable(ConcordCredentials.TokenVariable)) is not null;

    public string AuthorOf(ParseResult parsed, CliHost host) =>
        Set(parsed.GetValue(Author)) ?? Set(host.Variable("CONCORD_AUTHOR")) ?? host.DefaultAuthor;

    private static string? Set(string? text) => string.IsNullOrEmpty(text) ? null : text;
}
