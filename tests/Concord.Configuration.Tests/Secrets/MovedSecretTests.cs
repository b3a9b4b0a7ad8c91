using Concord.Documents.Formats;
using Concord.Tests.Configs;

namespace Concord.Tests.Secrets;

public sealed class MovedSecretTests : SecretFixture
{
    [Theory]
    [InlineData("""["hunter", "--user"]""")]
    [InlineData("""["hunter-rotated", "--user"]""")]
    [InlineData("""["hunter"]""")]
    public async Task A_secret_that_moves_to_a_plain_index_stays_secret(string list)
    {
        await PutAsync(ConfigFormat.Json, """{"args": ["--user", "hunter"]}""", "args:1");
        await Centre.PublishAsync(Prod);

        await PutAsync(ConfigFormat.Json, $$"""{"args": {{list}} }""");
        Assert.DoesNotContain("hunter", Stored, StringComparison.Ordinal);

        await Centre.Drafts.DiscardAsync(ConfigCentre.Path(Prod), default);
        await Centre.Drafts.EditAsync(ConfigCentre.Path(Prod), [new("args", list)], [], null, "ann", default);
        Assert.DoesNotContain("hunter", Stored, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_plain_element_stays_plain_while_the_secret_keeps_its_index()
    {
        await PutAsync(ConfigFormat.Json, """{"args": ["--user", "hunter"]}""", "args:1");

        var draft = await PutAsync(ConfigFormat.Json, """{"args": ["--login", "hunter"]}""");

        Assert.Contains("--login", draft.Record.Content, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_renamed_secret_gets_a_note()
    {
        await PutAsync(ConfigFormat.Properties, "db.login=hunter", "db:login");

        var draft = await PutAsync(ConfigFormat.Properties, "database.login=hunter");

        Assert.Contains(draft.Notes, static note =>
            note.Contains("'database:login' are in clear text", StringComparison.Ordinal)
        );
    }

    [Theory]
    [InlineData("orders/prod", "orders/default@zone=eu", true)]
    [InlineData("orders/prod@v=2", "orders/prod@zone=eu", true)]
    [InlineData("orders/prod@zone=eu", "orders/prod@zone=us", false)]
    [InlineData("orders/prod@zone=eu", "orders/default@zone=eu", false)]
    [InlineData("orders/prod", "orders/dev@zone=eu", false)]
    [InlineData("orders/prod", "orders/default", false)]
    public async Task A_value_is_secret_if_it_overrides_a_secret_for_some_instance(
        string secret,
        string written,
        bool isSecret
    )
    {
        await Centre.PutSecretAsync(secret, "a", "first");
        await Centre.PublishAsync(Prod);

        await Centre.PutAsync(written, "a=hunter");

        Assert.Equal(isSecret, !Stored.Contains("hunter", StringComparison.Ordinal));
    }
}
