using Concord.Documents.Editing;
using Concord.Documents.Formats;
using Concord.Documents.Merging;
using Concord.Documents.Model;
using CsCheck;

namespace Concord.Tests.Configs;

/// <summary>How one change of a list or a value is made, shown and reverted.</summary>
public sealed class SingleChangeTests
{
    private static readonly ConfigPath Path = new("orders", "prod", "application", Labels.Empty);

    [Theory]
    [InlineData("[a, b, c]", "[b, c]", "l:0 a>")]
    [InlineData("[a, b, c]", "[x, a, b, y]", "l:0 >x, l:3 c>y")]
    [InlineData("[a, b]", "[x, y]", "l:0 a>x, l:1 b>y")]
    [InlineData("[{h: a, p: 1}, {h: b, p: 1}]", "[{h: b, p: 1}]", "l:0:h a>, l:0:p 1>")]
    [InlineData("[{u: [a, b, c]}]", "[{u: [b, c]}]", "l:0:u:0 a>")]
    [InlineData("{404: a, 500: b}", "{404: b}", "l:404 a>b, l:500 b>")]
    public void A_list_is_compared_by_its_elements(string before, string after, string rows) =>
        Assert.Equal(rows, string.Join(", ", Rows(before, after).Select(one => $"{one.Key} {one.Old}>{one.New}")));

    [Fact]
    public void The_rows_of_a_list_make_the_new_list_from_the_old_one() =>
        Gen.Select(Gen.Char['a', 'e'].List[1, 14], Gen.Char['a', 'e'].List[1, 14])
            .Sample(
                static (list, after) =>
                {
                    var rows = Rows($"[{string.Join(',', list)}]", $"[{string.Join(',', after)}]")
                        .Select(one => (At: int.Parse(one.Key[2..], provider: null), one.Kind, one.New))
                        .OrderBy(one => one.At)
                        .ToLookup(one => one.Kind);
                    rows[KeyChangeKind.Removed].Reverse().ToList().ForEach(one => list.RemoveAt(one.At));
                    rows[KeyChangeKind.Added].ToList().ForEach(one => list.Insert(one.At, one.New![0]));
                    rows[KeyChangeKind.Changed].ToList().ForEach(one => list[one.At] = one.New![0]);
                    Assert.Equal(after, list);
                }
            );

    [Theory]
    [InlineData(ConfigFormat.Yaml, "l: [x, y, z] # c\n", "[a]", "l: [a] # c\n")]
    [InlineData(ConfigFormat.Yaml, "l: []\n", "[a,k:9092, 'b,c']", "l: [a, \"k:9092\", \"b,c\"]\n")]
    [InlineData(ConfigFormat.Yaml, "l:\n- x\n- y\n- z\n", "[a,b]", "l:\n- a\n- b\n")]
    [InlineData(ConfigFormat.Yaml, "l:\n- x\n", "[]", "l: []\n")]
    [InlineData(ConfigFormat.Yaml, "l: x\n", "[a,b]", "l: \"[a,b]\"\n")]
    [InlineData(ConfigFormat.Json, """{"l": [1, 2]}""", "[3, 4]", """{"l": [3, 4]}""")]
    [InlineData(ConfigFormat.Toml, "l = [\n  1,\n  2, # two\n  3\n]\n", "[4]", "l = [\n  4,\n]\n")]
    [InlineData(ConfigFormat.Properties, "l[0]=x\nl[1]=y\n", "[a]", "l[0]=a\n")]
    public void Brackets_replace_a_list(ConfigFormat format, string before, string value, string after) =>
        Assert.Equal(after, Set(new(format, before), value).Content);

    [Fact]
    public void Any_text_in_brackets_becomes_a_list_or_is_refused() =>
        Gen.String[Gen.Char["ab,, :'\"[]{}#&*!\\\n-?"], 0, 8]
            .Sample(
                static text =>
                    Record.Exception(() => Set(new(ConfigFormat.Yaml, "l: [x]"), $"[{text}]"))
                        is null
                            or ConfigException { Error.Code: ConfigErrorCode.CannotEdit },
                iter: 3_000
            );

    [Theory]
    [InlineData(ConfigFormat.Yaml, "l: [1, 2, 3, 4]\n", "l: [3]\n")]
    [InlineData(ConfigFormat.Toml, "l = [1, 2, 3, 4]\n", "l = [3]\n")]
    public void Elements_are_removed_from_brackets(ConfigFormat format, string before, string after) =>
        Assert.Equal(after, DocumentEditor.Edit(new(format, before), "x", [], ["l:0", "l:1", "l:3"]).Content);

    [Theory]
    [InlineData(ConfigFormat.Yaml, "a: 'x'\nb: 1\n", "a: y\nb: 2\n", "a: 'x'\nb: 2\n")]
    [InlineData(ConfigFormat.Yaml, "a: 1 # why\nb: 1\nc: 1\n", "b: 1\nc: 2\n", "a: 1 # why\nb: 1\nc: 2\n")]
    [InlineData(ConfigFormat.Yaml, "b: 1\n", "a: 1\nb: 2\n", "b: 2\n")]
    [InlineData(ConfigFormat.Yaml, "a: [x, y]\nb: 1\n", "a: [y]\nb: 2\n", "a: [x, y]\nb: 2\n")]
    [InlineData(ConfigFormat.Yaml, "a: |\n x\n y\nb: 1\n", "a: |\n x\n z\nb: 2\n", "a: |\n x\n y\nb: 2\n")]
    [InlineData(ConfigFormat.Json, """{"a": null, "b": 1}""", """{"a": 5, "b": 2}""", """{"a": null, "b": 2}""")]
    [InlineData(ConfigFormat.Xml, "<r a='1'\n b='1'/>", "<r a='2'\n b='2'/>", "<r a='1'\n b='2'/>")]
    public void A_revert_keeps_the_other_changes(ConfigFormat format, string old, string draft, string result) =>
        Assert.Equal(result, KeyRevert.Of(Path, new(format, old), new(format, draft), "a").Content);

    [Fact]
    public void A_revert_that_would_change_another_key_is_refused() =>
        ConfigErrors.Of(
            () => KeyRevert.Of(Path, Yaml("a: &x 1\nb: *x\n"), Yaml("a: &x 2\nb: *x\n"), "a"),
            ConfigErrorCode.CannotEdit,
            "revert"
        );

    private static ConfigDocument Yaml(string text) => new(ConfigFormat.Yaml, text);

    private static ConfigDocument Set(ConfigDocument document, string value)
    {
        var (set, remove) = BracketList.Expand(document, "x", [new("l", value)]);
        return DocumentEditor.Edit(document, "x", set, remove);
    }

    private static IEnumerable<KeyDifference> Rows(string before, string after) =>
        KeyDiff.Of(Path, Yaml($"l: {before}"), Yaml($"l: {after}")).SelectMany(one => one.ByElement?.Changes ?? [one]);
}
