using System.CommandLine;
using Concord.Cli.Output;

namespace Concord.Cli.Access;

internal sealed class TrustAddCommand : CliCommand
{
    private readonly Argument<string> _name = new("NAME")
    {
        Description = "The name of the rule. Clients that it accepts act as the user jwt:NAME",
    };
    private readonly Option<string> _issuer = new("--issuer")
    {
        Description = "The exact claim iss",
        HelpName = "URL",
        Required = true,
    };
    private readonly Option<string> _audience = new("--audience")
    {
        Description = "The claim aud must contain this",
        HelpName = "TEXT",
        DefaultValueFactory = static _ => "concord",
    };
    private readonly Option<string[]> _claims = new("--claim")
    {
        Description =
            "A claim that must match; * stands for any text. {app} and {env} match names, which replace these "
            + "placeholders in the roles. Repeat it for several",
        HelpName = "NAME=VALUE",
        Required = true,
    };
    private readonly Option<string[]> _roles = MachineCommands.Roles();
    private readonly Option<string?> _keys = new("--jwks-file")
    {
        Description = "The issuer's public keys. Without it, the servers load them and follow their rotation",
        HelpName = "FILE",
    };
    private readonly Option<string?> _keysUrl = new("--jwks-url")
    {
        Description = "Where the servers load the keys. Default: by OpenID Connect discovery",
        HelpName = "URL",
    };
    private readonly Option<string?> _authority = new("--issuer-ca-file")
    {
        Description = "The certificate authority of the issuer, if it is not a public one",
        HelpName = "FILE",
    };
    private readonly Option<bool> _replace = new("--replace") { Description = "Replace a rule with this name" };

    public TrustAddCommand()
        : base("add", "Give roles to everybody who sends a matching JWT of an issuer.")
    {
        Add(_name);
        Add(_issuer);
        Add(_audience);
        Add(_claims);
        Add(_roles);
        Add(_keys);
        Add(_keysUrl);
        Add(_authority);
        Add(_replace);
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } =
    [
        "concord trust add shop --issuer https://id.example --claim 'sub=system:serviceaccount:shop:*' --role shop",
        "concord trust add pods --issuer https://id.example --claim 'sub=system:serviceaccount:{env}:{app}' --role own",
    ];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        Dictionary<string, string> claims = [];
        foreach (var claim in call.Get(_claims)!)
        {
            if (claim.Split('=', 2) is not [var name, var value] || !claims.TryAdd(name, value))
            {
                throw new CommandException(
                    ExitCode.Usage,
                    $"--claim is '{claim}'.",
                    "Write NAME=VALUE, and each name once. Alternatives need a rule each."
                );
            }
        }

        var rule = new Protocol.V1.JwtTrustRule
        {
            Name = call.Get(_name),
            Issuer = call.Get(_issuer)!,
            Audience = call.Get(_audience)!,
            Claims = { claims },
            Roles = { call.Get(_roles)! },
            Keys = await ReadAsync(call.Get(_keys), stop),
            KeysUrl = call.Get(_keysUrl) ?? "",
            CertificateAuthority = await ReadAsync(call.Get(_authority), stop),
        };
        await call.Client.Identities.AddTrustRuleAsync(
            new() { Rule = rule, Replace = call.Get(_replace) },
            cancellationToken: stop
        );
        return AccessReport.Write(
            call,
            new MachineChanged(rule.Name, "added"),
            $"Matching JWTs now sign in as jwt:{rule.Name}{Mapped("{app}", "/APP")}{Mapped("{env}", "/ENV")}."
        );

        string Mapped(string placeholder, string part) =>
            claims.Values.Any(one => one.Contains(placeholder, StringComparison.Ordinal)) ? part : "";
    }

    private static async Task<string> ReadAsync(string? file, CancellationToken stop)
    {
        try
        {
            // The servers would take an empty text for an option that was not given.
            return file is null ? ""
                : await File.ReadAllTextAsync(file, stop) is { Length: > 0 } text ? text
                : throw new IOException("It is empty.");
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new CommandException(ExitCode.Usage, $"'{file}' cannot be read: {error.Message}", "Check the file.");
        }
    }
}
