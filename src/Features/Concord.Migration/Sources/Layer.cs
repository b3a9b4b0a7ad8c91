using Concord.Documents.Model;
using Concord.Migration.Model;
using Concord.Migration.Serving;

namespace Concord.Migration.Sources;

/// <summary>A document, and the services and profiles that it is for. Names are those of the old system.</summary>
/// <param name="Profile">The profile in the name of its file or key; null if there is none.</param>
internal sealed record Layer(string Application, string? Profile, SourceDocument Document)
{
    /// <summary>The configuration in Concord.</summary>
    public string Name { get; init; } = ConfigNames.DefaultName;

    /// <summary>A higher rank wins. Within a rank, the later profile wins, and then the later layer.</summary>
    public int Rank { get; init; }

    /// <summary>The condition inside a document of Spring.</summary>
    public ProfileExpression? Condition { get; init; }

    /// <summary>The profiles that it adds to a group. The group "" is always active.</summary>
    public IReadOnlyList<(string Group, string Profile)> Activates { get; init; } = [];

    /// <summary>Its file in a repository of Spring Cloud Config.</summary>
    public string File { get; init; } = "";

    /// <summary>The locations in its <c>spring.config.import</c>.</summary>
    public IReadOnlyList<string> Imports { get; init; } = [];

    /// <summary>It depends on something else than profiles.</summary>
    public bool IsInactive { get; init; }

    /// <summary>It has no text of its own: its settings are taken from a larger one.</summary>
    public bool IsExtract { get; init; }

    public bool IsUnconditional => Profile is null && Condition is null;

    /// <summary>Null unless it applies exactly when this one profile is active.</summary>
    public string? OnlyProfile =>
        Condition is null ? Profile
        : Profile is null ? Condition.OnlyProfile
        : null;

    /// <summary>The profiles that become environments because of it.</summary>
    public IEnumerable<string> NamedProfiles =>
        IsInactive ? []
        : Profile is not null ? [Profile]
        : [.. Condition?.Profiles ?? [], .. Activates.Select(static one => one.Group)];

    /// <summary>The files of the repository among its imports.</summary>
    public IEnumerable<string> ImportedFiles =>
        Imports.Select(one => SpringPaths.Resolve(File[..(File.LastIndexOf('/') + 1)], one)).OfType<string>();

    public bool AppliesTo(IReadOnlyList<string> profiles) =>
        !IsInactive
        && (Profile is null || profiles.Contains(Profile, Names.Comparer))
        && Condition?.Matches(profiles) != false;

    public Layer Named(SourceSet set, SourceFile file) =>
        IsExtract ? this : this with { Document = set.Name(file, Document, Condition?.Text ?? "") };
}
