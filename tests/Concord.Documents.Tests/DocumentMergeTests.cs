using Concord.Documents.Formats;
using Concord.Documents.Merging;
using Concord.Documents.Model;

namespace Concord.Tests.Configs;

public sealed class DocumentMergeTests
{
    private static readonly ConfigPath Orders = ConfigPath.From("orders", "prod", "", [], "id");

    [Theory]
    [InlineData(
        "Json",
        "{\"a\":1,\"v\":1}",
        "{\"a\":1,\"v\":\"2\",\"b\":false,\"l\":[1,\"x\"],\"e\":[],\"n\":null,\"o\":{}}"
    )]
    [InlineData("Yaml", "a: 1\nv: 1\n", "a: 1\nv: '2'\nb: false\nl: [1, x]\ne: []\n")]
    [InlineData("Toml", "a = 1\nv = 1\n", "a = 1\nv = '2'\nb = false\nl = [1, 'x']\ne = []\n")]
    [InlineData("Yaml", "a: 1\nv: 'false'\n", "a: 1\nv: false\n")]
    [InlineData("Yaml", "a: 1\nv:\n", "a: 1\nv: {}\n")]
    [InlineData("Toml", "a = 1\nv = ''\n", "a = 1\nv = []\n")]
    public void Values_keep_their_kinds_in_a_merge(string format, string before, string theirs)
    {
        var merged = DocumentMerge.Merge(Orders, Of(before), Of(theirs), Of(WithA(before)));

        Assert.Equal(Values(Of(WithA(theirs))), Values(merged.Document!));

        ConfigDocument Of(string text) => ConfigDocument.From(Enum.Parse<ConfigFormat>(format), text);

        static string WithA(string text) => text.Insert(text.IndexOf('1', StringComparison.Ordinal), "7");
    }

    [Theory]
    [InlineData("Env", "b=1\n", "b='pa$word'\n", false)]
    [InlineData("Env", "b=1\n", "b=\"$HOME/bin\"\nexport c=\"x\\$y\"\n", false)]
    [InlineData("Env", "b=1\n", "b='${x}'\n", true)]
    [InlineData("Ini", "[s]\nb=1\n", "[s]\nb=\"x;y\"\nc=\"off\"\n", false)]
    public void Values_keep_their_quotes_in_a_merge(string format, string before, string theirs, bool keepsReferences)
    {
        var merged = DocumentMerge.Merge(Orders, Of("a=1\n" + before), Of("a=1\n" + theirs), Of("a=2\n" + before));

        Assert.Equal("a=2\n" + theirs, merged.Document?.Text);

        ConfigDocument Of(string text) =>
            ConfigDocument.From(Enum.Parse<ConfigFormat>(format), text) with
            {
                KeepsReferences = keepsReferences,
            };
    }

    [Theory]
    [InlineData("Yaml", "a: 1\nb: yes\n", "a: 1\nb: no\nc: 0644\nd: 2020-01-01 10:00:00\ne: \"off\"\nf: -.inf\n")]
    [InlineData("Yaml", "a: 1\nb: [x, y]\nc: {d: x}\n", "a: 1\nb: [12:30, off]\nc: {d: 12:30}\n")]
    [InlineData("Toml", "a = 1\nb = 3 # x\n", "a = 1\nb = 2_000 # x\nc = 0o644\nd = 2020-01-01\ne = inf\n")]
    [InlineData("Env", "a=1\nURL=x\n", "a=1\nHOST=h\nAPI=$HOST/api\nURL=$API/x\n")]
    [InlineData("Env", "# top\na=1\nb=2\n", "# top\nz=0\na=1\ns.x=3\n")]
    public void Other_programs_read_merged_values_as_their_author_meant(string format, string before, string theirs)
    {
        var merged = DocumentMerge.Merge(Orders, Of(before), Of(theirs), Of(WithA(before)));

        Assert.Equal(WithA(theirs), merged.Document?.Text);

        ConfigDocument Of(string text) => ConfigDocument.From(Enum.Parse<ConfigFormat>(format), text);

        static string WithA(string text) => text.Insert(text.IndexOf('1', StringComparison.Ordinal), "7");
    }

    [Theory]
    [InlineData("  debug: no\n  pool: 5\n")]
    [InlineData("  debug: yes\n  pool: 5\n  mode: 0644\n")]
    [InlineData("  pool: 9\n")]
    public void Keys_of_YAML_still_follow_their_anchor_after_a_merge(string changed)
    {
        const string Unchanged = "  debug: yes\n  pool: 5\n";

        var merged = DocumentMerge.Merge(Orders, Yaml(1, Unchanged), Yaml(1, changed), Yaml(2, Unchanged));

        Assert.Equal(Yaml(2, changed).Text, merged.Document?.Text);

        static ConfigDocument Yaml(int a, string shared) =>
            ConfigDocument.From(ConfigFormat.Yaml, $"a: {a}\nshared: &all\n{shared}prod:\n  <<: *all\n  host: db\n");
    }

    [Theory]
    [InlineData("  debug: yes\n")]
    [InlineData("  debug: yes\n  pool: 9\n  host: db\n")]
    public void A_removed_override_of_YAML_stays_removed_in_a_merge(string overrides)
    {
        var merged = DocumentMerge.Merge(Orders, Yaml(1, overrides), Yaml(1, ""), Yaml(2, overrides));

        Assert.Equal(Yaml(2, "").Text, merged.Document?.Text);

        static ConfigDocument Yaml(int a, string own) =>
            ConfigDocument.From(
                ConfigFormat.Yaml,
                $"a: {a}\nshared: &all\n  debug: no\n  pool: 5\nprod: &prod\n  <<: *all\n{own}test:\n  <<: *prod\n"
            );
    }

