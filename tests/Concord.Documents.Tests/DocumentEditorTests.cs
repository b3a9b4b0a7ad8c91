using Concord.Documents.Editing;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using CsCheck;

namespace Concord.Tests.Configs;

public sealed class DocumentEditorTests
{
    private const string Json = """
        {
          // The discount of the season.
          "Pricing": {
            "Discount": 0.10, // was 0.05
            "Currency": "EUR"
          },
          "Zones": ["eu", "us"],
          "Fast": true
        }

        """;

    [Theory]
    [InlineData("Json", """{"db":{"a":1},"db:pw":"x"}""")]
    [InlineData("Json", """{"db":{"a":1},"db":{"pw":"x"}}""")]
    [InlineData("Yaml", "db:\n  a: 1\nDb:\n  pw: x\n")]
    public void A_group_is_not_removed_in_part(string format, string text)
    {
        var document = ConfigDocument.From(Enum.Parse<ConfigFormat>(format), text);

        var refusal = Assert.Throws<ConfigException>(() => DocumentEditor.Edit(document, "application", [], ["db"]));

        Assert.Contains("'db:pw' would stay", refusal.Error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_boolean_with_capitals_stays_a_boolean()
    {
        var document = ConfigDocument.From(ConfigFormat.Yaml, "a: True\n");

        Assert.Equal("a: false\n", DocumentEditor.Edit(document, "application", [new("a", "false")], []).Text);
    }

    [Theory]
    [InlineData("Pricing:Discount", "0.2", "\"Discount\": 0.10,", "\"Discount\": 0.2,")]
    [InlineData("pricing.currency", "USD", "\"Currency\": \"EUR\"", "\"Currency\": \"USD\"")]
    [InlineData("Pricing:Discount", "none", "\"Discount\": 0.10,", "\"Discount\": \"none\",")]
    [InlineData("Fast", "false", "\"Fast\": true", "\"Fast\": false")]
    [InlineData("Zones:1", "ap", "\"us\"", "\"ap\"")]
    [InlineData("Zones:2", "ap", "\"us\"]", "\"us\", \"ap\"]")]
    [InlineData(
        "Pricing:Rounding:Mode",
        "up",
        "\"Currency\": \"EUR\"",
        "\"Currency\": \"EUR\",\n    \"Rounding\": {\n      \"Mode\": \"up\"\n    }"
    )]
    [InlineData("New", "a \"b\"", "\"Fast\": true", "\"Fast\": true,\n  \"New\": \"a \\\"b\\\"\"")]
    public void Setting_a_json_key_changes_nothing_else(string key, string value, string before, string after) =>
        Assert.Equal(Json.Replace(before, after, StringComparison.Ordinal), Set(ConfigFormat.Json, Json, key, value));

    [Theory]
    [InlineData("Pricing:Discount", "    \"Discount\": 0.10, // was 0.05\n", "")]
    [InlineData(
        "Pricing:Currency",
        "    \"Discount\": 0.10, // was 0.05\n    \"Currency\": \"EUR\"\n",
        "    \"Discount\": 0.10 // was 0.05\n"
    )]
    [InlineData("Fast", "  \"Zones\": [\"eu\", \"us\"],\n  \"Fast\": true\n", "  \"Zones\": [\"eu\", \"us\"]\n")]
    [InlineData("Zones:0", "[\"eu\", \"us\"]", "[\"us\"]")]
    public void Removing_a_json_key_takes_its_comma_and_the_comment_on_its_line_with_it(
        string key,
        string before,
        string after
    ) => Assert.Equal(Json.Replace(before, after, StringComparison.Ordinal), Remove(ConfigFormat.Json, Json, key));

    [Theory]
    [InlineData(
        "{\n  // about a\n  \"a\": 1, // one\n  // about b\n  \"b\": 2 // two\n}\n",
        "a",
        "{\n  // about a\n  // about b\n  \"b\": 2 // two\n}\n"
    )]
    [InlineData(
        "{\n  \"a\": 1, // one\n  // about b\n  \"b\": 2 /* two */\n}\n",
        "b",
        "{\n  \"a\": 1 // one\n  // about b\n}\n"
    )]
    [InlineData("{\n  \"a\": 1, \"b\": 2 // both\n}\n", "b", "{\n  \"a\": 1 // both\n}\n")]
    [InlineData("{\r\n  \"a\": 1,\r\n  \"b\": 2\r\n}\r\n", "a", "{\r\n  \"b\": 2\r\n}\r\n")]
    public void Comments_on_lines_of_their_own_stay(string before, string key, string after) =>
        Assert.Equal(after, Remove(ConfigFormat.Json, before, key));

    [Theory]
    [InlineData("{\n  \"z\": 1 // last\n}\n", "{\n  \"z\": 1, // last\n  \"y\": \"2\"\n}\n")]
    [InlineData("{\n  \"z\": 1, // last\n  // end\n}\n", "{\n  \"z\": 1, // last\n  \"y\": \"2\",\n  // end\n}\n")]
    [InlineData("{\n  \"z\": 1 /* last */ }\n", "{\n  \"z\": 1, /* last */\n  \"y\": \"2\" }\n")]
    [InlineData("{\n  \"z\": 1 /* a\n b */\n}\n", "{\n  \"z\": 1,\n  \"y\": \"2\" /* a\n b */\n}\n")]
    public void A_new_json_key_leaves_the_last_ones_comment_where_it_is(string before, string after) =>
        Assert.Equal(after, Set(ConfigFormat.Json, before, "y", "2"));

    [Fact]
    public void New_lines_are_written_as_the_document_writes_them() =>
        Assert.Equal(
            "{\r\n  \"a\": 1,\r\n  \"b\": {\r\n    \"c\": \"x\"\r\n  }\r\n}\r\n",
            Set(ConfigFormat.Json, "{\r\n  \"a\": 1\r\n}\r\n", "b:c", "x")
        );

    [Theory]
    [InlineData(ConfigFormat.Json, "{\n  \"a\": \"ü 漢 😀 \\\"<&>\\\"\"\n}\n")]
    [InlineData(ConfigFormat.Yaml, "a: \"ü 漢 😀 \\\"<&>\\\"\"\n")]
    internal void Characters_of_all_scripts_are_written_as_they_are(ConfigFormat format, string expected) =>
        Assert.Equal(expected, Set(format, "", "a", "ü 漢 😀 \"<&>\""));

    [Theory]
    [InlineData(ConfigFormat.Json, "{\"a\": {\"\": 1, \"b\": 2}}", "{\"a\": {\"\": 3, \"b\": 2}}")]
    [InlineData(ConfigFormat.Yaml, "a:\n  \"\": 1\n  b: 2\n", "a:\n  \"\": 3\n  b: 2\n")]
    [InlineData(ConfigFormat.Properties, "a.=1\na.b=2\n", "a.=3\na.b=2\n")]
    [InlineData(ConfigFormat.Toml, "[a]\n'' = 1\nb = 2\n", "[a]\n'' = 3\nb = 2\n")]
    [InlineData(ConfigFormat.Ini, "[a]\n=1\nb=2\n", "[a]\n=3\nb=2\n")]
    internal void A_key_with_an_empty_part_is_set_where_the_document_has_it(
        ConfigFormat format,
        string before,
        string after
    )
    {
        Assert.Equal(after, Set(format, before, "a:", "3"));
        ConfigErrors.Of(() => Set(format, before, "a::b", "3"), ConfigErrorCode.InvalidKey, "set");
    }

    [Fact]
    public void A_key_of_very_many_parts_is_refused_before_its_groups_are_written() =>
        ConfigErrors.Of(
            () => Set(ConfigFormat.Json, "{}", string.Join(':', Enumerable.Repeat("a", 200)), "1"),
            ConfigErrorCode.InvalidKey,
            "set"
        );

    [Fact]
    public void A_json_document_can_begin_from_nothing() =>
        Assert.Equal("{\n  \"A\": {\n    \"B\": \"1\"\n  }\n}\n", Set(ConfigFormat.Json, "", "A:B", "1"));

    [Theory]
    [InlineData("a.b", "9", "# one\na.b = 9\n# two\nlong=x \\\n  y\nempty\n")]
    [InlineData("long", "z", "# one\na.b = 1\n# two\nlong=z\nempty\n")]
    [InlineData("empty", "z", "# one\na.b = 1\n# two\nlong=x \\\n  y\nempty=z\n")]
    [InlineData("New:Key", " a\nb", "# one\na.b = 1\n# two\nlong=x \\\n  y\nempty\nNew.Key=\\ a\\nb\n")]
    [InlineData("Zones:0", "eu", "# one\na.b = 1\n# two\nlong=x \\\n  y\nempty\nZones[0]=eu\n")]
    public void Setting_a_property_changes_its_line_only(string key, string value, string expected) =>
        Assert.Equal(
            expected,
            Set(ConfigFormat.Properties, "# one\na.b = 1\n# two\nlong=x \\\n  y\nempty\n", key, value)
        );

    /// <summary>A number is an index if there is a list at this key, or if the number begins a new list.</summary>
    [Theory]
    [InlineData("", "errors:404", "errors.404=x\n")]
    [InlineData("errors.404=a\n", "errors:0", "errors.404=a\nerrors.0=x\n")]
    [InlineData("l[0]=a\n", "l:1", "l[0]=a\nl[1]=x\n")]
    [InlineData("l[0].k=a\n", "l:0:m", "l[0].k=a\nl[0].m=x\n")]
    [InlineData("", "a:0:1", "a[0].1=x\n")]
    public void Numbers_in_property_keys_are_indices_or_names(string before, string key, string after) =>
        Assert.Equal(after, Set(ConfigFormat.Properties, before, key, "x"));

    /// <summary>Java reads these files as ISO 8859-1 unless it is told otherwise.</summary>
    [Theory]
    [InlineData("", "a=Z\\u00fcrich \\u20ac\n")]
    [InlineData("b=ö\n", "b=ö\na=Zürich €\n")]
    public void Letters_are_written_as_the_readers_of_the_document_know_them(string before, string after) =>
        Assert.Equal(after, Set(ConfigFormat.Properties, before, "a", "Zürich €"));

    [Theory]
    [InlineData(ConfigFormat.Json, "\uFEFF{\"a\": \"1\"}", "{\"a\": \"x\"}")]
    [InlineData(ConfigFormat.Properties, "\uFEFFa=1\n", "a=x\n")]
    [InlineData(ConfigFormat.Yaml, "\uFEFFa: '1'\n", "a: \"x\"\n")]
    internal void A_byte_order_mark_is_not_part_of_the_document(ConfigFormat format, string before, string after) =>
        Assert.Equal(after, Set(format, before, "a", "x"));

    [Theory]
    [InlineData(
        "{\"Log:Level\": {\"Default\": \"a\"}, \"Log\": {\"Console\": \"b\"}}",
        "Log:Level:Default",
        "{\"Log:Level\": {\"Default\": \"x\"}, \"Log\": {\"Console\": \"b\"}}"
    )]
    [InlineData(
        "{\"Log\": {\"Console\": \"b\"}, \"log\": {\"Level\": \"a\"}}",
        "log:level",
        "{\"Log\": {\"Console\": \"b\"}, \"log\": {\"Level\": \"x\"}}"
    )]
    [InlineData(
        "{\"Log:Level\": \"a\", \"Log\": {\"Console\": \"b\"}}",
        "Log:Level",
        "{\"Log:Level\": \"x\", \"Log\": {\"Console\": \"b\"}}"
    )]
    [InlineData(
        "{\"Log:Level\": \"a\", \"Log\": {\"Console\": \"b\"}}",
        "Log:New",
        "{\"Log:Level\": \"a\", \"Log\": {\"Console\": \"b\", \"New\": \"x\"}}"
    )]
    public void A_group_may_be_written_in_two_places(string before, string key, string after)
    {
        Assert.Equal(after, Set(ConfigFormat.Json, before, key, "x"));
        if (key != "Log:New")
        {
            Assert.Equal(after, Set(ConfigFormat.Yaml, before, key, "x"));
        }
    }

    [Theory]
    [InlineData(ConfigFormat.Yaml, "base: &base\n  size: 1\nprod:\n  <<: *base\n", "base:size", "prod:size")]
    [InlineData(ConfigFormat.Yaml, "a: &a\n  b: 1\nc: *a\n", "a:b", "c:b")]
    [InlineData(ConfigFormat.Yaml, "text: |\n  some", "b", "text")]
    internal void An_edit_that_would_change_another_key_is_refused(
        ConfigFormat format,
        string text,
        string key,
        string other
    ) =>
        Assert.Contains(
            $"'{other}'",
            ConfigErrors.Of(() => Set(format, text, key, "2"), ConfigErrorCode.CannotEdit, "set").Message,
            StringComparison.Ordinal
        );

    [Theory]
    [InlineData("{\n  \"a\": {},\n  \"l\": []\n}\n", "a:b", "a:b=x l=")]
    [InlineData("{\n  \"a\": {},\n  \"l\": []\n}\n", "l:0", "a= l:0=x")]
    public void An_empty_group_can_be_filled(string text, string key, string expected) =>
        Assert.Equal(expected, string.Join(' ', Settings(ConfigFormat.Json, Set(ConfigFormat.Json, text, key, "x"))));

    [Fact]
    public void The_last_key_of_a_group_takes_the_group_with_it_but_not_its_place_in_a_list()
    {
        Assert.Equal(
            "{\n  \"z\": 1\n}\n",
            Remove(
                ConfigFormat.Json,
                "{\n  \"a\": {\n    \"b\": {\n      \"c\": 1\n    }\n  },\n  \"z\": 1\n}\n",
                "a:b:c"
            )
        );
        Assert.Equal(
            "{\"l\": [{}, {\"b\": 2}]}",
            Remove(ConfigFormat.Json, "{\"l\": [{\"a\": 1}, {\"b\": 2}]}", "l:0:a")
        );
    }

    /// <summary>Existing values change in one pass. New keys are added after them.</summary>
    [Theory]
    [InlineData(
        ConfigFormat.Json,
        "{\n  \"ü\": 1, // one\n  \"b\": {\n    \"c\": true\n  }\n}\n",
        "{\n  \"ü\": 2, // one\n  \"b\": {\n    \"c\": false,\n    \"d\": \"x\",\n    \"e\": \"y\"\n  }\n}\n"
    )]
    [InlineData(
        ConfigFormat.Yaml,
        "ü: 1 # one\nb:\n  c: true\n",
        "ü: 2 # one\nb:\n  c: false\n  d: \"x\"\n  e: \"y\"\n"
    )]
    [InlineData(ConfigFormat.Properties, "ü=1\n# one\nb.c=true\n", "ü=2\n# one\nb.c=false\nb.d=x\nb.e=y\n")]
    internal void Several_keys_are_set_at_once(ConfigFormat format, string before, string after) =>
        Assert.Equal(
            after,
            DocumentEditor
                .Edit(
                    new(format, before),
                    "x",
                    [
                        KeyValuePair.Create("b:e", "y"),
                        KeyValuePair.Create("ü", "2"),
                        KeyValuePair.Create("b.c", "false"),
                        KeyValuePair.Create("b:d", "x"),
                    ],
                    []
                )
                .Content
        );

    private const string Toml =
        "# top\nname = \"shop\" # who\n\n# the server\n[server]\nport = 80 # http\n\n"
        + "[[zone]]\nname = \"eu\"\n[[zone]]\nname = \"us\"\nhosts = [\n  \"a\", # first\n]\n";

    [Theory]
    [InlineData("server.port", "81", "port = 80", "port = 81")]
    [InlineData("server.port", "http", "port = 80", "port = \"http\"")]
    [InlineData("zone:1:name", "ap", "\"us\"", "\"ap\"")]
    [InlineData("zone:1:hosts:0", "b", "\"a\",", "\"b\",")]
    [InlineData("zone:1:hosts:1", "b", "\"a\",", "\"a\", \"b\",")]
    [InlineData("zone:0:size", "2", "\"eu\"\n", "\"eu\"\nsize = \"2\"\n")]
    [InlineData("server:host name", "h", "# http\n", "# http\n\"host name\" = \"h\"\n")]
    [InlineData("debug", "true", "# who\n", "# who\ndebug = \"true\"\n")]
    [InlineData("mail:host", "mx", "# who\n", "# who\nmail.host = \"mx\"\n")]
    [InlineData("list:0", "a", "# who\n", "# who\nlist = [\"a\"]\n")]
    public void Setting_a_toml_key_changes_nothing_else(string key, string value, string before, string after) =>
        Assert.Equal(Toml.Replace(before, after, StringComparison.Ordinal), Set(ConfigFormat.Toml, Toml, key, value));

    [Theory]
    [InlineData("name", "name = \"shop\" # who\n")]
    [InlineData("server:port", "[server]\nport = 80 # http\n")]
    [InlineData("server", "[server]\nport = 80 # http\n")]
    [InlineData("zone:0", "[[zone]]\nname = \"eu\"\n")]
    public void Removing_a_toml_key_removes_its_lines_only(string key, string before) =>
        Assert.Equal(Toml.Replace(before, "", StringComparison.Ordinal), Remove(ConfigFormat.Toml, Toml, key));

    private const string Ini = "; top\nzone=eu\n\n[mail]\nhost = mx\nport=25\n\n[shop]\ncity=Bern";

    [Theory]
    [InlineData("mail:host", "mx2", "= mx\n", "= mx2\n")]
    [InlineData("mail.user", " a ", "port=25\n", "port=25\nuser=\" a \"\n")]
    [InlineData("debug", "1", "zone=eu\n", "zone=eu\ndebug=1\n")]
    [InlineData("log:level", "info", "city=Bern", "city=Bern\n[log]\nlevel=info\n")]
    public void Setting_an_ini_key_changes_nothing_else(string key, string value, string before, string after) =>
        Assert.Equal(Ini.Replace(before, after, StringComparison.Ordinal), Set(ConfigFormat.Ini, Ini, key, value));

    [Theory]
    [InlineData("mail:port", "port=25\n")]
    [InlineData("shop:city", "[shop]\ncity=Bern")]
    [InlineData("mail", "[mail]\nhost = mx\nport=25\n")]
    public void Removing_an_ini_key_removes_its_lines_only(string key, string before) =>
        Assert.Equal(Ini.Replace(before, "", StringComparison.Ordinal), Remove(ConfigFormat.Ini, Ini, key));

    [Theory]
    [InlineData("shop:city", "Basel", "# top\nexport SHOP__CITY=Basel # where\nMOTD='a\nb'\n")]
    [InlineData("motd", "it's \"x\"", "# top\nexport SHOP__CITY=Bern # where\nMOTD=\"it's \\\"x\\\"\"\n")]
    [InlineData(
        "Mail:Host",
        "${shop:city}.mx",
        "# top\nexport SHOP__CITY=Bern # where\nMOTD='a\nb'\nMail__Host=\"${shop:city}.mx\"\n"
    )]
    public void Setting_a_variable_changes_nothing_else(string key, string value, string after) =>
        Assert.Equal(after, Set(ConfigFormat.Env, "# top\nexport SHOP__CITY=Bern # where\nMOTD='a\nb'\n", key, value));

    [Theory]
    [InlineData("pa$word", "A='pa$word'\n")]
    [InlineData("`id`", "A='`id`'\n")]
    [InlineData("${b}", "A=\"${b}\"\n")]
    [InlineData("it's $5", "A=\"it's \\$5\"\n")]
    [InlineData("$a ${b} $${c} `", "A=\"\\$a ${b} $${c} \\`\"\n")]
    public void A_shell_does_not_replace_parts_of_a_value_in_env(string value, string after) =>
        Assert.Equal(after, Set(ConfigFormat.Env, "A=1\n", "A", value));

    [Fact]
    public void Removing_a_variable_removes_its_lines_only() =>
        Assert.Equal("# top\nB=1", Remove(ConfigFormat.Env, "# top\nexport A__C='a\nb' # x\nB=1", "a"));

    /// <summary>
    /// One edit has the same result as the same changes in a map. That includes groups and lists that are new, begin in
    /// another key, or end at the same place.
    /// </summary>
    [Theory]
    [InlineData(ConfigFormat.Json, "")]
    [InlineData(ConfigFormat.Json, "{\"z\": {\"y\": {\"x\": \"1\"}}}")]
    [InlineData(ConfigFormat.Json, "{\n  \"z\": {\n    \"y\": {\n      \"x\": \"1\"\n    }\n  }, // end\n}")]
    [InlineData(ConfigFormat.Yaml, "")]
    [InlineData(ConfigFormat.Yaml, "z:\n  y:\n    x: \"1\"")]
    [InlineData(ConfigFormat.Properties, "")]
    [InlineData(ConfigFormat.Properties, "z.y.x=1")]
    [InlineData(ConfigFormat.Toml, "")]
    [InlineData(ConfigFormat.Toml, "[z.y]\nx = '1'")]
    internal void Many_keys_are_set_at_once(ConfigFormat format, string before)
    {
        var keys = Enumerable
            .Range(0, 12)
            .Select(static i => $"l:{i}")
            .Concat(["z:y:x", "z:y:w", "z:y:v", "z:b", "z:c:d", "z:c:e", "m:0:a", "A:b", "B", "a:c", "n"])
            .ToList();
        var expected = new SortedDictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        keys.ForEach(key => expected[key] = key + "!");

        var edited = DocumentEditor.Edit(new(format, before), "x", [.. expected], []);

        Assert.Equal(
            expected.Select(static pair => $"{pair.Key}={pair.Value}").Order(StringComparer.OrdinalIgnoreCase),
            Settings(format, edited.Content).Order(StringComparer.OrdinalIgnoreCase),
            StringComparer.OrdinalIgnoreCase
        );
        edited.Parse("x", isNew: true);
    }

    [Theory]
    [InlineData(
        ConfigFormat.Json,
        "{\n  \"a\": {\n    \"b\": 1,\n    \"c\": 2\n  },\n  \"d\": 3,\n  \"e\": 4\n}\n",
        "{\n  \"d\": 3\n}\n"
    )]
    [InlineData(ConfigFormat.Yaml, "a:\n  b: 1\n  c: 2\nd: 3\ne: 4\n", "d: 3\n")]
    [InlineData(ConfigFormat.Properties, "a.b=1\na.c=2\nd=3\ne=4\n", "d=3\n")]
    internal void Several_keys_are_removed_at_once(ConfigFormat format, string before, string after)
    {
        Assert.Equal(after, DocumentEditor.Edit(new(format, before), "x", [], ["a:b", "e", "a.c"]).Content);
        Assert.Contains(
            "'f'",
            ConfigErrors
                .Of(
                    () => DocumentEditor.Edit(new(format, before), "x", [], ["e", "f"]),
                    ConfigErrorCode.UnknownKey,
                    "remove"
                )
                .Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Several_elements_of_a_list_are_removed_by_the_places_that_they_have() =>
        Assert.Equal(
            "{\"l\": [2, 4]}",
            DocumentEditor
                .Edit(
                    new(ConfigFormat.Json, "{\"l\": [1, 2, 3, 4], \"g\": {\"a\": 1}}"),
                    "x",
                    [],
                    ["l:0", "l:2", "g", "g:a"]
                )
                .Content
        );

    [Fact]
    public void Texts_of_a_document_for_another_program_are_edited_as_they_are()
    {
        var document = new ConfigDocument(ConfigFormat.Json, "{\"a\": \"${longdate}\"}") { KeepsReferences = true };
        var edited = DocumentEditor.Edit(document, "x", [KeyValuePair.Create("a", "${shortdate} $${x}")], []);
        Assert.Equal((true, "{\"a\": \"${shortdate} $${x}\"}"), (edited.KeepsReferences, edited.Content));
    }

    [Fact]
    public void Removing_a_property_removes_its_lines() =>
        Assert.Equal(
            "# one\n# two\nempty\n",
            Remove(ConfigFormat.Properties, "# one\na.b = 1\n# two\na.c=x \\\n  y\nempty\n", "a")
        );

    [Theory]
    [InlineData("server:port", "8081", "# top\nserver:\n  port: 8081 # http\n  name: 'a'\nlist:\n  - x\n")]
    [InlineData("server:name", "b c", "# top\nserver:\n  port: 8080 # http\n  name: \"b c\"\nlist:\n  - x\n")]
    [InlineData("server:host", "h", "# top\nserver:\n  port: 8080 # http\n  name: 'a'\n  host: \"h\"\nlist:\n  - x\n")]
    [InlineData(
        "other.deep",
        "1",
        "# top\nserver:\n  port: 8080 # http\n  name: 'a'\nlist:\n  - x\nother:\n  deep: \"1\"\n"
    )]
    [InlineData("list:0", "z", "# top\nserver:\n  port: 8080 # http\n  name: 'a'\nlist:\n  - z\n")]
    [InlineData("list:0", "y", "# top\nserver:\n  port: 8080 # http\n  name: 'a'\nlist:\n  - \"y\"\n")]
    public void Setting_a_yaml_key_changes_nothing_else(string key, string value, string expected) =>
        Assert.Equal(
            expected,
            Set(ConfigFormat.Yaml, "# top\nserver:\n  port: 8080 # http\n  name: 'a'\nlist:\n  - x\n", key, value)
        );

    private const string Yaml =
        "# top\nserver:\n  # the port\n  port: 8080 # http\n  name: 'a'\n\n# lists\nlist:\n  - x\n"
        + "  - y # why\nnested:\n  only:\n    one: 1\ntext: |\n  some\n\n  text\nempty:\nlast: 1\n";

    [Theory]
    [InlineData("server:port", "  port: 8080 # http\n", "")]
    [InlineData("server.name", "  name: 'a'\n", "")]
    [InlineData("server", "server:\n  # the port\n  port: 8080 # http\n  name: 'a'\n", "")]
    [InlineData("list", "list:\n  - x\n  - y # why\n", "")]
    [InlineData("nested:only:one", "nested:\n  only:\n    one: 1\n", "")]
    [InlineData("text", "text: |\n  some\n\n  text\n", "")]
    [InlineData("empty", "empty:\n", "")]
    [InlineData("LAST", "last: 1\n", "")]
    public void Removing_a_yaml_key_removes_its_lines_only(string key, string before, string after)
    {
        Assert.Equal(Yaml.Replace(before, after, StringComparison.Ordinal), Remove(ConfigFormat.Yaml, Yaml, key));
        var windows = Yaml.ReplaceLineEndings("\r\n");
        Assert.Equal(
            windows.Replace(before.ReplaceLineEndings("\r\n"), after, StringComparison.Ordinal),
            Remove(ConfigFormat.Yaml, windows, key)
        );
    }

    [Theory]
    [InlineData("a: 1\nlist: [x, y]\n", "list", "a: 1\n")]
    [InlineData("a: 1\nlist: [x, y]\nmap: {k: 1} # why\n", "map", "a: 1\nlist: [x, y]\n")]
    [InlineData("a: 1\nlist: [x, y] # why\nb: 2", "list", "a: 1\nb: 2")]
    [InlineData("a: 1\nb:\n  - 1", "b", "a: 1\n")]
    public void Removing_a_yaml_key_with_a_flow_value(string before, string key, string after) =>
        Assert.Equal(after, Remove(ConfigFormat.Yaml, before, key));

    /// <summary>
    /// A list replaces the list of a lower layer as a whole. A mapping with numbers as keys would not.
    /// </summary>
    [Theory]
    [InlineData(ConfigFormat.Json, "", "list:0", "{\n  \"list\": [\n    \"x\"\n  ]\n}\n")]
    [InlineData(
        ConfigFormat.Json,
        "",
        "a:list:0:name",
        "{\n  \"a\": {\n    \"list\": [\n      {\n        \"name\": \"x\"\n      }\n    ]\n  }\n}\n"
    )]
    [InlineData(ConfigFormat.Yaml, "", "list:0", "list:\n  - \"x\"\n")]
    [InlineData(ConfigFormat.Yaml, "b: 1\n", "a:list:0:name", "b: 1\na:\n  list:\n    - name: \"x\"\n")]
    [InlineData(ConfigFormat.Yaml, "list:\n", "list:0", "list:\n  - \"x\"\n")]
    [InlineData(ConfigFormat.Properties, "", "list:0", "list[0]=x\n")]
    internal void The_first_element_of_a_new_list_makes_a_list(
        ConfigFormat format,
        string before,
        string key,
        string after
    )
    {
        var edited = Set(format, before, key, "x");

        Assert.Equal(after, edited);
        Assert.Contains($"{key}=x", Settings(format, edited));
    }

    [Fact]
    public void Removing_the_only_yaml_key_leaves_the_comments() =>
        Assert.Equal("# top\n", Remove(ConfigFormat.Yaml, "# top\na: 1 # one\n", "a"));

    [Theory]
    [InlineData("list:2", "z", "  - y # why\n", "  - y # why\n  - \"z\"\n")]
    [InlineData("empty:a", "z", "empty:\n", "empty:\n  a: \"z\"\n")]
    [InlineData("empty:a:b", "z", "empty:\n", "empty:\n  a:\n    b: \"z\"\n")]
    public void Yaml_lists_and_empty_places_take_new_values(string key, string value, string before, string after) =>
        Assert.Equal(Yaml.Replace(before, after, StringComparison.Ordinal), Set(ConfigFormat.Yaml, Yaml, key, value));

    [Theory]
    [InlineData("a:\n  - 1 # one\n  - 2 # two\nb: 1\n", "a:0", "a:\n  - 2 # two\nb: 1\n")]
    [InlineData("a:\n- 1\n-\n- 3\n- 4", "a:1 a:3", "a:\n- 1\n- 3\n")]
    [InlineData("a: # list\n- 1\n- 2\nb: 1\n", "a:0 a:1", "a: [] # list\nb: 1\n")]
    [InlineData("a:\n  - # first -\n    b: 1\n    c: 2\n  - 2\n", "a:0", "a:\n  - 2\n")]
    [InlineData("a:\n  - b: 1\n    c: 2\n", "a:0:b", "a:\n  - c: 2\n")]
    [InlineData("a:\n  - c: 1\n    b: 2\n    d: 3\n", "a:0:b a:0:c", "a:\n  - d: 3\n")]
    [InlineData("a:\n  - b: 1\n    c: 2\n  - 2\n", "a:0:b a:0:c", "a:\n  - {}\n  - 2\n")]
    [InlineData("a:\n  - 1\n  - b: 1\n    c: 2\n  - 3\n", "a:0 a:1:b a:1:c", "a:\n  - {}\n  - 3\n")]
    [InlineData("a:\n  - - 1\n    - 2\n  - - 3\n", "a:0:0 a:1:0", "a:\n  - - 2\n  - []\n")]
    public void Elements_of_a_yaml_list_and_their_keys_are_removed(string before, string keys, string after)
    {
        foreach (var newline in (string[])["\n", "\r\n"])
        {
            var document = new ConfigDocument(ConfigFormat.Yaml, before.ReplaceLineEndings(newline));

            var edited = DocumentEditor.Edit(document, "x", [], keys.Split(' '));

            Assert.Equal(after.ReplaceLineEndings(newline), edited.Content);
        }
    }

    [Theory]
    [InlineData(ConfigFormat.Yaml, "a: {0: 1, b: 2}\n")]
    [InlineData(ConfigFormat.Toml, "a = {0 = 1, b = 2}\n")]
    internal void The_refusal_to_remove_from_brackets_gives_that_reason(ConfigFormat format, string text) =>
        Assert.Contains(
            "in brackets",
            ConfigErrors.Of(() => Remove(format, text, "a:0"), ConfigErrorCode.CannotEdit, "remove").Message,
            StringComparison.Ordinal
        );

    [Theory]
    [InlineData("a: {b: 1, c: 2}\n", "a:b")]
    [InlineData("a:\n  - &x 1\n  - *x\n", "a:0")]
    [InlineData("a:\n  - |\n    text\n  - 2\n    # two\n", "a:1")]
    [InlineData("a: &x\n  b: 1\nc: *x\n", "a")]
    [InlineData("? a\n: 1\nb: 2\n", "a")]
    public void An_unsafe_removal_is_refused(string text, string key) =>
        ConfigErrors.Of(() => Remove(ConfigFormat.Yaml, text, key), ConfigErrorCode.CannotEdit, "remove");

    [Theory]
    [InlineData(ConfigFormat.Yaml, "a: |\n  text\n", "a")]
    [InlineData(ConfigFormat.Yaml, "a: {b: 1}\n", "a:c")]
    [InlineData(ConfigFormat.Json, "{\"a\": {\"b\": 1}}", "a")]
    [InlineData(ConfigFormat.Json, "{\"a\": 1}", "a:b")]
    [InlineData(ConfigFormat.Toml, "a = 1\n", "a:b")]
    [InlineData(ConfigFormat.Toml, "a = {b = 1}\n", "a")]
    [InlineData(ConfigFormat.Xml, "<r/>", "a")]
    internal void An_unsafe_edit_is_refused(ConfigFormat format, string text, string key) =>
        ConfigErrors.Of(() => Set(format, text, key, "x"), ConfigErrorCode.CannotEdit, "set");

    [Fact]
    public void An_edit_is_refused_if_its_first_key_makes_the_text_unreadable() =>
        ConfigErrors.Of(
            () => DocumentEditor.Edit(new(ConfigFormat.Yaml, "\n...\n"), "n", [new("a", "1"), new("b", "2")], []),
            ConfigErrorCode.CannotEdit,
            "set"
        );

    [Fact]
    public void Removing_what_is_not_there_is_refused()
    {
        ConfigErrors.Of(() => Remove(ConfigFormat.Json, "{}", "a"), ConfigErrorCode.UnknownKey, "remove");
        ConfigErrors.Of(() => Remove(ConfigFormat.Properties, "", "a"), ConfigErrorCode.UnknownKey, "remove");
        ConfigErrors.Of(() => Remove(ConfigFormat.Yaml, "b: 1\n", "a"), ConfigErrorCode.UnknownKey, "remove");
        ConfigErrors.Of(() => Remove(ConfigFormat.Yaml, "", "a"), ConfigErrorCode.UnknownKey, "remove");
        ConfigErrors.Of(() => Set(ConfigFormat.Properties, "", "a..b", "1"), ConfigErrorCode.InvalidKey, "set");
    }

    /// <summary>Any edit of any document gives the settings that a map would, and keeps every comment.</summary>
    [Theory]
    [InlineData(ConfigFormat.Json)]
    [InlineData(ConfigFormat.Properties)]
    [InlineData(ConfigFormat.Yaml)]
    [InlineData(ConfigFormat.Toml)]
    [InlineData(ConfigFormat.Env)]
    internal void Random_edits_do_what_they_would_do_to_a_map(ConfigFormat format)
    {
        var key = Gen.Select(Gen.Char["ab"], Gen.Char["cd"], Gen.Char["ef"])
            .Select(static parts => $"{parts.Item1}:{parts.Item2}:{parts.Item3}");
        var value = Gen.String[Gen.Char[" a=:#!\\\"'{}[],/*\tü\n"], 0, 6];
        var edit = Gen.Select(key, value, Gen.Bool);
        Gen.Select(edit.Array[1, 12], Gen.Bool)
            .Sample(
                input =>
                {
                    var (edits, oneLine) = input;
                    var text =
                        format != ConfigFormat.Json ? "# kept\n"
                        : oneLine ? "{ /* kept */ }"
                        : "{\n  // kept\n}\n";
                    var map = new SortedDictionary<string, string>(StringComparer.Ordinal);
                    foreach (var (name, to, remove) in edits)
                    {
                        if (remove && map.Remove(name))
                        {
                            text = Remove(format, text, name);
                        }
                        else
                        {
                            map[name] = to;
                            text = Set(format, text, name, to);
                        }

                        Assert.Equal(map.Select(static pair => $"{pair.Key}={pair.Value}"), Settings(format, text));
                        Assert.Contains("kept", text, StringComparison.Ordinal);
                    }
                },
                iter: 1_000
            );
    }

    private static string Set(ConfigFormat format, string text, string key, string value) =>
        DocumentEditor.Edit(new(format, text), "application", [KeyValuePair.Create(key, value)], []).Content;

    private static string Remove(ConfigFormat format, string text, string key) =>
        DocumentEditor.Edit(new(format, text), "application", [], [key]).Content;

    private static IEnumerable<string> Settings(ConfigFormat format, string text) =>
        FlatSettings
            .Of(new ConfigDocument(format, text).Parse("application"))
            .Select(static setting => $"{setting.Key}={setting.Value.Text}");
}
