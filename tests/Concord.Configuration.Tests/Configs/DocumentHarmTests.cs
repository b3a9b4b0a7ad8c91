using Concord.Configuration.Environments;
using Concord.Configuration.Model;
using Concord.Configuration.Releases;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Mvcc;
using Concord.Protocol.V1;
using Concord.Regions;
using Concord.Tests.Incidents;
using RolloutState = Concord.Configuration.Model.RolloutState;

namespace Concord.Tests.Configs;

/// <summary>A probable misreading is refused until it is confirmed, and stored releases keep their values.</summary>
public sealed class DocumentHarmTests
{
    private const string Defaults = "server: {port: 80}\nhttp: {tries: 3}\ndb: {host: a}\nlist: [a, b]\non: true\n";
    private const string Before =
        """{"Http":{"tries":4},"db":null,"list":{"0":"c"},"on":true,"q":{"a":{"b":1}},"r":"true","server":{"port":80},"server.port":8443}""";
    private const string After =
        """{"db":{"host":"a"},"http":{"tries":4},"list":["c","b"],"on":true,"q":{"a:b":1},"r":true,"server":{"port":8443}}""";
    private const string Overrides =
        "server.port: 8443\nHttp: {tries: 4}\ndb:\nlist: {0: c}\nq: {'a:b': 1}\nr: ${on}\n";

    [Fact]
    public async Task A_misreading_is_confirmed_once()
    {
        await using var centre = new ConfigCentre();
        var draft = await centre.PutAsync("shop/prod", ConfigFormat.Env, "URL=$SITE/help\n");
        Assert.Contains(draft.Notes, static note => note.Contains("--confirm as-written", StringComparison.Ordinal));

        await AssertRefusedAsync(centre, "shop/prod", Harms.AsWritten, "'URL' has a $NAME");
        await PublishAsync(centre, "shop/prod", Harms.AsWritten);

        await centre.PutAsync("shop/prod", ConfigFormat.Env, "A=1\nURL=$SITE/faq\n");
        await PublishAsync(centre, "shop/prod");
        await centre.PutAsync("shop/prod", ConfigFormat.Env, "A=$B\nURL=$SITE/faq\n");
        await AssertRefusedAsync(centre, "shop/prod", Harms.AsWritten, "'A' has a $NAME");
    }

    [Theory]
    [InlineData("level.org=WARN", "level.org.shop=DEBUG", "'level:org' of shop/default")]
    [InlineData("level.org.shop=DEBUG", "Level.Org=WARN", "'level:org:shop' of shop/default")]
    public async Task A_document_does_not_drop_a_lower_key_unasked(string lower, string upper, string message)
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("shop/default", lower);
        await centre.PutAsync("shop/prod", upper);

        await AssertRefusedAsync(centre, "shop/prod", Harms.AsWritten, message);

