using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using Concord.Client.Registry;
using Scriban;
using Scriban.Parsing;
using Scriban.Runtime;
using Scriban.Syntax;

namespace Concord.Cli.Sidecar;

/// <summary>A Scriban template. A missing name is an error, because an empty value often passes a check.</summary>
internal sealed class FileTemplate(Template template, string source)
{
    public string Source => source;

    /// <exception cref="CommandException">The file cannot be read or parsed.</exception>
    public static FileTemplate Read(string path)
    {
        try
        {
            var text = File.ReadAllText(path, new UTF8Encoding(true, throwOnInvalidBytes: true));
            return text.Length == 0 || text.Contains('\0', StringComparison.Ordinal)
                ? throw new IOException("It is empty, or it is not text.")
                : Parse(text, path);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new CommandException(
                ExitCode.Usage,
                $"The template '{path}' cannot be read: {error.Message}",
                "Give --template a text file in UTF-8."
            );
        }
    }

    public static FileTemplate Parse(string text, string path) =>
        Template.Parse(text, path) is var parsed && parsed.HasErrors
            ? throw new CommandException(ExitCode.Usage, parsed.Messages[0].ToString(), "Correct the template.")
            : new(parsed, text);

    /// <summary>The settings for <see cref="Render"/>, in which a condition can tell null from an empty text.</summary>
    public static Dictionary<string, string> Marked(
        IReadOnlyDictionary<string, string> settings,
        IReadOnlySet<string> nulls
    ) =>
        settings.ToDictionary(static one => one.Key, one => nulls.Contains(one.Key) ? SettingsContext.Null : one.Value);

    /// <exception cref="CommandException">The template fails with these values.</exception>
    public string Render(
        IReadOnlyDictionary<string, string> settings,
        IReadOnlyDictionary<string, IReadOnlyList<ServiceInstance>> services,
        CancellationToken stop
    )
    {
        var context = new SettingsContext
        {
            StrictVariables = true,
            EnableRelaxedMemberAccess = false,
            EnableRelaxedIndexerAccess = false,
            // The defaults would indent values with several lines, cut long files and refuse large fleets.
            AutoIndent = false,
            LimitToString = 0,
            LoopLimit = 1_000_000,
            CancellationToken = stop,
        };
        context.PushGlobal(
            new ScriptObject
            {
                ["settings"] = Group([.. settings.Select(static one => (one.Key.Split(':'), one.Value))], 0),
                ["values"] = ObjectOf(settings, static text => text),
                ["services"] = ObjectOf(services, ListOf),
            }
        );
        try
        {
            return template.Render(context);
        }
        catch (ScriptRuntimeException error)
        {
            stop.ThrowIfCancellationRequested();
            throw new CommandException(ExitCode.Failure, error.Message);
        }
    }

    /// <summary>The keys below one name. They are a list if their names are 0, 1 and so on.</summary>
    private static object Group(List<(string[] Parts, string Value)> settings, int depth)
    {
        var members = settings
            .Where(one => one.Parts.Length > depth)
            .GroupBy(one => one.Parts[depth], StringComparer.OrdinalIgnoreCase)
            .ToDictionary(static same => same.Key, same => Group([.. same], depth + 1));
        var indexes = Enumerable.Range(0, members.Count).Select(static i => i.ToString(CultureInfo.InvariantCulture));
        return depth == 0 || !indexes.All(members.ContainsKey) ? ObjectOf(members, static value => value)
            : members.Count > 0 ? new ScriptArray(indexes.Select(index => members[index]))
            : Scalar(settings[0].Value);
    }

    /// <summary>Each result prints exactly as its text.</summary>
    private static object Scalar(string text) =>
        text is "true" or "false" ? text == "true"
        : long.TryParse(text, CultureInfo.InvariantCulture, out var number)
        && number.ToString(CultureInfo.InvariantCulture) == text
            ? number
        : text.Contains('.', StringComparison.Ordinal)
        && decimal.TryParse(text, CultureInfo.InvariantCulture, out var fraction)
        && fraction.ToString(CultureInfo.InvariantCulture) == text
            ? SettingsContext.Decimal(text, fraction)
        : text;

    private static ScriptArray ListOf(IReadOnlyList<ServiceInstance> instances) =>
        new(instances.Where(static one => one is { Weight: > 0, Endpoints.Count: > 0 }).Select(ObjectOf));

