using System.Text;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using CsCheck;
using Microsoft.Extensions.Configuration;

namespace Concord.Tests.Configs;

public sealed class DocumentReaderTests
{
    [Theory]
    [InlineData("# mail\nSmtp:Port = 25\nSmtp:Sender = Shop\n", true)]
    [InlineData("Smtp:Port = 25\na = 1\na = 2\n", false)]
    public void A_refusal_explains_a_colon_in_the_key_of_its_line(string text, bool explains)
    {
        var document = new ConfigDocument(ConfigFormat.Properties, text);

        var refusal = Assert.Throws<ConfigException>(() => document.Parse("application"));

        Assert.Equal(explains, refusal.Error.Remedy.Contains("ends at its first ':'", StringComparison.Ordinal));
    }

    [Fact]
    public void Json_keeps_numbers_as_written_and_null_is_empty() =>
        Assert.Equal(
            "A:B=1.50 A:C=true A:D= A:E=1e3 List:0=x List:1:k=v",
            Read(
                ConfigFormat.Json,
                """
                {
                  // comment
                  "A": { "B": 1.50, "C": true, "D": null, "E": 1e3 },
                  "List": [ "x", { "k": "v" }, ], /* trailing comma */
                }
                """
            )
        );

    [Theory]
    [InlineData("""{"a:b":{"c":[1,[2,3],{"d":"x"}]},"E":"ü","f":true,"g":-0.10}""")]
    [InlineData(
        """{"none":null,"object":{},"list":[],"text":"","rules":[{},{"limit":10},null,[]],"map":{"entry":{}}}"""
    )]
    [InlineData("""{"Log":{"a":1},"log":{"B":2},"LOG:c":3}""")]
    [InlineData("""{"separators":{"\t":"tab","\n":"line","\u0000":"none"}}""")]
    [InlineData("""{"":{"a":1},"a":{"":2,"b":{"":{"":3}},"c::d":[{"":4}]},":e":5}""")]
    public void Json_gives_the_keys_and_values_of_the_framework_but_for_booleans(string json) =>
        Assert.Equal(
            Framework(json, static (builder, stream) => builder.AddJsonStream(stream))
                .Replace("True", "true", StringComparison.Ordinal),
            ReadWithNulls(ConfigFormat.Json, json)
        );

    [Theory]
    [InlineData("<r><a x='1'>text</a><b><c>2</c></b></r>")]
    [InlineData("<r><s Name='first'><k>1</k></s><s Name='second'><k>2</k></s></r>")]
    [InlineData("<r><s>1</s><s>2</s><t k='v'/></r>")]
    [InlineData("<r top='1'><a><![CDATA[<x>]]></a><!-- no --></r>")]
    [InlineData("<r><a></a><b> </b><c/><d><e/></d><f x='1'></f></r>")]
    [InlineData("<r><a><!-- nothing --></a><b>&lt;&#10;</b></r>")]
    [InlineData("<r Name='Shop'><Currency>EUR</Currency></r>")]
    [InlineData("<r name='A:B' v='1'><c>1</c></r>")]
    [InlineData("<r><s Name='k'><a>1</a></s><s><k><b>2</b></k></s><t Name=''>3</t></r>")]
    [InlineData("<r><A><x>1</x></A><a><y>2</y></a></r>")]
    [InlineData("<r><l><x></x><x>1</x></l><m><x k='1'/><x>2</x></m></r>")]
    [InlineData("<r></r>")]
    [InlineData("<r><s k='1'/><s Name='x' k='2'/><s>3</s></r>")]
    [InlineData("<r><s Name='x'><a>1</a></s><S><b>2</b></S><s Name='X'><a>3</a></s></r>")]
    public void Xml_gives_the_keys_and_values_of_the_framework(string xml) =>
        Assert.Equal(
            Framework(xml, static (builder, stream) => builder.AddXmlStream(stream)),
            ReadWithNulls(ConfigFormat.Xml, xml)
        );

    /// <summary>The framework drops empty elements, so its list is shorter than the one in the document.</summary>
    [Fact]
    public void Empty_elements_keep_their_place_in_a_list() =>
        Assert.Equal(
            "rule:0=null rule:1:limit=10",
            ReadWithNulls(ConfigFormat.Xml, "<r><rule/><rule><limit>10</limit></rule></r>")
        );

