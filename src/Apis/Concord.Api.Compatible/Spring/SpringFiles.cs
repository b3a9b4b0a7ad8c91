using System.Text.RegularExpressions;
using Concord.Configuration.Resolution;
using Concord.Documents.Foreign;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Kernel;
using Concord.Migration.Serving;

namespace Concord.Api.Compatible.Spring;

/// <summary>Answers from the files of a migrated repository, as its Config Server did.</summary>
internal sealed partial class SpringFiles(Reading reading, SpringRequest request, string space) : ISpringDocuments
{
    /// <summary>A value may name further placeholders.</summary>
    private const int PlaceholderDepthMax = 16;

    /// <summary>What a Config Server writes for an escaped placeholder while it fills in the others.</summary>
    private const string Masked = "$_{";

    private List<SpringSource>? _sources;

    public ForeignIndex Names => reading.Names;

    /// <summary>The applications were made in Concord, so the repository adds only its shared files.</summary>
    public bool AreOwn { get; private init; }

    /// <summary>What such applications get without a repository.</summary>
    private List<SpringSource> Own => field ??= AreOwn ? request.ViewSources(reading) : [];

    /// <summary>Null if no migrated repository has anything for the request.</summary>
    /// <exception cref="AdapterException">The label is unknown.</exception>
    public static SpringFiles? Find(Reading reading, SpringRequest request)
    {
        var branch = Migration.Model.Names.Environment(request.Label.Branch);
        var isBranch =
            request.Label.Branch.Length > 0 && reading.Names.StartingWith(ForeignSystems.Spring, $"{branch}/").Any();
        if (request.Label.NeedsBranch && !isBranch)
        {
            throw request.Label.Unknown();
        }

        var areOwn = request
            .Applications.Select(ForeignNames.Application)
            .All(one =>
                !reading.Names.HasApplication(ForeignSystems.Spring, one) && reading.Published.HasApplication(one)
            );
        string[] environments =
        [
            .. SpringSources.SpacesOf(request.Profiles.Prepend(request.Fallback)),
            .. isBranch ? (string[])[branch] : [],
            ConfigNames.DefaultEnvironment,
        ];
        reading.Importers =
        [
            .. from application in request.Applications.Select(ForeignNames.Application)
            from environment in environments
            select new Configuration.Model.Scope(application, environment),
        ];
        var found = isBranch
            ? branch
            : SpringSources.SpaceOf(reading.Names, areOwn ? [] : request.Applications, environments);
        if (found is null)
        {
            return null;
        }

        // A branch such as 2024 is no release.
        var asked = isBranch
            ? request with
            {
                Asker = request.Asker with { Release = 0 },
                Label = request.Label with { Release = 0 },
            }
            : request;
        var files = new SpringFiles(reading, asked, found) { AreOwn = areOwn };
        return areOwn && !files.MayRead() ? null : files;
    }

    /// <summary>Lowest first. Shared files only add keys to an application that was made in Concord.</summary>
    public List<SpringSource> Sources() =>
        _sources ??= [
            .. new SpringSources(this, space, AreOwn ? [] : request.Applications).For(request.Profiles),
            .. Own,
        ];

    /// <summary>All settings as one document.</summary>
    public Answer? Document(ConfigFormat format, bool fillsPlaceholders) =>
        Sources() is [_, ..] sources
            ? reading.Share((request.Question, format, fillsPlaceholders), () =>
                new(Render(Merged(sources, fillsPlaceholders), format))
            )
            : null;

    /// <summary>A file of the repository. The top folder comes first, and in each folder the first profile.</summary>
    public Answer? File(string path, bool fillsPlaceholders)
    {
        var extension = Path.GetExtension(path);
        var candidates =
            from folder in request.Applications.Concat(request.Profiles).Select(static one => $"{one}/").Prepend("")
            from suffix in request.Profiles.Select(static one => one == "default" ? "" : $"-{one}").Append("")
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
        var query = new ConfigQuery(key, request.Asker.Instance);
        return reading.Unnamed(ForeignSystems.Spring, query, isProfile) is { } find
            ? reading.Share(
                (nameof(Unnamed), key.Text, isProfile, request.Question),
                () => SpringRequest.ValuesOf(find(), request.Asker.Style),
                Reading.BytesOf
            )
            : [];
    }

    /// <summary>Without the right for the shared files, a service made in Concord gets only its own.</summary>
    private bool MayRead()
    {
        try
        {
            Sources();
            return true;
        }
        catch (RequestException e) when (e.Error.Kind == ErrorKind.PermissionDenied)
        {
            return false;
        }
    }

    private static Dictionary<string, string> ByKey(List<ForeignValue> values) =>
        values.ToDictionary(static one => one.Key, static one => one.Text);

    /// <summary>The placeholders of applications that were made in Concord are left to their services.</summary>
    private List<ForeignValue> Merged(List<SpringSource> sources, bool fillsPlaceholders)
    {
        var values = ForeignValues.Merge(sources.Select(static one => one.Values));
        values.RemoveAll(static one => one.Key.StartsWith("spring.config.activate.", StringComparison.Ordinal));
        var known = ByKey(values);
        var own = Own.SelectMany(static one => one.Values, static (_, one) => one.Key).ToHashSet();
        return fillsPlaceholders
            ? values.ConvertAll(one => own.Contains(one.Key) ? one : one with { Text = Filled(one.Text, known) })
            : values;
    }

    /// <summary>
    /// A placeholder stays for the service if it names no setting and has no default, or if a backslash escapes it.
    /// </summary>
    private static string Filled(string text, Dictionary<string, string> values)
    {
        var left = ConfigLimits.DocumentBytes;
        for (var (depth, before) = (0, ""); depth < PlaceholderDepthMax && text != before; depth++)
        {
            before = text;
            text = Placeholder()
                .Replace(Escaped().Replace(text, static _ => Masked), one =>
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

        return text.Replace(Masked, "${", StringComparison.Ordinal);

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

    [GeneratedRegex(@"\\{1,2}\$\{")]
    private static partial Regex Escaped();
}
