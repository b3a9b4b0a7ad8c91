using System.Text;
using System.Text.RegularExpressions;
using Concord.Client.Configs;
using YamlDotNet.Core;
using YamlDotNet.RepresentationModel;

namespace Concord.Cli.Config;

/// <summary>A document that becomes a draft.</summary>
internal readonly record struct ImportPart(string File, ImportTarget Target, ConfigurationDocument Document);

/// <summary>
/// A configuration has one document, but YAML files of Spring hold one for each profile, and a ConfigMap of Kubernetes
/// holds whole files. An import splits them. If it does not understand a text, it sends the text as it is, and the
/// server says what is wrong.
/// </summary>
internal static partial class YamlParts
{
    private static readonly string[] ProfileKeys =
    [
        "spring.config.activate.on-profile",
        "spring.config.activate.onProfile",
        "spring.config.activate.on_profile",
        "spring.profiles",
    ];

    /// <exception cref="CommandException">Two parts would become the same configuration, or it is not clear where a
    /// part belongs.</exception>
    public static IReadOnlyList<ImportPart> Of(ImportFile file, ConfigurationDocument document, Scope scope)
    {
        RefuseProfilesInProperties(file.File, document);
        var texts = document.Format == DocumentFormat.Yaml ? Divide(document.Content) : [document.Content];
        var parts = new List<ImportPart>();
        for (var i = 0; i < texts.Count; i++)
        {
            var top = document.Format == DocumentFormat.Yaml ? Top(texts[i]) : null;
            var label = texts.Count == 1 ? file.File : $"{file.File} (document {i + 1})";
            if (top is not null && Text(top, "kind") is { } kind && Text(top, "apiVersion") is not null)
            {
                parts.AddRange(
                    kind == "ConfigMap" ? OfConfigMap(label, top, scope, document) : throw NotSettings(label, kind)
                );
            }
            else
            {
                parts.AddRange(
                    TargetsOf(file, Profiles(label, top is null ? ProfileOf(document) : ProfileOf(top)), scope)
                        .Select(target => new ImportPart(label, target, document with { Content = texts[i] }))
                );
            }
        }

        var twice = parts.GroupBy(part => part.Target.Identity).FirstOrDefault(group => group.Count() > 1);
        return twice is null
            ? parts
            : throw new CommandException(
                ExitCode.Usage,
                $"{string.Join(" and ", twice.Select(part => part.File).Distinct())} "
                    + $"would both become {twice.First().Target.Path}.",
                "Put them together into one document: where they have the same key, Spring takes the later one."
            );
    }

    /// <summary>
    /// Spring begins a new document at a line #---. The server reads a comment there, so all environments would get the
    /// values of one profile.
    /// </summary>
    private static void RefuseProfilesInProperties(string label, ConfigurationDocument document)
    {
        if (
            document.Format == DocumentFormat.Properties
            && PropertiesMark().IsMatch(document.Content)
            && PropertiesProfile().IsMatch(document.Content)
        )
        {
            throw new CommandException(
                ExitCode.Usage,
                $"{label} holds documents for several Spring profiles.",
                "Divide it at the lines #--- into application.properties and application-PROFILE.properties, "
                    + "and import again."
            );
        }
    }

    /// <summary>A line --- always ends a document, also inside a block text (YAML 1.2.2, section 9.1.2).</summary>
    private static List<string> Divide(string text)
    {
        var parts = new List<string>();
        var start = 0;
        foreach (Match mark in DocumentMark().Matches(text))
        {
            if (!IsBlank(text[start..mark.Index]))
            {
                parts.Add(text[start..mark.Index]);
            }
            else if (parts.Count == 0)
            {
                continue;
            }

            start = mark.Index;
        }

        if (parts.Count == 0 || !IsBlank(text[start..]))
        {
            parts.Add(text[start..]);
        }

        return parts;
    }

    /// <summary>True if there are only comments, marks and directives, which are not a document.</summary>
    private static bool IsBlank(string text) => text.Split('\n').All(BlankLine().IsMatch);

    private static YamlMappingNode? Top(string text)
    {
        try
        {
            var stream = new YamlStream();
            stream.Load(new StringReader(text));
            return stream.Documents is [{ RootNode: YamlMappingNode top }] ? top : null;
        }
        catch (Exception e) when (e is YamlException or InvalidOperationException or ArgumentException)
        {
            // The server parses it too, and names the error with its place.
            return null;
        }
    }

    private static YamlNode? ProfileOf(YamlMappingNode top) =>
        ProfileKeys.Select(key => Find(top, key)).FirstOrDefault(found => found is not null);

