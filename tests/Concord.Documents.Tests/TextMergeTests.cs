using Concord.Documents.Formats;
using Concord.Documents.Merging;
using Concord.Documents.Model;

namespace Concord.Tests.Configs;

/// <summary>A merge keeps what no key shows, or it says what would be lost.</summary>
public sealed class TextMergeTests
{
    private static readonly ConfigPath Orders = ConfigPath.From("orders", "prod", "", [], "id");

    private const string Anchors = "s: &s\n  x: 1\no: &o\n  x: 1\n";

    [Theory]
    [InlineData("Properties", "a=1\nb=1\n", "# why\na=2\nb=1\n", "a=1\n# mine\nb=2\n", "# why\na=2\n# mine\nb=2\n")]
    [InlineData("Properties", "a=1\nb=1\nc=1\n", "b=1\nc=1\na=1\n", "a=1\nb=2\nc=1\n", "b=2\nc=1\na=1\n")]
    [InlineData("Env", "a='x'\nb=1\n", "a=\"x\"\nb=1\n", "a='x'\nb=2 # mine\n", "a=\"x\"\nb=2 # mine\n")]
    [InlineData(
        "Xml",
        "<r>\n<a/>\n<b/>\n</r>",
        "<r>\n<a>1</a>\n<b/>\n</r>",
        "<r>\n<a/>\n<b>2</b>\n</r>",
        "<r>\n<a>1</a>\n<b>2</b>\n</r>"
    )]
    [InlineData(
        "Yaml",
        "p:\n  x: 2\n",
        "p:\n  x: 2\n  <<: *s\n",
        "p:\n  x: 2\nq:\n  x: 3\n",
        "p:\n  x: 2\n  <<: *s\nq:\n  x: 3\n"
    )]
    [InlineData(
        "Yaml",
        "p:\n  <<: *s\nz: 1\n",
        "p:\n  <<: *o\nz: 1\n",
        "p:\n  <<: *s\nz: 2 # c\n",
        "p:\n  <<: *o\nz: 2 # c\n"
    )]
    [InlineData("Toml", "[s]\na=1\n", "[s]\na=1\n\n[t]\nc=1\n", "[s]\na=1\nb=1\n", "[s]\na=1\nb=1\n\n[t]\nc=1\n")]
    [InlineData("Properties", "a=1", "a=2\n", "a=1\nb=1\n", "a=2\nb=1\n")]
    // Both have changed one line.
    [InlineData(
        "Json",
        """{"a":1,"b":1,"c":1}""",
        """{"b":1,"a":1,"c":1}""",
        """{"a":2,"b":1,"c":1}""",
        """{"b":1,"a":2,"c":1}"""
    )]
    [InlineData("Json", """{"a":1,"b":1}""", """{"a":2,"b":1}""", """{"a":1,"b":2}""", """{"a":2,"b":2}""")]
    [InlineData("Yaml", "p:\n  x: 2\n", "p:\n    x: 2\n", "p:\n  x: 3\n", "p:\n    x: 3\n")]
    [InlineData("Yaml", "a: 1\n", "a: 1 # why\n", "a: 2\n", "a: 2 # why\n")]
    [InlineData("Properties", "a=1\nb=1\n", "a=1\r\nb=1\r\n", "a=2\nb=1\n", "a=2\r\nb=1\r\n")]
    [InlineData(
        "Env",
        "export a=1\nb=1\nc=1\n",
        "b=1\nc=1\nexport a=1\n",
        "export a=2\nb=1\nc=1\n",
        "b=1\nc=1\nexport a=2\n"
    )]
    // Both have made the same change.
    [InlineData("Yaml", "a: 1\nb: 1\n", "# why\na: 2\nb: 1\n", "# why\na: 2\nb: 2\n", "# why\na: 2\nb: 2\n")]
    public void The_changes_of_both_are_kept(string format, string before, string one, string other, string expected)
    {
        foreach (var merged in BothWays(format, before, one, other))
        {
            Assert.Equal((Of(format, expected), null), (merged.Document, merged.Loss));
        }
    }

