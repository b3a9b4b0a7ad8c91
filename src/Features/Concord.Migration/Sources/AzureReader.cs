using System.Text.Json;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Migration.Input;
using Concord.Migration.Model;

namespace Concord.Migration.Sources;

/// <summary>
/// Azure App Configuration: a kvset, the output of 'az appconfig kv list', or a settings file for each label. Services
/// load the keys without a label, and then those with theirs.
/// </summary>
internal static class AzureReader
{
    private const string FlagPrefix = ".appconfig.featureflag/";

    public static void Read(Export export, MigrationOptions options, SourceSet set)
    {
        var files = export
            .Files.Where(file =>
                export.Files.Count == 1
                || Contents.FormatOf(file.Extension)
                    is ConfigFormat.Json
                        or ConfigFormat.Yaml
                        or ConfigFormat.Properties
            )
            .ToList();
        var read = files
            .SelectMany(file => ReadFile(file, LabelOf(file, files, options), set))
            .ToLookup(static one => one.Name);
        RefuseTwoValues(read.SelectMany(static layers => layers));
        var applications = options.Applications.Count > 0 ? options.Applications : [export.Name];
        if (options.Applications.Count == 0)
        {
            set.Note(export.Name, "The application is named after the export. To choose names: --application NAME");
        }

        var settings =
            from layer in read[ConfigNames.DefaultName]
            from setting in layer.Document.Settings
            let owned = applications is [var only]
                ? (Application: only, Setting: setting)
                : ByPrefix(setting, applications)
            group owned.Setting by (owned.Application, layer.Profile, layer.Document.Origin) into one
            select new Layer(one.Key.Application, one.Key.Profile, new(one.Key.Origin, ForeignKeys.Normalise(one)));
        var flags = applications.SelectMany(name => read[Names.Flags].Select(one => one with { Application = name }));
        new ProfileViews(set, options).AddWithShared([.. settings, .. flags]);
    }

    /// <summary>Beside dev.flags.json, the label of perf.flags.json is 'perf'.</summary>
    private static string? LabelOf(ExportFile file, List<ExportFile> all, MigrationOptions options)
    {
        var words = WordsOf(file);
        return words.LastOrDefault(IsLabel)
            ?? all.Select(WordsOf).Select(InPlaceOfLabel).OfType<string>().FirstOrDefault();

        static string[] WordsOf(ExportFile one) => [.. one.Folders, .. one.Stem.Split('.', '-', '_')];

        bool IsLabel(string word) => Names.IsUsualEnvironment(word) || options.Profiles.Contains(word);

        string? InPlaceOfLabel(string[] other) =>
            words.Length > 1
            && words.Length == other.Length
            && words.Zip(other).Where(static pair => pair.First != pair.Second).ToList() is [var (own, known)]
            && IsLabel(known)
            && own
                is not (
                    "default"
                    or "base"
                    or "common"
                    or "shared"
                    or "all"
                    or "nolabel"
                    or "unlabelled"
                    or "unlabeled"
                )
                ? own
                : null;
    }

    /// <summary>A store has one value for a key and a label, so two mean that a label was not recognised.</summary>
    private static void RefuseTwoValues(IEnumerable<Layer> layers)
    {
        var values =
            from layer in layers
            from setting in layer.Document.Settings
            group (layer.Document.Origin, setting.Text) by (layer.Name, layer.Profile, setting.Key);
        foreach (var same in values)
        {
            if (same.DistinctBy(static one => one.Text).ToList() is [var first, var second, ..])
            {
                throw new MigrationException(
                    $"{first.Origin} and {second.Origin} have the same label, but differ in '{same.Key.Key}'.",
                    "Export with labels, or put the label into the name of each file and give it with --profile."
                );
            }
        }
    }

    /// <summary>In a store for several applications, each trims its prefix, and all read the other keys.</summary>
    private static (string Application, Setting Setting) ByPrefix(Setting setting, IReadOnlyList<string> applications)
    {
        var first = setting.Parts[0].Name.TrimStart('/').Split('/', 2);
        KeyPart[] rest = [.. first.Skip(1).Select(static name => new KeyPart(name)), .. setting.Parts.Skip(1)];
        return rest.Length > 0 && applications.Contains(first[0], Names.Comparer)
            ? (first[0], setting with { Parts = rest })
            : (ConfigNames.DefaultName, setting);
    }

