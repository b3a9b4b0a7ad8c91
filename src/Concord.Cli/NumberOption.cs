using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;

namespace Concord.Cli;

/// <summary>
/// Options and arguments for whole numbers. The error for a wrong value says which numbers are allowed.
/// </summary>
internal static class NumberOption
{
    /// <summary>Releases, revisions, counts; null when not given.</summary>
    public static Option<long?> Create(string name, string helpName, string description, long min = 0) =>
        new(name)
        {
            HelpName = helpName,
            Description = description,
            CustomParser = result => Parse(result, name, min),
        };

    /// <summary>The number of a release, as an argument.</summary>
    public static Argument<long?> Release(string name, string description) =>
        new(name)
        {
            Description = description,
            Arity = ArgumentArity.ExactlyOne,
            CustomParser = result => Parse(result, name, min: 1),
        };

    /// <summary>A count, as an argument.</summary>
    public static Argument<long?> Positive(string name, string description) => Release(name, description);

    private static long? Parse(ArgumentResult result, string name, long min)
    {
        var text = result.Tokens.Single().Value;
        if (long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number >= min)
        {
            return number;
        }

        result.AddError($"{name} is '{text}': give a whole number of at least {min}");
        return null;
    }
}
