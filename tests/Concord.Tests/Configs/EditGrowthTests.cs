using Concord.Server.Configs.Documents;
using Concord.Server.Configs.Editing;
using Concord.Server.Configs.Model;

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

        var refusal = Assert.Throws<ConfigException>(() =>
            DocumentEditor.Edit(document, "application", [new("a", "1")], [])
        );

        Assert.Equal(ConfigErrorCode.CannotEdit, refusal.Error.Code);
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
