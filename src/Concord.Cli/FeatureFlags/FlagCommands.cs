using System.CommandLine;
using System.CommandLine.Parsing;
using Concord.Cli.Output;
using Concord.Client.Configs;
using Concord.Shared.Conventions;

namespace Concord.Cli.FeatureFlags;

internal static class FlagCommands
{
    public static CommandGroup Create() =>
        new(
            "flag",
            "Feature flags: turn them on for everybody, for a percentage, or for some users.",
            new FlagListCommand(),
            new FlagSearchCommand(),
            new FlagChangeCommand(
                "on",
                "Turn a flag on for its audience, and publish that. Creates a new flag.",
                " --percent 10"
            ),
            new FlagChangeCommand(
                "off",
                "Turn a flag off for everybody, and publish that. Its audience is kept for the next 'flag on'.",
                " -m 'Errors at payment'"
            ),
            new FlagChangeCommand(
                "set",
                "Publish a flag's audience or variants. A new flag is off.",
                " --users ann,bob --groups staff,beta=50"
            ),
            new FlagEvalCommand(),
            new FlagChangeCommand("delete", "Delete a flag, and publish that.", "")
        );

    public static Argument<ConfigurationPath> Path() =>
        new("APP/ENV")
        {
            Description = "The application and environment. Append @LABEL=VALUE,… for instances with these labels",
            CustomParser = result =>
            {
                var text = result.Tokens.Single().Value;
                if (
                    ConfigurationPath.TryParse(text, out var path, out var problem)
                    && path.Name is ConfigurationPath.DefaultName or FlagDocuments.Name
                )
                {
                    return new(path.Application, path.Environment, FlagDocuments.Name, path.Labels);
                }

                result.AddError(problem ?? $"'{text}' is not APP/ENV. The name of a flag is a separate argument");
                return null!;
            },
        };

    /// <summary>The items of an option that takes commas and may be repeated.</summary>
    public static string[] Items(ArgumentResult result) =>
        [
            .. result.Tokens.SelectMany(static token =>
                token.Value.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
            ),
        ];

    public static Ink State(bool isOn) => isOn ? new("on", Palette.Added) : Ink.Dim("off");
}
