using System.Text.Json;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Documents.Schemas;
using CsCheck;

namespace Concord.Tests.Schemas;

/// <summary>Schemas are written with single quotes here.</summary>
public sealed class ConfigSchemaTests
{
    private const string Draft7 = "'$schema': 'http://json-schema.org/draft-07/schema#'";
    private const string Draft2019 = "'$schema': 'https://json-schema.org/draft/2019-09/schema'";

    private static readonly HashSet<string> None = [];

    [Theory]
    [InlineData("'type': 'integer'", "k=+007", "k=1.0", "k type")]
    [InlineData("'type': 'integer', 'maximum': 16", "k=0x10", "k=17", "k maximum")]
    [InlineData("'maximum': 1", "k=.5", "k=1e300", "k maximum")]
    [InlineData("'type': 'number'", "k=-1e300", "k=1,5", "k type")]
    [InlineData("'type': 'boolean'", "k=True", "k=yes", "k type")]
    [InlineData("'type': ['integer', 'null']", "k=", "k=x", "k type")]
    [InlineData("'enum': ['eu', 2, '3']", "k=3", "k=EU", "k enum")]
    [InlineData("'enum': ['Warning'], 'x-ignore-case': true", "k=warning", "k=warn", "k enum")]
    [InlineData("'format': 'uri'", "k=https://example.org", "k=no uri", "k format")]
    [InlineData("'format': 'uri'", "k=https://+:443", "k=https://+:port", "k format")]
    [InlineData("'format': 'uri'", "k=mongodb://u:p@a:1,[::1]:2/d?w=1", "k=mongodb://a:1,b:70000", "k format")]
    [InlineData("'format': 'uri'", "k=postgresql://app@/d?host=/run", "k=http://", "k format")]
    [InlineData("'format': 'iri'", "k=https://*.example.org/{id}", "k=http://a b", "k format")]
    [InlineData("'format': 'ipv4'", "k=10.0.0.1", "k=ten", "k format")]
    [InlineData("'format': 'own', 'minLength': 2", "k=ab", "k=a", "k minLength")]
    [InlineData("'anyOf': [{'type': 'integer', 'minimum': 1}, {'type': 'null'}]", "k=1", "k=0", "k minimum")]
    [InlineData("'anyOf': [{'minimum': 1, 'type': 'integer'}, {'const': 'auto'}]", "k=auto", "k=0", "k anyOf")]
    [InlineData("'type': 'array', 'items': {'type': 'integer'}", "k=", "k.0=1\nk.5=x", "k:5 type")]
    [InlineData("'prefixItems': [{'type': 'integer'}], 'items': false", "k[0]=1", "k[0]=1\nk[1]=1", "k:1 items")]
    [InlineData("'prefixItems': [{}], 'unevaluatedItems': false", "k[0]=1", "k[0]=1\nk[1]=1", "k:1 unevaluatedItems")]
    [InlineData("'contains': {'const': 1}", "k[0]=2\nk[1]=1", "k[0]=2", "k contains")]
    [InlineData("'type': 'object', 'additionalProperties': {'maximum': 1}", "k.0=1", "k.a/~b=2", "k:a/~b maximum")]
    [InlineData("'patternProperties': {'^a': {'maximum': 1}}", "k.b=2", "k.a/b=2", "k:a/b maximum")]
    [InlineData("'properties': {'/a b%': {'maximum': 1}}", "k.b=2", "k./a\\ b%=2", "k:/a b% maximum")]
    [InlineData("'properties': {'A': {}}, 'additionalProperties': false", "k.a=1", "k.b=1", "k:b additionalProperties")]
    [InlineData("'required': ['Host']", "k.HOST=h", "k.port=1", "k:Host required")]
    [InlineData("'dependentRequired': {'A': ['B']}", "k.a=1\nk.b=1", "k.a=1", "k dependentRequired")]
    [InlineData("'properties': {'a': {'$ref': '#'}}, 'type': 'object'", "k.a.k.b=1", "k.a.k=1", "k:a:k type")]
    public void Texts_are_read_as_the_schema_asks(string rules, string valid, string invalid, string violation)
    {
        var schema = Parse($"{{'properties': {{'K': {{{rules}}}}}}}");

        Assert.Empty(Violations(schema, valid));
        Assert.Equal([violation], Violations(schema, invalid));
    }

