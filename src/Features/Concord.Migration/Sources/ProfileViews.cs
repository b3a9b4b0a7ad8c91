using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Migration.Model;
using Concord.Migration.Serving;

namespace Concord.Migration.Sources;

/// <summary>Stacks the layers of a service for each of its profiles. Each profile becomes an environment.</summary>
internal sealed class ProfileViews(SourceSet set, MigrationOptions options)
{
    private const string DefaultProfile = "default";

    private readonly string _base = Names.Environment(options.Environment ?? ConfigNames.DefaultEnvironment);

    /// <summary>The profiles that would share their environment with another profile of the same service.</summary>
    private readonly HashSet<string> _apart = new(Names.Comparer);

    /// <summary>The layers that can be imported, by their file.</summary>
    private ILookup<string, Layer> _files = Array.Empty<Layer>().ToLookup(static one => one.File);

    /// <summary>Concord's imports do not nest, so the applications that others import have none of their own.</summary>
    private HashSet<string> _imported = [];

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
        var all = byOwner.SelectMany(static one => one).ToList();
        _files = all.ToLookup(static one => one.File);
        _imported = all.SelectMany(importer =>
                importer
                    .ImportedFiles.SelectMany(file => _files[file])
                    .Select(static one => one.Application)
                    .Except([importer.Application], Names.Comparer)
            )
            .ToHashSet(Names.Comparer);
        foreach (var own in byOwner)
        {
            KeepApart(WithImported([.. shared, .. own]));
        }

        foreach (var name in byOwner.Select(static one => one.Key).Union(options.Applications, Names.Comparer))
        {
            var isService =
                !owners.Contains(name, Names.Comparer)
                && (!_imported.Contains(name) || options.Applications.Contains(name, Names.Comparer))
                && (!byOwner.Contains(name) || byOwner[name].Any(IsOfSettings));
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

            var followsImports = asked is not null;
            List<Layer> known = followsImports ? WithImported([.. configuration]) : [.. configuration];
            KeepApart(known);
            foreach (var (environment, profiles) in Environments(known))
            {
                var (direct, stack) = Stack([.. configuration], profiles, followsImports);
                var hasDefaults = _base == ConfigNames.DefaultEnvironment && environment != _base;
                var own = direct.Where(one => IsOwn(one) && !(hasDefaults && one.IsUnconditional));
                var imports = stack
                    .Where(one => !IsOwn(one) && !_imported.Contains(application))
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
                    "No environment of Concord activates its profiles. See --profile of 'concord migrate'.",
                    isDifference: true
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

    private string EnvironmentOf(string profiles) =>
        _apart.Contains(profiles) ? Names.Apart(profiles)
        : Names.Comparer.Equals(profiles, DefaultProfile) ? Names.NoProfile
        : Names.Environment(profiles.Replace(',', '.'));

    private void KeepApart(IEnumerable<Layer> layers)
    {
        var profiles = layers
            .SelectMany(static one => one.NamedProfiles)
            .Concat(options.Profiles)
            .Where(static one => one.Length > 0);
        foreach (var profile in Names.Colliding(profiles, EnvironmentOf).ToList())
        {
            set.Note(
                profile,
                $"Another profile is the environment '{EnvironmentOf(profile)}', so this one is "
                    + $"'{Names.Apart(profile)}'. The old clients keep their profile."
            );
            _apart.Add(profile);
        }
    }

    /// <summary>Adds the files that these layers import, with their variants for profiles.</summary>
    private List<Layer> WithImported(List<Layer> layers)
    {
        var seen = new HashSet<string>();
        for (var i = 0; i < layers.Count; i++)
        {
            foreach (var file in layers[i].ImportedFiles.Where(seen.Add))
            {
                var start = $"{file[..^Path.GetExtension(file).Length]}-";
                layers.AddRange(
                    _files
                        .Where(one => one.Key == file || one.Key.StartsWith(start, StringComparison.Ordinal))
                        .SelectMany(static one => one)
                );
            }
        }

        return layers;
    }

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
            set.NoteDifference(
                negated.Document.Origin,
                $"Its condition '{negated.Condition!.Text}' applies only to the known profiles. "
                    + "Name others with --profile of 'concord migrate'."
            );
            named = named.Append(DefaultProfile);
        }

        var all = named
            .Where(static one => one.Length > 0)
            .Distinct(Names.Comparer)
            .Select(one => (Environment: EnvironmentOf(one), (string?)one))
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

    /// <summary>The layers that apply, lowest first: without and with what they import.</summary>
    private (List<Layer> Direct, List<Layer> All) Stack(List<Layer> layers, string? profiles, bool followsImports)
    {
        var always = Imports(static one => one.Condition is null)
            .Follow(layers.FindAll(static one => one.IsUnconditional), [], []);
        var active = Activate(layers, always, profiles?.Split(',', StringSplitOptions.TrimEntries) ?? []);
        var direct = layers
            .Where(one => one.AppliesTo(active) && Applies(one))
            .OrderBy(one => (one.Rank, active.FindIndex(name => Names.Comparer.Equals(name, one.Profile))))
            .ToList();
        if (!followsImports || direct.TrueForAll(static one => one.Imports.Count == 0))
        {
            return (direct, direct);
        }

        var isPlain = direct.ToLookup(static one => one.Profile is null);
        return (direct, Imports(Applies).Follow([.. isPlain[true]], [.. isPlain[false]], active));

        bool Applies(Layer layer) =>
            !layer.IsInactive
            && layer.Condition?.Matches(active) != false
            && (profiles is not null || layer.Condition?.Matches([]) is not true);

        SpringImports<Layer> Imports(Func<Layer, bool> applies) =>
            new(static one => one.File, static one => one.ImportedFiles, file => _files[file].Where(applies));
    }

    /// <summary>
    /// A client puts included profiles before the requested ones, and a Config Server after them. The members of a
    /// group come after it.
    /// </summary>
    /// <param name="always">The layers that apply to all profiles, lowest first.</param>
    private List<string> Activate(List<Layer> layers, List<Layer> always, string[] requested)
    {
        var highestFirst = always.AsEnumerable().Reverse().ToList();
        var first = ProfileWinsOverOwner
            ? requested.Concat(MembersOf("", highestFirst))
            : MembersOf("", always).Concat(requested);
        var (active, waiting) = (new List<string>(), new Stack<string>(first.Reverse()));
        while (waiting.TryPop(out var profile))
        {
            if (active.Contains(profile, Names.Comparer))
            {
                continue;
            }

            active.Add(profile);
            var members = MembersOf(profile, highestFirst.Where(one => MembersOf(profile, [one]).Any()).Take(1))
                .Concat(MembersOf("", layers.Where(one => !one.IsUnconditional && one.AppliesTo([profile]))));
            foreach (var member in members.Reverse())
            {
                waiting.Push(member);
            }
        }

        return active;

        static IEnumerable<string> MembersOf(string group, IEnumerable<Layer> some) =>
            some.SelectMany(static one => one.Activates)
                .Where(one => Names.Comparer.Equals(one.Group, group))
                .Select(static one => one.Profile);
    }
}