    private static IEnumerable<Layer> ReadFile(ExportFile file, string? label, SourceSet set)
    {
        var (text, format) = (file.Text(set), Contents.FormatOf(file.Extension));
        if (format == ConfigFormat.Properties)
        {
            return Contents
                .Read(file.Path, text, format.Value, isJava: false)
                .Select(one => new Layer("", label, one.Select(WithReference)));
        }

        var top = format == ConfigFormat.Yaml ? ForeignYaml.Parse(file.Path, text) : ForeignJson.Parse(file.Path, text);
        var items = (top.ValueKind == JsonValueKind.Array ? top : top.At("items")).Items().ToList();
        if (items.Count > 0 && items.TrueForAll(static item => item.Text("key") is not null))
        {
            return items.SelectMany(item => ReadItem(file.Path, item, set));
        }

        if (top.ValueKind != JsonValueKind.Object)
        {
            throw MigrationException.Malformed(file.Path, "it has neither settings nor items with a 'key'.");
        }

        var settings = top.Flatten([], ForeignKeys.DotNet)
            .Where(static one => !AzureFlags.IsSection(one.Parts[0].Name));
        return AzureFlags
            .InSections(file.Path, label, top)
            .Prepend(new("", label, new(file.Path, [.. settings.Select(WithReference)])));
    }

    private static IEnumerable<Layer> ReadItem(string file, JsonElement item, SourceSet set)
    {
        var (key, value) = (item.Text("key")!, item.Text("value"));
        var label = item.Text("label") is { } named and not ("" or "\0") ? named : null;
        var type = (item.Text("content_type") ?? item.Text("contentType") ?? "")
            .Split(';')[0]
            .Trim()
            .ToLowerInvariant();
        if (key.StartsWith(FlagPrefix, StringComparison.Ordinal))
        {
            return
            [
                AzureFlags.Of(file, label, key[FlagPrefix.Length..], ForeignJson.Parse($"{file}, {key}", value ?? "")),
            ];
        }

        var setting = new Setting(
            ForeignKeys.DotNet(key),
            value ?? "",
            value is null ? ScalarKind.Null : ScalarKind.Text
        );
        IEnumerable<Setting> settings = type switch
        {
            "application/vnd.microsoft.appconfig.keyvaultref+json" =>
            [
                Reference(setting.Parts, ForeignJson.Parse($"{file}, {key}", setting.Text).Text("uri")),
            ],
            _ when type.Contains("snapshot", StringComparison.Ordinal) =>
            [
                setting with
                {
                    Caveat = "It refers to a snapshot, whose settings are not in the export.",
                },
            ],
            _ when type.EndsWith("json", StringComparison.Ordinal) => Expanded(setting, set),
            _ => [setting],
        };
        return [new("", label, new(file, [.. settings]))];
    }

    private static IEnumerable<Setting> Expanded(Setting setting, SourceSet set)
    {
        try
        {
            return ForeignJson.Parse(setting.Key, setting.Text).Flatten([.. setting.Parts], ForeignKeys.DotNet);
        }
        catch (MigrationException)
        {
            set.Note(setting.Key, "It is not JSON, despite its content type. It stays a text, as in Azure's provider.");
            return [setting];
        }
    }

    /// <summary>A settings file has no content types. It has a reference as an object, or as the text of one.</summary>
    private static Setting WithReference(Setting setting) =>
        ForeignExports.KeyVaultSecret().Match(setting.Text) switch
        {
            { Success: true } uri when setting.Parts is [_, .., { Name: "uri" }] => Reference(
                [.. setting.Parts.SkipLast(1)],
                uri.Value
            ),
            { Success: true } uri when setting.Text is ['{', ..] => Reference(setting.Parts, uri.Value),
            _ => setting,
        };

    /// <summary>The key stays. Otherwise production could inherit the password of the keys without a label.</summary>
    private static Setting Reference(IReadOnlyList<KeyPart> key, string? uri) =>
        new(key, $"@Microsoft.KeyVault(SecretUri={uri})")
        {
            Caveat = $"It is a Key Vault reference. Put the value of {uri} as a secret.",
        };
}
