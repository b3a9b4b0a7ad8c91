using Concord.Documents.Foreign;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Migration.Input;
using Concord.Migration.Model;
using Concord.Migration.Serving;

namespace Concord.Migration.Planning;

/// <summary>Stores each section of an export as one document with its own text, and names these documents.</summary>
internal sealed class SectionLayout
{
    private readonly SourceSet _source;
    private readonly TargetState _state;
    private readonly Dictionary<SourceSection, ConfigDocument?> _readable;
    private readonly Dictionary<SourceSection, ConfigPath> _paths = [];

    /// <summary>The condition that Spring finds in the readable text of a section.</summary>
    private readonly Dictionary<SourceSection, ForeignPart> _parts = [];

    private readonly HashSet<ConfigPath> _ofOtherNames;

    /// <summary>The last number of a section in each layer.</summary>
    private readonly Dictionary<ConfigPath, int> _numbers = [];

    /// <summary>Stores the sections that are not simply a part of one layer.</summary>
    public SectionLayout(SourceSet source, TargetState state)
    {
        (_source, _state) = (source, state);
        _readable = source.Sections.Where(static one => one.Home is not null).ToDictionary(static one => one, Readable);
        _ofOtherNames =
        [
            .. state.OtherNames(source).SelectMany(static name => name.Parts, static (_, part) => part.Path),
        ];
        Replaced =
        [
            .. source
                .Views.Select(static view => view.Path)
                .Except(_ofOtherNames.Select(static path => path.Main))
                .Union(_readable.Keys.Select(static one => one.Home!))
                .SelectMany(state.SectionsOf)
                .Union(Abandoned()),
        ];
        Replaced.ForEach(state.Remove);
        foreach (
            var (section, document) in _readable.Where(static one =>
                one.Value is null || one.Key.Environments is not null
            )
        )
        {
            // The text of a condition cannot be checked here, so the editors of one environment must not have it.
            var home =
                document is null && section.Profiles.Length > 0
                    ? section.Home! with
                    {
                        Environment = section.Base!,
                    }
                    : section.Home!;
            var number = _numbers[home] = _numbers.GetValueOrDefault(home) + 1;
            Place(section, Sections.Numbered(home, number, document is null ? [] : section.Environments));
        }
    }

    /// <summary>The sections of an earlier migration in these layers, and the documents that names abandon.</summary>
    public List<ConfigPath> Replaced { get; }

    /// <summary>Concord cannot read the settings of these, so they are texts, and its own clients get copies.</summary>
    public IEnumerable<SourceSection> Unreadable =>
        _readable.Where(static one => one.Value is null).Select(static one => one.Key);

    /// <summary>True for a document of an earlier part of the export.</summary>
    public bool IsOfOtherName(ConfigPath path) => _ofOtherNames.Contains(path);

    /// <summary>Stores the sections of a view's own layer. It may be called again.</summary>
    /// <param name="hasMain">The highest one is the main document, which <c>config put APP/ENV</c> edits.</param>
    /// <returns>False if the layer has none.</returns>
    public bool Arrange(SourceView view, bool hasMain)
    {
        var own = view
            .Own.Select(static one => one.Section)
            .OfType<SourceSection>()
            .Where(one => one.Home == view.Path && one.Environments is null && _readable[one] is not null)
            .ToList();
        own.Where(_paths.ContainsKey).Select(one => _paths[one]).ToList().ForEach(_state.Remove);
        foreach (var (index, section) in own.Index())
        {
            Place(
                section,
                hasMain && index == own.Count - 1
                    ? view.Path
                    : Sections.Numbered(view.Path, _numbers.GetValueOrDefault(view.Path) + index + 1)
            );
        }

        return own.Count > 0;
    }

