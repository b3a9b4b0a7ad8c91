using System.Globalization;
using Concord.Protocol.V1;
using Concord.WebConsole.Hosting;

namespace Concord.WebConsole.Pages.Rollouts;

/// <summary>Reads <see cref="RolloutFields"/>.</summary>
internal static class RolloutForm
{
    public const string Steps = "steps";
    public const string Bake = "bake";
    public const string Timeout = "gate-timeout";
    public const string Tolerance = "tolerate";

    /// <summary>Null if all fields are empty.</summary>
    public static RolloutSettings? Read(Visit visit)
    {
        var steps = visit
            .Form(Steps)
            .Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        var settings = RolloutSettings.Of(
            steps.Length > 0 ? steps : null,
            Number(visit, Bake, 1000),
            Number(visit, Timeout, 1000),
            Number(visit, Tolerance, 1) is { } percent ? int.CreateSaturating(percent) : null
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
