using System.Text.RegularExpressions;
using Concord.Configuration.Resolution;
using Concord.Documents.Foreign;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Migration.Serving;

namespace Concord.Api.Compatible.Spring;

/// <summary>Answers from the files of a migrated repository, as its Config Server did.</summary>
internal sealed partial class SpringFiles(Reading reading, SpringRequest request, string space) : ISpringDocuments
{
    /// <summary>A value may name further placeholders.</summary>
    private const int PlaceholderDepthMax = 16;

    public ForeignIndex Names => reading.Names;

    /// <summary>Null if the request names only applications that were made in Concord.</summary>
    public static SpringFiles? Find(Reading reading, SpringRequest request)
    {
        var areOwn = request
            .Applications.Select(ForeignNames.Application)
            .All(one =>
                !reading.Names.HasApplication(ForeignSystems.Spring, one) && reading.Published.HasApplication(one)
            );
        string[] environments =
        [
            .. request
                .Profiles.Reverse()
                .Append(request.Fallback)
                .Where(static one => one != ConfigNames.DefaultEnvironment)
                .Select(Migration.Model.Names.Environment),
            ConfigNames.DefaultEnvironment,
        ];
        reading.Importers =
        [
            .. from application in request.Applications.Select(ForeignNames.Application)
            from environment in environments
            select new Configuration.Model.Scope(application, environment),
        ];
        return !areOwn && SpringSources.SpaceOf(reading.Names, request.Applications, environments) is { } found
            ? new(reading, request, found)
            : null;
    }

    /// <summary>Lowest first.</summary>
    public List<SpringSource> Sources() => new SpringSources(this, space, request.Applications).For(request.Profiles);

    /// <summary>All settings as one document.</summary>
    public Answer? Document(ConfigFormat format, bool fillsPlaceholders) =>
        Sources() is [_, ..] sources
            ? reading.Share((request.Question, format, fillsPlaceholders), () =>
                new(Render(Merged(sources, fillsPlaceholders), format))
            )
            : null;

    /// <summary>A file of the repository. That of a profile, or in the application's folder, comes first.</summary>
    public Answer? File(string path, bool fillsPlaceholders)
    {
        var extension = Path.GetExtension(path);
        var candidates =
            from folder in request.Applications.Reverse().Select(static one => $"{one}/").Append("")
            from suffix in request.Profiles.Reverse().Select(static one => $"-{one}").Append("")
            select Names.Find(ForeignSystems.Spring, $"{space}/{folder}{path[..^extension.Length]}{suffix}{extension}");
        if (
            candidates.OfType<ForeignDocument>().FirstOrDefault() is not { } name
            || reading.Whole(name, request.Asker) is not { } text
        )
        {
            return null;
        }

        var sources = fillsPlaceholders ? Sources() : null;
        return sources is null
            ? text
            : reading.Share((request.Question, name.Name), () => new(Filled(text.Text, ByKey(Merged(sources, false)))));
    }

    public IReadOnlyList<ForeignValue>? Values(ForeignDocument name, ForeignPart part) =>
        reading.Values(name, part, request.Asker);

    public IReadOnlyList<ForeignValue> Unnamed(string application, string environment, bool isProfile)
    {
        if (!ConfigNames.IsName(application) || !ConfigNames.IsName(environment))
        {
            return [];
        }

        var key = new ViewKey(
            application,
            environment,
            [ConfigNames.DefaultName],
            request.Asker.Labels,
            request.Asker.Release
        );
        return reading.Unnamed(ForeignSystems.Spring, new(key, request.Asker.Instance), isProfile) is { } find
            ? reading.Share(
                (nameof(Unnamed), key.Text, isProfile, request.Asker.Style),
                () => SpringRequest.ValuesOf(find(), request.Asker.Style),
                Reading.BytesOf
            )
            : [];
    }

    private static Dictionary<string, string> ByKey(List<ForeignValue> values) =>
        values.ToDictionary(static one => one.Key, static one => one.Text);

    private static List<ForeignValue> Merged(List<SpringSource> sources, bool fillsPlaceholders)
    {
        var values = ForeignValues.Merge(sources.Select(static one => one.Values));
        values.RemoveAll(static one => one.Key.StartsWith("spring.config.activate.", StringComparison.Ordinal));
        var known = ByKey(values);
        return fillsPlaceholders ? values.ConvertAll(one => one with { Text = Filled(one.Text, known) }) : values;
    }

    /// <summary>A placeholder that names no setting and has no default stays, for the service to fill in.</summary>
    private static string Filled(string text, Dictionary<string, string> values)
    {
        var left = ConfigLimits.DocumentBytes;
        for (var (depth, before) = (0, ""); depth < PlaceholderDepthMax && text != before; depth++)
        {
            before = text;
            text = Placeholder()
                .Replace(text, one =>
                    (
                        values.GetValueOrDefault(one.Groups[1].Value)
                        ?? (one.Groups[2].Success ? one.Groups[2].Value : null)
                    )
                        is { } value
                    && value.Length <= left
                        ? Spend(value)
                        : one.Value
                );
        }

        return text;

        string Spend(string value)
        {
            left -= value.Length;
            return value;
        }
    }

    private static string Render(List<ForeignValue> values, ConfigFormat format)
    {
        if (format == ConfigFormat.Properties)
        {
            return JavaDocument.Properties(values.Select(static one => KeyValuePair.Create(one.Key, one.Text)));
        }

        var (tree, settings, lists) = (
            new ConfigNode(""),
            new Dictionary<string, ResolvedSetting>(KeyText.Identity),
            new List<ConfigNode>()
        );
        foreach (var (name, text, kind) in values)
        {
            var (node, parts) = (tree, SpringKeys.WithBrackets(SpringKeys.Split(name)));
            foreach (var part in parts)
            {
                lists.AddRange(part.IsIndex && node != tree ? [node] : []);
                node = node.Child(part.Name);
            }

            var key = string.Join(KeyText.Separator, parts.Select(static part => part.Name));
            settings[key] = new(key, text, (node.Value = new(text, kind, 0, 0)).Value);
        }

        foreach (var list in lists.Distinct())
        {
            list.IsList = SpringKeys.CanBeList(list);
        }

        return JavaDocument.Render(tree, settings.Values, format, KeyStyle.Java);
    }

    [GeneratedRegex(@"\$\{([^${}:]+)(?::([^{}]*))?\}")]
    private static partial Regex Placeholder();
}
