using Concord.Documents.Model;
using Concord.Migration.Input;
using Concord.Migration.Model;

namespace Concord.Migration.Sources;

/// <summary>The systems that can be migrated.</summary>
public static class SourceSystems
{
    private static readonly OrderedDictionary<string, (Reader Read, string Input)> Readers = new()
    {
        ["spring"] = (SpringReader.Read, "the folder with application.yml and APP[-PROFILE].yml"),
        ["nacos"] = (NacosReader.Read, "the zip archive that the console exports"),
        ["apollo"] = (ApolloReader.Read, "the zip archive that the portal exports"),
        ["consul"] = (ConsulReader.Read, "a file with the output of 'consul kv export'"),
        ["azure"] = (AzureReader.Read, "the file of 'az appconfig kv export --profile appconfig/kvset'"),
        ["kubernetes"] = (KubernetesReader.Read, "manifests with ConfigMaps or Secrets"),
        ["dotnet"] = (DotNetReader.Read, "the folder of a solution or project with appsettings.json"),
    };

    private delegate void Reader(Export export, MigrationOptions options, SourceSet set);

    public static IReadOnlyList<string> All => Readers.Keys;

    /// <param name="progress">Gets the number of files that were read. It can cancel by throwing.</param>
    /// <exception cref="MigrationException">The export is malformed, ambiguous or without settings.</exception>
    public static SourceSet Read(string system, Export export, MigrationOptions options, Action<int>? progress = null)
    {
        var (set, opened) = (
            new SourceSet
            {
                System = system,
                Base = Names.Environment(options.Environment ?? ConfigNames.DefaultEnvironment),
            },
            new HashSet<string>()
        );
        var files = export
            .Files.OrderBy(static file => file.Path, StringComparer.Ordinal)
            .Select(file => file with { Read = () => Open(file) })
            .ToList();
        Readers[system].Read(export with { Files = files }, options, set);
        set.Complete();
        foreach (var file in files.Where(file => !opened.Contains(file.Path)))
        {
            set.LeaveOut(file.Path, "It is not a settings file of this system.");
        }

        return set.Views.Count > 0
            ? set
            : throw new MigrationException(
                $"'{export.Name}' has no settings for --from {system}."
                    + (
                        set.Doubts.Concat(set.LeftOut).FirstOrDefault() is { } first
                            ? $" {first.Source}: {first.Text}"
                            : ""
                    ),
                $"Name {Readers[system].Input}."
            );

        byte[] Open(ExportFile file)
        {
            opened.Add(file.Path);
            progress?.Invoke(opened.Count);
            return file.Read();
        }
    }
}