    [Theory]
    [InlineData("", "  db: \"old\"\n")]
    [InlineData("", "  db: new\n")]
    [InlineData("  db: own\n", "")]
    [InlineData("", "stage:\n  <<: *all\n")]
    public void A_changed_anchor_collides_with_a_change_of_what_inherits_it(string before, string changed)
    {
        var (start, one, other) = (Yaml("old", before), Yaml("old", changed), Yaml("new", before));

        foreach (var (theirs, yours) in new[] { (one, other), (other, one) })
        {
            var merged = DocumentMerge.Merge(Orders, start, theirs, yours);

            Assert.Null(merged.Document);
            Assert.Contains(merged.Collisions, static found => found.Key is "prod:db" or "stage:db");
            Assert.All(merged.Collisions, static found => Assert.NotEqual(found.Theirs, found.Yours));
        }

        static ConfigDocument Yaml(string db, string own) =>
            ConfigDocument.From(ConfigFormat.Yaml, $"shared: &all\n  db: {db}\nprod:\n  <<: *all\n{own}");
    }

    [Theory]
    [InlineData("", "  db: \"old\"\n")]
    [InlineData("  db: old\n", "")]
    [InlineData("  l:\n  - x\n  - z\n", "")]
    [InlineData("  g:\n    u: 2\n", "")]
    [InlineData("", "stage:\n  <<: *all\n  port: 1\n")]
    [InlineData("stage:\n  <<: *all\n  host: h\n", "")]
    [InlineData("", "stage: *all\n")]
    [InlineData("stage: *all\n", "")]
    public void A_merge_of_YAML_copies_only_what_was_written(string before, string changed)
    {
        // The second writer's text has a comment and brackets, so the merge cannot use the other text instead.
        var merged = DocumentMerge.Merge(
            Orders,
            Yaml("[1]", before),
            Yaml("[1]", changed),
            Yaml("[1, 2] # mine", before)
        );

        Assert.Equal(Yaml("[1, 2] # mine", changed).Text, merged.Document?.Text);

        static ConfigDocument Yaml(string a, string own) =>
            ConfigDocument.From(
                ConfigFormat.Yaml,
                $"a: {a}\nshared: &all\n  db: old\n  l: [p]\n  g: {{u: 1, v: 1}}\nprod:\n  <<: *all\n{own}"
            );
    }

    [Fact]
    public void YAML_with_an_alias_as_a_key_can_be_compared()
    {
        var document = ConfigDocument.From(ConfigFormat.Yaml, "a: &name b\n*name : 1\n");

        Assert.Equal("1", new ComparedSettings(Orders, document).Of(document)["b"].Text);
    }

    [Fact]
    public void Overridden_parts_of_YAML_take_little_memory_in_a_merge()
    {
        var groups = string.Concat(Enumerable.Repeat($"{{{new string('k', 500)}: ", 25));
        var overridden = $"{groups}[{string.Join(',', Enumerable.Repeat(0, 5000))}]{new string('}', 25)}";
        var theirs = Yaml($"a: 1\nc: 1\nb: no\n<<: {{b: {overridden}}}\n");

        var before = GC.GetAllocatedBytesForCurrentThread();
        // Both add the same key. So the keys are copied, not the lines.
        var merged = DocumentMerge.Merge(Orders, Yaml("a: 1\n"), theirs, Yaml("a: 2\nc: 1\n"));

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 96 << 20);
        Assert.Equal("a: 2" + theirs.Text[4..], merged.Document?.Text);

        static ConfigDocument Yaml(string text) => ConfigDocument.From(ConfigFormat.Yaml, text);
    }

    [Fact]
    public void A_list_stays_a_list_and_equal_values_do_not_collide()
    {
        var merged = DocumentMerge.Merge(
            Orders,
            Of("a: 1\nl: {0: x}\n"),
            Of("a: 1\nl: [x]\nv: 5\n"),
            Of("a: 2\nl: {0: x}\nv: 5\n")
        );

        Assert.Equal("a: 2\nl: [x]\nv: 5\n", merged.Document?.Text);

        static ConfigDocument Of(string text) => ConfigDocument.From(ConfigFormat.Yaml, text);
    }

    [Theory]
    [InlineData("[1,7]", "[5,2]", "", "l:0", "[1,7]")]
    [InlineData("[1,7]", "[1,2,3]", "", "l:2", "[1,7]")]
    [InlineData("[7,2]", "[1]", "", "l:1", "[7,2]")]
    [InlineData("[1,7]", "[5,2]", "l:0", "", "[5,2]")]
    public void The_chosen_side_of_a_list_counts(string theirs, string yours, string keep, string giveUp, string list)
    {
        var merged = DocumentMerge.Merge(
            Orders,
            Of("[1,2]", 0, 0),
            Of(theirs, 1, 0),
            Of(yours, 0, 1),
            new(keep.Length == 0 ? [] : [keep], giveUp.Length == 0 ? [] : [giveUp])
        );

        Assert.Equal(Values(Of(list, 1, 1)), Values(merged.Document!));

        static ConfigDocument Of(string items, int a, int b) =>
            ConfigDocument.From(ConfigFormat.Json, $$"""{"l":{{items}},"a":{{a}},"b":{{b}}}""");
    }

    private static List<string> Values(ConfigDocument document) =>
        FlatSettings
            .Of(document.Parse("application"))
            .Select(static one => $"{one.Key} {one.Value.Kind} {one.Value.Text}")
            .ToList();
}
