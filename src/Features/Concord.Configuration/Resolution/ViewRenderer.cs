using System.Buffers;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using Concord.Documents.Editing;
using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Configuration.Resolution;

/// <summary>
/// Writes a view as one document. Concord reads it back as the same settings. Numbers and booleans stay what they were
/// in their documents. Names are in byte order, so equal views give equal documents. In flat formats a key can have a
/// value and keys below it. Then <c>a</c> and <c>a:b</c> are written side by side.
/// </summary>
public sealed class ViewRenderer
{
    private readonly Dictionary<string, ResolvedSetting> _settings;

    private bool KeepsOrder { get; init; }

    private ViewRenderer(IEnumerable<ResolvedSetting> settings) =>
        _settings = settings.ToDictionary(static setting => setting.Key, KeyText.Identity);

    /// <exception cref="ConfigException">The format cannot be rendered.</exception>
    public static string Render(ResolvedView view, ConfigFormat format, bool keepsOrder = false) =>
        view.Tree is var tree && Characters(tree, view.Settings, format) <= ConfigLimits.DifferenceCharacters
            ? Render(tree, view.Settings, format, keepsOrder)
            : throw new ConfigException(
                new ConfigError(
                    ConfigErrorCode.TooLarge,
                    $"As a document, the view could have more than {ConfigLimits.DifferenceCharacters} characters.",
                    "render",
                    "Ask for its keys instead of a document."
                )
            );

    /// <param name="tree">The structure of the document. It shows which settings are in lists.</param>
    /// <param name="keepsOrder">Names are in the order of the tree, for clients to which that matters.</param>
    public static string Render(
        ConfigNode tree,
        IEnumerable<ResolvedSetting> settings,
        ConfigFormat format,
        bool keepsOrder = false
    )
    {
        var renderer = new ViewRenderer(settings) { KeepsOrder = keepsOrder };
        return ReferenceText.EscapeRendered(
            format switch
            {
                ConfigFormat.Json => renderer.Json(tree),
                ConfigFormat.Yaml => renderer.Yaml(tree),
                ConfigFormat.Properties => renderer.Properties(tree),
                _ => throw new ConfigException(
                    new ConfigError(
                        ConfigErrorCode.UnknownFormat,
                        $"A view cannot be rendered as {format.Word()}.",
                        "render",
                        "Ask for json, yaml or properties."
                    )
                ),
            }
        );
    }

    /// <summary>Writes the settings as the members of an open JSON object, nested and with their types.</summary>
    internal static void WriteMembers(Utf8JsonWriter json, ResolvedView view) =>
        new ViewRenderer(Typed(view)).JsonMembers(json, view.Tree, null);

    /// <summary>Hashes the version and the shape. Texts are left out, because they may be secrets.</summary>
    internal static string TypedVersion(ResolvedView view)
    {
        var shapes = Typed(view)
            .Select(static one =>
                KindOf(one) == ScalarKind.Text ? new(one.Key, "", one.Raw with { Kind = ScalarKind.Text }) : one
            );
        var buffer = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(buffer))
        {
            json.WriteStartObject();
            json.WriteString("", view.Version);
            new ViewRenderer(shapes).JsonMembers(json, view.Tree, null);
            json.WriteEndObject();
        }

