using Concord.Documents.Model;
using Concord.Migration.Model;

namespace Concord.Migration.Sources;

/// <summary>
/// Splits names such as orders-prod. The old systems never do that, because each client names its application and its
/// profile. So orders-report is an application unless something shows that 'report' is a profile.
/// </summary>
internal sealed class ProfileNames
{
    private const string SharedPrefix = ConfigNames.DefaultName + "-";

    private readonly SourceSet _set;
    private readonly HashSet<string> _stems;
    private readonly HashSet<string> _profiles;
    private readonly HashSet<string> _applications;

    /// <param name="layers">Their applications are the names to split.</param>
    public ProfileNames(SourceSet set, MigrationOptions options, IReadOnlyList<Layer> layers)
    {
        _set = set;
        _stems = layers.Select(static one => one.Application).ToHashSet(Names.Comparer);
        _applications = layers
            .Where(DeclaresItsName)
            .Select(static one => one.Application)
            .Concat(options.Applications)
            .ToHashSet(Names.Comparer);
        _profiles = new(
            [
                "default",
                .. options.Profiles.SelectMany(static one => one.Split(',', StringSplitOptions.TrimEntries)),
                .. layers.SelectMany(static one =>
                    one.NamedProfiles.Concat(one.Activates.Select(static added => added.Profile))
                ),
                .. _stems
                    .Except(_applications, Names.Comparer)
                    .Where(static stem => stem.StartsWith(SharedPrefix, StringComparison.OrdinalIgnoreCase))
                    .Select(static stem => stem[SharedPrefix.Length..]),
            ],
            Names.Comparer
        );

        // Only an application has profiles of its own.
        _applications.UnionWith([.. _stems.Select(stem => Divide(stem).Application).OfType<string>()]);

        // A team's own name of a profile shows in that most of its applications have a file for it.
        var known = _applications
            .Union(_stems.Where(stem => !Cuts(stem).Any(cut => IsKnown(cut.Start))), Names.Comparer)
            .Count();
        var suffixes = layers
            .Where(one =>
                !one.Document.IsText && !IsApplication(one.Application) && Divide(one.Application).Profile is null
            )
            .SelectMany(static one => Cuts(one.Application))
            .Where(cut => IsKnown(cut.Start))
            .Distinct()
            .CountBy(static cut => cut.End, Names.Comparer);
        _profiles.UnionWith([
            .. suffixes.Where(one => one.Value > 1 && 2 * one.Value > known).Select(static one => one.Key),
        ]);
    }

    public bool IsApplication(string stem) => _applications.Contains(stem);

    public bool IsProfile(string name) =>
        name.Length > 0 && (_profiles.Contains(name) || Names.IsUsualEnvironment(name));

    public Layer Split(Layer layer)
    {
        if (IsApplication(layer.Application))
        {
            return layer;
        }

        var (application, profile) = Divide(layer.Application);
        var isCertain = application is not null && _stems.Contains(application);
        if (
            !isCertain
            && Cuts(application ?? layer.Application).LastOrDefault(cut => IsKnown(cut.Start)).Start is { } other
        )
        {
            var suffix = layer.Application[(other.Length + 1)..];
            Action<string, string> report = layer.Document.IsText || application is not null ? _set.Note : _set.Doubt;
            report(
                layer.Application,
                $"It became an application: confirm that with --application. "
                    + $"If it is a profile of {other}: --profile {suffix}"
            );
        }

        return application is null ? layer : layer with { Application = application, Profile = profile };
    }

    private static bool DeclaresItsName(Layer layer) =>
        layer.Document.Settings.Any(one =>
            Names.Comparer.Equals(one.Text, layer.Application) && one.Key == "spring:application:name"
        ) && !Names.IsUsualEnvironment(layer.Application.Split('-')[^1]);

    private static IEnumerable<(string Start, string End)> Cuts(string stem) =>
        stem.Index().Where(static c => c is (> 0, '-')).Select(c => (stem[..c.Index], stem[(c.Index + 1)..]));

    private bool IsKnown(string name) => _stems.Contains(name) || _applications.Contains(name);

    /// <summary>Two nulls if the name has no profile.</summary>
    private (string? Application, string? Profile) Divide(string stem) =>
        Cuts(stem).FirstOrDefault(cut => IsProfile(cut.End) || cut.End.Split('-').All(IsProfile));
}