    [Theory]
    [InlineData("[mail]\nhost = mx\n\n[shop]\ncity = Bern\n")]
    [InlineData("a=\"x\"\n; c\n# d\n/ e\n b = \" x \" \nc='y'\nd=\"\nurl=http://x;y # z\ne=\n")]
    [InlineData("[a:b]\r\nx=1\r\n[ c ]\r\ny.z=2\r\n[A:B]\r\nz=3")]
    [InlineData("x=1\n[]\ny=2\n[a]\n=3\n")]
    public void Ini_gives_the_keys_and_values_of_the_framework(string ini) =>
        Assert.Equal(
            Framework(ini, static (builder, stream) => builder.AddIniStream(stream)),
            ReadWithNulls(ConfigFormat.Ini, ini)
        );

    [Theory]
    [InlineData("export SHOP__CITY=\"Bern\"\n", "SHOP:CITY=Bern")]
    [InlineData(
        "# comment\r\n\r\nA=1\r\nB = two words  # comment\r\nC=a#b\r\nD=\r\nE= # nothing",
        "A=1 B=two words C=a#b D= E="
    )]
    [InlineData(
        "A='it ${x} \\n' # c\nB=\"l1\\nl2 \\\"q\\\" \\d\"\nC=it's\n",
        "A=it $${x} \\n B=l1\nl2 \"q\" \\d C=it's"
    )]
    [InlineData("KEY=\"-----BEGIN\nabc\n\"\nB=${A}\nC=\"\\${A}\"\n", "B=${A} C=$${A} KEY=-----BEGIN\nabc\n")]
    public void Env_files_are_read_as_shells_and_the_framework_have_them(string env, string expected) =>
        Assert.Equal(expected, Read(ConfigFormat.Env, env));

    [Fact]
    public void An_empty_document_has_no_settings_in_any_format()
    {
        foreach (var format in Enum.GetValues<ConfigFormat>().Where(static format => format != ConfigFormat.Text))
        {
            Assert.Equal("", Read(format, ""));
            Assert.Equal("", Read(format, "\uFEFF \r\n"));
        }
    }

    [Theory]
    [InlineData(
        "a: !!int \"3\"\nb: !!bool true\nc: !!null x\nd: !!str 1\ne: !!float 1.50\nf: !!timestamp 2001-12-14\ng: ! 5\n",
        "a=3:Number b=true:Boolean c=:Null d=1:Text e=1.50:Number f=2001-12-14:Text g=5:Text"
    )]
    [InlineData(
        "a: 2001-12-14t21:59:43Z\nb: 012\nc: 0o14\nd: .inf\ne: 1e3\nf: +1\ng: 1_000\n",
        "a=2001-12-14t21:59:43Z:Text b=012:Text c=0o14:Number d=.inf:Text e=1e3:Number f=+1:Text g=1_000:Text"
    )]
    [InlineData(
        "a: {}\nb: []\nc:\n- {}\n- x: 1\nd: ''\n",
        "a=:EmptyObject b=:EmptyList c:0=:EmptyObject c:1:x=1:Number d=:Text"
    )]
    public void Yaml_has_the_kinds_of_its_core_schema(string yaml, string expected) =>
        Assert.Equal(expected, ReadWithKinds(ConfigFormat.Yaml, yaml));

