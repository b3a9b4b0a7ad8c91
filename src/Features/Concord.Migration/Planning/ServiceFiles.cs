using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Migration.Input;
using Concord.Migration.Model;
using Concord.Migration.Sources;

namespace Concord.Migration.Planning;

/// <summary>
/// Plans the files of one configuration, such as appsettings.json and appsettings.Production.json. Unlike in a
/// migration, the caller has chosen the configuration, and a file stays as it is written wherever that is right.
/// </summary>
/// <param name="environment">The only environment to write, or the defaults for all.</param>
public sealed class ServiceFiles(string application, string name, string environment)
{
    private readonly SourceSet _set = new();
    private readonly List<Layer> _layers = [];
    private readonly string _environment = Names.Environment(environment);

    /// <summary>All settings are for profiles, so they override the defaults that Concord has already.</summary>
    public bool NeedsDefaults => _layers.Count > 0 && !_layers.Exists(static one => one.IsUnconditional);

    /// <summary>The files of all profiles are here, so a profile without one has no settings.</summary>
    public bool IsComplete { get; init; }

    /// <param name="profile">The one in the name of the file, or null.</param>
    /// <exception cref="MigrationException">The file is malformed.</exception>
    public void AddFile(string origin, string? profile, ConfigDocument file)
    {
        var isJava = name == ConfigNames.DefaultName || Contents.HasSpringKeys(file.Text);
        var documents = Contents.Read(origin, file.Text, file.Format, isJava);
        _layers.AddRange(
            file.Format is ConfigFormat.Yaml or ConfigFormat.Properties
                ? SpringLayers.Of(_set, application, profile, documents)
                : documents.Select(one => new Layer(application, profile, one))
        );
    }

    /// <summary>Environment variables win over all files.</summary>
    public void AddVariables(string? profile, ConfigMap map)
    {
        var entries = map.Entries.Select(static one => new KubernetesNamespace.Entry(one.Name, one.Value, false));
        var variables = KubernetesNamespace.VariablesOf(map.Origin, entries) with
        {
            Original = new(ConfigFormat.Env, ""),
        };
        var repeated =
            from earlier in _layers
            where earlier.Document.Rule == OverrideRule.Variables && earlier.Profile == profile
            from old in earlier.Document.Settings
            join setting in variables.Settings on old.Key equals setting.Key
            where old.Text != setting.Text
            select $"'{setting.Key}' has another value in {earlier.Document.Origin}. Remove one of them.";
        repeated.ToList().ForEach(text => _set.NoteDifference(map.Origin, text));

        // They are booleans in a .env document, and must stay so if they join a file with types.
        variables = variables.Select(static one =>
            one.Text is "true" or "false" ? one with { Kind = ScalarKind.Boolean } : one
        );
        _layers.Add(new(application, profile, variables) { Rank = 1, IsExtract = true });
    }

    /// <summary>For a user who may not read the defaults. Only the lists of .NET need them to be complete.</summary>
    public void NoteUnknownDefaults()
    {
        var lists =
            from layer in _layers
            where layer.Document is { Rule: OverrideRule.ByKey, Original.Format: ConfigFormat.Json }
            from setting in layer.Document.Settings
            where setting.ListOrKey != setting.Key
            select (layer.Document.Origin, setting.ListOrKey);
        foreach (var (origin, list) in lists)
        {
            _set.NoteDifference(origin, $"The list '{list}' must be merged with the defaults, which you may not read.");
        }
    }

    /// <summary>Call it once. Of the planned paths, only the environments count.</summary>
    /// <param name="defaults">What Concord has, if <see cref="NeedsDefaults"/>.</param>
    /// <exception cref="MigrationException">A condition is malformed, or a document cannot be written.</exception>
    public MigrationPlan Plan(ConfigDocument? defaults)
    {
        var present = defaults is { Format: not ConfigFormat.Text } ? LayerOf(defaults) : null;
        NoteMissingProfiles(present);
        AddViews(present);
        var plan =
            _layers is [{ Condition: null, IsExtract: false }] && present is null
                ? Unchanged()
                : Planner.Plan(_set, new());
        var own = _set.Views.ToDictionary(static view => view.Path, static view => view.Own);
        var documents = plan.Documents.Where(one =>
            present is null || one.Path.Environment != ConfigNames.DefaultEnvironment
        );
        return plan with
        {
            Documents = [.. documents.Select(one => Finished(one, own[one.Path]))],
            Notes = [.. plan.Notes, .. _set.LeftOut],
        };
    }

