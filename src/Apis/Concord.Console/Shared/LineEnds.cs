using Concord.WebConsole.Hosting;

namespace Concord.WebConsole.Shared;

/// <summary>
/// Browsers send every line end of a text field as <c>\r\n</c>. A hidden field says which line ends the text had, so
/// that saving does not change them.
/// </summary>
internal static class LineEnds
{
    public const string Field = "ends";

    public const string Windows = "windows";

    private const string Sent = "\r\n";

    public static bool AreWindows(string text) => text.Contains(Sent, StringComparison.Ordinal);

    /// <summary>What somebody typed into a text field, with the line ends that the text had before.</summary>
    public static string Take(Visit visit, string field)
    {
        var text = visit.Form(field).Replace(Sent, "\n", StringComparison.Ordinal);
        return visit.Form(Field) == Windows ? text.Replace("\n", Sent, StringComparison.Ordinal) : text;
    }

    /// <summary>
    /// Whether a text field returns the text unchanged. It changes control characters and mixed line ends.
    /// </summary>
    public static bool Survive(string text)
    {
        var lines = AreWindows(text) ? text.Replace(Sent, "", StringComparison.Ordinal) : text;
        return !lines.Any(one => char.IsControl(one) && one != '\t' && (one != '\n' || AreWindows(text)));
    }
}
