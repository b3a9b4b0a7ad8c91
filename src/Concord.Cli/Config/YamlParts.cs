using System.Text;
using System.Text.RegularExpressions;
using Concord.Client.Configs;
using Concord.Documents.Formats;
using Concord.Migration.Input;
using YamlDotNet.Core;
using YamlDotNet.RepresentationModel;

namespace Concord.Cli.Config;

/// <summary>A document that becomes a draft.</summary>
/// <param name="Source">The path of its file.</param>
/// <param name="File">How messages name it: the file, and the place in the file.</param>
internal sealed record ImportPart(string Source, string File, ImportTarget Target, ConfigurationDocument Document)
{
    public bool IsOfConfigMap { get; init; }

    /// <summary>What the user must know, in addition to the notes of the server.</summary>
    public IReadOnlyList<string> Notes { get; init; } = [];

    public ImportPart WithNotes(IEnumerable<string> notes) => this with { Notes = [.. Notes, .. notes] };
}

/// <summary>
/// A configuration has one document, but YAML files of Spring hold one for each profile, and a ConfigMap of Kubernetes
/// holds whole files. An import splits them. If it does not understand a text, it sends the text as it is, and the
/// server says what is wrong.
/// </summary>
internal static partial class YamlParts
{
    private const string UseMigrate =
        "'concord migrate --from kubernetes PATH' also reads Lists, Secrets and workloads.";

    /// <exception cref="CommandException">Two parts would become the same configuration, or it is not clear where a
    /// part belongs.</exception>
    public static IReadOnlyList<ImportPart> Of(ImportFile file, ConfigurationDocument document, Scope scope)
    {
        if (file.Target.IsExported)
        {
            return [new(file.File, file.File, file.Target, document)];
        }

        var texts = document.Format == DocumentFormat.Yaml ? ForeignYaml.Split(document.Content) : [document.Content];
        var parts = new List<ImportPart>();
        var hasConfigMap = texts.Any(one => Manifest(document with { Content = one }) is (_, "ConfigMap"));
        var ignored = new List<string>();
        for (var i = 0; i < texts.Count; i++)
        {
            var text = document with { Content = texts[i] };
            var label = texts.Count == 1 ? file.File : $"{file.File} (document {i + 1})";
            var manifest = Manifest(text);
            if (manifest is (var top, "ConfigMap"))
            {
                parts.AddRange(
                    OfConfigMap(label, top, file, document)
                        .Select(part => part with { Source = file.File, IsOfConfigMap = true })
                );
            }
            else if (hasConfigMap && manifest is (_, var other))
            {
                ignored.Add($"The {other} in document {i + 1} is left out. {UseMigrate}");
            }
            else
            {
                List<string> notes = [.. SpringDocument.Notes(FileSettings.Of(text))];
                if (manifest is (_, var kind))
                {
                    notes.Add(NoteOfKind(label, kind, isAlone: texts.Count == 1));
                }

                parts.AddRange(
                    TargetsOf(file, SpringDocument.ProfilesOf(label, file.Target, text), scope)
                        .Select(target => new ImportPart(file.File, label, target, text) { Notes = notes })
                );
            }
        }

        parts = [.. JoinVariables(parts).Select((part, at) => at == 0 ? part.WithNotes(ignored) : part)];
        var twice = parts.GroupBy(part => part.Target.Identity).FirstOrDefault(group => group.Count() > 1);
        return twice is null
            ? [.. parts.Select((part, at) => part.WithNotes(SpringDocument.LaterDefaults(part, parts.Skip(at + 1))))]
            : throw new CommandException(
                ExitCode.Usage,
                $"{string.Join(" and ", twice.Select(part => part.File).Distinct())} "
                    + $"would both become {twice.First().Target.Path}.",
                "Merge them into one document, or use "
                    + $"'concord migrate --from {(hasConfigMap ? "kubernetes" : "spring")} PATH'."
            );
    }

