using System.Text.Json;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Json.Schema;

namespace Concord.Documents.Schemas;

/// <summary>What a schema says about one key, for an editor.</summary>
/// <param name="Type">Empty unless exactly one type other than null is allowed.</param>
public sealed record SchemaField(
    string Key,
    string Type,
    string Description,
    IReadOnlyList<string> Choices,
    IReadOnlyList<string> Rules
);

/// <summary>A JSON Schema for effective settings. It is immutable; <see cref="SchemaChecker"/> applies it.</summary>
public sealed class ConfigSchema
{
    public const string RestartKeyword = "x-restart";

    internal const string IgnoreCaseKeyword = "x-ignore-case";

    private static readonly JsonDocumentOptions Syntax = new()
    {
        AllowTrailingCommas = true,
        AllowDuplicateProperties = false,
        CommentHandling = JsonCommentHandling.Skip,
    };

    private readonly JsonSchema _compiled;

    private ConfigSchema(JsonElement source)
    {
        // The parser accepts an escape of half a character. Writing it throws now, and not at a later release.
        using (var writer = new Utf8JsonWriter(Stream.Null))
        {
            source.WriteTo(writer);
        }

        source = SchemaDialects.Translate(source) ?? source;
        Root = SchemaReader.Read(source);

        // The global registry would keep every schema, and refuse a second one with the same $id.
        _compiled = JsonSchema.Build(source, new() { Dialect = Dialect.Draft202012, SchemaRegistry = new() });
        LimitPatterns(_compiled.Root);
    }

    /// <summary>True if the schema declares that its program binds keys in any letter case.</summary>
    public bool IgnoresCase => Root.Texts(IgnoreCaseKeyword).Contains("true");

    internal Subschema Root { get; }

    /// <exception cref="ConfigException">The text is not a schema that can be used.</exception>
    public static ConfigSchema Parse(string text)
    {
        if (KeyText.Bytes(text) > ConfigLimits.DocumentBytes)
        {
            throw new ConfigException(
                SchemaReader.Invalid(
                    $"The schema has more than {ConfigLimits.DocumentBytes} bytes.",
                    "Move repeated parts into '$defs'."
                )
            );
        }

        try
        {
            return new(JsonElement.Parse(text.TrimStart('\uFEFF'), Syntax));
        }
        catch (JsonException e)
        {
            var error = SchemaReader.Invalid(
                $"The schema is not valid JSON: {e.Message.Split(" LineNumber:")[0]}",
                "Correct its syntax."
            );
            throw new ConfigException(
                error with
                {
                    Line = (int)(e.LineNumber + 1 ?? 0),
                    Column = (int)(e.BytePositionInLine + 1 ?? 0),
                },
                e
            );
        }
        catch (Exception e) when (IsCausedBySchema(e))
        {
            throw new ConfigException(
                SchemaReader.Invalid(
                    // The evaluator's own advice, to register the dialect, is meant for programmers.
                    e.Message.StartsWith("Cannot find dialect", StringComparison.Ordinal)
                        ? "'$schema' names a dialect that Concord does not know."
                        : $"The schema is not valid: {e.Message}",
                    SchemaDialects.Remedy
                ),
                e
            );
        }
    }

    /// <summary>Describes those of the keys that the schema knows.</summary>
    public IEnumerable<SchemaField> Describe(IEnumerable<string> keys)
    {
        var root = KeyShape.Of(Root);
        return keys.Select(key =>
                KeyText
                    .Normalise(key)
                    .Split(KeyText.Separator)
                    .Aggregate(root, static (shape, name) => shape.Child(name))
                    .Describe(key)
            )
            .OfType<SchemaField>();
    }

    /// <summary>Those of the keys, in ':' form, that are marked with <see cref="RestartKeyword"/>.</summary>
    public IEnumerable<string> NeedingRestart(IEnumerable<string> keys)
    {
        var root = KeyShape.Of(Root);
        return keys.Where(key =>
            key.Split(KeyText.Separator).Aggregate(root, static (shape, name) => shape.Child(name)).NeedsRestart
        );
    }

    /// <summary>Describes the declared keys that are not groups, upper levels first.</summary>
    /// <param name="limit">
    /// For groups and values together, because a recursive schema declares keys without end.
    /// </param>
    public IEnumerable<SchemaField> DescribeAll(int limit)
    {
        var open = new Queue<KeyShape>([KeyShape.Of(Root)]);
        while (open.TryDequeue(out var shape))
        {
            if (shape is { Names.Count: 0, Key: { } key } && shape.Describe(key) is { } field)
            {
                yield return field;
            }

            foreach (var name in shape.Names.Take(shape.Key?.Length > ConfigLimits.KeyCharacters ? 0 : limit))
            {
                open.Enqueue(shape.Child(name));
                limit--;
            }
        }
    }

    internal EvaluationResults Evaluate(JsonElement settings)
    {
        try
        {
            return _compiled.Evaluate(
                settings,
                new()
                {
                    OutputFormat = OutputFormat.Hierarchical,
                    RequireFormatValidation = true,
                    FormatRegistry = AddressFormats.Registry,
                }
            );
        }
        catch (Exception e) when (IsCausedBySchema(e))
        {
            throw CannotApply(e);
        }
    }

    /// <summary>The cause is not kept, because it may contain a value.</summary>
    internal static ConfigException CannotApply(Exception cause) =>
        new(
            SchemaReader.Invalid(
                $"The schema cannot be applied to these settings ({cause.GetType().Name}).",
                "Simplify its patterns and check its numbers, then put it again."
            )
        );

    private static bool IsCausedBySchema(Exception e) =>
        e
            is JsonSchemaException
                or RefResolutionException
                or ArgumentException
                or InvalidOperationException
                or FormatException
                or ArithmeticException
                or NotSupportedException
                or TimeoutException
                or KeyNotFoundException;

    /// <summary>The library's own expressions have no timeout. <see cref="KeyShape"/> tries those for names.</summary>
    private static void LimitPatterns(JsonSchemaNode root)
    {
        var (open, seen) = (new Stack<JsonSchemaNode>([root]), new HashSet<JsonSchemaNode>());
        while (open.TryPop(out var node))
        {
            foreach (var keyword in seen.Add(node) ? node.Keywords : [])
            {
                Array.ForEach(keyword.Subschemas, open.Push);
                if (keyword.Handler.Name == "pattern")
                {
                    keyword.Value = SchemaReader.Pattern(keyword.RawValue.GetString()!);
                }
            }
        }
    }
}