    [Theory]
    [InlineData(
        "a = 1.10\nb = 100.0\nc = 0.00001\nd = 1e06\ne = +1_0.5\nf = -0\ng = 0xFF\nh = inf\n",
        "a=1.10:Number b=100.0:Number c=0.00001:Number d=1e06:Number "
            + "e=10.5:Number f=-0:Number g=255:Number h=Infinity:Text"
    )]
    [InlineData(
        "a = 1979-05-27 07:32:00z\nb = 1979-05-27T07:32:00.10-07:00\nc = 1979-05-27\nd = 07:32:00\n",
        "a=1979-05-27T07:32:00Z:Text b=1979-05-27T07:32:00.10-07:00:Text c=1979-05-27:Text d=07:32:00:Text"
    )]
    [InlineData(
        "[[shop]]\ncity = 'Bern'\n[mail]\nhost = 'mx'\n[[shop]]\ncity = 'Basel'\n[[shop.till]]\nid = 1\n",
        "mail:host=mx:Text shop:0:city=Bern:Text shop:1:city=Basel:Text shop:1:till:0:id=1:Number"
    )]
    [InlineData(
        "[[rule]]\n[[rule]]\nlimit = 10\n[empty]\n",
        "empty=:EmptyObject rule:0=:EmptyObject rule:1:limit=10:Number"
    )]
    [InlineData(
        "[a.b]\nx = 1\n[a]\ny = { z = [ { k = 1 }, {} ], 'w.v' = 2 }\nc.d = 3\n",
        "a:b:x=1:Number a:c:d=3:Number a:y:w.v=2:Number a:y:z:0:k=1:Number a:y:z:1=:EmptyObject"
    )]
    [InlineData(
        "'' = 1\nx.'' = 2\n[a]\n''.'' = 3\n[[b.'']]\nc = 4\n",
        "=1:Number a::=3:Number b::0:c=4:Number x:=2:Number"
    )]
    public void Toml_keeps_spellings_and_tables(string toml, string expected) =>
        Assert.Equal(expected, ReadWithKinds(ConfigFormat.Toml, toml));

    /// <summary>
    /// A document that an older server has accepted and published must stay readable for its services.
    /// </summary>
    [Theory]
    [InlineData(ConfigFormat.Toml, "[a]\nx = 1\n[a]\ny = 2\n", "a:x=1 a:y=2")]
    [InlineData(ConfigFormat.Yaml, "a:\n  x: 1\na:\n  y: 2\n", "a:x=1 a:y=2")]
    internal void A_group_that_is_written_twice_is_refused_when_it_is_put_but_read_when_it_is_published(
        ConfigFormat format,
        string text,
        string expected
    )
    {
        Assert.Equal(expected, Read(format, text));
        Assert.Equal(
            3,
            ConfigErrors
                .Of(
                    () => new ConfigDocument(format, text).Parse("x", isNew: true),
                    ConfigErrorCode.MalformedDocument,
                    "document.content"
                )
                .Line
        );
    }

    [Fact]
    public void Yaml_with_anchors_merge_keys_and_kinds() =>
        Assert.Equal(
            "base:a=1 base:b=two blank= copy:a=1 copy:b=own list:0=x "
                + "list:1=true nested:deep:k=0x1F no=no text=one line",
            Read(
                ConfigFormat.Yaml,
                """
                # comment
                base: &base
                  a: 1
                  b: two
                copy:
                  <<: *base
                  b: own
                list: [x, True]
                blank: ~
                nested: { deep: { k: 0x1F } }
                no: no
                text: >-
                  one
                  line
                """
            )
        );

    [Theory]
    [InlineData("a: &a {x: 1, y: 2}\nb:\n  !!merge <<: *a\n  y: 3\n", "a:x=1 a:y=2 b:x=1 b:y=3")]
    [InlineData("a: {!!str <<: {x: 1}}\nb: {'<<': 2}\n", "a:<<:x=1 b:<<=2")]
    [InlineData("!!com.example.Settings\na: !pool {x: 1}\nb: !hosts [y]\n", "a:x=1 b:0=y")]
    public void Yaml_tags_on_merge_keys_mappings_and_lists(string text, string expected) =>
        Assert.Equal(expected, Read(ConfigFormat.Yaml, text));

    [Theory]
    [InlineData(ConfigFormat.Yaml, "a: 1\n--- # end\n", "Remove this line '---'")]
    [InlineData(ConfigFormat.Yaml, "a: 1\n---\nb: 2\n", "Keep one document")]
    [InlineData(ConfigFormat.Toml, "a = -1\nmask = 0xFFFF_FFFF_FFFF_FFFF", "Put it in quotes")]
    [InlineData(ConfigFormat.Toml, "a = 0x7FFFFFFFFFFFFFFF\nb = [0x8000000000000000]", "Put it in quotes")]
    internal void A_new_document_is_refused_with_the_remedy_that_fits(ConfigFormat format, string text, string remedy)
    {
        var error = ConfigErrors.Of(
            () => new ConfigDocument(format, text).Parse("x", isNew: true),
            ConfigErrorCode.MalformedDocument,
            "document.content"
        );

        Assert.Equal(2, error.Line);
        Assert.StartsWith(remedy, error.Remedy, StringComparison.Ordinal);
    }

