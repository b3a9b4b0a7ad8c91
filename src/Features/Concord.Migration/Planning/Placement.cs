using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Migration.Model;

namespace Concord.Migration.Planning;

/// <summary>Fits an export to what Concord has already, so that its parts add up and can be published.</summary>
internal static class Placement
{
    /// <summary>
    /// Renames each configuration that would replace a document of another name in the same namespace. The old clients
    /// ask by their names, so they notice nothing. A configuration that the export has filled before keeps its name,
    /// because Concord's own clients read it.
    /// </summary>
    public static void AvoidOtherNames(SourceSet source, TargetState state)
    {
        var taken = state
            .OtherNames(source)
            .SelectMany(static name => name.Parts, static (name, part) => (name.Name, part.Path.Main))
            .ToLookup(static one => (SpaceOf(one.Name), one.Main), static one => StemOf(one.Name));
        var filled = state
            .OwnNames(source)
            .Where(name => !source.Superseded.Contains(name.Name))
            .SelectMany(
                static name => name.Parts,
                static (_, part) => new Import(part.Path.Application, part.Path.Name)
            )
            .ToHashSet();
        var renamed = new Dictionary<Import, string>();
        foreach (var section in source.Sections)
        {
            if (
                section.Home is { } home
                && taken.Contains((SpaceOf(section.File.Name), home))
                && !filled.Contains(new(home.Application, home.Name))
            )
            {
                var name = Names.Apart(home.Name, section.File.Name);
                if (renamed.TryAdd(new(home.Application, home.Name), name))
                {
                    var moved = $"An earlier migration has filled {home}, so this is {home with { Name = name }}.";

                    // A whole export would merge a file with that of its profile. It keeps other names apart too.
                    var stem = StemOf(section.File.Name);
                    var earlier = taken[(SpaceOf(section.File.Name), home)];
                    if (earlier.Any(other => IsProfileOf(stem, other) || IsProfileOf(other, stem)))
                    {
                        source.Doubt(
                            section.Source.Origin,
                            $"{moved} Concord's own clients of {home} do not get its values. "
                                + "Migrate the files of this service together, with --force."
                        );
                    }
                    else
                    {
                        source.Note(section.Source.Origin, moved);
                    }
                }
            }
        }

        foreach (var section in source.Sections.Where(static one => one.Home is not null))
        {
            section.Home = Moved(section.Home!);
        }

        source.ChangeViews(view =>
            view with
            {
                Path = Moved(view.Path),
                Imports =
                [
                    .. view.Imports.Select(one => new Import(
                        one.Application,
                        renamed.GetValueOrDefault(one, one.Name)
                    )),
                ],
            }
        );

        ConfigPath Moved(ConfigPath path) =>
            renamed.TryGetValue(new(path.Application, path.Name), out var name) ? path with { Name = name } : path;

        static string SpaceOf(string name) => name.Split('/')[0];

        static string StemOf(string name) => Path.GetFileNameWithoutExtension(name);

        static bool IsProfileOf(string stem, string plain) => stem.StartsWith($"{plain}-", StringComparison.Ordinal);
    }

    /// <summary>
    /// An application cannot both import and be imported, while Apollo allows chains and circles. Without the import,
    /// Concord's own clients get copies. The old clients still get the owner's document.
    /// </summary>
    public static void RemoveNestedImports(SourceSet source, TargetState state)
    {
        var present = state.AllImports().ToList();
        var importing = present.Select(static one => one.Importer).ToHashSet();
        var imported = present
            .Select(static one => one.Import)
            .Concat(source.Views.SelectMany(static view => view.Imports))
            .Select(static one => one.Application)
            .ToHashSet();
        var existing = present.ToHashSet();
        source.ChangeViews(view =>
            view with
            {
                Imports = [.. view.Imports.Where(one => IsAllowed(view.Path.Application, one))],
            }
        );

        bool IsAllowed(string importer, Import import) =>
            existing.Contains((importer, import))
            || !(imported.Contains(importer) || importing.Contains(import.Application));
    }
}
