using Concord.Documents.Foreign;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Migration.Model;
using Concord.Migration.Sources;

namespace Concord.Migration.Serving;

/// <summary>The documents of a store: on the server, or as a migration will leave them.</summary>
public interface ISpringDocuments
{
    ForeignIndex Names { get; }

    /// <summary>Null if the part is not published.</summary>
    IReadOnlyList<ForeignValue>? Values(ForeignDocument name, ForeignPart part);

    /// <summary>What the documents without a foreign name add to a view.</summary>
    /// <param name="isProfile">Leaves out what the defaults add.</param>
    IReadOnlyList<ForeignValue> Unnamed(string application, string environment, bool isProfile);
}

public sealed record SpringSource(string Name, IReadOnlyList<ForeignValue> Values)
{
    /// <summary>Its foreign name without the first part, or else its name.</summary>
    internal string File { get; init; } = "";
}

/// <summary>Chooses and orders the property sources for a request, as a Config Server does.</summary>
/// <param name="space">The first part of the names: the environment that the repository was migrated to.</param>
/// <param name="applications">As the client has sent them.</param>
public sealed class SpringSources(ISpringDocuments documents, string space, IReadOnlyList<string> applications)
{
    /// <summary>Groups can name further profiles, and each is a look-up.</summary>
    private const int ProfilesMax = 64;

    private readonly string[] _stems = [.. applications.Prepend(ConfigNames.DefaultName).Distinct()];

    /// <summary>Lowest first.</summary>
    internal static string[] Extensions { get; } = ["yaml", "yml", "properties"];

    /// <summary>The environments that these profiles select. The last profile comes first.</summary>
    public static IEnumerable<string> SpacesOf(IEnumerable<string> profiles) =>
        profiles.Reverse().Where(static one => one != ConfigNames.DefaultEnvironment).Select(Names.Environment);

    /// <summary>The first of these environments that has files of the applications, or else shared ones.</summary>
    public static string? SpaceOf(
        ForeignIndex names,
        IReadOnlyList<string> applications,
        IReadOnlyList<string> environments
    )
    {
        return environments.FirstOrDefault(space => applications.Any(stem => Has(space, stem)))
            ?? environments.FirstOrDefault(space => Has(space, ConfigNames.DefaultName));

        bool Has(string space, string stem) =>
            names
                .StartingWith(ForeignSystems.Spring, $"{space}/{stem}.")
                .Concat(names.StartingWith(ForeignSystems.Spring, $"{space}/{stem}-"))
                .Any();
    }

    /// <summary>Lowest first: all files without a profile, then those of each profile.</summary>
    /// <exception cref="MigrationException">A part or a condition is malformed.</exception>
    public List<SpringSource> For(IReadOnlyList<string> profiles)
    {
        var active = Activate(profiles);
        string[] suffixes = [.. active, .. profiles.Count > 1 ? (string[])[string.Join('.', profiles)] : []];
        return Imports(part => Applies(part, active))
            .Follow(Of(null), [.. suffixes.SelectMany(Of)], active)
            .FindAll(static source => source.Values.Count > 0);

        List<SpringSource> Of(string? suffix) =>
            [
                .. _stems.SelectMany(stem =>
                    Files(stem, suffix, part => Applies(part, active)).Prepend(Unnamed(stem, suffix))
                ),
            ];
    }

    private static bool Applies(ForeignPart part, List<string> active) =>
        part.Profiles.Length == 0
        || (active.Count > 0 && new ProfileExpression(part.Path.Text, part.Profiles).Matches(active));

    /// <summary>The elements of a list below <c>spring</c>, in either of its spellings.</summary>
    private static IEnumerable<string> Members(SpringSource source, params string[] key) =>
        from value in source.Values
        where
            value.Key.StartsWith("spring.", StringComparison.Ordinal)
            && value.Key.AsSpan("spring.".Length).StartsWith(key[0], StringComparison.Ordinal)
            && SpringKeys
                .Split(value.Key)
                .Where(static part => !part.IsIndex)
                .Skip(1)
                .Select(static part => part.Name)
                .SequenceEqual(key, Names.Comparer)
        from name in value.Text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
        select name;