    private static ScriptObject ObjectOf(ServiceInstance instance)
    {
        var endpoints = instance.Endpoints.ToDictionary(static one => one.Name);
        var result = ObjectOf(endpoints.GetValueOrDefault(ServiceEndpoint.DefaultName, instance.Endpoints[0]));
        result["id"] = instance.Id;
        result["zone"] = instance.Zone;
        result["version"] = instance.Version;
        result["weight"] = instance.Weight;
        result["tags"] = new ScriptArray(instance.Tags);
        result["metadata"] = ObjectOf(instance.Metadata, static text => text);
        result["endpoints"] = ObjectOf(endpoints, ObjectOf);
        return result;
    }

    private static ScriptObject ObjectOf(ServiceEndpoint endpoint) =>
        new()
        {
            ["host"] = endpoint.Host,
            ["port"] = endpoint.Port,
            ["address"] = endpoint.Url[$"{endpoint.Scheme}://".Length..],
            ["url"] = endpoint.Url,
        };

    /// <summary>The members are sorted, so that equal inputs give equal files.</summary>
    private static ScriptObject ObjectOf<T>(IReadOnlyDictionary<string, T> members, Func<T, object> convert)
    {
        var result = new ScriptObject(StringComparer.OrdinalIgnoreCase);
        foreach (var (name, value) in members.OrderBy(static one => one.Key, StringComparer.Ordinal))
        {
            result[name] = convert(value);
        }

        return result;
    }

    /// <summary>
    /// To Scriban, every text is true. But "False" must stay a text to print as written, and null must stay an empty
    /// text for comparisons and functions. A setting such as 1.10 may be a version, so it is a text too, and a number
    /// only for arithmetic and ordering with another number.
    /// </summary>
    private sealed class SettingsContext : TemplateContext
    {
#pragma warning disable CS0618 // Nothing else makes a second empty string.
        public static readonly string Null = string.Copy("");
#pragma warning restore CS0618

        /// <summary>By reference, so that an equal literal or member of 'values' stays a text.</summary>
        private static readonly ConditionalWeakTable<string, object> Decimals = [];

        public static string Decimal(string text, decimal number)
        {
            var marked = new string(text.AsSpan());
            Decimals.Add(marked, number);
            return marked;
        }

        public override bool ToBool(SourceSpan span, object? value) =>
            !ReferenceEquals(value, Null) && base.ToBool(span, Typed(value));

        public override object? Evaluate(ScriptNode? scriptNode, bool aliasReturnedFunction) =>
            scriptNode switch
            {
                ScriptBinaryExpression
                {
                    Operator: ScriptBinaryOperator.CompareEqual or ScriptBinaryOperator.CompareNotEqual,
                    Left: { } left,
                    Right: ScriptLiteral { Value: bool literal },
                } test => ScriptBinaryExpression.Evaluate(
                    this,
                    test.Span,
                    test.Operator,
                    Typed(Evaluate(left)),
                    literal
                ),
                ScriptBinaryExpression operation when IsForNumbers(operation.Operator) => Calculate(operation),
                _ => base.Evaluate(scriptNode, aliasReturnedFunction),
            };

        private static bool IsForNumbers(ScriptBinaryOperator operation) =>
            operation
                is ScriptBinaryOperator.Add
                    or ScriptBinaryOperator.Subtract
                    or ScriptBinaryOperator.Multiply
                    or ScriptBinaryOperator.Divide
                    or ScriptBinaryOperator.DivideRound
                    or ScriptBinaryOperator.Modulus
                    or ScriptBinaryOperator.CompareLess
                    or ScriptBinaryOperator.CompareLessOrEqual
                    or ScriptBinaryOperator.CompareGreater
                    or ScriptBinaryOperator.CompareGreaterOrEqual;

        private static object? NumberOf(object? value) =>
            value switch
            {
                int or long or float or double or decimal => value,
                string text when Decimals.TryGetValue(text, out var number) => number,
                _ => null,
            };

        private object? Calculate(ScriptBinaryExpression operation)
        {
            var (left, right) = (Evaluate(operation.Left!), Evaluate(operation.Right!));
            if (NumberOf(left) is { } first && NumberOf(right) is { } second)
            {
                (left, right) = (first, second);
            }

            return ScriptBinaryExpression.Evaluate(this, operation.Span, operation.Operator, left, right);
        }

        private static object? Typed(object? value) => bool.TryParse(value as string, out var isOn) ? isOn : value;
    }
}
