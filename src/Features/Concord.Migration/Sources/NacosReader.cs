using Concord.Documents.Foreign;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Migration.Input;
using Concord.Migration.Model;
using Concord.Migration.Serving;

namespace Concord.Migration.Sources;

/// <summary>
/// The export of a Nacos namespace: GROUP/DATAID, with the types in .metadata.yml. Services read the dataIds APP,
/// APP.EXT and APP-PROFILE.EXT in this order, as Spring Cloud Alibaba does.
/// </summary>
internal static class NacosReader
{
    private const string DefaultGroup = "DEFAULT_GROUP";
    private const string Metadata = ".metadata.yml";
    private const string Public = "public";

    public static void Read(Export export, MigrationOptions options, SourceSet set)
    {
        var types = Types(export, set);
        var namespaces = export
            .Files.Where(file =>
                types.ContainsKey(file.Path) || ((types.Count == 0 || file.Folders is not []) && IsDataId(file, set))
            )
            .Where(file => !IsOfDubbo(file, set))
            .GroupBy(static file => string.Join('/', file.Folders.SkipLast(1)))
            .ToList();
        foreach (var files in namespaces)
        {
            var space =
                namespaces.Count == 1
                    ? options.Namespace
                        ?? (
                            options.Environment is null or ConfigNames.DefaultEnvironment ? Public : options.Environment
                        )
                : files.Key.Length == 0 ? Public
                : files.Key.Split('/')[^1];
            var instances =
                namespaces.Count == 1
                && options.Namespace is not null
                && set.Base != space
                && set.Base != ConfigNames.DefaultEnvironment
                    ? set.Base
                    : null;
            var layers = LayersOf(files.ToList(), new(space, instances), types, options, set);
            var environment = namespaces.Count == 1 ? options.Environment : space;

            // A namespace that is an environment keeps all its documents there, under its policies and rights.
            var views = new ProfileViews(set, options with { Environment = environment })
            {
                OnlyProfiles = environment is null or ConfigNames.DefaultEnvironment
                    ? null
                    : string.Join(
                        ',',
                        options.Profiles.Append(CommonProfile(layers)).Append(environment).OfType<string>()
                    ),
            };
            views.AddWithShared(layers);
            set.Note(space, "Clients get these documents in this namespace. If they send another id: --namespace ID");
        }

        set.Note(
            export.Name,
            "Nacos does not record which services read a shared dataId. "
                + "All get 'application' here. Name other shared ones with --shared."
        );
    }

    /// <summary>
    /// Many teams keep only <c>orders-dev.yml</c>, in every namespace. That profile is always active.
    /// </summary>
    private static string? CommonProfile(List<Layer> layers)
    {
        var byApplication = layers
            .Where(static one => one.Name == ConfigNames.DefaultName)
            .ToLookup(static one => one.Application, static one => one.Profile);
        return
            layers.Select(static one => one.Profile).OfType<string>().Distinct().ToList() is [var only]
            && byApplication.All(static profiles => profiles.Distinct().Count() == 1)
            ? only
            : null;
    }

    /// <summary>As a configuration, it would be read-only, and a new provider could not add itself.</summary>
    private static bool IsOfDubbo(ExportFile file, SourceSet set)
    {
        var isMetadata =
            DubboName.Of(file.Folders.LastOrDefault(DefaultGroup), file.Name)?.Accepts(file.TextAsWritten(set).Trim())
            == true;
        if (isMetadata)
        {
            set.LeaveOut(file.Path, "It is Dubbo's metadata, which each provider writes again when it starts.");
        }

        return isMetadata;
    }

    /// <summary>Any text in a group's folder is a data id. A repository has other files at its top.</summary>
    private static bool IsDataId(ExportFile file, SourceSet set)
    {
        if (file.Name[0] != '.' && file.Extension is not ("zip" or "sql" or "md" or "sh" or "png" or "jpg" or "jar"))
        {
            return true;
        }

        if (
            file.Folders is []
            || file.Name
                is Metadata
                    or ".meta.yml"
                    or ".DS_Store"
                    or ".idea"
                    or ".vscode"
                    or ".github"
                    or ".gitignore"
                    or ".gitkeep"
        )
        {
            return false;
        }

        var isText = ExportFile.IsUtf8Text(file.Read());
        if (!isText)
        {
            set.LeaveOut(file.Path, "It is binary data, which Nacos does not store.");
        }

        return isText;
    }

