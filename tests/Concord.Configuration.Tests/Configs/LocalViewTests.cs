using System.Text.Json.Nodes;
using Concord.Configuration.Delivery;
using Concord.Configuration.Resolution;
using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Tests.Configs;

public sealed class LocalViewTests : IAsyncLifetime
{
    private readonly ConfigCentre _centre = new();

    public async ValueTask InitializeAsync()
    {
        await _centre.PutAsync("platform/dev", ConfigFormat.Yaml, "Db: {Host: db.dev, Port: 5432}");
        await _centre.PutAsync("shop/default/imports", ConfigFormat.Yaml, "- platform");
        await _centre.PutAsync("shop/dev", ConfigFormat.Yaml, "Url: pg://${Db:Host}:${Db:Port}\nPorts: [80, 443]");
        await _centre.PutAsync(
            "shop/dev/flags",
            ConfigFormat.Yaml,
            """
            Pay:
              id: Pay
              enabled: false
              conditions: {client_filters: [{name: Microsoft.Targeting, parameters: {Audience: {Users: [ann]}}}]}
              variants: [{name: blue}, {name: green}]
              allocation: {default_when_enabled: blue, user: [{variant: blue, users: [bob]}]}
            """
        );
        await _centre.PublishAsync("platform/dev", "shop/default", "shop/dev");
    }

    public ValueTask DisposeAsync() => _centre.DisposeAsync();

    [Theory]
    [InlineData("", "", "Url", "\"pg://db.dev:5432\"")]
    [InlineData("Db: {Host: file, Port: 1}", "db.host=set", "Url", "\"pg://set:1\"")]
    [InlineData("", "db:port=1", "Db", """{"Host":"db.dev","Port":1}""")]
    [InlineData("", "Db:Port=none", "Db", """{"Host":"db.dev","Port":"none"}""")]
    [InlineData("", "Db:Host=1.10", "Db", """{"Host":"1.10","Port":5432}""")]
    [InlineData("Pool: 4", "Pool=8", "Pool", "8")]
    [InlineData("", "Debug=true", "Debug", "true")]
    [InlineData("", "Ports[1]=8443", "Ports", "[80,8443]")]
    [InlineData("", "Ports=[1]", "Ports", "[1]")]
    [InlineData("Ports: []", "", "Ports", "[]")]
    [InlineData("flags/pay: on", "flags/new=on", "flags/pay", null)]
    public async Task Local_values_are_the_top_layers(string file, string set, string key, string? expected)
    {
        var view = (await ReadAsync(file, set)).View!;

        Assert.Equal(expected, JsonOf(view)[key]?.ToJsonString());
        Assert.Empty(view.Problems);
    }

    [Theory]
    [InlineData("", "flags/pay=on", true, "blue")]
    [InlineData("flags/pay: true", "flags/pay=off", false, "blue")]
    [InlineData("flags/pay: green", "", true, "green")]
    [InlineData("flags/pay: {enabled: true}", "", true, "blue")]
    public async Task A_local_flag_has_one_result_for_all_users(string file, string set, bool isOn, string variant)
    {
        var flag = JsonOf((await ReadAsync(file, set, name: "flags")).View!)["Pay"]!;

        Assert.Equal(("Pay", isOn), ((string?)flag["id"], (bool)flag["enabled"]!));
        Assert.Empty(flag["conditions"]!["client_filters"]!.AsArray());
        Assert.Equal(variant, (string?)flag["allocation"]!["default_when_enabled"]);
        Assert.Equal(variant == "green" ? 0 : 1, flag["allocation"]!["user"]!.AsArray().Count);
    }

    [Fact]
    public async Task The_first_flag_of_an_application_can_be_local_and_no_setting_becomes_a_flag()
    {
        await _centre.ReleaseAsync("mail/dev", "Smtp=one");

        var view = (await ReadAsync("Cache: {enabled: true}", "flags/new.pay=on", "mail", "flags")).View!;

        Assert.Equal(["new.pay"], JsonOf(view).Select(static one => one.Key));
    }

    [Fact]
    public async Task A_local_flag_ends_with_its_line_although_no_flags_are_published()
    {
        await _centre.ReleaseAsync("mail/dev", "Smtp=one");

        var with = (await ReadAsync("flags/pay: on", "", "mail", "flags")).View!;
        var without = (await ReadAsync("Smtp: two", "", "mail", "flags")).View!;

        Assert.Equal((1, 0), (JsonOf(with).Count, JsonOf(without).Count));
    }

