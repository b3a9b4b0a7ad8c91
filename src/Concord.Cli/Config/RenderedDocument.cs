using System.Globalization;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;

namespace Concord.Cli.Config;

/// <summary>Prints documents that the server has rendered.</summary>
internal static class RenderedDocument
{
    private static readonly JsonWriterOptions Pretty = new()
    {
        Indented = true,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    public static void WriteText(TextWriter writer, string rendered)
    {
        writer.Write(rendered);
        if (rendered.Length > 0 && !rendered.EndsWith('\n'))
        {
            writer.Write('\n');
        }
    }

    /// <summary>The whole document, or the part of it under the key of the settings.</summary>
    public static void WriteJson(TextWriter writer, string rendered, Settings settings)
    {
        using var document = JsonDocument.Parse(rendered.Length == 0 ? "{}" : rendered);
        using var buffer = new MemoryStream();
        using (var json = new Utf8JsonWriter(buffer, Pretty))
        {
            Find(document.RootElement, settings).WriteTo(json);
        }
        // The server escapes ${ like this. Other programs read the text ${, and Concord knows that it is not a
        // reference.
        writer.Write(
            Encoding
                .UTF8.GetString(buffer.GetBuffer().AsSpan(0, (int)buffer.Length))
                .Replace("${", "\\u0024{", StringComparison.Ordinal)
        );
        writer.Write('\n');
    }

    /// <summary>
    /// The lines of the settings at and below their key. The server has written one line for each, because it knows
    /// which numbers are indexes, and which dots belong to names.
    /// </summary>
    public static void WriteProperties(TextWriter writer, string rendered, Settings settings)
    {
        foreach (var line in rendered.Split('\n'))
        {
            if (line.Length > 0 && (settings.Key is null || Settings.IsAtOrBelow(KeyOf(line), settings.Key)))
            {
                writer.Write($"{line}\n");
            }
        }
    }

    /// <summary>The key of a line of a rendered .properties document, with ':' between its parts.</summary>
    private static string KeyOf(string line)
    {
        var key = new StringBuilder();
        for (var i = 0; i < line.Length && line[i] != '='; i++)
        {
            if (line[i] == '\\' && line[i + 1] == 'u')
            {
                key.Append(
                    (char)
                        ushort.Parse(
                            line.AsSpan(i + 2, 4),
                            NumberStyles.AllowHexSpecifier,
                            CultureInfo.InvariantCulture
                        )
                );
                i += 5;
            }
            else if (line[i] == '\\')
            {
                key.Append(line[++i]);
            }
            else if (line[i] is '.' or '[')
            {
                key.Append(':');
            }
            else if (line[i] != ']')
            {
                key.Append(line[i]);
            }
        }

        return key.ToString();
    }

    private static JsonElement Find(JsonElement root, Settings settings) =>
        settings.Key is null
            ? root
            : Find(root, settings.Key)
                ?? throw new CommandException(
                    ExitCode.Failure,
                    $"'{settings.Key}' is a setting, but is not a separate node in the rendered document.",
                    "Use -o value or -o properties."
                );

    /// <summary>A name can have several parts: the keys below a value are written beside it, as <c>a:b</c>.</summary>
    private static JsonElement? Find(JsonElement at, string key)
    {
        foreach (var (name, value) in Members(at).Where(member => Settings.IsAtOrBelow(key, member.Name)))
        {
            if ((name.Length == key.Length ? value : Find(value, key[(name.Length + 1)..])) is { } found)
            {
                return found;
            }
        }

        return null;
    }

    private static IEnumerable<(string Name, JsonElement Value)> Members(JsonElement at) =>
        at.ValueKind switch
        {
            JsonValueKind.Object => at.EnumerateObject().Select(static member => (member.Name, member.Value)),
            JsonValueKind.Array => at.EnumerateArray()
                .Select(static (element, index) => (index.ToString(CultureInfo.InvariantCulture), element)),
            _ => [],
        };
}
