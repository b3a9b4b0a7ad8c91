using System.Globalization;
using Concord.Documents.Model;

namespace Concord.Configuration.Model;

/// <summary>The instances that a step of a rollout adds to the canaries.</summary>
public abstract record RolloutStep
{
    private const string Field = "plan.steps";

    /// <summary>Enough for some dozen names. The record of a rollout is written often.</summary>
    private const int CharactersMax = 1_000;

    private RolloutStep() { }

    /// <summary>Reads <c>10</c>, <c>10%</c>, <c>a=1&amp;b=2</c>, <c>zone:eu</c> or <c>instance:a+b</c>.</summary>
    /// <exception cref="ConfigException">The text is not a step.</exception>
    public static RolloutStep Parse(string text)
    {
        RequestText.CheckLength(text, CharactersMax, Field);
        return text.Trim().Split(':', 2) switch
        {
            ["zone", var zone] when IsName(zone) => new Zone(zone),
            ["instance", var names] when names.Split('+').All(IsName) => new Named(names.Split('+')),
            [var first, ..] when first.Contains('=', StringComparison.Ordinal) => new Labelled(
                Labels.Parse(text.Trim().Replace('&', ','), Field)
            ),
            [var share]
                when int.TryParse(share.TrimEnd('%'), NumberStyles.None, CultureInfo.InvariantCulture, out var percent)
                    && percent is > 0 and <= 100 => new Share(percent),
            _ => throw RolloutPlan.Invalid(
                $"'{ConfigNames.Shorten(text)}' is not a step.",
                Field,
                "Write a percentage from 1 to 100, a label (track=canary), zone:NAME or instance:HOST+HOST."
            ),
        };
    }

    private static bool IsName(string text) =>
        text.Length > 0 && !text.Any(static c => char.IsWhiteSpace(c) || char.IsControl(c));

    /// <param name="Percent">Of the whole fleet, the earlier canaries included.</param>
    public sealed record Share(int Percent) : RolloutStep
    {
        public override string ToString() => $"{Percent}%";
    }

    public sealed record Labelled(Labels Selector) : RolloutStep
    {
        public override string ToString() => Selector.Text.Replace(',', '&');
    }

    public sealed record Zone(string Name) : RolloutStep
    {
        public override string ToString() => $"zone:{Name}";
    }

    /// <param name="Names">Ids or hosts.</param>
    public sealed record Named(IReadOnlyList<string> Names) : RolloutStep
    {
        public override string ToString() => $"instance:{string.Join('+', Names)}";
    }
}