    [Theory]
    [InlineData("Yaml", "p:\n  <<: *s\n  x: 2\n", "p:\n  <<: *o\n  x: 2\n", "p:\n  x: 2\n")]
    [InlineData("Yaml", "p:\n  x: 2\nz: 1\n", "p:\n  x: 2\n  <<: *s\nz: 1\n", "z: 1\n")]
    [InlineData(
        "Yaml",
        "a: &a\n  x: 1\np:\n  <<: *a\n  x: 2\n",
        "a: &a\n  x: 1\np:\n  x: 2\n",
        "a: &a\n  x: 1\n  w: 1\np:\n  <<: *a\n  x: 2\n"
    )]
    [InlineData("Yaml", "p:\n  <<: *s\n  x: 2\n  w: 3\n", "p:\n  x: 2\n  w: 3\n  <<: *s\n", "p:\n  x: 2\n  w: 3\n")]
    [InlineData("Env", "a=1\n", "export a=1\n", "a=2\n")]
    [InlineData("Yaml", "a: 1\n", "a: &one 1\n", "a: &other 2\n")]
    [InlineData("Yaml", "p: {a: no, b: no}\n", "p: {a: 'no', b: no}\n", "p: {a: no, b: 'no'}\n")]
    [InlineData("Json", """{"a":1,"b":2,"c":3}""", """{"b":2,"a":1,"c":3}""", """{"a":1,"c":3,"b":2}""")]
    [InlineData("Xml", "<r><a>1</a><b/><c/></r>", "<r><a>2</a><c/><b/></r>", "<r><a>2</a><b/><c/><d>1</d></r>")]
    public void A_merge_that_would_lose_a_change_is_refused(string format, string before, string one, string other)
    {
        foreach (var merged in BothWays(format, before, one, other))
        {
            Assert.Null(merged.Document);
            Assert.Contains("without losing", Assert.Single(merged.Collisions).ToString(), StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("# old\na: 1\n", "# why\na: 1\n", "# mine\na: 2\n", "'# why'")]
    [InlineData("a: 1\nb: 1\n", "a: &a 1\nb: 1\n", "a: 1 # mine\nb: 2\n", "'# mine'")]
    [InlineData("a: 1 # old\n", "a: 1\n", "a: &a 1 # old\n", "the removal or move of '# old'")]
    [InlineData("a: 1\nb: 1\n", "a:   1\nb: 1\n", "a: 1 # mine\nb: 2\n", "the spacing of 'a:   1'")]
    public void A_lost_comment_or_spacing_is_named(string before, string theirs, string yours, string lost)
    {
        var merged = BothWays("Yaml", before, theirs, yours)[0];

        Assert.NotNull(merged.Document);
        Assert.Equal(lost, merged.Loss?.Change);
    }

    [Fact]
    public void Two_new_orders_of_a_long_text_collide()
    {
        var random = new Random(1);
        var lines = Enumerable.Range(0, 3000).Select(static key => $"k{key}=1\n").ToArray();

        var results = BothWays("Properties", Shuffled(), Shuffled(), Shuffled());

        Assert.All(results, static merged => Assert.NotNull(Assert.Single(merged.Collisions).Loss));

        string Shuffled()
        {
            random.Shuffle(lines);
            return string.Concat(lines);
        }
    }

    [Fact]
    public void A_moved_comment_is_no_move_of_a_key()
    {
        var results = BothWays("Yaml", "a: 1\nb: 1 # c\n", "a: 1 # c\nb: 1\n", "a: 1\nb: &b 2 # c\n");

        Assert.All(results, static merged => Assert.Equal(LossKind.Comment, merged.Loss?.Kind));
    }

    [Fact]
    public void A_value_with_escapes_is_copied_as_a_key()
    {
        var results = BothWays("Json", """{"a":1,"b":1}""", """{"a":"caf\u00e9","b":1}""", """{"a":1,"b":"\u00e0"}""");

        Assert.All(results, static merged => Assert.Equal((true, null), (merged.Document is not null, merged.Loss)));
    }

    [Fact]
    public void A_new_format_is_kept()
    {
        var merged = DocumentMerge.Merge(
            Orders,
            Of("Properties", "a=1\nb=1\n"),
            Of("Toml", "a = 1\nb = 1\n"),
            Of("Properties", "a=1\nb=2\n")
        );

        Assert.Equal((Of("Toml", "a = 1\nb = 2\n"), null), (merged.Document, merged.Loss));
    }

    [Fact]
    public void The_chosen_side_of_a_key_may_replace_the_whole_line()
    {
        var merged = DocumentMerge.Merge(
            Orders,
            Of("Env", "export A=1\nexport B=1\n"),
            Of("Env", "export A=2\nexport B=2\n"),
            Of("Env", "export A=3\nexport B=1\n"),
            new(["A"], [])
        );

        Assert.Equal("export A=3\nexport B=2\n", merged.Document?.Text);
    }

    [Fact]
    public void A_list_collides_and_is_chosen_as_a_whole()
    {
        const string Before = "[{name: pay, timeout: 5}, {name: cart, timeout: 10}]";
        const string Theirs = "[{name: pay, timeout: 5}, {name: cart, timeout: 60}]";
        const string Yours = "[{name: new, timeout: 1}, {name: pay, timeout: 5}, {name: cart, timeout: 10}]";

        var split = Merge(new(["Routes:0:name", "Routes:2:name"], ["Routes:1:timeout"]));

        Assert.Equal([new("Routes", Before, Theirs, Yours)], split.Collisions);
        Assert.Equal(Yaml(Yours).Text, Merge(new(["Routes"], [])).Document?.Text);
        Assert.Equal(Yaml(Theirs).Text, Merge(new([], ["Routes"])).Document?.Text);

        static DocumentMerge.Result Merge(ConflictResolution settled) =>
            DocumentMerge.Merge(Orders, Yaml(Before), Yaml(Theirs), Yaml(Yours), settled);

        static ConfigDocument Yaml(string list) => Of("Yaml", $"Routes: {list}\n");
    }

    [Fact]
    public void The_differences_of_two_lists_are_the_fewest()
    {
        var random = new Random(1);
        for (var round = 0; round < 2000; round++)
        {
            var (old, now) = (Letters(random, random.Next(12)), Letters(random, random.Next(12)));

            var hunks = SequenceDiff.Of(old, now);

            Assert.Equal(now, Patched(old, hunks));
            Assert.Equal(LongestCommon(old, now), old.Length - hunks.Sum(static hunk => hunk.End - hunk.Start));
        }
    }

    [Fact]
    public void Long_lists_with_many_differences_are_one_hunk()
    {
        var random = new Random(1);
        var (old, now) = (Letters(random, 250_000), Letters(random, 250_000));

        Assert.Equal(now, Patched(old, [Assert.Single(SequenceDiff.Of(old, now))]));
    }

    private static DocumentMerge.Result[] BothWays(string format, string before, string one, string other)
    {
        var path = Orders;
        return
        [
            DocumentMerge.Merge(path, Of(format, before), Of(format, one), Of(format, other)),
            DocumentMerge.Merge(path, Of(format, before), Of(format, other), Of(format, one)),
        ];
    }

    private static ConfigDocument Of(string format, string text) =>
        ConfigDocument.From(Enum.Parse<ConfigFormat>(format), format == "Yaml" ? Anchors + text : text);

    private static string[] Letters(Random random, int count) => random.GetItems<string>(["a", "b", "c", "d"], count);

    private static List<string> Patched(string[] old, List<Hunk> hunks)
    {
        var patched = old.ToList();
        foreach (var hunk in Enumerable.Reverse(hunks))
        {
            patched.RemoveRange(hunk.Start, hunk.End - hunk.Start);
            patched.InsertRange(hunk.Start, hunk.Added.AsSpan());
        }

        return patched;
    }

    private static int LongestCommon(string[] left, string[] right)
    {
        var row = new int[right.Length + 1];
        foreach (var one in left)
        {
            var above = row.ToArray();
            for (var at = 0; at < right.Length; at++)
            {
                row[at + 1] = one == right[at] ? above[at] + 1 : Math.Max(row[at], above[at + 1]);
            }
        }

        return row[^1];
    }
}
