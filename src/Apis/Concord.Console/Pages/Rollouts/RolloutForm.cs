using System.Globalization;
using Concord.Protocol.V1;
using Concord.WebConsole.Hosting;

namespace Concord.WebConsole.Pages.Rollouts;

/// <summary>Reads <see cref="RolloutFields"/>.</summary>
internal static class RolloutForm
{
    public const string Hosts = "canary-hosts";
    public const string Labels = "canary-labels";
    public const string Manual = "manual";
    public const string Steps = "steps";
    public const string Bake = "bake";
    public const string Timeout = "gate-timeout";
    public const string Tolerance = "tolerate";

    /// <summary>Null if all fields are empty.</summary>
    public static RolloutSettings? Read(Visit visit)
    {
        const StringSplitOptions Tidy = StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries;
        List<string> steps = [];
        if (visit.Form(Hosts).Split([',', ' '], Tidy) is [_, ..] hosts)
        {
            steps.Add($"instance:{string.Join('+', hosts)}");
        }

        if (visit.Form(Labels).Split(',', Tidy) is [_, ..] labels)
        {
            // The gray label of an Apollo client has this name.
            steps.Add(
                string.Join(
                    '&',
                    labels.Select(static one => one.Contains('=', StringComparison.Ordinal) ? one : $"label={one}")
                )
            );
        }

        steps.AddRange(visit.Form(Steps).Split(',', Tidy));
        var settings = RolloutSettings.Of(
            steps.Count > 0 ? steps : null,
            Number(visit, Bake, 1000),
            Number(visit, Timeout, 1000),
            Number(visit, Tolerance, 1) is { } percent ? int.CreateSaturating(percent) : null,
            visit.Form(Manual).Length > 0 ? true : null
        );
        return settings.Equals(new RolloutSettings()) ? null : settings;
    }

    /// <summary>A text that is no number gives -1, which the server refuses.</summary>
    private static long? Number(Visit visit, string field, int factor)
    {
        if (visit.Form(field).Trim() is not { Length: > 0 } text)
        {
            return null;
        }

        return double.TryParse(text, CultureInfo.InvariantCulture, out var number) && double.IsFinite(number)
            ? long.CreateSaturating(Math.Round(number * factor))
            : -1;
    }
}
