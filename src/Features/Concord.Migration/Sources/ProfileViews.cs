using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Migration.Model;

namespace Concord.Migration.Sources;

/// <summary>Stacks the layers of a service for each of its profiles. Each profile becomes an environment.</summary>
internal sealed class ProfileViews(SourceSet set, MigrationOptions options)
{
    private const string DefaultProfile = "default";

    private readonly string _base = Names.Environment(options.Environment ?? ConfigNames.DefaultEnvironment);

    /// <summary>
    /// In Spring Cloud Config, application-prod.yml wins over orders.yml. In the other systems, a service's own
    /// settings win over all shared ones.
    /// </summary>
    public bool ProfileWinsOverOwner { get; init; }

    /// <summary>If it is set, the service runs with just these profiles, in the environment of the options.</summary>
    public string? OnlyProfiles { get; init; }

    /// <summary>Every application reads 'application' and the names of <see cref="MigrationOptions.Shared"/>.</summary>
    public void AddWithShared(IReadOnlyList<Layer> layers)
    {
        var common = layers.Any(static one => Names.Comparer.Equals(one.Application, Names.Shared))
            ? ConfigNames.DefaultName
            : Names.Shared;
        var byOwner = layers
            .Select(one =>
                Names.Comparer.Equals(one.Application, ConfigNames.DefaultName)
                    ? one with
                    {
                        Application = common,
                    }
                    : one
            )
            .ToLookup(static one => one.Application, Names.Comparer);
        if (options.Shared.FirstOrDefault(name => !byOwner.Contains(name)) is { } unknown)
        {
            throw new MigrationException(
                $"The export has no settings named '{unknown}'.",
                "Give --shared a name without profile and extension."
            );
        }

        string[] owners = [.. options.Shared.Prepend(common).Distinct(Names.Comparer)];
        var shared = owners
            .SelectMany(
                (name, i) =>
                    byOwner[name].Select(one => one with { Rank = ProfileWinsOverOwner ? 0 : i - owners.Length })
            )
            .Where(IsOfSettings)
            .ToList();
        foreach (var name in byOwner.Select(static one => one.Key).Union(options.Applications, Names.Comparer))
        {
            var isService =
                !owners.Contains(name, Names.Comparer) && (!byOwner.Contains(name) || byOwner[name].Any(IsOfSettings));
            Add(
                name,
                isService ? [.. shared, .. byOwner[name]] : byOwner[name],
                isService ? [.. options.Shared, name] : null
            );
        }

        static bool IsOfSettings(Layer layer) => layer is { Name: ConfigNames.DefaultName, Document.IsText: false };
    }

    /// <param name="layers">Lowest first. Those of other applications become imports.</param>
    /// <param name="asked">The names that the service sends.</param>
    public void Add(string application, IEnumerable<Layer> layers, string[]? asked = null)
    {
        foreach (var configuration in layers.GroupBy(static one => one.Name))
        {
            var unused = configuration.Where(static one => !one.IsInactive).Where(IsOwn).ToHashSet();
            var used = new List<(Layer Layer, string Environment)>();
            var home = new ConfigPath(set.Application(application), _base, configuration.Key, Labels.Empty);

            foreach (var (environment, profiles) in Environments(configuration))
            {
                var stack = Stack([.. configuration], profiles);
                var hasDefaults = _base == ConfigNames.DefaultEnvironment && environment != _base;
                var own = stack.Where(one => IsOwn(one) && !(hasDefaults && one.IsUnconditional));
                var imports = stack
                    .Where(one => !IsOwn(one))
                    .Select(one => new Import(set.Application(one.Application), one.Name));
                unused.ExceptWith(stack);
                used.AddRange(own.Select(layer => (layer, environment)));
                if (stack.Count > 0)
                {
                    set.Add(
                        new(
                            home with
                            {
                                Environment = environment,
                            },
                            DocumentsOf(stack),
                            DocumentsOf(own),
                            [.. imports.Distinct()]
                        )
                        {
                            Request =
                                asked is not null && configuration.Key == ConfigNames.DefaultName
                                    ? (asked, profiles?.Split(',', StringSplitOptions.TrimEntries) ?? [])
                                    : null,
                        }
                    );
                }
            }

            var usedIn = used.ToLookup(static one => one.Layer, static one => one.Environment);
            foreach (var layer in configuration.Where(IsOwn))
            {
                Settle(layer, home, [.. usedIn[layer]]);
            }

            foreach (var layer in unused)
            {
                set.LeaveOut(
                    layer.Document.Origin,
                    "No environment of Concord activates its profiles. See --profile of 'concord migrate'."
                );
            }
        }

        bool IsOwn(Layer layer) => Names.Comparer.Equals(layer.Application, application);

        static List<SourceDocument> DocumentsOf(IEnumerable<Layer> some) =>
            [.. some.Select(static one => one.Document)];
    }

