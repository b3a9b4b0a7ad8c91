using AngleSharp.Html.Dom;

namespace Concord.Tests.WebConsole;

internal static class Markup
{
    /// <summary>
    /// Finds the form that is sent to a place. If there are several, the further argument selects one.
    /// </summary>
    public static IHtmlFormElement Form(this IHtmlDocument page, string place, string? with = null) =>
        page.Forms.First(form =>
            form.GetAttribute("action")!.Split('?')[0] == place
            && (with is null || form.QuerySelector(with) is not null)
        );
}