    [Theory]
    [InlineData("'$id': 'https://example.org/orders'")]
    [InlineData(Draft7)]
    public void Definitions_are_found_and_a_schema_can_be_read_twice(string head)
    {
        var text =
            $"{{{head}, 'properties': {{'a': {{'$ref': '#/definitions/n'}}}}, "
            + "'definitions': {'n': {'maximum': 1, 'properties': {'b': {'$ref': '#/definitions/n'}}}}}";

        Assert.All([Parse(text), Parse(text)], schema => Assert.Equal(["a:b maximum"], Violations(schema, "a.b=2")));
    }

    [Fact]
    public void Draft_4_has_booleans_for_exclusive_bounds()
    {
        var schema = Parse(
            "{'$schema': 'http://json-schema.org/draft-04/schema#', 'id': 'a', "
                + "'properties': {'k': {'$ref': '#/definitions/n'}}, 'definitions': {'n': "
                + "{'minimum': 0, 'exclusiveMinimum': true, 'maximum': 5, 'exclusiveMaximum': false}}}"
        );

        Assert.Equal(["k exclusiveMinimum"], Violations(schema, "k=0"));
        Assert.Empty(Violations(schema, "k=5"));
    }

    [Theory]
    [InlineData("http://json-schema.org/schema#")]
    [InlineData("http://json-schema.org/draft/2020-12/schema#")]
    [InlineData("https://json-schema.org/draft-06/schema")]
    [InlineData("http://json-schema.org/draft-07/schema#")]
    [InlineData("http://json-schema.org/draft-07/schema")]
    public void A_dialect_has_several_spellings(string url)
    {
        var schema = Parse($"{{'$schema': '{url}', /* why */ 'additionalProperties': {{'format': 'uri'}},}}");

        Assert.Equal(["b format"], Violations(schema, "a=http://*:80\nb=no uri"));
    }

    [Theory]
    [InlineData(Draft7)]
    [InlineData(Draft2019)]
    [InlineData("'$schema': 'https://json-schema.org/draft-07/schema'")]
    public void Older_dialects_have_other_keywords_for_lists(string head)
    {
        var schema = Parse(
            $"{{{head}, " + "'properties': {'k': {'items': [{'maximum': 1}], 'additionalItems': false}}}"
        );

        Assert.Equal(["k:0 maximum"], Violations(schema, "k[0]=2"));
        Assert.Equal(["k:1 additionalItems"], Violations(schema, "k[0]=1\nk[1]=1"));
    }

    [Fact]
    public void Defaults_may_lack_keys_and_unknown_values_pass()
    {
        var checker = new SchemaChecker(Parse("{'required': ['a'], 'additionalProperties': {'type': 'integer'}}"));

        Assert.Empty(checker.Check(Settings("b=x"), isComplete: false, new HashSet<string> { "b" }));
        Assert.Equal(
            [new("b", "type", "must be of type integer", 0, 2)],
            checker.Check(Settings("\nb=x"), isComplete: false, None)
        );
    }