        return Convert.ToHexStringLower(SHA256.HashData(buffer.WrittenSpan))[..SettingList.TextVersionDigits];
    }

    /// <summary>Some formats cannot write a boolean, and the string "false" is true in Python and JavaScript.</summary>
    private static IEnumerable<ResolvedSetting> Typed(ResolvedView view)
    {
        return view.Settings.Select(one =>
            bool.TryParse(one.Raw.Text, out var isOn) && !view.Layers.Layers[one.Raw.Layer].Head.Format.HasTypes()
                ? AsBoolean(one, isOn ? "true" : "false")
                : one
        );

        static ResolvedSetting AsBoolean(ResolvedSetting setting, string text) =>
            new(setting.Key, text, setting.Raw with { Text = text, Kind = ScalarKind.Boolean });
    }

    /// <summary>The length that the document may have, without the few signs around each setting.</summary>
    internal static long Characters(ConfigNode tree, IEnumerable<ResolvedSetting> settings, ConfigFormat format) =>
        Indentation(tree, format, 0)
        + settings.Sum(one =>
            Escaped(one.Key)
            + Escaped(one.Value)
            + (format == ConfigFormat.Properties ? one.Key.Sum(MoreInProperties) : 0)
        );

    /// <summary>A key of .properties has more and longer escapes than other texts.</summary>
    private static int MoreInProperties(char one) =>
        one switch
        {
            '.' or '=' or ' ' or '[' or ']' or '#' or '!' => 1,
            '\n' or '\r' or '\t' => 4,
            _ => 0,
        };

    /// <summary>Each group has an indented line in YAML and two in JSON, also if its name is short.</summary>
    private static long Indentation(ConfigNode node, ConfigFormat format, int depth) =>
        format == ConfigFormat.Properties
            ? 0
            : ((format == ConfigFormat.Json && node.Children.Count > 0 ? 4 : 2) * depth)
                + node.Children.Sum(child => Indentation(child, format, depth + 1));

    /// <summary>The length of a text if each character that may need an escape gets one.</summary>
    private static long Escaped(string text) =>
        (5L * text.AsSpan().Count("${"))
        + text.Sum(static one =>
            one switch
            {
                '\n' or '\r' or '\t' or '"' or '\\' => 2L,
                < ' ' or > '~' => 6L,
                _ => 1L,
            }
        );

    private string Json(ConfigNode root)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (
            var json = new Utf8JsonWriter(
                buffer,
                new JsonWriterOptions
                {
                    Indented = true,
                    NewLine = "\n",
                    Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
                }
            )
        )
        {
            json.WriteStartObject();
            JsonMembers(json, root, null);
            json.WriteEndObject();
        }

        buffer.Write("\n"u8);
        return Encoding.UTF8.GetString(buffer.WrittenSpan);
    }

    private void JsonMembers(Utf8JsonWriter json, ConfigNode node, string? key)
    {
        foreach (var (name, child, childKey) in Members(node, key))
        {
            json.WritePropertyName(name);
            JsonValue(json, child, childKey);
        }
    }

    private void JsonValue(Utf8JsonWriter json, ConfigNode node, string key)
    {
        if (IsArray(node))
        {
            json.WriteStartArray();
            foreach (var (name, element) in Elements(node))
            {
                JsonValue(json, element, KeyText.Join(key, name));
            }

            json.WriteEndArray();
        }
        else if (node.Value is null or { Kind: ScalarKind.EmptyObject })
        {
            json.WriteStartObject();
            JsonMembers(json, node, key);
            json.WriteEndObject();
        }
        else
        {
            JsonScalar(json, _settings[key]);
        }
    }

    private static void JsonScalar(Utf8JsonWriter json, ResolvedSetting setting)
    {
        switch (KindOf(setting))
        {
            case ScalarKind.Null:
                json.WriteNullValue();
                break;
            case ScalarKind.Boolean:
                json.WriteBooleanValue(bool.Parse(setting.Value));
                break;
            case ScalarKind.Number:
                // A raw value would not be indented. An element is indented, and it keeps the spelling of the number.
                using (var literal = JsonDocument.Parse(JsonNumber.From(setting.Value) ?? setting.Value))
                {
                    literal.RootElement.WriteTo(json);
                }

                break;
            default:
                json.WriteStringValue(setting.Value);
                break;
        }
    }

    private string Yaml(ConfigNode root)
    {
        var lines = YamlMapping(root, null);

        // Each line is escaped by itself, because each replacement would copy the whole document.
        for (var i = 0; i < lines.Count; i++)
        {
            // Other readers refuse these two unless they are escaped. Every text that has one is in double quotes.
            lines[i] = ReferenceText
                .EscapeRendered(lines[i])
                .Replace("\uFFFE", "\\ufffe", StringComparison.Ordinal)
                .Replace("\uFFFF", "\\uffff", StringComparison.Ordinal);
        }

        return lines.Count == 0 ? "{}\n" : string.Join('\n', (string[])[.. lines, ""]);
    }

    private List<string> YamlMapping(ConfigNode node, string? key)
    {
        var lines = new List<string>();
        foreach (var (name, child, childKey) in Members(node, key))
        {
            YamlValue(lines, YamlText.Name(name) + ":", child, childKey);
        }

        return lines;
    }

    private void YamlValue(List<string> lines, string start, ConfigNode node, string key)
    {
        if (IsArray(node) && node.Children.Count > 0)
        {
            lines.Add(start);
            foreach (var (name, element) in Elements(node))
            {
                var inner = new List<string>();
                YamlValue(inner, "-", element, KeyText.Join(key, name));
                YamlElement(lines, inner);
            }
        }
        else if (node.Value is null)
        {
            lines.Add(start);
            lines.AddRange(YamlMapping(node, key).Select(static line => "  " + line));
        }
        else
        {
            lines.Add($"{start} {YamlScalar(_settings[key])}");
        }
    }

    /// <summary>If an element has several lines, the first one is on the line of its dash.</summary>
    private static void YamlElement(List<string> lines, List<string> inner)
    {
        if (inner.Count > 1 && inner[0] == "-")
        {
            lines.Add("  - " + inner[1].TrimStart());
            lines.AddRange(inner.Skip(2).Select(static line => "  " + line));
        }
        else
        {
            lines.AddRange(inner.Select(static line => "  " + line));
        }
    }

    private static string YamlScalar(ResolvedSetting setting) =>
        KindOf(setting) switch
        {
            ScalarKind.Null => "null",
            ScalarKind.EmptyObject => "{}",
            ScalarKind.EmptyList => "[]",
            ScalarKind.Number or ScalarKind.Boolean => setting.Value,
            _ => YamlText.Quote(setting.Value),
        };

    /// <summary>
    /// Java reads <c>a.b</c> and <c>a\.b</c> as one key, and takes the last line. So the higher layer comes last.
    /// </summary>
    private string Properties(ConfigNode root)
    {
        var lines = new List<(string Name, ResolvedSetting Setting)>();
        Properties(root, "", null, lines);

        // An array of parts is copied once. A sequence would go through growing buffers, which their pool then keeps.
        // The parts are escaped first, because that would copy the whole document again.
        var parts = lines
            .GroupBy(static line => line.Name.Replace("\\", "", StringComparison.Ordinal))
            .SelectMany(static same => same.OrderBy(static line => line.Setting.Raw.Layer))
            .SelectMany(static line =>
                (string[])[line.Name, "=", PropertiesEditor.EscapeValue(line.Setting.Value), "\n"]
            )
            .Select(ReferenceText.EscapeRendered)
            .ToArray();
        return string.Concat(parts);
    }

    private void Properties(ConfigNode node, string written, string? key, List<(string, ResolvedSetting)> lines)
    {
        if (key is not null && _settings.TryGetValue(key, out var setting))
        {
            lines.Add((written, setting));
        }

        foreach (var (name, child) in Elements(node))
        {
            var part = new StringBuilder(written);
            if (node.IsList)
            {
                // A dot ends an empty part. Otherwise the index would belong to the part before it.
                part.Append(node.Name.Length == 0 ? ".[" : "[").Append(name).Append(']');
            }
            else
            {
                PropertiesEditor.EscapePart(name, key is null ? part : part.Append('.'));
            }

            Properties(child, part.ToString(), KeyText.Join(key, name), lines);
        }
    }

    /// <summary>
    /// An array cannot have an element with both a value and keys below it. Then the list is written as an object with
    /// the names 0, 1, ….
    /// </summary>
    private static bool IsArray(ConfigNode node) =>
        node.IsList && !node.Children.Any(static child => child.Value is not null && child.Children.Count > 0);

    /// <summary>The members of an object, without those that are written beside it.</summary>
    private IEnumerable<(string Name, ConfigNode Node, string Key)> Members(ConfigNode node, string? key) =>
        Elements(node)
            .Where(one => !IsBeside(node, one.Node))
            .SelectMany(one => Written(one.Name, one.Node, KeyText.Join(key, one.Name)));

    /// <summary>A node, and those below it that stand beside it, with a colon in their names.</summary>
    private IEnumerable<(string Name, ConfigNode Node, string Key)> Written(string name, ConfigNode node, string key)
    {
        var beside = node.Children.Count(child => IsBeside(node, child));
        if (node.Value is not null || beside == 0 || beside < node.Children.Count)
        {
            yield return (name, node, key);
        }

        foreach (var (inner, child) in beside == 0 ? [] : Elements(node).Where(one => IsBeside(node, one.Node)))
        {
            foreach (var member in Written(KeyText.Join(name, inner), child, KeyText.Join(key, inner)))
            {
                yield return member;
            }
        }
    }

    /// <summary>That is how the document has it, and the only way to write a key below a value.</summary>
    private static bool IsBeside(ConfigNode parent, ConfigNode child) =>
        !parent.IsList && (child.IsJoined || parent.Value is { Kind: not ScalarKind.EmptyObject });

    private IEnumerable<(string Name, ConfigNode Node)> Elements(ConfigNode node) =>
        node.IsList
            ? node
                .Children.OrderBy(static child => int.Parse(child.Name, CultureInfo.InvariantCulture))
                .Select(static child => (child.Name, child))
        : KeepsOrder ? node.Children.Select(static child => (child.Name, child))
        : node
            .Children.OrderBy(static child => child.Name, KeyText.ByteOrder)
            .Select(static child => (child.Name, child));

    /// <summary>A value with a reference is a text, unless the reference is all of it.</summary>
    public static ScalarKind KindOf(ResolvedSetting setting)
    {
        var kind = setting.Raw.TakesType || setting.Raw.Text == setting.Value ? setting.Raw.Kind : ScalarKind.Text;
        return kind == ScalarKind.Number && JsonNumber.From(setting.Value) is null ? ScalarKind.Text : kind;
    }
}
