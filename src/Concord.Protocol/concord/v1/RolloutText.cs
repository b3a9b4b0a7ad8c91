using static System.FormattableString;

namespace Concord.Protocol.V1;

/// <summary>The settings of a rollout in words, for errors, the command and the console.</summary>
internal static class RolloutText
{
    /// <summary>Leaves out what is not set.</summary>
    public static string Of(
        IReadOnlyList<string>? steps,
        double? bakeMs,
        double? timeoutMs,
        int? tolerancePercent,
        bool? manual
    )
    {
        string?[] parts =
        [
            steps is { Count: > 0 } ? $"steps {string.Join(',', steps)}" : null,
            bakeMs > 0 ? Invariant($"bake {bakeMs / 1000} s") : null,
            manual is true ? "manual" : null,
            timeoutMs > 0 ? Invariant($"gate timeout {timeoutMs / 1000} s") : null,
            tolerancePercent > 0 ? Invariant($"tolerate {tolerancePercent}%") : null,
        ];
        return string.Join(", ", parts.OfType<string>());
    }

    /// <summary>Such as "canary (bake 60 s)".</summary>
    public static string Of(string strategy, string settings) =>
        settings.Length == 0 ? strategy : $"{strategy} ({settings})";

    public static string Of(string strategy, RolloutSettings? settings) =>
        Of(
            strategy,
            Of(
                settings?.Steps?.Items,
                settings?.BakeMs,
                settings?.TimeoutMs,
                settings?.TolerancePercent,
                settings?.Manual
            )
        );
}
