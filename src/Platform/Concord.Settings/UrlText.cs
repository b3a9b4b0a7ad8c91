namespace Concord.Settings;

/// <summary>URLs in the form in which people write them.</summary>
public static class UrlText
{
    /// <summary>Removes the slash that <see cref="Uri"/> adds at the end.</summary>
    public static string Of(Uri url) => url.GetLeftPart(UriPartial.Authority);
}