    /// <summary>
    /// Included profiles come after the requested ones, those of the highest file first. The members of a group come
    /// after it, and the highest file decides them.
    /// </summary>
    private List<string> Activate(IReadOnlyList<string> requested)
    {
        var always = Imports(IsUnconditional)
            .Follow([.. _stems.SelectMany(stem => Files(stem, null, IsUnconditional))], [], []);
        always.Reverse();
        var included = always.SelectMany(static one => Members(one, "profiles", "include"));
        var (active, waiting) = (new List<string>(), new Stack<string>(requested.Concat(included).Reverse()));
        while (active.Count < ProfilesMax && waiting.TryPop(out var profile))
        {
            if (!active.Contains(profile))
            {
                active.Add(profile);
                var own = _stems.SelectMany(stem =>
                    Files(stem, null, part => part.Profiles.Length > 0 && Applies(part, [profile]))
                        .Concat(Files(stem, profile, part => Applies(part, [profile])))
                );
                always
                    .Select(one => Members(one, "profiles", "group", profile).ToList())
                    .FirstOrDefault(static members => members.Count > 0, [])
                    .Concat(own.SelectMany(static one => Members(one, "profiles", "include")))
                    .Reverse()
                    .ToList()
                    .ForEach(waiting.Push);
            }
        }

        return active;
    }

    private static bool IsUnconditional(ForeignPart part) => part.Profiles.Length == 0;

    private SpringImports<SpringSource> Imports(Func<ForeignPart, bool> applies) =>
        new(
            static source => source.File,
            source => Members(source, "config", "import").Select(one => Imported(source, one)).OfType<string>(),
            file => Parts(file, applies)
        );

    /// <summary>
    /// Only public names can be imported. The name of an application's file lacks its folder, so that is tried too.
    /// </summary>
    private string? Imported(SpringSource importer, string location)
    {
        var folder = importer.File[..(importer.File.LastIndexOf('/') + 1)];
        if (SpringPaths.Resolve(folder, location) is not { } path)
        {
            return null;
        }

        var candidates = _stems
            .Where(stem => importer.File.StartsWith(stem, StringComparison.Ordinal))
            .Select(stem => SpringPaths.Resolve(stem, location))
            .Append(path)
            .Select(file => documents.Names.Find(ForeignSystems.Spring, $"{space}/{file}"));
        var name = candidates.FirstOrDefault(static one => one is { IsPublic: true })
            ?? documents
                .Names.StartingWith(ForeignSystems.Spring, $"{space}/")
                .FirstOrDefault(one => one.IsPublic && one.Name.EndsWith($"/{path}", StringComparison.Ordinal));
        return name?.Name[(space.Length + 1)..];
    }

    private IEnumerable<SpringSource> Files(string stem, string? profile, Func<ForeignPart, bool> applies) =>
        Extensions.SelectMany(extension =>
            Parts($"{stem}{(profile is null ? "" : $"-{profile}")}.{extension}", applies)
        );

    private IEnumerable<SpringSource> Parts(string file, Func<ForeignPart, bool> applies) =>
        from name in (ForeignDocument?[])[documents.Names.Find(ForeignSystems.Spring, $"{space}/{file}")]
        from part in name?.Parts.Index() ?? []
        where applies(part.Item)
        let values = documents.Values(name!, part.Item) ?? []
        where !values.Any(static one => one.Key.EndsWith(".on-cloud-platform", StringComparison.Ordinal))
        select new SpringSource(name!.Parts.Count == 1 ? file : $"{file} (document #{part.Index})", values)
        {
            File = file,
        };

    /// <summary>
    /// What was added in Concord lies just below the file of its name, which has its overrides anyway.
    /// </summary>
    private SpringSource Unnamed(string stem, string? profile)
    {
        var application = stem == ConfigNames.DefaultName ? CommonApplication() : ForeignNames.Application(stem);
        var environment =
            profile is null ? space
            : profile == "default" ? Names.NoProfile
            : documents
                .Names.StartingWith(ForeignSystems.Spring, $"{space}/{stem}-{profile}.")
                .Select(static name => name.Parts[0].Path.Environment)
                .FirstOrDefault(one => one == Names.Apart(profile), ForeignNames.Fold(profile));
        var source = $"{stem}{(profile is null ? "" : $"-{profile}")} (Concord)";
        return new(source, application is null ? [] : documents.Unnamed(application, environment, profile is not null))
        {
            File = source,
        };
    }

    private string? CommonApplication() =>
        documents
            .Names.StartingWith(ForeignSystems.Spring, $"{space}/{ConfigNames.DefaultName}")
            .Select(static name => name.Parts[0].Path.Application)
            .FirstOrDefault(static application => application is Names.Shared or ConfigNames.DefaultName);
}