    [Theory]
    [InlineData("", "flags/pay=red", "shop", "The flag 'pay' has no variant 'red'.")]
    [InlineData("", "Pool=1", "shpo", "There is no application 'shpo'.")]
    public async Task A_mistake_is_refused(string file, string set, string application, string message)
    {
        var refusal = await Assert.ThrowsAsync<ConfigException>(() => ReadAsync(file, set, application, "flags"));

        Assert.StartsWith(message, refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_section_of_flags_is_refused_unless_it_overrides_a_setting()
    {
        var refusal = await Assert.ThrowsAsync<ConfigException>(() => ReadAsync("flags: {pay: on}", ""));
        Assert.Contains("'flags/NAME: on'", refusal.Error.Remedy, StringComparison.Ordinal);

        await _centre.ReleaseAsync("mail/dev", "flags.trace=none");
        var view = (await ReadAsync("flags: {trace: all}", "", "mail")).View!;
        Assert.Equal("all", view.Settings.Find("flags:trace")?.Value);
    }

    [Theory]
    [InlineData("Stolen: 'MASK'", "")]
    [InlineData("", "Stolen=MASK")]
    public async Task The_mask_of_another_environments_secret_reveals_nothing(string file, string set)
    {
        await _centre.PutSecretAsync("shop/prod", "Password", "live");
        await _centre.PublishAsync("shop/prod");
        var mask = _centre.View("shop", "prod").Settings.Find("Password")!.Value.Value;

        var refusal = await Assert.ThrowsAsync<ConfigException>(() => ReadAsync(Filled(file), Filled(set)));

        Assert.Equal("The local value of 'Stolen' is the mask of a secret.", refusal.Message);

        string Filled(string text) => text.Replace("MASK", mask, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Only_a_release_of_one_of_its_layers_makes_a_new_answer_and_nothing_is_stored()
    {
        var revision = _centre.Revision;
        var first = await ReadAsync("", "Db:Host=mine");
        Assert.Equal(revision, _centre.Revision);
        Assert.Equal("pg://db.dev:5432", (await Shared()).Settings.Find("Url")?.Value);

        await _centre.ReleaseAsync("shop/prod", "Pool=1");
        Assert.Null((await ReadAsync("", "Db:Host=mine", known: first.Sources)).View);

        await _centre.PutAsync("platform/dev", ConfigFormat.Yaml, "Db: {Host: db.dev, Port: 1}");
        await _centre.PublishAsync("platform/dev");
        var second = await ReadAsync("", "Db:Host=mine", known: first.Sources);
        Assert.Equal(("pg://mine:1", 3L), (second.View!.Settings.Find("Url")?.Value, second.View.Release));

        Task<ResolvedView> Shared() => _centre.Reader.GetAsync(new(ConfigCentre.Key("shop", "dev")), default);
    }

    [Fact]
    public async Task A_fixed_release_stays_below_the_local_values()
    {
        await _centre.PutAsync("platform/dev", ConfigFormat.Yaml, "Db: {Host: db.dev, Port: 1}");
        await _centre.PublishAsync("platform/dev");
        var key = ConfigCentre.Key("shop", "dev", "", release: 1);

        var found = await _centre.Reader.GetWithAsync(key, Local("", "Db:Host=mine"), "", default);

        Assert.Equal("pg://mine:5432", found.View!.Settings.Find("Url")?.Value);
    }

    private static JsonObject JsonOf(ResolvedView view)
    {
        var text = new WatchEvent.Full(view, 1).Typed.Span;
        return JsonNode.Parse(text[text.IndexOf((byte)'{')..])!["settings"]!.AsObject();
    }

    private static LocalValues Local(string file, string set) =>
        new(
            file.Length == 0 ? null : new(ConfigFormat.Yaml, file),
            set.Split('=', 2) is [var key, var value] ? new Dictionary<string, string> { [key] = value } : [],
            new Dictionary<string, ScalarKind>()
        );

    private Task<LocalView> ReadAsync(
        string file,
        string set,
        string application = "shop",
        string name = "application",
        string known = ""
    ) => _centre.Reader.GetWithAsync(ConfigCentre.Key(application, "dev", "", name), Local(file, set), known, default);
}
