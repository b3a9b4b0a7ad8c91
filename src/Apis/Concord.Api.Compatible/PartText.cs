using Concord.Configuration.Delivery;
using Concord.Configuration.Resolution;
using Concord.Documents.Editing;
using Concord.Documents.Foreign;
using Concord.Documents.Formats;
using Concord.Migration.Serving;

namespace Concord.Api.Compatible;

/// <summary>The text of one part of a foreign document, for the readers of a view.</summary>
internal static class PartText
{
    /// <returns>Nulls if the part is not published.</returns>
    public static (Answer? Text, ViewAccess? Access) Of(
        ConfigSnapshot published,
        ResolvedView view,
        ForeignDocument name,
        ForeignPart part,
        KeyStyle style
    )
    {
        var above = published
            .ForeignNames.Above(name.System, part.Path, view.Layers.Layers.Select(static one => one.Head.Path))
            .ToList();
        if (published.Written(view, part.Path, above) is not { } written)
        {
            return default;
        }

        var (own, access) = written;
        var format = name.Format == ConfigFormat.Text ? own.Format : name.Format;
        var isForJava = style == KeyStyle.Java && !name.Name.EndsWith('/');
        var text = SpringKeys.WithoutMark(own, isForJava);
        if (
            own.Format == ConfigFormat.Text
            || format is not (ConfigFormat.Yaml or ConfigFormat.Json or ConfigFormat.Properties)
        )
        {
            return (new(text), access);
        }

        if (own.Format != format || written.LacksOverrides)
        {
            var uppers = written.LacksOverrides ? above.ConvertAll(path => published.Written(view, path, [])!) : [];
            var tree = ForeignText.Merged([
                .. uppers.Prepend(written).Select(one => one.Document.Parse(part.Path.Name)),
            ]);
            var settings = FlatSettings
                .Of(tree)
                .Select(static one => new ResolvedSetting(one.Key, one.Value.Text, one.Value));
            text = Condition(part, format) + JavaDocument.Render(tree, settings, format, style);
            access = uppers.Aggregate(access, static (all, one) => all.And(one.Access));
        }

        // An overlay of the section for dev must not redirect it to prod.
        var isRedirected =
            above.Count > 0
            && name.Parts is not [{ Profiles: "" }]
            && ForeignValues.PartOf(part.Path, text, format) != part;
        return (
            new(
                isRedirected
                    ? SpringKeys.WithoutMark(published.Written(view, part.Path, [])!.Document, isForJava)
                    : text
            ),
            access
        );
    }

    private static string Condition(ForeignPart part, ConfigFormat format) =>
        part.Profiles.Length == 0 ? ""
        : format == ConfigFormat.Yaml ? $"{part.Key}: {YamlText.Quote(part.Profiles)}\n"
        : JavaDocument.Properties([new(part.Key, part.Profiles)]);
}
