using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using System.Text.RegularExpressions;
using Concord.Api.Errors;
using Concord.Documents.Model;

namespace Concord.Api.Native.Rest;

/// <summary>
/// Reads JSON bodies. Unknown members are refused: a misspelt one would be ignored silently. Nulls in lists and maps
/// are refused too: the types do not allow them, but the deserializer does.
/// </summary>
internal static partial class JsonBody
{
    private const string Remedy = "See /docs for the members of the body.";

    public static T Read<T>(string text, JsonTypeInfo<T> type)
    {
        if (string.IsNullOrWhiteSpace(text))
        {
            throw Invalid("The body is empty.", "body", Remedy);
        }

        try
        {
            return JsonSerializer.Deserialize(text, type) ?? throw Invalid("The body is null.", "body", Remedy);
        }
        catch (JsonException e)
        {
            var field = e.Path is { Length: > 2 } path ? Problems.Shorten(path)[2..] : "body";
            throw new ConfigException(
                new ConfigError(
                    ConfigErrorCode.InvalidRequest,
                    $"The body does not have the expected form: {Reason(e, field, type)}",
                    field,
                    UnknownMember().Match(e.Message) is { Success: true } unknown
                        ? KnownMembers(type, unknown.Groups["type"].Value)
                        : Remedy
                )
                {
                    Line = (int)(e.LineNumber ?? -1) + 1,
                    Column = (int)(e.BytePositionInLine ?? -1) + 1,
                },
                e
            );
        }
    }

    public static IReadOnlyList<T> NotNull<T>(IReadOnlyList<T>? items, string field)
        where T : class
    {
        for (var i = 0; i < items?.Count; i++)
        {
            Require(items[i], $"{field}[{i}]");
        }

        return items ?? [];
    }

    public static IReadOnlyDictionary<string, string> NotNull(IReadOnlyDictionary<string, string>? items, string field)
    {
        foreach (var (key, value) in items ?? new Dictionary<string, string>())
        {
            Require(value, $"{field}.{key}");
        }

        return items ?? new Dictionary<string, string>();
    }

    private static void Require(object? value, string field)
    {
        if (value is null)
        {
            throw Invalid(
                $"'{ConfigNames.Shorten(field)}' is null.",
                field,
                $"Give '{ConfigNames.Shorten(field)}' a value that is not null."
            );
        }
    }

    /// <summary>
    /// The message of the deserializer in the terms of the API, without names of .NET types and without its positions.
    /// </summary>
    private static string Reason(JsonException e, string field, JsonTypeInfo body)
    {
        if (UnknownMember().Match(e.Message) is { Success: true } member)
        {
            return $"there is no member '{ConfigNames.Shorten(member.Groups["name"].Value)}'.";
        }

        if (WrongKind().IsMatch(e.Message))
        {
            return $"'{field}' must be {KindOf(TypeAt(body, e.Path ?? ""))}.";
        }

        var end = Position().Match(e.Message);
        var sentence = end.Success ? e.Message[..end.Index] : e.Message;
        return
            sentence.Contains("isFinalBlock", StringComparison.Ordinal)
            || sentence.Contains("depth to be zero", StringComparison.Ordinal)
            ? "it ends too early."
            : sentence;
    }

    /// <param name="owner">The .NET name of the body's type, or of a type inside it.</param>
    private static string KnownMembers(JsonTypeInfo body, string owner)
    {
        List<JsonTypeInfo> types = [body];
        for (var i = 0; i < types.Count; i++)
        {
            var members = types[i]
                .Properties.Where(static one => one.Set is not null || one.AssociatedParameter is not null)
                .ToList();
            if (types[i].Type.ToString() == owner)
            {
                return members.Count == 0
                    ? "This route takes no body."
                    : $"The object has these members: {string.Join(", ", members.Select(static one => one.Name))}.";
            }

            var inner = members.Select(static one => one.PropertyType).Append(types[i].ElementType).OfType<Type>();
            types.AddRange([.. inner.Select(body.Options.GetTypeInfo).Except(types)]);
        }

        return Remedy;
    }

    /// <summary>For a parameter of a constructor, the deserializer's message names the record around it.</summary>
    private static JsonTypeInfo TypeAt(JsonTypeInfo type, string path)
    {
        foreach (var name in path.Split('.', '[').Skip(1))
        {
            if (
                (type.ElementType ?? type.Properties.FirstOrDefault(one => one.Name == name)?.PropertyType) is { } inner
            )
            {
                type = type.Options.GetTypeInfo(Nullable.GetUnderlyingType(inner) ?? inner);
            }
        }

        return type;
    }

    private static string KindOf(JsonTypeInfo type) =>
        (type.Kind, Type.GetTypeCode(type.Type)) switch
        {
            (JsonTypeInfoKind.Dictionary, _) => "an object of texts",
            (JsonTypeInfoKind.Enumerable, _) => "a list",
            (JsonTypeInfoKind.Object, _) => "an object",
            (_, TypeCode.Boolean) => "true or false",
            (_, TypeCode.Int32 or TypeCode.Int64) => "a whole number",
            (_, TypeCode.Double) => "a number",
            _ => "a text",
        };

    private static ConfigException Invalid(string message, string field, string remedy) =>
        new(new ConfigError(ConfigErrorCode.InvalidRequest, message, field, remedy));

    [GeneratedRegex("^The JSON property '(?<name>.*)' could not be mapped .* '(?<type>.*)'", RegexOptions.Singleline)]
    private static partial Regex UnknownMember();

    [GeneratedRegex(@"^The JSON value could not be converted to ")]
    private static partial Regex WrongKind();

    [GeneratedRegex(@"\s(Path:|LineNumber:)")]
    private static partial Regex Position();
}