    private static Dictionary<string, string?> Types(Export export, SourceSet set)
    {
        var types = new Dictionary<string, string?>();
        foreach (var file in export.Files.Where(static file => file.Name == Metadata))
        {
            foreach (var entry in ForeignYaml.Parse(file.Path, file.Text(set)).At("metadata").Items())
            {
                var path = $"{file.Folder}/{entry.Text("group")}/{entry.Text("dataId")}".TrimStart('/');
                types[path] = entry.Text("type") is { } type && NameList.IsType(type) ? type : null;
            }
        }

        foreach (var missing in types.Keys.Except(export.Files.Select(static file => file.Path)))
        {
            set.Doubt(missing, $"{Metadata} lists it, but the export has no such file.");
        }

        return types;
    }

    private static List<Layer> LayersOf(
        List<ExportFile> files,
        Space space,
        Dictionary<string, string?> types,
        MigrationOptions options,
        SourceSet set
    )
    {
        var read = files.ToDictionary(
            static file => file,
            file => Parse(file, space, types.GetValueOrDefault(file.Path), set)
        );
        var names = new ProfileNames(set, options, [.. read.Values.SelectMany(static one => one)]);
        var (layers, taken) = (new List<Layer>(), new HashSet<string>());
        var groups = files.GroupBy(static file => file.Folders.LastOrDefault(DefaultGroup));
        foreach (var group in groups.OrderBy(static group => group.Key != DefaultGroup))
        {
            var stems = group.ToLookup(static file => Contents.StemOf(file.Name));
            var isOfTeam =
                group.Key.EndsWith("GROUP", StringComparison.OrdinalIgnoreCase)
                || stems.Any(stem =>
                    names.IsProfile(stem.Key.Split('-')[^1]) || options.Applications.Contains(stem.Key)
                );
            var namesApplications = isOfTeam && !stems.Any(stem => taken.Contains(stem.Key));
            foreach (var file in group)
            {
                // Clients choose one extension, so a second format of a name is another configuration.
                var stem = Contents.StemOf(file.Name);
                var first = stems[stem].OrderBy(one => (IsText(one), one.Name == stem)).First();
                var isMain = file == first || (file.Name == stem && !IsText(file));
                if (!isMain)
                {
                    set.Note(file.Path, $"Services read {first.Name}. This one is a configuration with its own name.");
                }

                var name = Names.Configuration(
                    !isMain ? file.Name
                    : namesApplications ? ConfigNames.DefaultName
                    : stem
                );
                layers.AddRange(
                    read[file]
                        .Select(one =>
                            (namesApplications ? names.Split(one) : one with { Application = group.Key }) with
                            {
                                Name = name,
                            }
                        )
                );
            }

            if (namesApplications)
            {
                taken.UnionWith(stems.Select(static stem => stem.Key));
            }
        }

        return layers;

        bool IsText(ExportFile file) => read[file] is [{ Document.IsText: true }];
    }

    /// <summary>
    /// Spring goes by the extension, and many data ids are left at the console's default type 'text'. So a type decides
    /// how Concord reads the settings only if the extension names no such format, or the text looks like the type.
    /// </summary>
    private static ConfigFormat FormatOf(ExportFile file, string? type, string text) =>
        (Contents.FormatOf(file.Extension), Contents.FormatOf(type)) switch
        {
            (null or ConfigFormat.Text, { } declared) => declared,
            (_, { } declared and not ConfigFormat.Text) when declared == Contents.Guess(text) => declared,
            var (implied, _) => implied ?? Contents.Guess(text),
        };

    private static List<Layer> Parse(ExportFile file, Space space, string? type, SourceSet set)
    {
        var written = file.TextAsWritten(set);
        var text = written.StartsWith('\uFEFF') ? written[1..] : written;
        var format = FormatOf(file, type, text);
        type ??= file.Extension is "xml" or "html" ? file.Extension : null;
        var name = new SourceFile($"{space.Id}/{file.Folders.LastOrDefault(DefaultGroup)}/{file.Name}", format)
        {
            DeclaredType = type == format.Word() ? null : type,
            InstanceEnvironment = space.InstanceEnvironment,
            HasByteOrderMark = text.Length < written.Length,
        };
        var documents = Contents.ReadOrKeep(set, file.Path, text, format);
        return
        [
            .. SpringLayers.Of(set, Contents.StemOf(file.Name), null, documents).Select(one => one.Named(set, name)),
        ];
    }

    private sealed record Space(string Id, string? InstanceEnvironment);
}