        await centre.ReleaseAsync("shop/prod", $"{lower}\n{upper}");
        Assert.Equal(2, centre.View("shop", "prod").Settings.Count);
    }

    [Theory]
    [InlineData("pages: [home]", true)]
    [InlineData("pages: none", true)]
    [InlineData("pages: null", false)]
    [InlineData("pages: []", false)]
    public async Task Only_an_empty_value_removes_a_group_unasked(string upper, bool isRefused)
    {
        await using var centre = new ConfigCentre();
        await ReleaseAsync(centre, "shop/default", "pages: {404: missing}");

        var error = await Record.ExceptionAsync(() => ReleaseAsync(centre, "shop/prod", upper));

        Assert.Equal(isRefused ? [Harms.AsWritten] : null, (error as ConfigException)?.Error.Confirm);
        Assert.Equal(isRefused, centre.Settings("shop", "prod") == "pages:404=missing");
    }

    [Theory]
    [InlineData("a: 1", "a: 1\nHttp: {proxy: p}", "'http:timeout'")]
    [InlineData("a: 1", "a: 1\nhttp.timeout: 1", "'http:timeout'")]
    [InlineData("http: {timeout: 1}", "Http: {timeout: 1}", "'http:timeout'")]
    [InlineData("a: 1\nHTTP: {proxy: p}", "a: 1", "'HTTP:timeout'")]
    public async Task A_lower_layer_does_not_rename_a_key_unasked(string before, string after, string key)
    {
        await using var centre = new ConfigCentre();
        await ReleaseAsync(centre, "shop/default", before);
        await ReleaseAsync(centre, "shop/prod", "http: {timeout: 9}");
        await centre.PutAsync("shop/default", ConfigFormat.Yaml, after);

        await AssertRefusedAsync(centre, "shop/default", Harms.Reread, $"renames {key} for shop/prod");

        await ReleaseAsync(centre, "shop/default", before + "\nother: 1");
    }

    [Fact]
    public async Task A_stored_release_keeps_its_values_until_a_change_is_confirmed()
    {
        await using var centre = await UpgradedAsync();
        Assert.Equal(Before, Json(centre));
        Assert.StartsWith(
            "shop/prod/application: The rules of 0.6 change",
            Assert.Single(await ListAsync(centre)),
            StringComparison.Ordinal
        );

        await ReleaseAsync(centre, "shop/default", Defaults + "# a comment\n");
        Assert.Equal(Before, Json(centre));

        await centre.PutAsync("shop/prod", ConfigFormat.Yaml, Overrides + "# a comment\n");
        await AssertRefusedAsync(centre, "shop/prod", Harms.Reread, "The rules of 0.6 change");
        await PublishAsync(centre, "shop/prod", Harms.Reread);
        Assert.Equal(After, Json(centre));
        Assert.Empty(await ListAsync(centre));

        await centre.Releases.RollbackAsync(
            2,
            [ConfigCentre.Target("shop/prod")],
            new("ann", ""),
            TestContext.Current.CancellationToken
        );
        Assert.Equal(Before, Json(centre));
    }

    [Fact]
    public async Task A_stored_release_keeps_its_values_when_its_history_is_rewritten()
    {
        await using var centre = await UpgradedAsync(Overrides + "# hunter-1\n");

        var changed = await new HistoryRewriter(centre.Store).RewriteAsync(
            ConfigCentre.Path("shop/prod"),
            static document => new(document.Format, Overrides) { KeepsReferences = document.KeepsReferences },
            TestContext.Current.CancellationToken
        );

        Assert.Equal((1, Before), (changed, Json(centre)));
    }

    [Fact]
    public async Task A_stored_release_keeps_its_other_values_when_a_key_is_reverted()
    {
        await using var centre = await UpgradingAsync(Overrides);
        var added = await ReleaseAsync(centre, "shop/prod", Overrides + "x: 1\n");
        await ReleaseAsync(centre, "shop/prod", "# later\n" + Overrides + "x: 1\n");
        centre.Bare.Level = FeatureLevel.Sixth;

        await centre.RevertAsync(added.Plan.Number);

        Assert.Equal(Before, Json(centre));
    }

    [Fact]
    public async Task A_rollout_keeps_its_values_when_a_release_passes_it_during_the_upgrade()
    {
        await using var centre = await UpgradingAsync($"x: 1\n{Overrides}y: 1\n");
        await centre.PutAsync("shop/prod", ConfigFormat.Yaml, $"{Overrides}y: 1\n");
        var rollout = await centre.StartRolloutAsync("shop/prod");

        await ReleaseAsync(centre, "shop/prod", $"x: 1\n{Overrides}");
        centre.Bare.Level = FeatureLevel.Sixth;
        await centre.MoveAsync(rollout, RolloutState.Completed);

        Assert.Equal(Before, Json(centre));
    }

    [Fact]
    public async Task A_new_import_does_not_rename_a_key_unasked()
    {
        await using var centre = new ConfigCentre();
        await ReleaseAsync(centre, "shared/default", "LOG: {LEVEL: info}");
        await ReleaseAsync(centre, "shop/default", "log: {file: x}");
        await centre.PutAsync("shop/default/imports", ConfigFormat.Text, "shared");

        await AssertRefusedAsync(centre, "shop/default", Harms.Reread, "renames 'log:file'");
    }

    [Theory]
    [InlineData("hosts: {3: x}", "would become a group")]
    [InlineData("hosts: {name: x}", "would become a group")]
    [InlineData("hosts[0]: x", "has brackets in a name")]
    public async Task A_missed_element_is_refused(string upper, string message)
    {
        await using var centre = new ConfigCentre();
        await ReleaseAsync(centre, "shop/default", "hosts: [a, b]");
        await centre.PutAsync("shop/prod", ConfigFormat.Yaml, upper);

        await AssertRefusedAsync(centre, "shop/prod", Harms.AsWritten, message);

        await ReleaseAsync(centre, "shop/prod", "hosts: {0: x, 2: c}");
        Assert.Equal("hosts:0=x hosts:1=b hosts:2=c", centre.Settings("shop", "prod"));
    }

    [Theory]
    [InlineData(ConfigFormat.Env, "a=1")]
    [InlineData(ConfigFormat.Properties, "hosts.0=p")]
    public async Task A_list_in_brackets_never_becomes_a_text_in_place_of_elements(ConfigFormat format, string own)
    {
        await using var centre = new ConfigCentre();
        await ReleaseAsync(centre, "shop/default", "hosts: [a, b]");
        await centre.PutAsync("shop/prod", format, own);

        var refused = await Assert.ThrowsAsync<ConfigException>(() =>
            centre.Drafts.EditAsync(ConfigCentre.Path("shop/prod"), [new("hosts", "[x]")], [], null, "ann", default)
        );

        Assert.Equal(ConfigErrorCode.CannotEdit, refused.Error.Code);
    }

    [Fact]
    public async Task A_ciphertext_does_not_become_a_secret_unless_its_key_is_named()
    {
        await using var centre = new ConfigCentre();
        await centre.PutSecretAsync("shop/default", "db:password", "{cipher}meant");
        await PublishAsync(centre, "shop/default");

        var refused = await Assert.ThrowsAsync<ConfigException>(() =>
            centre.PutAsync("shop/prod", "db.password={cipher}AQB3")
        );

        Assert.Contains("'db:password' is still encrypted", refused.Error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_new_value_alone_does_not_confirm_the_new_rules_for_its_key()
    {
        await using var centre = await UpgradedAsync("Http: {tries: 4}");

        await centre.PutAsync("shop/prod", ConfigFormat.Yaml, "Http: {tries: 5}");

        await AssertRefusedAsync(centre, "shop/prod", Harms.Reread, "'http:tries'");
    }

    [Fact]
    public async Task A_rollback_restores_the_rules_of_an_equal_text()
    {
        await using var centre = await UpgradedAsync();
        await centre.PutAsync("shop/prod", ConfigFormat.Yaml, Overrides + "# a comment\n");
        await PublishAsync(centre, "shop/prod", Harms.Reread);
        await ReleaseAsync(centre, "shop/prod", Overrides);

        await centre.Releases.RollbackAsync(2, [ConfigCentre.Target("shop/prod")], new("ann", ""), default);

        Assert.Equal(Before, Json(centre));
    }

    [Fact]
    public async Task A_restored_environment_has_its_old_values()
    {
        await using var centre = await UpgradedAsync();
        var (scopes, prod) = (new ConfigScopes(centre.Store), new ScopeName("shop", "prod"));
        await scopes.DeleteAsync(prod, new("ann"), default);
        await PublishAsync(centre, "shop/prod");

        await scopes.RestoreAsync(prod, new("ann"), default);
        await PublishAsync(centre, "shop/prod");

        Assert.Equal(Before, Json(centre));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Another_region_gets_the_rules_of_a_document(bool areOld)
    {
        var document = new ConfigDocument(ConfigFormat.Yaml, "a: 1") { HasOldRules = areOld };
        var sent = new SharedRelease(
            "eu",
            "ann",
            "",
            [SharedReleases.Shared(ConfigCentre.Path("shop/prod"), document)]
        );

        var received = SharedRelease.Decode(
            System.Text.Json.JsonSerializer.SerializeToUtf8Bytes(sent, RegionJson.Default.SharedRelease)
        )!;

        Assert.Equal(areOld, SharedReleases.Document(received.Documents[0]).HasOldRules);
    }

    [Fact]
    public async Task A_corrected_document_needs_no_confirmation()
    {
        await using var centre = await UpgradedAsync("server.port: 8443\ndb:\n");

        await ReleaseAsync(centre, "shop/prod", "server: {port: 8443}\nHTTP: {Tries: 5}\n");

        Assert.Contains("db:host=a http:tries=5", centre.Settings("shop", "prod"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_stored_misreading_is_listed()
    {
        await using var centre = await UpgradedAsync("dsn: '{cipher}AQB3'\n");

        Assert.Contains("'dsn' is still encrypted", Assert.Single(await ListAsync(centre)), StringComparison.Ordinal);
    }

    private static async Task<ConfigCentre> UpgradedAsync(string overrides = Overrides)
    {
        var centre = await UpgradingAsync(overrides);
        centre.Bare.Level = FeatureLevel.Sixth;
        return centre;
    }

    /// <summary>A member still runs 0.5.</summary>
    private static async Task<ConfigCentre> UpgradingAsync(string overrides)
    {
        var centre = new ConfigCentre();
        centre.Bare.Level = FeatureLevel.Fifth;
        await ReleaseAsync(centre, "shop/default", Defaults);
        await centre.PutAsync("shop/prod", ConfigFormat.Yaml, overrides);
        await PublishAsync(centre, "shop/prod", Harms.AsWritten);
        return centre;
    }

    private static Task<List<string>> ListAsync(ConfigCentre centre) =>
        DocumentHarms.ListStoredAsync(centre.Store, 9, default);

    private static string Json(ConfigCentre centre) =>
        System
            .Text.Json.Nodes.JsonNode.Parse(ViewRenderer.Render(centre.View("shop", "prod"), ConfigFormat.Json))!
            .ToJsonString();

    private static async Task<ReleaseOutcome> ReleaseAsync(ConfigCentre centre, string path, string yaml)
    {
        await centre.PutAsync(path, ConfigFormat.Yaml, yaml);
        return await PublishAsync(centre, path);
    }

    private static Task<ReleaseOutcome> PublishAsync(ConfigCentre centre, string target, params string[] words) =>
        centre.Releases.PublishAsync(
            [ConfigCentre.Target(target)],
            new("ann", "") { Confirmed = Confirmations.Of(words) },
            default
        );

    private static async Task AssertRefusedAsync(ConfigCentre centre, string target, string word, string message)
    {
        var preview = await centre.Releases.PublishAsync(
            [ConfigCentre.Target(target)],
            new("ann", "", DryRun: true),
            default
        );
        var refused = await Assert.ThrowsAsync<ConfigException>(() => PublishAsync(centre, target));

        Assert.Equal([word], refused.Error.Confirm);
        Assert.Contains(message, refused.Error.Message, StringComparison.Ordinal);
        Assert.Equal([word], preview.Plan.Impact.Unconfirmed);
        Assert.Contains(preview.Plan.Impact.Lines, line => line.Text.Contains(message, StringComparison.Ordinal));
    }
}