    [Fact]
    public void Properties_in_the_syntax_of_java() =>
        Assert.Equal(
            "a:b=1 colon=x:y empty= list:0=p list:1:k=q long=one two path:Microsoft.Net=ä tab=\ta",
            Read(
                ConfigFormat.Properties,
                "# comment\n! other\na.b = 1\ncolon: x:y\nempty\nlist[0]=p\nlist[1].k=q\n"
                    + "long=one \\\n   two\npath.Microsoft\\.Net=\\u00e4\ntab=\\ta\n"
            )
        );

    /// <summary>Java has such keys too. A dot before an index ends an empty part.</summary>
    [Fact]
    public void Properties_with_empty_parts() =>
        Assert.Equal(
            "=1 ::a=2 b:=3 c::d=4 e:0:=5 f::0=6",
            Read(ConfigFormat.Properties, "\\\n#c\n=1\n..a=2\nb.=3\nc..d=4\ne[0].=5\nf..[0]=6\n")
        );

    [Fact]
    public void Toml_tables_lists_and_dates() =>
        Assert.Equal(
            "a:b:0:k=1 a:b:1:k=2 flag=true n=1000 t:when=2026-01-02T03:04:05Z t:x=y",
            Read(
                ConfigFormat.Toml,
                "n = 1_000\nflag = true\nt.x = 'y'\nt.when = 2026-01-02T03:04:05Z\n[[a.b]]\nk = 1\n[[a.b]]\nk = 2\n"
            )
        );

    [Fact]
    public void Plain_text_is_one_value_under_the_name() =>
        Assert.Equal("motd=hello\n", Read(ConfigFormat.Text, "hello\n", "motd"));

    [Theory]
    [InlineData(ConfigFormat.Json, "{\n  \"a\": 1,\n  \"b\" 2\n}", 3, 7)]
    [InlineData(ConfigFormat.Json, "{\"a\": 1,\n \"A\": 2}", 2, 2)]
    [InlineData(ConfigFormat.Json, "[1]", 1, 1)]
    [InlineData(ConfigFormat.Json, "{\"ü\": 1} x", 1, 10)]
    [InlineData(ConfigFormat.Yaml, "a: 1\nb: [1, 2\n", 3, 1)]
    [InlineData(ConfigFormat.Yaml, "a: 1\na: 2\n", 2, 4)]
    [InlineData(ConfigFormat.Yaml, "a: *nowhere\n", 1, 4)]
    [InlineData(ConfigFormat.Yaml, "a: !secret x\n", 1, 4)]
    [InlineData(ConfigFormat.Yaml, "a: 1\n---\nb: 2\n", 2, 1)]
    [InlineData(ConfigFormat.Yaml, "hosts: [eu-1, eu-2\nport: 80\n", 2, 1)]
    [InlineData(ConfigFormat.Yaml, "a: 1\nb: 2\nc:\n\td: 3\n", 4, 1)]
    [InlineData(ConfigFormat.Ini, "[a]\nb=1\n x\n", 3, 2)]
    [InlineData(ConfigFormat.Ini, "[a]\nb=1\nB=2\n", 3, 1)]
    [InlineData(ConfigFormat.Env, "A=1\nB='x\n", 2, 3)]
    [InlineData(ConfigFormat.Env, "A=1\nhello world\n", 2, 1)]
    [InlineData(ConfigFormat.Env, "A=\"x\" y\n", 1, 6)]
    [InlineData(ConfigFormat.Xml, "<!-- nothing -->", 1, 1)]
    [InlineData(ConfigFormat.Properties, "a=1\n\nb=\\u12", 3, 3)]
    [InlineData(ConfigFormat.Properties, "a=1\nA=2\n", 2, 1)]
    [InlineData(ConfigFormat.Properties, "l[1]=x\n", 1, 1)]
    [InlineData(ConfigFormat.Toml, "a = 1\nb = = 2\n", 2, 5)]
    [InlineData(ConfigFormat.Xml, "<r>\n<a></b></r>", 2, 6)]
    [InlineData(ConfigFormat.Xml, "<!-- c -->\n <!DOCTYPE r [<!ENTITY x 'y'>]><r/>", 2, 2)]
    internal void A_malformed_document_is_refused_with_line_and_column(
        ConfigFormat format,
        string text,
        int line,
        int column
    )
    {
        var error = ConfigErrors.Of(() => Read(format, text), ConfigErrorCode.MalformedDocument, "document.content");
        Assert.Equal((line, column), (error.Line, error.Column));
    }