    [Theory]
    [InlineData("", "not valid JSON")]
    [InlineData("{'type': 'object', 'type': 'array'}", "not valid JSON")]
    [InlineData("{'patternProperties': {'^/': {}}}", "pattern for names")]
    [InlineData("[]", "needs an object")]
    [InlineData("{'properties': {'a': 'string'}}", "#/properties/a")]
    [InlineData("{'type': 'int'}", "not valid")]
    [InlineData("{'pattern': '('}", "not valid")]
    [InlineData("{'title': '\\ud800'}", "not valid")]
    [InlineData("{'$schema': 'urn:other'}", "Concord does not know")]
    [InlineData("{'$ref': 'urn:other'}", "not a path inside it")]
    [InlineData("{'$ref': '#/$defs/none'}", "not a path inside it")]
    [InlineData("{'allOf': [{'$ref': '#'}]}", "refers to itself")]
    [InlineData("{'$dynamicAnchor': 'a', '$dynamicRef': '#a'}", "not supported")]
    public void An_unusable_schema_is_refused(string text, string message) =>
        Assert.Contains(message, Assert.Throws<ConfigException>(() => Parse(text)).Message, StringComparison.Ordinal);

    [Fact]
    public void A_pattern_that_backtracks_ends_without_quoting_the_value()
    {
        var schema = Parse("{'additionalProperties': {'pattern': '^(a|aa)+$'}}");

        var error = Assert.Throws<ConfigException>(() => Violations(schema, $"k={new string('a', 99)}!"));

        Assert.DoesNotContain("aaa", error.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public void A_field_offers_only_the_choices_that_always_apply()
    {
        var schema = Parse(
            "{'properties': {'Mode': {'enum': ['a', 'b'], 'description': 'How'}, 'Zone': {}, 'Next': {'$ref': '#'}},"
                + " 'if': {'properties': {'Zone': {'const': 'eu'}}}}"
        );

        Assert.Equal(
            ["next.mode string How a,b", "zone string  "],
            schema
                .Describe(["next.mode", "zone", "other"])
                .Select(one => $"{one.Key} {one.Type} {one.Description} {string.Join(',', one.Choices)}")
        );
        Assert.Equal(["Mode", "Zone", "Next:Mode"], schema.DescribeAll(4).Select(one => one.Key));
    }

    /// <summary>
    /// These values need no conversion. So reading the results and skipping values must change nothing.
    /// </summary>
    [Fact]
    public void A_reused_checker_agrees_with_the_evaluator()
    {
        var leaf = AnyOf(
            "'maximum': 1",
            "'const': 2",
            "'type': 'integer'",
            "'required': ['a']",
            "'minProperties': 2",
            "'uniqueItems': true",
            "'dependentRequired': {'a': ['b']}",
            "'propertyNames': {'const': 'a'}",
            "'minItems': 2"
        );
        var applicator = AnyOf(
            "'properties': {'a': X, 'b': Y}",
            "'properties': {'a': X}, 'additionalProperties': Y",
            "'allOf': [X, Y]",
            "'anyOf': [X, Y]",
            "'oneOf': [X, Y]",
            "'not': X",
            "'if': X, 'then': Y",
            "'if': X, 'else': Y",
            "'prefixItems': [X], 'items': Y",
            "'contains': X",
            "'contains': X, 'maxContains': 1",
            "'contains': X, 'minContains': 2",
            "'patternProperties': {'^a': X}, 'unevaluatedProperties': Y",
            "'dependentSchemas': {'a': X}",
            "'dependencies': {'a': X, 'b': ['a']}",
            "'prefixItems': [X], 'unevaluatedItems': Y"
        );
        var schemas = Gen.OneOf(leaf.Select(rule => $"{{{rule}}}"), AnyOf("true", "false"));
        var values = AnyOf("1", "2");
        for (var level = 0; level < 2; level++)
        {
            var forms = Gen.Select(applicator, leaf, Gen.Bool, (one, rule, both) =>
                both ? $"{{{one}, {rule}}}" : $"{{{one}}}"
            );
            schemas = Gen.Select(forms, schemas, schemas, Fill);
            values = Gen.Select(
                AnyOf("X", "[]", "{}", "[X]", "[X, Y]", "{'a': X}", "{'b': X}", "{'a': X, 'b': Y}"),
                values,
                values,
                Fill
            );
        }

        Gen.Select(schemas, values.Array[6], AnyOf(Draft7, Draft2019, "'title': ''"))
            .Sample(
                (rules, views, head) =>
                {
                    var schema = Parse($"{{{head}, 'properties': {{'k': {rules}}}}}");
                    var checker = new SchemaChecker(schema);
                    foreach (var view in views.Select(value => $"{{'k': {value}}}".Replace('\'', '"')))
                    {
                        var violations = checker.Check(Settings(view, ConfigFormat.Json), isComplete: true, None);
                        Assert.True(
                            schema.Evaluate(JsonElement.Parse(view)).IsValid == (violations.Count == 0),
                            $"{view}: {string.Join(' ', violations)}"
                        );
                    }
                },
                iter: Tier.IsLong ? 20_000 : 1_000
            );

        static string Fill(string form, string x, string y) =>
            form.Replace("X", x, StringComparison.Ordinal).Replace("Y", y, StringComparison.Ordinal);
    }

    [Fact]
    public void Any_operand_of_any_keyword_works_or_is_refused()
    {
        const string Keywords =
            "$id $ref $schema $anchor $defs $vocabulary type enum const required properties items "
            + "patternProperties dependencies dependentRequired allOf oneOf multipleOf maximum minLength format title";
        const string Operands = "null true 0 -1 1.5 1e400 '' '#' '#a' '#/%' [] [1] ['a'] [{}] {} {'a':1} {'a':[1]}";
        foreach (var (keyword, operand) in Keywords.Split(' ').SelectMany(_ => Operands.Split(' '), ValueTuple.Create))
        {
            var error = Record.Exception(() =>
            {
                var schema = Parse($"{{'additionalProperties': {{'{keyword}': {operand}}}}}");
                _ = schema.Describe(["a", "c:a"]).ToList();
                Violations(schema, "a=1\nb=x\nc.a=1\nd[0]=1\ne.=1");
            });
            Assert.True(error is null or ConfigException, $"{keyword}: {operand} {error}");
        }
    }

    [Theory]
    [InlineData("{'additionalProperties': RULES}", "k#=1")]
    [InlineData("{'propertyNames': RULES}", "k#=1")]
    [InlineData("{'properties': {'L': {'items': {}, 'contains': RULES}}}", "l[#]=1")]
    public void Many_rules_for_many_values_are_refused_before_they_are_evaluated(string form, string line)
    {
        var rules = $"{{'allOf': [{string.Join(',', Enumerable.Repeat("{'minLength': 1}", 50))}]}}";
        var checker = new SchemaChecker(Parse(form.Replace("RULES", rules, StringComparison.Ordinal)))
        {
            CostMax = 1_000,
        };

        Assert.Empty(Check(5));
        Assert.Contains(
            "more than 1000 rules",
            Assert.Throws<ConfigException>(() => Check(50)).Message,
            StringComparison.Ordinal
        );

        IReadOnlyList<SchemaViolation> Check(int keys) =>
            checker.Check(
                Settings(
                    string.Join(
                        '\n',
                        Enumerable.Range(0, keys).Select(i => line.Replace("#", $"{i}", StringComparison.Ordinal))
                    )
                ),
                true,
                None
            );
    }

    private static Gen<string> AnyOf(params string[] texts) => Gen.Int[0, texts.Length - 1].Select(i => texts[i]);

    private static ConfigSchema Parse(string text) => ConfigSchema.Parse(text.Replace('\'', '"'));

    private static List<FlatSetting> Settings(string text, ConfigFormat format = ConfigFormat.Properties) =>
        FlatSettings.Of(new ConfigDocument(format, text).Parse("application"));

    private static string[] Violations(ConfigSchema schema, string properties) =>
        [
            .. new SchemaChecker(schema)
                .Check(Settings(properties), isComplete: true, None)
                .Select(one => $"{one.Key} {one.Rule}"),
        ];
}
