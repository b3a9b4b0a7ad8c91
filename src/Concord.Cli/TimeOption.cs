using System.CommandLine;
using System.CommandLine.Parsing;
using Concord.Shared.Text;

namespace Concord.Cli;

/// <summary>Options for a time: see <see cref="DurationText"/>. A number alone means seconds.</summary>
internal static class TimeOption
{
    /// <summary>Null when not given.</summary>
    public static Option<TimeSpan?> Create(string name, string description, bool canBeZero = false) =>
        new(name)
        {
            HelpName = "TIME",
            Description = description,
            CustomParser = result => Parse(result, name, canBeZero),
        };

    public static TimeSpan? Parse(ArgumentResult result, string name, bool canBeZero = false) =>
        Parse(result, result.Tokens.Single().Value, name, canBeZero);

    /// <param name="text">A part of the option's value.</param>
    public static TimeSpan? Parse(ArgumentResult result, string text, string name, bool canBeZero)
    {
        if (Read(text, canBeZero) is { } time)
        {
            return time;
        }

        result.AddError(
            $"{name} is '{text}': "
                + $"give a {(canBeZero ? "" : "positive ")}time of at most a day, such as 10, 10s, 500ms or 1m"
        );
        return null;
    }

    /// <summary>Null if the text is no such time.</summary>
    public static TimeSpan? Read(string text, bool canBeZero) =>
        DurationText.TryParseOrSeconds(text, TimeSpan.FromDays(1), out var time) && (canBeZero || time > TimeSpan.Zero)
            ? time
            : null;
}