    /// <summary>People copy such characters from chats and web pages, and do not see them.</summary>
    [Theory]
    [InlineData(
        ConfigFormat.Json,
        "{\n  “a”: 1\n}",
        "Line 2, column 3 has a typographic quotation mark instead of \" or ' (U+201C)."
    )]
    [InlineData(
        ConfigFormat.Yaml,
        "a:\n  b:\u00a0x\n  c: 1\n",
        "Line 2, column 5 has a special space instead of an ordinary one (U+00A0)."
    )]
    [InlineData(
        ConfigFormat.Toml,
        "a =\u00a01\n",
        "Line 1, column 4 has a special space instead of an ordinary one (U+00A0)."
    )]
    [InlineData(ConfigFormat.Json, "{\"a\": \"“b”\" 1}", "at this place.")]
    internal void A_character_that_only_looks_right_is_named(ConfigFormat format, string text, string hint) =>
        Assert.EndsWith(
            hint,
            ConfigErrors.Of(() => Read(format, text), ConfigErrorCode.MalformedDocument, "document.content").Remedy,
            StringComparison.Ordinal
        );

    /// <summary>TOML tells these two keys apart, .NET does not: a service could get only one of them.</summary>
    [Fact]
    public void Keys_that_differ_only_in_case_are_refused_by_name()
    {
        var error = ConfigErrors.Of(
            () => Read(ConfigFormat.Toml, "key = 1\nKEY = 2\n"),
            ConfigErrorCode.MalformedDocument,
            "document.content"
        );
        Assert.Equal(("The key 'key' is written twice (first in line 1).", 2), (error.Message, error.Line));
    }

