using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Tests;

public sealed class ForeignExportsTests
{
    [Theory]
    [InlineData(ConfigFormat.Properties, "Redis:Host = cache", "apollo")]
    [InlineData(ConfigFormat.Properties, @"zip = ^\d{5}$", "apollo")]
    [InlineData(ConfigFormat.Properties, """[{"key":"a","value":"5"}]""", "apollo")]
    [InlineData(ConfigFormat.Properties, "levels[com.shop]=debug", "spring")]
    [InlineData(ConfigFormat.Json, """{"data": "a: 1\nb: 2"}""", "consul")]
    [InlineData(ConfigFormat.Json, """{"P": {"uri": "https://x.vault.azure.net/secrets/p"}}""", "azure")]
    [InlineData(ConfigFormat.Json, SourceTests.KvSet, "azure")]
    [InlineData(ConfigFormat.Properties, "a=C\\:\\\\dir\\n\nb[0]=h:1?x=2\nc: d=e", null)]
    public void A_plain_upload_names_the_system(ConfigFormat format, string text, string? system)
    {
        var document = new ConfigDocument(format, text);

        var note = Misreadings.Of(document, document.Parse("application")).SingleOrDefault()?.Remedy;

        Assert.Equal(system, note?.Split("--from ")[1].Split(' ')[0]);
    }

    [Fact]
    public void A_refusal_names_it_too()
    {
        var dump = new ConfigDocument(ConfigFormat.Json, SourceTests.Dump(("a", "1")));

        var refused = Assert.Throws<ConfigException>(() => dump.Parse("application"));

        Assert.Contains("migrate --from consul", refused.Error.Remedy, StringComparison.Ordinal);
    }
}
