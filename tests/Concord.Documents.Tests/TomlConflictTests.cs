using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Tests.Configs;

/// <summary>Keys that contradict an earlier definition, and keys that only seem to.</summary>
public sealed class TomlConflictTests
{
    [Theory]
    [InlineData("a = 'LONG'\n", "a = 1\n")]
    [InlineData("a = 'LONG'\n", "a.kN = 1\n")]
    [InlineData("a = { b = 'LONG' }\n", "[a.kN]\n")]
    [InlineData("[a]\nb = 'LONG'\n", "[a]\n")]
    [InlineData("[a]\nb = 'LONG'\n", "[[a]]\n")]
    [InlineData("[a.b]\nc = 'LONG'\n[a]\n", "b.kN = 1\n")]
    public void Many_conflicts_are_refused_with_little_memory(string first, string line)
    {
        var document = Document(first.Replace("LONG", new string('x', 50_000), StringComparison.Ordinal), line);

        var before = GC.GetAllocatedBytesForCurrentThread();
        var refusal = Assert.Throws<ConfigException>(() => document.Parse("application", isNew: true));

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 16 << 20);
        Assert.Equal(ConfigErrorCode.MalformedDocument, refusal.Error.Code);
        Assert.Equal(first.AsSpan().Count('\n') + 1, refusal.Error.Line);
    }

    [Theory]
    [InlineData("[[a]]\nb.c = 1\nb.d = 2\n[a.e]\nf = 3\n[[a.g]]\nh = 4\n")]
    [InlineData("[kN.a.b]\nc = 1\n[kN]\nd.e = 2\n[kN.d.f]\ng = 3\n")]
    [InlineData("a.kN = [{ b.c = 1, b.d = 2 }, { b.c = 3 }]\n")]
    [InlineData("[kN.b.c]\nx = 1\n[kN]\nb.d = 1\n")]
    [InlineData("[[s]]\n[[s.r]]\np = 1\n[[s]]\nr = []\n")]
    [InlineData("[[s]]\n[s.t]\nx = 1\n[[s]]\nt = 1\n")]
    [InlineData("[[s]]\n[s.t]\nx = 1\n[[s]]\nt.y = 1\n")]
    public void Names_that_may_be_repeated_are_no_conflicts(string lines) =>
        Assert.True(Document("", lines).Parse("application", isNew: true).Nodes > 1000);

    [Theory]
    [InlineData("x = 1\nb = 1\nb = 2\n", 2, 3)]
    [InlineData("[[a]]\nb = { c = 1 }\n[a.b]\nd = 1\n", 2, 3)]
    [InlineData("[a.b.c]\n[a]\nb.d = 1\n[a.b]\n", 3, 4)]
    public void A_conflict_names_the_key_and_both_lines(string text, int earlier, int line)
    {
        var document = new ConfigDocument(ConfigFormat.Toml, text);

        var refusal = Assert.Throws<ConfigException>(() => document.Parse("application", isNew: true));

        Assert.Contains($"'b' is already defined in line {earlier} ", refusal.Error.Message, StringComparison.Ordinal);
        Assert.Equal(line, refusal.Error.Line);
    }

    private static ConfigDocument Document(string first, string line) =>
        new(
            ConfigFormat.Toml,
            first
                + string.Concat(
                    Enumerable.Range(0, 1000).Select(i => line.Replace("N", $"{i}", StringComparison.Ordinal))
                )
        );
}