    /// <summary>Each character of a line is read only once, however long the line is.</summary>
    [Fact]
    public void The_places_in_one_long_line_cost_one_pass()
    {
        var utf8 = Encoding.UTF8.GetBytes(
            $"{{\"list\":[{string.Join(',', Enumerable.Repeat("\"ü\"", 5_000))}],"
                + $"{string.Join(',', Enumerable.Range(0, 4_000).Select(static i => $"\"k{i}\":{{\"ä\":{i}}}"))}}}"
        );
        var positions = new TextPositions(utf8);

        var tree = JsonReader.Read(utf8, new DocumentTree(keepsReferences: false, isNew: true), positions);

        Assert.Equal(4_001, tree.Children.Count);
        Assert.InRange(positions.Passed, utf8.Length / 2, utf8.Length);
    }

    /// <summary>
    /// Twice the text, all on one line or in one value, takes about twice the memory: nothing is copied again for each
    /// part.
    /// </summary>
    [Theory]
    [InlineData(ConfigFormat.Json, "{", "\"k#\":1,", "\"z\":1}")]
    [InlineData(ConfigFormat.Yaml, "{", "k#: 1, ", "z: 1}")]
    [InlineData(ConfigFormat.Toml, "a = [", "1,", "1]")]
    [InlineData(ConfigFormat.Xml, "<r><a>", "x<!---->", "</a></r>")]
    [InlineData(ConfigFormat.Properties, "a=", "x\\\n", "y")]
    [InlineData(ConfigFormat.Properties, "", "k#=1\r", "")]
    [InlineData(ConfigFormat.Ini, "a=", "x;y ", "")]
    [InlineData(ConfigFormat.Env, "A=\"", "\\n#", "\"")]
    internal void Twice_the_text_takes_twice_the_memory(ConfigFormat format, string head, string part, string tail)
    {
        var (one, two) = (Text(4_000), Text(8_000));

        // The text differs, because the tree of the same one would only be copied.
        _ = Read(format, Text(3_999));

        var small = AllocatedBy(() => Read(format, one));
        var large = AllocatedBy(() => Read(format, two));

        Assert.InRange(large, small, 3 * small);

        string Text(int parts) =>
            head
            + string.Concat(Enumerable.Range(0, parts).Select(i => part.Replace("#", $"{i}", StringComparison.Ordinal)))
            + tail;

        static long AllocatedBy(Action read)
        {
            var before = GC.GetAllocatedBytesForCurrentThread();
            read();
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }
    }

    [Fact]
    public void A_name_of_very_many_parts_is_refused_before_it_fills_the_memory()
    {
        var text =
            $"a: &a\n  ? \"{new string(':', 10_000)}\"\n  : 1\nb: [{string.Join(',', Enumerable.Repeat("*a", 20))}]\n";
        var before = GC.GetAllocatedBytesForCurrentThread();

        ConfigErrors.Of(() => Read(ConfigFormat.Yaml, text), ConfigErrorCode.TooLarge, "document.content");

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 5 << 20);
    }

    [Theory]
    [InlineData("? \"#\"\n  : 1")]
    [InlineData("x: \"${#\"")]
    public void A_long_text_that_aliases_repeat_is_refused_before_it_fills_the_memory(string member)
    {
        var text =
            $"a: &a\n  {member.Replace("#", new string('x', 100_000), StringComparison.Ordinal)}\n"
            + $"b: [{string.Join(',', Enumerable.Repeat("*a", 1_000))}]\n";
        var document = new ConfigDocument(ConfigFormat.Yaml, text) { KeepsReferences = true };
        var before = GC.GetAllocatedBytesForCurrentThread();

        ConfigErrors.Of(() => document.Parse("x"), ConfigErrorCode.TooLarge, "document.content");

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 20 << 20);
    }

    [Fact]
    public void Merges_of_merges_are_stopped_also_if_they_bring_nothing()
    {
        var nothing = string.Join(',', Enumerable.Repeat("<<: []", 100));
        var text = $"a: &a {{{nothing}}}\nb: {{<<: [{string.Join(',', Enumerable.Repeat("*a", 1_000))}]}}\n";
        ConfigErrors.Of(() => Read(ConfigFormat.Yaml, text), ConfigErrorCode.TooLarge, "document.content");
    }

    [Fact]
    public void Names_that_make_very_many_groups_are_refused()
    {
        var members = Enumerable.Range(0, 4_000).Select(static i => $"\"{i}{new string(':', 30)}\": 1");
        ConfigErrors.Of(
            () => Read(ConfigFormat.Json, $"{{{string.Join(',', members)}}}"),
            ConfigErrorCode.TooLarge,
            "document.content"
        );
    }

    [Fact]
    public void Aliases_of_aliases_are_stopped()
    {
        var bomb = new StringBuilder("a0: &a0 [x,x,x,x,x,x,x,x,x,x]\n");
        for (var i = 1; i < 10; i++)
        {
            bomb.Append(
                System.Globalization.CultureInfo.InvariantCulture,
                $"a{i}: &a{i} [{string.Join(',', Enumerable.Repeat($"*a{i - 1}", 10))}]\n"
            );
        }

        ConfigErrors.Of(() => Read(ConfigFormat.Yaml, bomb.ToString()), ConfigErrorCode.TooLarge, "document.content");
    }

    [Theory]
    [InlineData(ConfigFormat.Yaml, "[", "]")]
    [InlineData(ConfigFormat.Toml, "[", "]")]
    internal void Deep_nesting_is_stopped_before_it_reaches_the_stack(ConfigFormat format, string open, string close)
    {
        var text =
            (format == ConfigFormat.Toml ? "a = " : "a: ")
            + string.Concat(Enumerable.Repeat(open, 100))
            + string.Concat(Enumerable.Repeat(close, 100));
        ConfigErrors.Of(() => Read(format, text), ConfigErrorCode.TooLarge, "document.content");
    }

    [Fact]
    public void Too_many_keys_and_too_many_bytes_are_refused()
    {
        var many = string.Concat(Enumerable.Range(0, ConfigLimits.KeysPerDocument + 1).Select(static i => $"k{i}=1\n"));
        ConfigErrors.Of(() => Read(ConfigFormat.Properties, many), ConfigErrorCode.TooLarge, "document.content");
        ConfigErrors.Of(
            () => ConfigDocument.From(ConfigFormat.Text, new string('ä', (ConfigLimits.DocumentBytes / 2) + 1)),
            ConfigErrorCode.TooLarge,
            "document.content"
        );
    }

    [Fact]
    public void Keys_are_ordered_by_their_bytes() =>
        Assert.Equal(
            ["A", "B", "a", "\uE000", "\U0001F600"],
            new[] { "\U0001F600", "a", "\uE000", "B", "A" }.Order(KeyText.ByteOrder)
        );

    /// <summary>
    /// Any text is either read or refused with a position. It never causes an unexpected exception in the server.
    /// </summary>
    [Theory]
    [InlineData(ConfigFormat.Json, """{"a": [1, {"b": "x\u0041"}, null], /* c */ "d": "e"}""")]
    [InlineData(
        ConfigFormat.Yaml,
        "a: &x [1, {b: 'y'}, \"z\\n\"]\nc: *x\nd:\n  - |\n    text\n  - !!int 3\n  - ? q\n    : r\n<<: {e: f}\n"
    )]
    [InlineData(ConfigFormat.Properties, "a.b[0]=x\\u0041\\\n  y\n# c\nd : e\n")]
    [InlineData(ConfigFormat.Toml, "a = [1, {b = 'x'}]\n[[c.d]]\ne = \"f\\u0041\"\n[g]\nh = 1979-05-27\n")]
    [InlineData(ConfigFormat.Xml, "<r Name='n'><a b='c'>d</a><a><![CDATA[e]]></a><!-- f --></r>")]
    [InlineData(ConfigFormat.Ini, "[a]\nb=\"c\"\n;d\n")]
    [InlineData(ConfigFormat.Env, "export A=\"b\\n\" # c\nD='e'\n")]
    internal void Damaged_documents_are_refused_and_nothing_else(ConfigFormat format, string text)
    {
        var damage = Gen.Select(
            Gen.Int[0, text.Length],
            Gen.Int[0, 3],
            Gen.String[Gen.Char["[]{}<>'\"&*!|>%@`:,=#-\\\t\n a1\0\u0085\uD800\uFFFE"], 0, 3]
        );
        damage
            .Array[1, 3]
            .Sample(
                edits =>
                {
                    var damaged = text;
                    foreach (var (at, cut, insert) in edits)
                    {
                        var start = Math.Min(at, damaged.Length);
                        damaged = damaged[..start] + insert + damaged[Math.Min(damaged.Length, start + cut)..];
                    }

                    try
                    {
                        new ConfigDocument(format, damaged).Parse("x", isNew: true);
                    }
                    catch (ConfigException e)
                    {
                        Assert.True(
                            (e.Error.Line > 0 || e.Error.Code == ConfigErrorCode.TooLarge) && e.Error.Remedy.Length > 0,
                            $"{e.Error.Message}\n{damaged}"
                        );
                    }
                },
                iter: 5_000
            );
    }

    private static string Read(ConfigFormat format, string text, string name = "application") =>
        string.Join(
            ' ',
            FlatSettings
                .Of(new ConfigDocument(format, text).Parse(name))
                .Select(static setting => $"{setting.Key}={setting.Value.Text}")
        );

    private static string ReadWithKinds(ConfigFormat format, string text) =>
        string.Join(
            ' ',
            FlatSettings
                .Of(new ConfigDocument(format, text).Parse("x", isNew: true))
                .Select(static setting => $"{setting.Key}={setting.Value.Text}:{setting.Value.Kind}")
        );

    private static string ReadWithNulls(ConfigFormat format, string text) =>
        string.Join(
            ' ',
            FlatSettings
                .Of(new ConfigDocument(format, text).Parse("x", isNew: true))
                .Select(static setting => $"{setting.Key}={(setting.Value.IsNull ? "null" : setting.Value.Text)}")
        );

    /// <summary>The entries of the provider itself, including nulls. A group has no entry there.</summary>
    private static string Framework(string text, Action<IConfigurationBuilder, Stream> add)
    {
        var builder = new ConfigurationBuilder();
        add(builder, new MemoryStream(Encoding.UTF8.GetBytes(text)));
        var root = builder.Build();
        var provider = root.Providers.Single();
        return string.Join(
            ' ',
            root.AsEnumerable()
                .Where(pair => pair.Key.Length > 0 && provider.TryGet(pair.Key, out _))
                .OrderBy(static pair => pair.Key, KeyText.ByteOrder)
                .Select(static pair => $"{pair.Key}={pair.Value ?? "null"}")
        );
    }
}
