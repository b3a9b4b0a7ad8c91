using System.Text.Json;
using Concord.Api.Native.Configs.Rest;
using Concord.Configuration.Releases;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using static Concord.Tests.Configs.ConfigCentre;

namespace Concord.Tests.Configs;

public sealed class DraftTypeTests : IAsyncDisposable
{
    private readonly ConfigCentre _centre = new();

    public ValueTask DisposeAsync() => _centre.DisposeAsync();

    [Theory]
    [InlineData("batch", "80", ScalarKind.Number)]
    [InlineData("batch", "many", ScalarKind.Text)]
    [InlineData("on", "False", ScalarKind.Boolean)]
    [InlineData("word", "true", ScalarKind.Text)]
    [InlineData("zip", "10115", ScalarKind.Text)]
    [InlineData("pool", "5", ScalarKind.Number)]
    [InlineData("own", "6", ScalarKind.Number)]
    [InlineData("ports.1", "443", ScalarKind.Number)]
    [InlineData("new", "false", ScalarKind.Boolean)]
    [InlineData("new", "1.10", ScalarKind.Text)]
    public async Task A_key_gets_the_type_of_the_schema_or_of_the_value_below(string key, string value, ScalarKind type)
    {
        await _centre.PutAsync("shop/default", ConfigFormat.Yaml, "batch: 50\non: true\nword: x\nzip: 1\nown: x\n");
        await _centre.PublishAsync("shop/default");
        await new ConfigSchemas(_centre.Store).PutAsync(
            "shop",
            """{"properties": {"Zip": {"type": "string"}, "Pool": {"type": "integer"}}}""",
            "ann",
            null,
            default
        );
        await _centre.PutAsync("shop/prod", ConfigFormat.Yaml, "own: 5\nports: [80]\n");

        Assert.Equal(type, TypeOf(await SetAsync(key, value), key));
    }

    [Theory]
    [InlineData("new", "\"true\"", ScalarKind.Text)]
    [InlineData("new", "true", ScalarKind.Boolean)]
    [InlineData("on", "\"true\"", ScalarKind.Boolean)]
    public async Task A_string_of_the_rest_api_becomes_a_boolean_only_in_place_of_one(
        string key,
        string json,
        ScalarKind type
    )
    {
        await _centre.PutAsync("shop/prod", ConfigFormat.Json, """{"on": false}""");
        var body = new DraftEdit(new Dictionary<string, JsonElement> { [key] = JsonElement.Parse(json) });
        var (texts, types) = body.Values();

        var draft = await _centre.Drafts.EditAsync(Path("shop/prod"), texts, [], null, "ann", default, types: types);

        Assert.Equal(type, TypeOf(draft, key));
    }

    [Fact]
    public async Task A_new_document_has_types_only_if_a_value_needs_them()
    {
        await _centre.PutAsync("shop/default", ConfigFormat.Json, """{"batch": 50}""");
        Assert.Equal(ConfigFormat.Properties, (await SetAsync("other", "true")).Record.Format);
        Assert.Contains((await SetAsync("batch", "80")).Notes, static note =>
            note.Contains("as a string", StringComparison.Ordinal)
        );

        await _centre.Drafts.DiscardAsync(Path("shop/prod"), default);
        Assert.Equal(ScalarKind.Number, TypeOf(await SetAsync("batch", "80"), "batch"));
    }

    [Theory]
    [InlineData(ConfigFormat.Properties, "a", "5", ScalarKind.Number, "cannot have the type number")]
    [InlineData(ConfigFormat.Properties, "a", "true", ScalarKind.Text, "cannot have the type string")]
    [InlineData(ConfigFormat.Toml, "a", "", ScalarKind.Null, "cannot have the type null")]
    [InlineData(ConfigFormat.Yaml, "a", "five", ScalarKind.Number, "does not have a value of the type number")]
    [InlineData(ConfigFormat.Yaml, "pin", "5", ScalarKind.Number, "secrets are strings")]
    public async Task A_type_that_would_not_arrive_is_refused(
        ConfigFormat format,
        string key,
        string value,
        ScalarKind type,
        string reason
    )
    {
        await _centre.PutAsync("shop/prod", format, "");
        await _centre.PutSecretAsync("shop/prod", "pin", "1234");

        var refused = await Assert.ThrowsAsync<ConfigException>(() => SetAsync(key, value, new() { [key] = type }));

        Assert.Contains(reason, refused.Error.Message, StringComparison.Ordinal);
    }

    private static ScalarKind TypeOf(StoredDraft draft, string key) =>
        FlatSettings.Of(draft.Record.Document!.Parse("a")).Single(one => one.Key == KeyText.Normalise(key)).Value.Kind;

    private Task<StoredDraft> SetAsync(string key, string value, Dictionary<string, ScalarKind>? types = null) =>
        _centre.Drafts.EditAsync(
            Path("shop/prod"),
            [new(key, value)],
            [],
            null,
            "ann",
            default,
            types: new(types ?? [])
        );
}