    /// <summary>Chooses the one layer that stores a section. An expression belongs to no single environment.</summary>
    private void Settle(Layer layer, ConfigPath home, List<string> environments)
    {
        if (layer.Document.Section is { } section)
        {
            var only = environments.Contains(_base)
                ? _base
                : environments.Find(one => layer.OnlyProfile is { } profile && one == EnvironmentOf(profile));
            (section.Home, section.Base) = (home with { Environment = only ?? _base }, _base);
            section.Environments =
                only is not null ? null
                : _base == ConfigNames.DefaultEnvironment ? environments
                : [];
        }
    }

    private static string EnvironmentOf(string profiles) =>
        Names.Comparer.Equals(profiles, DefaultProfile)
            ? Names.NoProfile
            : Names.Environment(profiles.Replace(',', '.'));

    /// <summary>Each environment with its active profiles. The defaults have none, not even 'default'.</summary>
    private IEnumerable<(string Environment, string? Profiles)> Environments(IEnumerable<Layer> layers)
    {
        if (OnlyProfiles is not null)
        {
            return [(_base, OnlyProfiles)];
        }

        var named = layers.SelectMany(static one => one.NamedProfiles).Concat(options.Profiles);
        foreach (var negated in layers.Where(static one => one.Profile is null && one.Condition?.Matches([]) is true))
        {
            set.Note(
                negated.Document.Origin,
                "It applies to the known profiles. Name others with --profile of 'concord migrate'."
            );
            named = named.Append(DefaultProfile);
        }

        var all = named
            .Where(static one => one.Length > 0)
            .Distinct(Names.Comparer)
            .Select(static one => (Environment: EnvironmentOf(one), (string?)one))
            .ToList();
        foreach (
            var name in named
                .Except(options.Profiles)
                .Where(static one => !one.ToLowerInvariant().All(ConfigNames.IsNameCharacter))
        )
        {
            set.Note(name, $"This name is not valid in Concord. Its environment is '{EnvironmentOf(name)}'.");
        }

        var isUsual = all.Select(static one => one.Environment)
            .Where(static one => one != Names.NoProfile)
            .ToLookup(Names.IsUsualEnvironment);
        if (
            options.Profiles.Count == 0
            && isUsual.Contains(true)
            && layers.Any(static one => one.Document.Rule == OverrideRule.Spring)
        )
        {
            foreach (var other in isUsual[false])
            {
                set.Note(other, "It is an environment. If services add it to another profile: --profile prod,NAME");
            }
        }

        return all.Exists(one => one.Environment == _base)
            ? all
            : all.Prepend((_base, _base == ConfigNames.DefaultEnvironment ? null : _base));
    }

    private static List<Layer> Stack(List<Layer> layers, string? profiles)
    {
        var active = Activate(layers, profiles?.Split(',', StringSplitOptions.TrimEntries) ?? []);
        var applying = layers.Where(one =>
            one.AppliesTo(active) && (profiles is not null || one.Condition?.Matches([]) is not true)
        );
        return
        [
            .. applying.OrderBy(one => (one.Rank, active.FindIndex(name => Names.Comparer.Equals(name, one.Profile)))),
        ];
    }

    /// <summary>Included profiles come before the requested ones, and the members of a group after it.</summary>
    private static List<string> Activate(List<Layer> layers, string[] requested)
    {
        var active = new List<string>();
        var waiting = new Stack<string>(MembersOf("", static one => one.IsUnconditional).Concat(requested).Reverse());
        while (waiting.TryPop(out var profile))
        {
            if (active.Contains(profile, Names.Comparer))
            {
                continue;
            }

            active.Add(profile);
            var members = MembersOf(profile, static one => one.IsUnconditional)
                .Concat(MembersOf("", one => !one.IsUnconditional && one.AppliesTo([profile])));
            foreach (var member in members.Reverse())
            {
                waiting.Push(member);
            }
        }

        return active;

        IEnumerable<string> MembersOf(string group, Func<Layer, bool> counts) =>
            layers
                .Where(counts)
                .SelectMany(static one => one.Activates)
                .Where(one => Names.Comparer.Equals(one.Group, group))
                .Select(static one => one.Profile);
    }
}