    /// <summary>The variables of several ConfigMaps become one document. The server refuses a repeated one.</summary>
    public static List<ImportPart> JoinVariables(List<ImportPart> parts) =>
        [
            .. parts
                .GroupBy(static part =>
                    part is { IsOfConfigMap: true, Document.Format: DocumentFormat.Env }
                        ? part.Target.Identity
                        : new object()
                )
                .Select(static same =>
                    same.Aggregate(
                        static (all, next) =>
                            all.WithNotes(next.Notes) with
                            {
                                File = $"{all.File} and {next.File}",
                                Document = all.Document with
                                {
                                    Content = $"{all.Document.Content}\n{next.Document.Content}",
                                },
                            }
                    )
                ),
        ];

    /// <summary>A manifest and its kind, or null. kubectl also writes JSON, which is valid YAML.</summary>
    private static (YamlMappingNode Top, string Kind)? Manifest(ConfigurationDocument document) =>
        document.Format is DocumentFormat.Yaml or DocumentFormat.Json
        && document.Content.Contains("apiVersion", StringComparison.Ordinal)
        && Top(document.Content) is { } top
        && Text(top, "apiVersion") is not null
        && Text(top, "kind") is { } kind
            ? (top, kind)
            : null;

    private static YamlMappingNode? Top(string text)
    {
        try
        {
            var stream = new YamlStream();
            stream.Load(YamlInput.Of(text));
            return stream.Documents is [{ RootNode: YamlMappingNode top }] ? top : null;
        }
        catch (Exception e) when (e is YamlException or InvalidOperationException or ArgumentException)
        {
            // The server parses it too, and names the error with its place.
            return null;
        }
    }

    /// <summary>
    /// If the file is for one environment, the profiles of a document cannot move it to another environment.
    /// </summary>
    private static ImportTarget[] TargetsOf(ImportFile file, string[] profiles, Scope scope)
    {
        var environment = ImportTarget.EnvironmentOf(file.Target.Path.Environment);
        if (
            profiles is [""]
            || (environment != "default" && profiles.Select(ImportTarget.EnvironmentOf).Contains(environment))
        )
        {
            return [file.Target];
        }

        return file.Target.IsOfEnvironment
            ? throw new CommandException(
                ExitCode.Usage,
                $"'{file.File}' is for {environment} by its name, "
                    + $"but holds a document for {string.Join(", ", profiles)}.",
                "Put the document into the environments that it is for: concord config put APP/ENV --file FILE"
            )
            : [.. profiles.Select(profile => TargetOf(file, profile, scope))];
    }

    private static ImportTarget TargetOf(ImportFile file, string profile, Scope scope)
    {
        if (profile.Length == 0)
        {
            return file.Target;
        }

        var whole = file.Target.Path;
        var path = new ConfigurationPath(
            whole.Application,
            ImportTarget.EnvironmentOf(profile),
            whole.Name,
            whole.Labels
        );
        var target = new ImportTarget(path, path, true);
        return target.IsInScope(scope)
            ? target
            : throw new CommandException(
                ExitCode.Usage,
                $"'{file.File}' holds a document for the environment {target.Path.Environment}, "
                    + $"not {scope.Environment}.",
                $"Import it to {scope.Application}/default: each document goes to its environment."
            );
    }

