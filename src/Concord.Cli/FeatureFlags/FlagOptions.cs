using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using Concord.Client.FeatureFlags;

namespace Concord.Cli.FeatureFlags;

/// <summary>The options that define a flag.</summary>
internal sealed class FlagOptions
{
    private readonly Option<double?> _percent = new("--percent")
    {
        HelpName = "PERCENT",
        Description = "The share of all users, 0 to 100. Raising it only adds users",
        CustomParser = static result => Percent(result, result.Tokens.Single().Value),
    };
    private readonly Option<string[]> _users = new("--users")
    {
        HelpName = "USER,…",
        Description = "Users who always get it. Each list replaces the present one, and '' clears it",
        CustomParser = FlagCommands.Items,
    };
    private readonly Option<FlagGroup[]> _groups = new("--groups")
    {
        HelpName = "GROUP[=PERCENT],…",
        Description = "Groups that get it, wholly or in part",
        CustomParser = static result => [.. FlagCommands.Items(result).Select(item => Group(result, item))],
    };
    private readonly Option<string[]> _excluded = new("--exclude")
    {
        HelpName = "USER,…",
        Description = "Users who never get it",
        CustomParser = FlagCommands.Items,
    };
    private readonly Option<FlagVariant[]> _variants = new("--variant")
    {
        HelpName = "NAME=PERCENT[:VALUE]",
        Description =
            "A variant with its share of the users, and its value as JSON or text. Repeat it for every variant; "
            + "'' removes all variants",
        CustomParser = static result =>
            [.. result.Tokens.Where(static one => one.Value.Length > 0).Select(one => Variant(result, one.Value))],
    };
    private readonly Option<string?> _default = new("--default-variant")
    {
        HelpName = "NAME",
        Description = "The variant of everybody else. Default: the first",
    };
    private readonly Option<string?> _description = new("--description")
    {
        HelpName = "TEXT",
        Description = "What the flag is for",
    };
    private readonly Option<string?> _owner = new("--owner")
    {
        HelpName = "NAME",
        Description = "The person or team that looks after the flag",
    };

    public void AddTo(Command command) =>
        Array.ForEach<Option>(
            [_percent, _users, _groups, _excluded, _variants, _default, _description, _owner],
            command.Add
        );

    public FlagChange ApplyTo(FlagChange change, Invocation call)
    {
        return change with
        {
            Create = true,
            Percent = call.Get(_percent),
            Users = Given(_users),
            Groups = Given(_groups),
            ExcludedUsers = Given(_excluded),
            Variants = Given(_variants),
            DefaultVariant = call.Get(_default),
            Description = call.Get(_description),
            Owner = call.Get(_owner),
        };

        T[]? Given<T>(Option<T[]> option) => call.Parsed.GetResult(option) is null ? null : call.Get(option);
    }

    private static FlagGroup Group(ArgumentResult result, string text) =>
        text.LastIndexOf('=') is >= 0 and var at ? new(text[..at], Percent(result, text[(at + 1)..])) : new(text, 100);

    private static FlagVariant Variant(ArgumentResult result, string text)
    {
        if (text.Split('=', 2) is [var name, var rest] && rest.Split(':', 2) is var parts)
        {
            return new(name, Percent(result, parts[0]), parts.ElementAtOrDefault(1) ?? "");
        }

        result.AddError($"--variant is '{text}': write NAME=PERCENT[:VALUE], such as large=50:24");
        return new(text, 0, "");
    }

    private static double Percent(ArgumentResult result, string text)
    {
        if (
            !double.TryParse(
                text.TrimEnd('%'),
                NumberStyles.AllowDecimalPoint,
                CultureInfo.InvariantCulture,
                out var percent
            ) || percent is not (>= 0 and <= 100)
        )
        {
            result.AddError($"'{text}' is not a percentage: write 0 to 100, such as 10 or 0.5%");
        }

        return percent;
    }
}
