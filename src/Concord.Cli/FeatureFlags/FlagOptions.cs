using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using Concord.Protocol.V1;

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
    private readonly Option<FlagInfo.Types.Group[]> _groups = new("--groups")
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
    private readonly Option<FlagInfo.Types.Variant[]> _variants = new("--variant")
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

    /// <summary>A field whose option is not given stays as it is.</summary>
    public void ApplyTo(ChangeFlagRequest request, Invocation call)
    {
        var flag = request.Flag;
        request.Create = true;
        Take(_description, "description", value => flag.Description = value);
        Take(_owner, "owner", value => flag.Owner = value);
        Take(_percent, "percent", value => flag.Percent = value ?? 0);
        Take(_users, "users", flag.Users.AddRange);
        Take(_groups, "groups", flag.Groups.AddRange);
        Take(_excluded, "excluded_users", flag.ExcludedUsers.AddRange);
        Take(_variants, "variants", flag.Variants.AddRange);
        Take(_default, "default_variant", value => flag.DefaultVariant = value);

        void Take<T>(Option<T> option, string field, Action<T> set)
        {
            if (call.Parsed.GetResult(option) is not null && call.Get(option) is { } value)
            {
                request.Fields.Add(field);
                set(value);
            }
        }
    }

    private static FlagInfo.Types.Group Group(ArgumentResult result, string text) =>
        text.LastIndexOf('=') is >= 0 and var at
            ? new() { Name = text[..at], Percent = Percent(result, text[(at + 1)..]) }
            : new() { Name = text, Percent = 100 };

    private static FlagInfo.Types.Variant Variant(ArgumentResult result, string text)
    {
        if (text.Split('=', 2) is [var name, var rest] && rest.Split(':', 2) is var parts)
        {
            return new()
            {
                Name = name,
                Percent = Percent(result, parts[0]),
                Value = parts.ElementAtOrDefault(1) ?? "",
            };
        }

        result.AddError($"--variant is '{text}': write NAME=PERCENT[:VALUE], such as large=50:24");
        return new();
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
