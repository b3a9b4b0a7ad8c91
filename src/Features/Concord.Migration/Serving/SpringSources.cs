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

public sealed record SpringSource(string Name, IReadOnlyList<ForeignValue> Values);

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
        string?[] suffixes = [null, .. active, .. profiles.Count > 1 ? (string[])[string.Join('.', profiles)] : []];
        return
        [
            .. from suffix in suffixes
            from stem in _stems
            from source in Files(stem, suffix, part => Applies(part, active)).Prepend(Unnamed(stem, suffix))
            where source.Values.Count > 0
            select source,
        ];
    }

    private static bool Applies(ForeignPart part, List<string> active) =>
        part.Profiles.Length == 0
        || (active.Count > 0 && new ProfileExpression(part.Path.Text, part.Profiles).Matches(active));

    private static IEnumerable<string> Members(IEnumerable<SpringSource> sources, params string[] key) =>
        from value in sources.SelectMany(static one => one.Values)
        where
            value.Key.StartsWith("spring.profiles", StringComparison.Ordinal)
            && SpringKeys
                .Split(value.Key)
                .Where(static part => !part.IsIndex)
                .Skip(2)
                .Select(static part => part.Name)
                .SequenceEqual(key, Names.Comparer)
        from name in value.Text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
        select name;

    /// <summary>Included profiles come before the requested ones, and the members of a group after it.</summary>
    private List<string> Activate(IReadOnlyList<string> requested)
    {
        var always = _stems.SelectMany(stem => Files(stem, null, static part => part.Profiles.Length == 0)).ToList();
        var (active, waiting) = (
            new List<string>(),
            new Stack<string>(Members(always, "include").Concat(requested).Reverse())
        );
        while (active.Count < ProfilesMax && waiting.TryPop(out var profile))
        {
            if (!active.Contains(profile))
            {
                active.Add(profile);
                var own = _stems.SelectMany(stem =>
                    Files(stem, null, part => part.Profiles.Length > 0 && Applies(part, [profile]))
                        .Concat(Files(stem, profile, part => Applies(part, [profile])))
                );
                Members(always, "group", profile)
                    .Concat(Members(own, "include"))
                    .Reverse()
                    .ToList()
                    .ForEach(waiting.Push);
            }
        }

        return active;
    }

    private IEnumerable<SpringSource> Files(string stem, string? profile, Func<ForeignPart, bool> applies) =>
        from extension in Extensions
        let file = $"{stem}{(profile is null ? "" : $"-{profile}")}.{extension}"
        let name = documents.Names.Find(ForeignSystems.Spring, $"{space}/{file}")
        from part in name?.Parts.Index() ?? []
        where applies(part.Item)
        let values = documents.Values(name!, part.Item) ?? []
        where !values.Any(static one => one.Key.EndsWith(".on-cloud-platform", StringComparison.Ordinal))
        select new SpringSource(name!.Parts.Count == 1 ? file : $"{file} (document #{part.Index})", values);

    /// <summary>
    /// What was added in Concord lies just below the file of its name, which has its overrides anyway.
    /// </summary>
    private SpringSource Unnamed(string stem, string? profile)
    {
        var application = stem == ConfigNames.DefaultName ? CommonApplication() : ForeignNames.Application(stem);
        var environment =
            profile is null ? space
            : profile == "default" ? Names.NoProfile
            : ForeignNames.Fold(profile);
        return new(
            $"{stem}{(profile is null ? "" : $"-{profile}")} (Concord)",
            application is null ? [] : documents.Unnamed(application, environment, profile is not null)
        );
    }

    private string? CommonApplication() =>
        documents
            .Names.StartingWith(ForeignSystems.Spring, $"{space}/{ConfigNames.DefaultName}")
            .Select(static name => name.Parts[0].Path.Application)
            .FirstOrDefault(static application => application is Names.Shared or ConfigNames.DefaultName);
}
