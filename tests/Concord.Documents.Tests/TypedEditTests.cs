using Concord.Documents.Editing;
using Concord.Documents.Formats;

namespace Concord.Tests.Configs;

public sealed class TypedEditTests
{
    private static readonly string[] Pieces =
    [
        "true",
        "false",
        "null",
        "0",
        "12",
        "-",
        ".",
        "e",
        "\"",
        "\\",
        "\\ud800",
        " ",
        "[",
        "}",
        "é",
    ];

    [Theory]
    [InlineData(ConfigFormat.Json, """{"n": 1, "s": "x", "g": {"b": true}}""")]
    [InlineData(ConfigFormat.Yaml, "n: 1 # stays\ns: 'x'\ng:\n  b: true\n")]
    [InlineData(ConfigFormat.Toml, "n = 1\ns = 'x'\n[g]\nb = true\n")]
    public void A_value_is_read_back_with_the_type_that_it_was_given(ConfigFormat format, string text)
    {
        string[] keys = ["n", "s", "g:b", "g.new", "list:0"];
        for (var seed = 0; seed < 600; seed++)
        {
            var random = new Random(seed);
            var noise = string.Concat(random.GetItems(Pieces, random.Next(1, 3)));
            var json = random.Next(3) == 0 ? $"\"{noise}\"" : noise;
            if (TypedText.Parse(json) is not { } value || !value.FitsInto(format))
            {
                continue;
            }

            var key = keys[random.Next(keys.Length)];
            var edited = TypedEdit.Edit(
                new(format, text),
                "a",
                [new(key, value.Text)],
                new Dictionary<string, ScalarKind> { [key] = value.Type },
                []
            );

            var read = FlatSettings.Of(edited.Parse("a")).Single(one => one.Key == KeyText.Normalise(key)).Value;
            Assert.Equal((seed, value), (seed, new TypedText(read.Text, read.Kind)));
        }
    }

    [Theory]
    [InlineData("")]
    [InlineData("yes")]
    [InlineData("01")]
    [InlineData("[1]")]
    [InlineData("\"\\ud800\"")]
    public void Only_a_scalar_of_json_is_parsed(string json) => Assert.Null(TypedText.Parse(json));
}