    /// <summary>An entry with a file name is a file. All others together are environment variables.</summary>
    private static IEnumerable<ImportPart> OfConfigMap(
        string label,
        YamlMappingNode top,
        ImportFile file,
        ConfigurationDocument document
    )
    {
        if (file.Target.Path.Labels.Count > 0)
        {
            throw new CommandException(
                ExitCode.Usage,
                $"{label} is a ConfigMap, and its entries cannot take the labels in the name of the file.",
                "Add the labels to the names of the entries, remove them from the file's name, and import again."
            );
        }

        // The name of the file can say an environment, as in application-prod.yml.
        var scope = new Scope(file.Target.Path.Application, file.Target.Path.Environment);
        if (Find(top, "binaryData") is YamlMappingNode { Children.Count: > 0 } binary)
        {
            throw new CommandException(
                ExitCode.Usage,
                $"{label} has binaryData, which cannot be imported: {string.Join(", ", binary.Children.Keys)}.",
                "Move entries with settings to 'data' as text, remove the others, and import again."
            );
        }

        if (Find(top, "data") is not YamlMappingNode { Children.Count: > 0 } data)
        {
            throw new CommandException(
                ExitCode.Usage,
                $"{label} is a ConfigMap without entries in 'data'.",
                "Check the spelling and the indentation of 'data', or leave this ConfigMap out."
            );
        }

        var variables = new StringBuilder();
        var hasService = false;
        foreach (var (key, value) in data)
        {
            var name = key.ToString();
            if (value is not YamlScalarNode { Value: { } content })
            {
                throw new CommandException(
                    ExitCode.Usage,
                    $"{label}, {name} is not a text.",
                    $"Write '{name}: |' before the lines of a file, or put the value in quotes."
                );
            }

            var format = DocumentFiles.FormatByName(name);
            if (format == DocumentFormat.Unspecified || (format != DocumentFormat.Text && OneWord().IsMatch(content)))
            {
                variables.Append(name).Append('=').Append(Quote(content)).Append('\n');
                continue;
            }

            var target = ImportTarget.Of(name, scope);
            var entry = $"{label}, {name}";
            if (!target.IsInScope(scope))
            {
                throw new CommandException(
                    ExitCode.Usage,
                    $"{entry} is for the environment {target.Path.Environment}, not {scope.Environment}.",
                    $"Remove the environment from the name of this entry. Or import to {scope.Application}/default: "
                        + $"each entry goes to the environment in its name."
                );
            }

            hasService |= target.Path.Name == "application";
            foreach (
                var inner in Of(new(entry, target, format), document with { Format = format, Content = content }, scope)
            )
            {
                yield return inner;
            }
        }

        if (variables.Length > 0)
        {
            var name =
                hasService && Find(top, "metadata") is YamlMappingNode metadata && Text(metadata, "name") is { } own
                    ? own
                    : "application";
            var path = ImportTarget.PathOf(label, scope.Application!, scope.Environment!, name);
            yield return new(
                label,
                label,
                new(path, path, false),
                document with
                {
                    Format = DocumentFormat.Env,
                    Content = variables.ToString(),
                }
            )
            {
                Notes =
                    name == "application"
                        ? []
                        :
                        [
                            $"The variables become the configuration '{name}', because a file is 'application'. "
                                + $"Services get them only with Concord:Names=application,{name}.",
                        ],
            };
        }
    }

    private static string Quote(string value) =>
        value.Contains('\'', StringComparison.Ordinal)
            ? "\""
                + value
                    .Replace("\\", "\\\\", StringComparison.Ordinal)
                    .Replace("\"", "\\\"", StringComparison.Ordinal)
                    .Replace("${", "\\${", StringComparison.Ordinal)
                + "\""
            : $"'{value}'";

    /// <summary>Many programs begin their own settings with apiVersion and kind. Such a file is a document.</summary>
    /// <exception cref="CommandException">The manifest wraps its settings, or is one of several in a file.</exception>
    private static string NoteOfKind(string label, string kind, bool isAlone) =>
        isAlone && kind is not ("Secret" or "List" or "SecretList" or "ConfigMapList")
            ? $"It has the kind '{kind}' and is not a ConfigMap, so it is imported as it is. "
                + "Services get all its keys, also 'apiVersion' and 'kind'."
            : throw new CommandException(
                ExitCode.Usage,
                $"{label} is a {kind} of Kubernetes, not settings.",
                UseMigrate
            );

    private static string? Text(YamlMappingNode map, string key) =>
        Find(map, key) is YamlScalarNode { Value: { Length: > 0 } text } ? text : null;

    private static YamlNode? Find(YamlMappingNode map, string key) =>
        map.Children.TryGetValue(new YamlScalarNode(key), out var value) ? value : null;

    /// <summary>The value of a setting such as <c>app.env</c> or <c>logging.config</c>. It is not a document.</summary>
    [GeneratedRegex(@"\A[^\s={\[<]+\z", RegexOptions.CultureInvariant)]
    private static partial Regex OneWord();
}
