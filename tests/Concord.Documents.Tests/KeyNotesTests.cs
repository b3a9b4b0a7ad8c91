using Concord.Documents.Formats;

namespace Concord.Tests.Configs;

public sealed class KeyNotesTests
{
    [Theory]
    [InlineData(
        ConfigFormat.Properties,
        "# old\n\n# In ms.\r\n! Per call.\na.b[0] = 1 # x",
        "a:b:0",
        "a.b[0]",
        "In ms.\nPer call."
    )]
    [InlineData(ConfigFormat.Properties, "a=x\\\n# value\nb.c:1", "b:c", "b.c", "")]
    [InlineData(ConfigFormat.Env, "# Primary\nexport DB__HOST='a #1' # eu", "DB:HOST", "DB__HOST", "Primary\neu")]
    [InlineData(ConfigFormat.Env, "A=\"x\n# value\"\nB=1", "B", "B", "")]
    [InlineData(ConfigFormat.Yaml, "# Group\na:\n  # Size\n  b: 1 # max", "a:b", "a:b", "Size\nmax")]
    [InlineData(ConfigFormat.Yaml, "a: |\n  # value\nb: 'x # y'", "b", "b", "")]
    [InlineData(ConfigFormat.Yaml, "# Both\na: [1, 2]", "a:0", "a:0", "")]
    [InlineData(ConfigFormat.Yaml, "# concord: spring-keys\na.b: 1", "a:b", "a.b", "")]
    [InlineData(ConfigFormat.Toml, "[a]\n# Ports\nb = [1]", "a:b:0", "a.b[0]", "Ports")]
    [InlineData(ConfigFormat.Ini, "[a]\n; Size\nb = 1 ; x", "a:b", "a:b", "Size")]
    [InlineData(ConfigFormat.Json, "{\n// Shop\n\"a\": \"http://x\" // eu\n}", "a", "a", "Shop\neu")]
    public void A_key_has_its_spelling_and_its_comment(
        ConfigFormat format,
        string text,
        string key,
        string spelling,
        string comment
    )
    {
        var document = new ConfigDocument(format, text);

        Assert.Equal(new(spelling, comment), new KeyNotes(document, FlatSettings.Of(document.Parse(""))).Of(key));
    }

    [Fact]
    public void Each_key_gets_exactly_its_own_comment_whatever_the_values_are()
    {
        string[] pieces = ["#", " # v", "x", " ", "\n# v", "\n", "//", "é"];
        for (var seed = 0; seed < 300; seed++)
        {
            var random = new Random(seed);
            var comments = Enumerable.Range(0, 5).Select(i => random.Next(2) == 0 ? "" : $"note {i}").ToList();
            var text = string.Concat(
                comments.Select(
                    (comment, i) =>
                        (comment.Length > 0 ? $"# {comment}\n" : "")
                        + $"K{i}=\"{string.Concat(random.GetItems(pieces, 4))}\"\n"
                )
            );
            var document = new ConfigDocument(ConfigFormat.Env, text);
            var notes = new KeyNotes(document, FlatSettings.Of(document.Parse("")));

            Assert.True(
                comments.SequenceEqual(comments.Select((_, i) => notes.Of($"K{i}").Comment)),
                $"Seed {seed}: {text}"
            );
        }
    }
}
