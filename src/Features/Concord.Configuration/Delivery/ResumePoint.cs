using System.Globalization;

namespace Concord.Configuration.Delivery;

/// <summary>
/// What a client had when its connection was lost. It is the id of a server-sent event: <c>REVISION-VERSION</c>. The
/// revision says how new the state of the answering member must be. The version says which settings the client has.
/// With a revision alone, the settings are not known.
/// </summary>
public readonly record struct ResumePoint(long Revision, string Version)
{
    public static ResumePoint Nothing => new(0, "");

    /// <summary>False if the text is not an event id.</summary>
    public static bool TryParse(string text, out ResumePoint point)
    {
        var dash = text.IndexOf('-', StringComparison.Ordinal);
        var version = dash < 0 ? "" : text[(dash + 1)..];
        var isPoint =
            long.TryParse(
                dash < 0 ? text : text[..dash],
                NumberStyles.None,
                CultureInfo.InvariantCulture,
                out var revision
            ) && (dash < 0 || (version.Length is > 0 and <= 64 && version.All(char.IsAsciiHexDigitLower)));
        point = isPoint ? new(revision, version) : Nothing;
        return isPoint;
    }

    public override string ToString() =>
        Version.Length == 0
            ? Revision.ToString(CultureInfo.InvariantCulture)
            : string.Create(CultureInfo.InvariantCulture, $"{Revision}-{Version}");
}