    private static YamlScalarNode? ProfileOf(ConfigurationDocument document) =>
        document.Format == DocumentFormat.Properties
        && PropertiesOnProfile().Match(document.Content) is { Success: true } line
            ? new(line.Groups[1].Value)
            : null;

    private static string[] Profiles(string label, YamlNode? node)
    {
        string[] profiles = node switch
        {
            // A group such as spring.profiles.active chooses profiles. It does not limit the document to them.
            null or YamlMappingNode or YamlSequenceNode { Children.Count: 0 } => [""],
            YamlSequenceNode list => [.. list.Children.Select(one => one.ToString())],
            _ => node.ToString().Split(',', StringSplitOptions.TrimEntries),
        };
        return profiles.All(profile => profile.Length == 0 || ProfileName().IsMatch(profile))
            ? profiles
            : throw new CommandException(
                ExitCode.Usage,
                $"{label} is for the profiles '{string.Join(", ", profiles)}', which do not name environments.",
                "Put the document into the environments that it is for: concord config put APP/ENV --file FILE"
            );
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
        Scope scope,
        ConfigurationDocument document
    )
    {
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

            var format = DocumentFormats.FromExtension(Path.GetExtension(name));
            if (format == DocumentFormat.Unspecified || (format != DocumentFormat.Text && OneWord().IsMatch(content)))
            {
                variables.Append(name).Append('=').Append(Quote(content)).Append('\n');
                continue;
            }

            var target = ImportTarget.Of(name, scope);
            var part = new ImportPart($"{label}, {name}", target, document with { Format = format, Content = content });
            if (!target.IsInScope(scope))
            {
                throw new CommandException(
                    ExitCode.Usage,
                    $"{part.File} is for the environment {target.Path.Environment}, not {scope.Environment}.",
                    $"Remove the environment from the name of this entry. Or import to {scope.Application}/default: "
                        + $"each entry goes to the environment that its name says."
                );
            }

            hasService |= target.Path.Name == "application";
            foreach (var inner in Of(new(part.File, target, format), part.Document, scope))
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
                new(path, path, false),
                document with
                {
                    Format = DocumentFormat.Env,
                    Content = variables.ToString(),
                }
            );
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

    private static CommandException NotSettings(string label, string kind) =>
        new(
            ExitCode.Usage,
            $"{label} is a {kind} of Kubernetes, not settings.",
            "Only ConfigMaps can be imported. For other kinds, copy the settings into a file and put that file."
        );

    private static string? Text(YamlMappingNode map, string key) =>
        Find(map, key) is YamlScalarNode { Value: { Length: > 0 } text } ? text : null;

    /// <summary>Finds a key with dots. It may be written as one name, as nested names, or mixed.</summary>
    private static YamlNode? Find(YamlMappingNode map, string key)
    {
        foreach (var (name, value) in map.Children)
        {
            if (name.ToString() == key)
            {
                return value;
            }

            if (
                value is YamlMappingNode inner
                && key.StartsWith($"{name}.", StringComparison.Ordinal)
                && Find(inner, key[(name.ToString().Length + 1)..]) is { } found
            )
            {
                return found;
            }
        }

        return null;
    }

    [GeneratedRegex(@"^[#!]---[ \t\r]*$", RegexOptions.Multiline | RegexOptions.CultureInvariant)]
    private static partial Regex PropertiesMark();

    [GeneratedRegex(@"^[ \t]*spring\.config\.activate\.", RegexOptions.Multiline | RegexOptions.CultureInvariant)]
    private static partial Regex PropertiesProfile();

    [GeneratedRegex(
        @"^[ \t]*spring\.config\.activate\.on[-_]?[pP]rofile[ \t=:]+([^\r\n]*)",
        RegexOptions.Multiline | RegexOptions.CultureInvariant
    )]
    private static partial Regex PropertiesOnProfile();

    [GeneratedRegex(@"\A(?:%|(?:---|\.\.\.)?\s*(?:#|\z))", RegexOptions.CultureInvariant)]
    private static partial Regex BlankLine();

    /// <summary>The value of a setting such as <c>app.env</c> or <c>logging.config</c>. It is not a document.</summary>
    [GeneratedRegex(@"\A[^\s={\[<]+\z", RegexOptions.CultureInvariant)]
    private static partial Regex OneWord();

    [GeneratedRegex(@"^---(?=\s|\z)", RegexOptions.Multiline | RegexOptions.CultureInvariant)]
    private static partial Regex DocumentMark();

    [GeneratedRegex(@"\A[A-Za-z0-9][A-Za-z0-9._-]*\z", RegexOptions.CultureInvariant)]
    private static partial Regex ProfileName();
}
