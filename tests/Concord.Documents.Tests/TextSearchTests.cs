using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Tests.Configs;

public sealed class TextSearchTests
{
    private static readonly string[] Names =
    [
        "Pool",
        "max-size",
        "a.b",
        "x]y",
        "h[0]",
        "é_1",
        "'it''s'",
        "\"k\\u0065y\"",
    ];
    private static readonly string[] Values =
    [
        "db-1.example",
        "True",
        "yes",
        "0x1F",
        "-010",
        "1_000",
        "[one, two]",
        "${Pool}",
        "'it''s'",
        "\"\\u0061bc\"",
        ">\n    two\n    lines",
        "con\\\n    tinued",
    ];

    [Theory]
    [InlineData(ConfigFormat.Yaml, "db:\n  host: one", "db.host=ONE", true)]
    [InlineData(ConfigFormat.Yaml, "db:\n  host: one", "db.port", false)]
    [InlineData(ConfigFormat.Json, """{"hosts": ["a-1"]}""", "hosts[0]", true)]
    [InlineData(ConfigFormat.Json, """{"hosts": ["a-1"]}""", "a-2", false)]
    [InlineData(ConfigFormat.Xml, "<r><a>&#98;ig</a></r>", "big", true)]
    public void Only_a_document_without_the_word_is_ruled_out(
        ConfigFormat format,
        string text,
        string word,
        bool mayMatch
    ) => Assert.Equal(mayMatch, TextSearch.MayMatch(new(format, text), word));

    [Fact]
    public void No_document_with_a_matching_setting_is_ruled_out()
    {
        var matches = 0;
        for (var seed = 0; seed < 2_000; seed++)
        {
            var random = new Random(seed);
            var (name, below, value) = (Pick(Names), Pick(Names), Pick(Values));
            ConfigDocument document =
                random.Next(2) == 0
                    ? new(ConfigFormat.Yaml, $"{name}:\n  {below}: {value}\n")
                    : new(ConfigFormat.Properties, $"{name}.{below}={value}\n");
            document = random.Next(4) == 0 ? SpringKeys.WithMark(document) : document;
            foreach (var (key, parsed) in SettingsOf(document))
            {
                var whole =
                    $"{Pick([key, key.Replace(':', '.').Replace("]", "", StringComparison.Ordinal)])}={parsed.Text}";
                var word = whole[random.Next(whole.Length)..].Split(' ')[0].ToUpperInvariant();
                if (KeySearch.Matches(key, parsed.Text, word))
                {
                    matches++;
                    Assert.True(TextSearch.MayMatch(document, word), $"Seed {seed}: '{word}' in {document.Content}");
                }
            }

            string Pick(string[] texts) => texts[random.Next(texts.Length)];
        }

        Assert.InRange(matches, 1_000, 10_000);
    }

    private static List<FlatSetting> SettingsOf(ConfigDocument document)
    {
        try
        {
            return FlatSettings.Of(document.Parse(ConfigNames.DefaultName));
        }
        catch (ConfigException)
        {
            // Not every random text is a document, and only documents are stored.
            return [];
        }
    }
}
