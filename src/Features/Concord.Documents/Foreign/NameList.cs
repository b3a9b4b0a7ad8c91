using System.Text;
using Concord.Documents.Editing;
using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Documents.Foreign;

/// <summary>
/// The foreign names are ordinary documents, <c>foreign-names/SYSTEM/ANY</c>. So they are drafted, reviewed, released
/// and exported together with the documents that they name.
/// </summary>
public static class NameList
{
    public const string Application = "foreign-names";

    private const string Version = "1";

    public static bool IsList(ConfigPath path) =>
        path is { Application: Application, IsImports: false } && ForeignSystems.All.Contains(path.Environment);

    /// <summary>The list for the names of one environment's documents.</summary>
    public static ConfigPath PathFor(string system, string application, string environment) =>
        new(Application, system, ForeignNames.Fit($"{application}.{environment}"), Labels.Empty);

    /// <exception cref="ConfigException">The document is no list of names.</exception>
    public static List<ForeignDocument> Parse(ConfigPath path, ConfigNode tree)
    {
        if (path.IsOverlay || Text(tree, "version") != Version || !tree.TryGet("names", out var names) || !names.IsList)
        {
            throw Malformed(tree, $"A list of foreign names has 'version: {Version}' and 'names', and no labels.");
        }

        // The stored format has the details beside the names. A list that release 0.4 wrote has none.
        var details = (tree.TryGet("details", out var listed) ? listed.Children.ToList() : []).ToLookup(static one =>
            Text(one, "name")
        );
        return [.. names.Children.Select(Entry)];

        ForeignDocument Entry(ConfigNode node)
        {
            if (Text(node, "name") is not { } name || !ForeignSystems.IsName(path.Environment, name))
            {
                throw Malformed(
                    node,
                    $"A name for {path.Environment} has the form {ForeignSystems.FormOf(path.Environment)}."
                );
            }

            if (
                node.Children.FirstOrDefault(static one =>
                    one.Name is not ("name" or "format" or "public" or "document" or "parts")
                ) is
                { } unknown
            )
            {
                throw Malformed(unknown, $"'{ConfigNames.Shorten(unknown.Name)}' is not a field of a name.");
            }

            var parts =
                node.TryGet("parts", out var several) && several is { IsList: true, Children.Count: > 0 }
                    ? several.Children
                    : [node];
            var format = Text(node, "format") is { } word
                ? ConfigFormats.Parse(word, "format")
                : FormatOf(path.Environment, name);
            return new(path.Environment, name, format, [.. parts.Select(Part)])
            {
                IsPublic = Text(node, "public") == "true",
                DeclaredType = details[name].Select(TypeIn).FirstOrDefault(),
                InstanceEnvironment = details[name].Select(EnvironmentIn).FirstOrDefault(),
                IsStrict = details[name].Any(static one => Text(one, "strict") == "true"),
                HasByteOrderMark = details[name].Any(static one => Text(one, "byteOrderMark") == "true"),
            };
        }

        static string? TypeIn(ConfigNode node) =>
            Text(node, "type") is var type && (type is null || IsType(type))
                ? type
                : throw Malformed(node, "A 'type' is a word such as yaml or html.");

        static string? EnvironmentIn(ConfigNode node) =>
            Text(node, "instances") is var environment
            && (
                environment is null || (ConfigNames.IsName(environment) && ForeignNames.Fit(environment) == environment)
            )
                ? environment
                : throw Malformed(node, "'instances' names an environment, such as prod.");

        static ForeignPart Part(ConfigNode node) =>
            Text(node, "document") is { } text
            && (ConfigPath.Find(text) ?? ConfigPath.Find($"{text}/{ConfigNames.DefaultName}"))
                is { IsImports: false } document
                ? new(document, SpringKeys.Condition([Text(node, "profiles") ?? ""]))
                {
                    Key = Text(node, "key") == ForeignPart.OldKey ? ForeignPart.OldKey : ForeignPart.NewKey,
                }
                : throw Malformed(node, "A name needs a 'document' such as orders/prod/application, or 'parts'.");
    }

    public static ConfigDocument Write(IEnumerable<ForeignDocument> names)
    {
        var detailed = new List<ForeignDocument>();
        var text = new StringBuilder();
        foreach (var name in names)
        {
            if (
                name.DeclaredType is not null
                || name.InstanceEnvironment is not null
                || name.HasByteOrderMark
                || name.IsStrict
            )
            {
                detailed.Add(name);
            }

            Line("  - name", name.Name);
            Line("    format", name.Format == FormatOf(name.System, name.Name) ? "" : name.Format.Word());
            text.Append(name.IsPublic ? "    public: true\n" : "");
            if (name.Parts is [{ Profiles: "" } only])
            {
                Line("    document", only.Path.Text);
                continue;
            }

            text.Append("    parts:\n");
            foreach (var part in name.Parts)
            {
                Line("      - document", part.Path.Text);
                Line("        profiles", part.Profiles);
                Line("        key", part.Key == ForeignPart.NewKey ? "" : part.Key);
            }
        }

        text.Append(detailed.Count > 0 ? "details:\n" : "");
        foreach (var name in detailed)
        {
            Line("  - name", name.Name);
            Line("    type", name.DeclaredType ?? "");
            Line("    instances", name.InstanceEnvironment ?? "");
            text.Append(name.IsStrict ? "    strict: true\n" : "");
            text.Append(name.HasByteOrderMark ? "    byteOrderMark: true\n" : "");
        }

        return new(ConfigFormat.Yaml, $"version: {Version}\nnames:{(text.Length == 0 ? " []" : "")}\n{text}")
        {
            KeepsReferences = true,
        };

        void Line(string key, string value) => text.Append(value.Length == 0 ? "" : $"{key}: {YamlText.Name(value)}\n");
    }

    /// <summary>Clients get a type in a header.</summary>
    public static bool IsType(string word) => word.Length is > 0 and <= 32 && word.All(char.IsAsciiLetterOrDigit);

    /// <summary>The format that a name implies. Text means that the document is served in its own format.</summary>
    public static ConfigFormat FormatOf(string system, string name) =>
        Path.GetExtension(name).ToLowerInvariant() switch
        {
            ".yaml" or ".yml" => ConfigFormat.Yaml,
            ".json" => ConfigFormat.Json,
            ".properties" => ConfigFormat.Properties,
            ".xml" or ".txt" => ConfigFormat.Text,
            _ => system == ForeignSystems.Apollo ? ConfigFormat.Properties
            : name.EndsWith('/') ? ConfigFormat.Yaml
            : ConfigFormat.Text,
        };

    private static string? Text(ConfigNode node, string name) =>
        node.TryGet(name, out var child) && child.Value is { } value ? ReferenceText.Unescape(value.Text) : null;

    private static ConfigException Malformed(ConfigNode node, string message) =>
        DocumentTree.Malformed(
            message,
            "Write entries such as '- {name: prod/DEFAULT_GROUP/orders.yaml, document: orders/prod}'.",
            (node.Value ?? node.Children.FirstOrDefault()?.Value)?.Line ?? 1,
            1
        );
}
