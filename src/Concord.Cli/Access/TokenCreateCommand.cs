using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using Concord.Cli.Output;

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
        var token = await call.Client.Identities.CreateTokenAsync(name, call.Get(_roles)!, call.Get(_expires), stop);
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
        var seconds = text.LastOrDefault() switch
        {
            's' => 1L,
            'm' => 60,
            'h' => 3_600,
            'd' => 86_400,
            _ => 0,
        };
        if (
            seconds > 0
            && int.TryParse(text[..^1], CultureInfo.InvariantCulture, out var count)
            && count is > 0 and <= 10_000_000
        )
        {
            return TimeSpan.FromSeconds(count * seconds);
        }

        result.AddError($"--expires is '{text}': give a positive whole number with d, h, m or s, such as 90d");
        return null;
    }
}
