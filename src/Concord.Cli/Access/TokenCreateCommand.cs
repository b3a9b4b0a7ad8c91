using System.CommandLine;
using System.CommandLine.Parsing;
using Concord.Cli.Output;
using Concord.Shared.Text;

namespace Concord.Cli.Access;

internal sealed class TokenCreateCommand : CliCommand
{
    private readonly Argument<string> _name = new("NAME") { Description = "The token acts as the user token:NAME" };
    private readonly Option<string[]> _roles = MachineCommands.Roles();
    private readonly Option<TimeSpan?> _expires = new("--expires")
    {
        Description = "Its lifetime, such as 90d, 12h or 30m. Default: until it is revoked",
        HelpName = "TIME",
        CustomParser = ParseLifetime,
    };

    public TokenCreateCommand()
        : base("create", "Create a token. It is printed once, alone on standard output.")
    {
        Add(_name);
        Add(_roles);
        Add(_expires);
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } =
    ["concord token create orders-ci --role deploy --expires 90d"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var name = call.Get(_name);
        var request = new Protocol.V1.CreateTokenRequest
        {
            Name = name,
            Roles = { call.Get(_roles)! },
            LifetimeSeconds = (long)(call.Get(_expires)?.TotalSeconds ?? 0),
        };
        var token = (await call.Client.Identities.CreateTokenAsync(request, cancellationToken: stop)).Token;
        call.ErrorScreen.Hint("Keep this token now: it cannot be shown again. Use it as CONCORD_TOKEN.");
        if (call.WantsJson)
        {
            call.WriteJson(new(name, "created", token), OutputJson.Pretty.MachineChanged);
        }
        else
        {
            // The screen would wrap it on a narrow terminal.
            await call.Host.Out.WriteLineAsync(token.AsMemory(), stop);
        }

        return ExitCode.Ok;
    }

    /// <summary>The unit is required: somebody who writes 90 does not mean seconds.</summary>
    private static TimeSpan? ParseLifetime(ArgumentResult result)
    {
        var text = result.Tokens.Single().Value;
        if (DurationText.TryParse(text, TimeSpan.MaxValue, out var lifetime) && lifetime >= TimeSpan.FromSeconds(1))
        {
            return lifetime;
        }

        result.AddError($"--expires is '{text}': give at least a second, with d, h, m or s, such as 90d");
        return null;
    }
}
