using Concord.Documents.Editing;
using Concord.Documents.Formats;

namespace Concord.Tests;

public sealed class EverydayFileTests
{
    [Theory]
    [InlineData("a: |\n    \n    x\nb: 1\n", "\nx\n")]
    [InlineData("a: |\r    \r    x\rb: 1\r", "\nx\n")]
    [InlineData("a: |- # why\r\n  \r\n  \r\n    x\r\nb: 1\r\n", "\n\nx")]
    [InlineData("a: |\n  \n  c: |\n      \n      x\nb: 1\n", "\nc: |\n    \n    x\n")]
    [InlineData("a: |\n  | x |\n    \n  y\nb: 1\n", "| x |\n  \ny\n")]
    public void A_block_may_begin_with_a_line_of_spaces(string text, string value)
    {
        var edited = DocumentEditor.Edit(new(ConfigFormat.Yaml, text), "", [new("b", "2")], []);

        Assert.Equal(text.Replace("b: 1", "b: 2", StringComparison.Ordinal), edited.Text);
        Assert.Equal(value, FlatSettings.Of(edited.Parse(""))[0].Value.Text);
    }

    [Theory]
    [InlineData(ConfigFormat.Yaml, "\"a:read\": 1\n", "'a:read' has a colon")]
    [InlineData(ConfigFormat.Json, """{"q": {"a:read": 1}}""", "'a:read' has a colon")]
    [InlineData(ConfigFormat.Toml, "[q]\n'a:read' = 1\n", "'a:read' has a colon")]
    [InlineData(ConfigFormat.Yaml, "a:\n  port:\u00a080\n", "Line 2 has a special space")]
    [InlineData(ConfigFormat.Yaml, "a:\n\u00a0\u00a0port: 80\n", "Line 2 has a special space")]
    [InlineData(ConfigFormat.Yaml, "a:\n  -\u3000x\n", "Line 2 has a special space")]
    [InlineData(ConfigFormat.Env, "A=1\nB=x/$A\nC=\"$A\"\nD='$A'\n", "in 'B', 'C', although")]
    public void A_surprising_reading_gets_a_note(ConfigFormat format, string text, string note) =>
        Assert.Contains(note, Assert.Single(ReadingNotes.Of(new(format, text))), StringComparison.Ordinal);

    [Theory]
    [InlineData(ConfigFormat.Json, """{"Logging:Level": "a:b"}""")]
    [InlineData(ConfigFormat.Yaml, "a: 10\u00a0km\nb: \"x:\u00a0y\"\nc: |\n  x:\u00a0y\n")]
    [InlineData(ConfigFormat.Env, "A=${B}\nB=5$\nC=\"\\$A\"\nD=$$A # $A\n")]
    public void An_intended_reading_gets_none(ConfigFormat format, string text) =>
        Assert.Empty(ReadingNotes.Of(new(format, text)));

    [Theory]
    [InlineData("redis:host", "Redis.host", true)]
    [InlineData("lb:servers:0:url", "servers[0].url", true)]
    [InlineData("lb:servers:0:url", "servers/0", true)]
    [InlineData("hosts:[a.b]:port", "hosts[a.b].port", true)]
    [InlineData("level:com.shop", "level.com.shop", true)]
    [InlineData("redis-host", "redis.host", false)]
    [InlineData("redis:host", ".", false)]
    public void A_search_finds_a_key_in_any_spelling(string key, string word, bool isFound) =>
        Assert.Equal(isFound, KeySearch.Matches(key, word));
}
