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
    [InlineData(ConfigFormat.Yaml, "a:\n  port:\u00a080\n", "special space", 2)]
    [InlineData(ConfigFormat.Yaml, "a:\n\u00a0\u00a0port: 80\n", "special space", 2)]
    [InlineData(ConfigFormat.Yaml, "a:\n  -\u3000x\n", "special space", 2)]
    [InlineData(ConfigFormat.Env, "A=1\nB=x/$A\nD='$A'\n", "'B' has a $NAME", 0)]
    [InlineData(ConfigFormat.Env, "A=1\nC=\"$A\"\n", "'C' has a $NAME", 0)]
    [InlineData(ConfigFormat.Yaml, "a: 1\ndsn: ENC[AES256_GCM,data:bWFkZQ==]\n", "'dsn' is still encrypted", 2)]
    [InlineData(ConfigFormat.Yaml, "sops:\n  mac: masked\n", "'sops:mac' is still encrypted", 2)]
    [InlineData(ConfigFormat.Properties, "dsn={cipher}AQB3\n", "'dsn' is still encrypted", 1)]
    [InlineData(ConfigFormat.Text, "a\n<<<<<<< HEAD\nb\n=======\n>>>>>>> topic\n", "conflict markers", 2)]
    [InlineData(ConfigFormat.Properties, "a=1\r\n#---\r\nspring.config.activate.on-profile=dev\r\n", "'#---'", 2)]
    [InlineData(ConfigFormat.Properties, "a=1\n%prod.a=2\n", "'%prod' names a profile", 0)]
    [InlineData(ConfigFormat.Yaml, "\"%dev,test\":\n  a: 2\n", "'%dev,test' names a profile", 0)]
    [InlineData(ConfigFormat.Yaml, "a.b: 1\na:\n  B: 2\n", "'a.b' and 'a:B' are one key", 3)]
    public void A_text_for_another_program_is_found(ConfigFormat format, string text, string problem, int line)
    {
        var document = new ConfigDocument(format, text);

        var found = Assert.Single(Misreadings.Of(document, document.Parse("application")));

        Assert.Contains(problem, found.Problem, StringComparison.Ordinal);
        Assert.Equal(line, found.Line);
    }

    [Theory]
    [InlineData(ConfigFormat.Json, """{"Logging:Level": "a:b", "q": {"a:read": 1}, "%done": 1}""")]
    [InlineData(ConfigFormat.Yaml, "a: 10\u00a0km\nb: \"x:\u00a0y\"\nc: |\n  x:\u00a0y\n")]
    [InlineData(ConfigFormat.Env, "A=${B}\nB=5$\nC=\"\\$A\"\nD=$$A # $A\n")]
    [InlineData(ConfigFormat.Properties, "#---\nspring.profiles.active=dev\n")]
    [InlineData(ConfigFormat.Text, "Title\n=======\n$HOME\n")]
    public void An_intended_text_is_not(ConfigFormat format, string text)
    {
        var document = new ConfigDocument(format, text);

        Assert.Empty(Misreadings.Of(document, document.Parse("application")));
    }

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
