using Concord.Documents.Editing;
using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Tests.Configs;

/// <summary>New lines repeat the indentation of a document, which may be very long.</summary>
public sealed class EditGrowthTests
{
    /// <summary>The reader sees an empty section and a comment in each line, and the editor sees a key.</summary>
    [Fact]
    public void An_INI_section_is_not_repeated_for_any_number_of_lines()
    {
        var lines = string.Concat(Enumerable.Repeat("[]\r;=\n", 80_000));
        var document = new ConfigDocument(ConfigFormat.Ini, $"[{new string('s', 500)}]\n{lines}");

        var before = GC.GetAllocatedBytesForCurrentThread();
        var refusal = Assert.Throws<ConfigException>(() =>
            DocumentEditor.Edit(document, "application", [new("a", "1")], [])
        );

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 64 << 20);
        Assert.Equal(ConfigErrorCode.CannotEdit, refusal.Error.Code);
    }

    [Fact]
    public void An_INI_comment_after_a_single_carriage_return_is_not_searched_as_a_key()
    {
        var rest = $"[a]\r;{new string(':', 20_000)}=x\n";

        var before = GC.GetAllocatedBytesForCurrentThread();
        var edited = DocumentEditor.Edit(new(ConfigFormat.Ini, "k=1\n" + rest), "application", [], ["k"]);

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 16 << 20);
        Assert.Equal(rest, edited.Text);
    }

    [Theory]
    [InlineData("\r")]
    [InlineData("\n")]
    [InlineData("\r\n")]
    public void An_edit_of_INI_finds_the_same_lines_as_the_reader(string end)
    {
        var document = new ConfigDocument(ConfigFormat.Ini, $"[s]{end}a=1{end}b=2{end}c=3{end}");

        var edited = DocumentEditor.Edit(document, "application", [new("s:c", "4")], ["s:b"]);

        Assert.Equal($"[s]{end}a=1{end}c=4{end}", edited.Text);
    }

    [Theory]
    [InlineData(true, 1000, 1)]
    [InlineData(true, 1, 30)]
    [InlineData(false, 1000, 1)]
    [InlineData(false, 1, 30)]
    public void An_edit_that_is_too_large_is_refused_before_its_text_is_made(bool isJson, int keys, int parts)
    {
        var indent = new string(' ', 50_000);
        var document = isJson
            ? new ConfigDocument(ConfigFormat.Json, $"{{\"g\": {{\n{indent}\"a\": 1\n}}}}")
            : new ConfigDocument(ConfigFormat.Yaml, $"g:\n{indent}a: 1\n");
        var below = string.Concat(Enumerable.Repeat(":b", parts - 1));
        var set = Enumerable.Range(0, keys).ToDictionary(i => $"g:k{i}{below}", static _ => "1");

        var before = GC.GetAllocatedBytesForCurrentThread();
        var refusal = Assert.Throws<ConfigException>(() => DocumentEditor.Edit(document, "application", set, []));

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 16 << 20);
        Assert.Equal(ConfigErrorCode.TooLarge, refusal.Error.Code);
    }
}
