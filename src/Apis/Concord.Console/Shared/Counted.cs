namespace Concord.WebConsole.Shared;

internal static class Counted
{
    /// <summary>A number with its noun: 1 value, 12 values.</summary>
    public static string Of(long count, string what) =>
        FormattableString.Invariant($"{count:#,0} {what}{(count == 1 ? "" : "s")}");
}
