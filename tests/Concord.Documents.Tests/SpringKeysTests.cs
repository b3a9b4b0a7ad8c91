using Concord.Documents.Editing;
using Concord.Documents.Foreign;
using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Tests;

public sealed class SpringKeysTests
{
    private const string Yaml =
        "a.b: off\nc:\n  [/**]: 010\n  \"[x.y]\":\n    z[0]: 1\nspring.config.activate.onProfile: [dev, ' eu']\n";
    private const string Properties =
        "a.b=off\nc[x.y]=1\nLog\\:A.B=2\npages[404]=a\nspring.profiles=dev\nspring.profiles.active=x\n";
    private const string Names =
        "version: 1\nnames:\n  - name: a/b/c.yaml\n    parts:\n      - document: a/b\n        profiles: x\n";

    [Theory]
    [InlineData(ConfigFormat.Yaml, Yaml, "a:b=false c:/**=8 c:[x.y]:z:0=1")]
    [InlineData(ConfigFormat.Properties, Properties, "Log:A.B=2 a:b=off c:x.y=1 pages:404=a spring:profiles:active=x")]
    public void A_marked_document_is_read_as_spring_reads_it(ConfigFormat format, string text, string settings)
    {
        var document = SpringKeys.WithMarkIfNeeded(new(format, text));

        Assert.Equal((settings, text), (Settings(document), SpringKeys.WithoutMark(document)));
    }

    [Theory]
    [InlineData("a=1\n", "\nb=2\n", "a=1\n#---\nb=2\n")]
    [InlineData("a=1\n# end\n", "! start\n\nb=2\n", "a=1\n#---\nb=2\n")]
    [InlineData("a=\\", "b=2\n", "a=\\\n\n#---\nb=2\n")]
    public void Parts_of_properties_stay_apart_for_spring(string first, string second, string expected) =>
        Assert.Equal(expected, new ForeignDocument("nacos", "", ConfigFormat.Properties, []).Join([first, second]));

    [Fact]
    public void A_document_that_reads_the_same_gets_no_mark() =>
        Assert.False(SpringKeys.IsMarked(SpringKeys.WithMarkIfNeeded(new(ConfigFormat.Yaml, "a:\n  b: [1]\n"))));

    [Theory]
    [InlineData("a.b=1\n", "c:x.y", "a.b=1\nc[x.y]=2\n")]
    [InlineData("c[x.y]=1\n", "c:x.y", "c[x.y]=2\n")]
    [InlineData("Db\\:Host=1\n", "Db:Port", "Db\\:Host=1\nDb\\:Port=2\n")]
    public void A_new_property_is_spelled_like_the_others(string text, string key, string expected)
    {
        var edited = DocumentEditor.Edit(
            SpringKeys.WithMark(new(ConfigFormat.Properties, text)),
            "",
            [new(key, "2")],
            []
        );

        Assert.Equal(expected, SpringKeys.WithoutMark(edited));
    }

    [Theory]
    [InlineData(ConfigFormat.Yaml, "c:\n  \"[a.b]\": 1\n", "  \"x.y\": \"2\"\n", "  \"[x.y]\": \"2\"\n")]
    [InlineData(ConfigFormat.Properties, "c[a.b]=1\n", "c.x.y=2\n", "c[x.y]=2\n")]
    public void Only_java_gets_the_brackets_of_an_added_name(
        ConfigFormat format,
        string text,
        string plain,
        string java
    )
    {
        var edited = DocumentEditor.Edit(SpringKeys.WithMark(new(format, text)), "", [new("c:x.y", "2")], []);

        Assert.Equal(
            (text + plain, text + java, "c:a.b=1 c:x.y=2"),
            (SpringKeys.WithoutMark(edited, isForJava: false), SpringKeys.WithoutMark(edited), Settings(edited))
        );
    }

    [Theory]
    [InlineData("db.host: a\n", "db:port", "db.port: \"2\"\n")]
    [InlineData("zones[0]: a\n", "zones:1", "\"zones[1]\": \"2\"\n")]
    [InlineData("servers:\n  - url: a\n", "servers:1:url", "  - url: \"2\"\n")]
    public void A_new_yaml_key_is_spelled_like_its_sibling(string text, string key, string added)
    {
        var edited = DocumentEditor.Edit(SpringKeys.WithMark(new(ConfigFormat.Yaml, text)), "", [new(key, "2")], []);

        Assert.Equal(text + added, SpringKeys.WithoutMark(edited));
    }

    [Theory]
    [InlineData(ConfigFormat.Yaml, Yaml)]
    [InlineData(ConfigFormat.Properties, Properties)]
    [InlineData(ConfigFormat.Yaml, Names)]
    public void A_mistyped_document_is_read_and_edited_or_refused(ConfigFormat format, string text)
    {
        for (var seed = 0; seed < 1000; seed++)
        {
            var random = new Random(seed);
            var at = random.Next(text.Length - 3);
            var mistyped = text.Remove(at, random.Next(4))
                .Insert(at, random.GetString("[]{}:,.\"\\/-0 \n", random.Next(3)));
            var document = SpringKeys.WithMark(new(format, mistyped));

            var failure = Record.Exception(() =>
            {
                var tree = DocumentEditor.Edit(document, "", [new("a:b", "new")], []).Parse("");
                NameList.Parse(NameList.PathFor("nacos", "a", "b"), tree);
            });

            Assert.True(failure is null or ConfigException, $"seed {seed}: {mistyped}\n{failure}");
        }
    }

    [Fact]
    public void A_list_of_names_is_read_as_it_was_written()
    {
        var path = NameList.PathFor("apollo", "a", "prod");
        ForeignPart[] parts =
        [
            new(ConfigPath.Parse("a/prod/b@cluster=x")),
            new(Sections.Numbered(path, 2, ["dev"]), "!a & b"),
        ];

        var written = NameList.Write([new("apollo", "prod/A/x/${b}: c", ConfigFormat.Json, parts) { IsPublic = true }]);

        var name = Assert.Single(NameList.Parse(path, written.Parse("")));
        Assert.Equal(("prod/A/x/${b}: c", ConfigFormat.Json, true), (name.Name, name.Format, name.IsPublic));
        Assert.Equal(parts, name.Parts);
    }

    private static string Settings(ConfigDocument document) =>
        string.Join(' ', FlatSettings.Of(document.Parse("")).Select(static one => $"{one.Key}={one.Value.Text}"));
}
