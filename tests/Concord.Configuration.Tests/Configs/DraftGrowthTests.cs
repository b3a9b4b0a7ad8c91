using System.Buffers;
using Concord.Configuration.Storage;
using Concord.Documents.Editing;
using Concord.Documents.Formats;
using Concord.Documents.Merging;
using Concord.Documents.Model;
using Concord.Mvcc;

namespace Concord.Tests.Configs;

/// <summary>Merges, notes and drafts that were stored without a check must not fill the memory.</summary>
public sealed class DraftGrowthTests
{
    private static readonly ConfigPath Orders = ConfigCentre.Path("orders/prod");

    [Fact]
    public void A_merge_does_not_repeat_a_long_value_for_each_text_that_looks_like_a_placeholder()
    {
        var value = "1" + new string('x', 100_000);
        var document = Yaml($"# {Repeat("\"concord literal 0\"", 1000)}\na: 1\n");
        var source = Yaml($"a: {value}\n");

        RefusedEarly(() =>
            CopiedValues.Edit(document, source, "application", [new("a", value)], [], [], checkpoint: null)
        );
    }

    [ResourceTest]
    [Fact]
    public void A_merge_measures_TOML_again_after_it_has_replaced_its_placeholders()
    {
        var text = $"a = 1\nb = \"\"\"concord literal 0\"\nc = [{Repeat("1,", 200_000)}]\n\"\"\"\n";
        var (document, source) = (new ConfigDocument(ConfigFormat.Toml, text), Yaml("a: 2\n"));

        Assert.Throws<ConfigException>(() =>
            CopiedValues.Edit(document, source, "application", [new("a", "2")], [], [], checkpoint: null)
        );
    }

    [Theory]
    [InlineData(1, 5_000)]
    [InlineData(200, 250)]
    public void A_merge_does_not_copy_the_choices_of_a_writer_for_each_of_their_parts(int keys, int parts)
    {
        List<string> chosen = [.. Enumerable.Range(0, keys).Select(i => $"k{i}{Repeat(":a", parts)}"), "X:below"];
        var (old, theirs, yours) = (Yaml("x: 1\n"), Yaml("x: 2\n"), Yaml("x: 3\n"));
        var before = GC.GetAllocatedBytesForCurrentThread();

        var merged = DocumentMerge.Merge(Orders, old, theirs, yours, new(chosen, []));

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 20_000_000);
        Assert.Equal(yours.Content, merged.Document?.Content);
    }

    [Fact]
    public void Spaces_around_a_key_count_for_its_length()
    {
        var refusal = Assert.Throws<ConfigException>(() =>
            DocumentEditor.Edit(Yaml("a: 1\nb: 2\n"), "application", [], [Repeat(" ", 1000) + "a"])
        );

        Assert.Equal(ConfigErrorCode.InvalidKey, refusal.Error.Code);
    }

    [Fact]
    public void A_long_precondition_is_not_split_into_its_parts()
    {
        var text = Repeat("1-", 100_000);
        var before = GC.GetAllocatedBytesForCurrentThread();

        Assert.False(ConfigETag.TryParse(text, out _));
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, text.Length);
    }

    [Fact]
    public async Task A_long_search_is_not_split_into_its_words()
    {
        await using var centre = new ConfigCentre();
        var (views, text) = (centre.Reader, Repeat("a ", 500_000));
        var before = GC.GetAllocatedBytesForCurrentThread();

        var search = views.SearchAsync(text, 0, default);

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, text.Length);
        await Assert.ThrowsAsync<ConfigException>(() => search);
    }

    [Fact]
    public void The_escapes_of_a_long_value_leave_no_large_array_in_the_pool()
    {
        const int Quotes = 200_000;

        var text = EnvEditor.Set("", [new("a", Repeat("\"", Quotes))], checkpoint: null);

        // Regex.Replace would have returned such an array, and the pool would give it out again.
        var before = GC.GetAllocatedBytesForCurrentThread();
        _ = ArrayPool<ReadOnlyMemory<char>>.Shared.Rent(2 * Quotes);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, Quotes, long.MaxValue);
        Assert.Equal($"a=\"{Repeat("\\\"", Quotes)}\"\n", text);
    }

    [Fact]
    public void The_YAML_editor_counts_the_nodes_of_a_text_that_the_reader_has_not_seen()
    {
        var text = $"a: 1 #\rb: \"\n c: {{{Repeat("a,", ConfigLimits.YamlItems / 2)}}}\n #\"\n";
        var removed = YamlEditor.Remove(text, ["a"], checkpoint: null);

        var refusal = Assert.Throws<ConfigException>(() => YamlEditor.Set(removed, [new("d", "1")], checkpoint: null));

        Assert.Equal(ConfigErrorCode.TooLarge, refusal.Error.Code);
    }

    [Fact]
    public void Stored_documents_have_limits_too()
    {
        var tagged = $"%TAG !e! tag:yaml.org,2002:{new string('t', 1000)}\n---\na: !e!a 1\n";
        var table = $"[{new string('t', 100_000)}]\n{Lines(1000, static i => $"k{i}=1")}";

        RefusedEarly(() => DocumentEditor.Edit(Yaml(tagged), "application", [new("z", "1")], []));
        RefusedEarly(() => DocumentEditor.Edit(new(ConfigFormat.Toml, table), "application", [new("z", "1")], []));
        RefusedEarly(() => Yaml(new string('#', ConfigLimits.DocumentBytes + 1)).Parse("application"));
        Assert.Single(Yaml(tagged).Parse("application").Children);
    }

    [ResourceTest]
    [Theory]
    [InlineData("groups", 10_000)]
    [InlineData("parts", 10_000)]
    [InlineData("empty", 10_001)]
    [InlineData("aliases", 21)]
    [InlineData("tag", 1)]
    public async Task What_an_earlier_version_has_published_is_served_and_can_be_replaced(string kind, int keys)
    {
        var document = kind switch
        {
            "groups" => new(ConfigFormat.Properties, Lines(10_000, static i => $"k{i}.a.b.c.d=1")),
            "parts" => new(ConfigFormat.Toml, Lines(10_000, static i => $"{Repeat("a.", 21)}k{i}=1")),
            "empty" => Yaml(Lines(10_000, static i => $"k{i}: 1") + "z: []\n"),
            "aliases" => Yaml($"a: &a {new string('x', 60_000)}\n{Lines(20, static i => $"k{i}: *a")}"),
            _ => Yaml($"%TAG !e! tag:yaml.org,2002:{new string('t', 5000)}\n---\na: 1\n"),
        };
        await using var centre = new ConfigCentre();
        await centre.PutAsync("orders/prod", document.Format, "");
        var release = (await centre.PublishAsync("orders/prod")).Plan.Number;
        var put = new PutOperation(ConfigKeys.Content(Orders, release), new ReleaseContent.Written(document).Encode());
        await centre.Store.TryWriteAsync(new([], [put], []), [], default);

        var view = centre.View("orders", "prod");
        await centre.ReleaseAsync("orders/prod", "a=1\n");

        Assert.Empty(view.Problems);
        Assert.Equal(keys, view.Settings.Count);
        Assert.Single(centre.View("orders", "prod").Settings);
    }

    [Fact]
    public void The_authors_of_a_stored_draft_are_limited()
    {
        var record = new DraftRecord(ConfigFormat.Text, "", false, Repeat(" (as ", 10_000), 0, 0)
        {
            Others = [Repeat("ann", 10_000)],
        };

        var read = Records.DecodeDraft(Records.Encode(record));

        Assert.Equal((1000, 1000), (read.Author.Length, read.Others![0].Length));
    }

    [Fact]
    public async Task A_write_keeps_only_the_most_recent_authors_of_a_draft()
    {
        await using var centre = new ConfigCentre();
        var names = Enumerable.Range(0, 500).Select(static i => $"job{i}").ToList();
        var stored = Records.Encode(
            new DraftRecord(ConfigFormat.Properties, "a=1", false, "ann", 0, 0) { Others = names }
        );
        await centre.WriteAsync(ConfigKeys.Draft(Orders), stored);

        var written = await centre.Drafts.EditAsync(Orders, [new("b", "2")], [], null, "bob", default);

        Assert.Equal(names, Records.DecodeDraft(stored).Others);
        Assert.Equal(["ann", .. names.Take(99)], written.Record.Others);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_removal_does_not_compare_each_key_with_each_line(bool isIni)
    {
        var text = isIni ? "[g]\n" + Lines(1000, static i => $"k{i}=1") : Lines(1000, static i => $"g__k{i}=1");
        var keys = Enumerable.Range(0, 1000).Select(static i => $"g.k{i}").ToList();
        var before = GC.GetAllocatedBytesForCurrentThread();

        var left = isIni ? IniEditor.Remove(text, keys) : EnvEditor.Remove(text, keys);

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 5_000_000);
        Assert.Equal("", left);
    }

    [Fact]
    public void Documents_with_very_many_long_keys_are_not_merged()
    {
        var keys = $"{new string('p', 490)}:\n{Lines(3000, static i => $" k{i}: {{a: {{b: 1}}}}")}";

        var merged = DocumentMerge.Merge(Orders, Yaml(keys), Yaml("a: 1\n" + keys), Yaml(keys + "b: 1\n"));

        Assert.Equal("", Assert.Single(merged.Collisions).Key);
    }

    [Fact]
    public void Texts_that_differ_in_very_many_places_are_not_compared()
    {
        var (before, written) = (Yaml($"a: {Repeat("a,", 60_000)}"), Yaml($"a: {Repeat("b,", 60_000)}"));

        var loss = TextLoss.Find(before, new(before, []), new(written, []), written, [], checkpoint: null);

        Assert.Equal(LossKind.Content, loss?.Kind);
    }

    [Fact]
    public async Task Notes_about_lower_layers_are_limited()
    {
        await using var centre = new ConfigCentre();
        var labels = Enumerable.Range(0, 12).Select(static i => $"l{i}=1").ToList();
        foreach (var label in labels)
        {
            await centre.ReleaseAsync($"orders/prod@{label}", Lines(10, static i => $"k{i}.a=1"));
        }

        var draft = await centre.PutAsync($"orders/prod@{string.Join(',', labels)}", Lines(10, static i => $"k{i}=1"));

        Assert.Equal(Concord.Configuration.Drafts.AsWritten.Listed, draft.Notes.Count);
    }

    private static void RefusedEarly(Action work)
    {
        var before = GC.GetAllocatedBytesForCurrentThread();
        var refusal = Assert.Throws<ConfigException>(work);

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 32 << 20);
        Assert.Equal(ConfigErrorCode.TooLarge, refusal.Error.Code);
    }

    private static ConfigDocument Yaml(string text) => new(ConfigFormat.Yaml, text);

    private static string Repeat(string text, int count) => string.Concat(Enumerable.Repeat(text, count));

    private static string Lines(int count, Func<int, string> line) =>
        string.Concat(Enumerable.Range(0, count).Select(i => line(i) + "\n"));
}
