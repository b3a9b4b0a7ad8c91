using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Tests.Configs;

public sealed class RecentTreesTests
{
    private static readonly ConfigDocument Plain = new(ConfigFormat.Yaml, "a:\n  b: 1\n  c: [x, y]\nd: {e: {f: true}}");

    private readonly RecentTrees _trees = new();
    private int _parsed;

    [Fact]
    public void A_text_is_parsed_once_and_no_reader_sees_the_changes_of_another()
    {
        for (var i = 0; i < 3; i++)
        {
            var tree = Get(Plain);

            Assert.Equal(FlatSettings.Of(Plain.ParseAnew("", isNew: false)), FlatSettings.Of(tree));
            tree.At(["a", "b"])!.Value = new("changed", ScalarKind.Text, 1, 1);
            tree.At(["d", "e"])!.Child("added");
            tree.Remove(tree.Child("a"));
        }

        Assert.Equal(1, _parsed);
    }

    [Fact]
    public void A_lenient_reading_does_not_let_a_new_document_pass()
    {
        var twice = new ConfigDocument(ConfigFormat.Yaml, "a: {b: 1}\na: {c: 2}");
        Get(twice);

        Assert.Throws<ConfigException>(() => Get(twice, isNew: true));
    }

    [Fact]
    public void A_strict_reading_serves_the_published_document()
    {
        Get(Plain, isNew: true);
        Get(Plain with { IsReleased = true });

        Assert.Equal(1, _parsed);
    }

    [Fact]
    public void The_same_text_is_parsed_again_if_other_rules_apply()
    {
        var released = new ConfigDocument(ConfigFormat.Yaml, """{"a": "${b}"}""") { IsReleased = true };
        ConfigDocument[] documents =
        [
            released,
            released with
            {
                IsReleased = false,
            },
            released with
            {
                HasOldRules = true,
            },
            released with
            {
                KeepsReferences = true,
            },
            released with
            {
                Format = ConfigFormat.Json,
            },
        ];

        Array.ForEach(documents, one => Get(one));

        Assert.Equal(documents.Length, _parsed);
    }

    [Theory]
    [InlineData(100, 1, 1)]
    [InlineData(5, 100_000, 1)]
    [InlineData(5, 1, 0)]
    public void Many_or_long_texts_displace_an_older_one(int others, int characters, int parsedAgain)
    {
        Get(Plain);
        for (var i = 0; i < others; i++)
        {
            Get(new(ConfigFormat.Yaml, $"key{i}: 1 #{new string('x', characters)}"));
        }

        _parsed = 0;
        Get(Plain);

        Assert.Equal(parsedAgain, _parsed);
    }

    private ConfigNode Get(ConfigDocument document, bool isNew = false) => _trees.Get(document, isNew, () =>
        {
            _parsed++;
            return document.ParseAnew("", isNew);
        });
}