    /// <summary>A single document overrides nothing, so the server reads it as it reads any upload.</summary>
    private MigrationPlan Unchanged()
    {
        var documents =
            from view in _set.Views
            from source in view.Own
            select new PlannedDocument(view.Path, source.Original!, [source.Origin]);
        return new([.. documents], 0, [], [.. _set.Notes]);
    }

    /// <summary>The defaults matter for their values, and for the members of their groups of profiles.</summary>
    private Layer LayerOf(ConfigDocument defaults)
    {
        var origin = $"{application}/{ConfigNames.DefaultEnvironment}/{name}";
        var isJava = _layers.Exists(static one => one.Document.Rule == OverrideRule.Spring);
        var documents = Contents.Read(origin, defaults.Text, defaults.Format, isJava);
        var profiles = _layers.SelectMany(static one => one.NamedProfiles).ToHashSet(Names.Comparer);
        var activated = SpringLayers.Of(new(), application, null, documents).SelectMany(static one => one.Activates);
        return new(application, null, new(origin, [.. documents.SelectMany(static one => one.Settings)]))
        {
            Activates = [.. activated.Where(one => profiles.Contains(one.Group))],
        };
    }

    private void NoteMissingProfiles(Layer? present)
    {
        var known = _layers.SelectMany(static one => one.NamedProfiles).ToHashSet(Names.Comparer);
        foreach (var layer in IsComplete ? [] : _layers.Append(present).OfType<Layer>())
        {
            foreach (var (group, profile) in layer.Activates.Where(one => !known.Contains(one.Profile)))
            {
                _set.NoteDifference(
                    layer.Document.Origin,
                    $"'spring.profiles.{(group.Length == 0 ? "include" : $"group.{group}")}' adds the profile "
                        + $"'{profile}', whose file is not in this import. "
                        + $"Import the directory to {application}/default."
                );
            }
        }
    }

    private void AddViews(Layer? present)
    {
        // An import to one environment has only that profile, however the files spell it.
        var only =
            _environment == ConfigNames.DefaultEnvironment
                ? null
                : _layers
                    .SelectMany(static one => one.NamedProfiles)
                    .FirstOrDefault(one => Names.Environment(one) == _environment, _environment);
        var (views, layers) = present is null
            ? (new ProfileViews(_set, new() { Environment = _environment }) { OnlyProfiles = only }, _layers)
            : (new(_set, new()), [present, .. _layers.Select(one => one with { Profile = one.Profile ?? only })]);
        views.Add(application, layers.Select(one => one with { Name = name }));
    }

    /// <summary>The planner keeps all placeholders. Here only those of variables must stay.</summary>
    private PlannedDocument Finished(PlannedDocument planned, IReadOnlyList<SourceDocument> own)
    {
        var hasLiterals = own.Where(static one => one.Rule == OverrideRule.Variables)
            .SelectMany(static one => one.Settings)
            .Any(static one => one.Text.Contains("${", StringComparison.Ordinal));
        var document = own is [var only] && CanStay(only, planned.Document) ? only.Original! : planned.Document;
        return planned with { Document = document with { KeepsReferences = hasLiterals ? true : null } };
    }

    /// <summary>
    /// True if the planner has changed only the notation: it splits names at their dots, and writes 'on' as true.
    /// A text that Concord cannot read stays too, so that the server names the line.
    /// </summary>
    private bool CanStay(SourceDocument source, ConfigDocument planned) =>
        SpringKeys.TryParse(source.Original! with { KeepsReferences = true }, name) is not { } written
        || (
            planned.Parse(name).HasSettingsOf(DocumentWriter.TreeOf([.. source.Settings]))
            && KeysOf(Contents.SettingsOf(written, [])).SetEquals(KeysOf(source.Settings))
        );

    private static HashSet<string> KeysOf(IEnumerable<Setting> settings) =>
        [
            .. settings.Select(static one =>
                string.Concat(one.Parts.Select(static part => part.IsIndex ? $"[{part.Name}]" : $".{part.Name}"))
            ),
        ];
}