    public IEnumerable<PlannedDocument> Documents() =>
        _paths.Select(one =>
        {
            var (section, path, document) = (one.Key, one.Value, _state.Document(one.Value)!);
            var keys = section
                .Source.Settings
                // A text has no key but its name, as store.db.password in Seata.
                .Where(setting =>
                    ValueCheck.IsSensitive(
                        section.Source.IsText ? setting with { Parts = [new(section.File.Name)] } : setting
                    )
                )
                .Select(setting => document.Format == ConfigFormat.Text ? path.Name : setting.Key);
            return new PlannedDocument(path, document, [section.Source.Origin])
            {
                Credentials = [.. keys.Distinct(KeyText.Identity)],
            };
        });

    /// <summary>Each name with its sections, in their order.</summary>
    public IEnumerable<(ForeignDocument Name, List<SourceSection> Sections)> Names() =>
        _source
            .Sections.Where(_paths.ContainsKey)
            .GroupBy(static one => one.File.Name)
            .Select(sections =>
            {
                var file = sections.First().File;
                var name = new ForeignDocument(
                    _source.System,
                    file.Name,
                    file.Format,
                    [
                        .. sections.Select(one =>
                            _readable[one] is not null
                                ? _parts.GetValueOrDefault(one, new(_paths[one])) with
                                {
                                    Path = _paths[one],
                                }
                                : new(_paths[one], one.Profiles)
                        ),
                    ]
                )
                {
                    IsPublic = file.IsPublic,
                    InstanceEnvironment = file.InstanceEnvironment,
                    IsStrict = file.IsStrict,
                    DeclaredType = file.DeclaredType,
                    HasByteOrderMark = file.HasByteOrderMark,
                };
                return (name, sections.ToList());
            });

    /// <summary>
    /// The earlier documents that the names of the export no longer have. Without its name, such a document would count
    /// as an override that was made in Concord.
    /// </summary>
    private List<ConfigPath> Abandoned()
    {
        var own = _state.OwnNames(_source).Select(static name => (name.System, name.Name)).ToHashSet();
        var sections = _readable.Keys.ToLookup(static one => one.File.Name);
        var (left, used) = (new List<ConfigPath>(), new List<ConfigPath>());
        foreach (var (list, names) in _state.NameLists())
        {
            foreach (var name in names)
            {
                var paths = name.Parts.Select(static part => part.Path);
                if (!own.Contains((name.System, name.Name)))
                {
                    used.AddRange(paths);
                }
                else if (_source.Superseded.Contains(name.Name))
                {
                    left.AddRange(paths);
                }
                else if (
                    sections[name.Name]
                        .Any(one => NameList.PathFor(name.System, one.Home!.Application, one.Base!) == list)
                )
                {
                    // If the options have moved it to another application or environment, the old one stays as it is.
                    left.AddRange(paths.Where(path => sections[name.Name].All(one => one.Home != path.Main)));
                }
            }
        }

        var unused = left.Select(static path => path.Main).Except(used.Select(static path => path.Main));
        return [.. left.Except(used).Concat(unused.Select(Sections.CopiesOf)).Where(_state.Has)];
    }

    /// <summary>The text in a form from which Concord reads the right settings. Null if there is none.</summary>
    private ConfigDocument? Readable(SourceSection section)
    {
        var text = section.Text with { KeepsReferences = true };
        if (text.Format == ConfigFormat.Text)
        {
            return text;
        }

        text =
            text.Format == ConfigFormat.Properties
                ? text with
                {
                    Content = JavaProperties.WithoutRepeats(text.Content),
                }
                : text;
        var wanted = DocumentWriter.TreeOf([.. section.Source.Settings]);
        return ((ConfigDocument[])[text, SpringKeys.WithMark(text)]).FirstOrDefault(one =>
            KeyText.Bytes(one.Content) <= ConfigLimits.DocumentBytes
            && SpringKeys.TryParse(one)?.HasSettingsOf(wanted) is true
            && ForeignValues.PartOf(section.Home!, one.Text, one.Format) is { } part
            && (section.Profiles.Length == 0 || part.Profiles == section.Profiles)
            && _parts.TryAdd(section, part)
        );
    }

    private void Place(SourceSection section, ConfigPath path)
    {
        var document = _readable[section] ?? new(ConfigFormat.Text, section.Text.Content) { KeepsReferences = true };
        _state.Put(_paths[section] = path, document);
    }
}
