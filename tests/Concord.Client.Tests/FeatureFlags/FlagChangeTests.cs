using Concord.Configuration.FeatureFlags;
using Concord.Configuration.Releases;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Protocol.V1;
using Concord.Tests.Configs;

namespace Concord.Tests.FeatureFlags;

/// <summary>Edits, validation and explanations, without a server.</summary>
public sealed class FlagChangeTests : IAsyncDisposable
{
    private const string Prod = "orders/prod/flags";

    private readonly ConfigCentre _centre = new();

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    private FlagSet Published => FlagSet.Of(_centre.View("orders", "prod", "", "flags"));

    public ValueTask DisposeAsync() => _centre.DisposeAsync();

    [Theory]
    [InlineData(ConfigFormat.Json, "{\n  // kept\n  \"other\": 1\n}", "a.b")]
    [InlineData(ConfigFormat.Yaml, "# kept\nother: 1\n", "a.b")]
    [InlineData(ConfigFormat.Yaml, "# kept\nother: 1\nf:\n  enabled: true\n  variants:\n    - name: x\n", "f")]
    [InlineData(ConfigFormat.Toml, "# kept\nother = 1\n", "f")]
    [InlineData(ConfigFormat.Properties, "# kept\nother=1\n", "a.b")]
    [InlineData(ConfigFormat.Ini, "; kept\nother=1\n", "f")]
    [InlineData(ConfigFormat.Env, "# kept\nother=1\n", "f")]
    public async Task Any_series_of_changes_is_read_back_and_keeps_the_rest(
        ConfigFormat format,
        string text,
        string name
    )
    {
        await ReleaseAsync(Prod, text, format);
        var random = new Random(7);
        string[] words = ["ann", "Zoë", "007", "true", "a: b, [c]", "${other}", "it's \"x\" #1"];
        for (var step = 0; step < 25; step++)
        {
            var wanted = new FlagInfo
            {
                Name = name,
                Enabled = random.Next(2) == 0,
                Percent = random.GetItems<double>([0, 0.5, 10, 100], 1)[0],
                Users = { Some() },
                ExcludedUsers = { Some() },
                Groups = { Some().Select(static one => new FlagInfo.Types.Group { Name = one, Percent = 50 }) },
                Variants =
                {
                    Some()
                        .Select(static one => new FlagInfo.Types.Variant
                        {
                            Name = one,
                            Percent = 33.3,
                            Value = $"v {one}",
                        }),
                },
            };
            await ChangeAsync(wanted, "enabled percent users excluded_users groups variants");

            Assert.Equal(
                wanted,
                new(FlagSummary.Of(Published.Require(name)))
                {
                    Audience = "",
                    Version = "",
                    DefaultVariant = "",
                }
            );
        }

        await ApplyAsync(
            new()
            {
                Flag = new() { Name = name },
                Remove = true,
            }
        );
        Assert.Empty(Published.All);
        Assert.Equal(["other"], Published.Ignored);
        Assert.Matches(
            "kept",
            (await _centre.Reader.GetDocumentAsync(ConfigCentre.Path(Prod), 0, Stop)).Document!.Content
        );

        IEnumerable<string> Some() => random.GetItems(words, random.Next(3)).Distinct();
    }

    [Fact]
    public async Task An_environment_keeps_the_inherited_rules_and_the_spelling_that_is_hashed()
    {
        await ReleaseAsync(
            "orders/default/flags",
            """
            { "Sale": { "enabled": true, "conditions": { "client_filters": [
              { "name": "Microsoft.TimeWindow", "parameters": { "End": "2001-01-01T00:00:00Z" } } ] } } }
            """
        );
        await ChangeAsync(new() { Name = "sale", Users = { "ann" } }, "users");

        var flag = Published.Require("SALE");
        Assert.Equal(
            ("Sale", "user ann; limited by filter Microsoft.TimeWindow"),
            (flag.Name, FlagSummary.Of(flag).Audience)
        );
        Assert.False((await flag.EvaluateAsync("ann", [], Stop)).Enabled);
    }

    [Fact]
    public async Task A_switch_publishes_no_draft_and_an_older_draft_does_not_undo_it()
    {
        await ChangeAsync(new() { Name = "a", Enabled = true }, "enabled");
        await ChangeAsync(new() { Name = "b", Enabled = true }, "enabled", draft: true);
        await ChangeAsync(new() { Name = "a" }, "enabled");
        Assert.Null(Published.Find("b"));
        Assert.Null((await ChangeAsync(new() { Name = "a" }, "enabled")).Release);

        await _centre.PublishAsync(Prod);
        Assert.Equal([false, true], Published.All.Select(static one => one.IsEnabled));

        await ChangeAsync(new() { Name = "a", Enabled = true }, "enabled", draft: true);
        await ChangeAsync(new() { Name = "b" }, "enabled");
        await ChangeAsync(new() { Name = "b", Enabled = true }, "enabled", draft: true);
        await _centre.PublishAsync(Prod);
        Assert.Equal([true, true], Published.All.Select(static one => one.IsEnabled));
    }

    [Theory]
    [InlineData("enabled: maybe, conditions: {requirement_type: All}")]
    [InlineData("enabled: false, conditions: {client_filters: [{name: Targeting}]}")]
    [InlineData(
        "conditions: {client_filters: [{name: Targeting, parameters: {Audience: {DefaultRolloutPercentage: 101}}}]}"
    )]
    [InlineData("conditions: {client_filters: [{name: TimeWindow, parameters: {Start: soon}}]}")]
    [InlineData("variants: [{name: a}], allocation: {default_when_enabled: b}")]
    [InlineData("variants: [{name: a}], allocation: {percentile: [{variant: a, from: 9, to: 1}]}")]
    public async Task A_release_cannot_break_a_flag(string fields)
    {
        var refusal = await Assert.ThrowsAsync<ConfigException>(() =>
            ReleaseAsync(Prod, $"f: {{id: f, {fields}}}", ConfigFormat.Yaml)
        );
        Assert.Matches("not a valid feature flag", refusal.Message);
    }

    [Fact]
    public async Task Off_says_when_a_rollout_keeps_the_flag_on()
    {
        await ChangeAsync(new() { Name = "f", Enabled = true }, "enabled");
        await OffAsync();

        await ChangeAsync(new() { Name = "f", Enabled = true }, "enabled", draft: true);
        var plan = Configuration.Model.RolloutPlan.Named("canary");
        await _centre.Releases.PublishAsync([ConfigCentre.Target(Prod)], new("ann", "") { Rollout = plan }, Stop);
        Assert.Matches("being rolled out", (await Assert.ThrowsAsync<ConfigException>(OffAsync)).Message);

        Task<FlagOutcome> OffAsync() => ChangeAsync(new() { Name = "f" }, "enabled");
    }

    [Theory]
    [InlineData("enabled: staff-only")]
    [InlineData("enabled: staff-only, variants: [red, blue], allocation: 10")]
    public async Task Flags_in_another_format_are_published_with_a_warning(string fields)
    {
        await _centre.PutAsync(Prod, ConfigFormat.Yaml, $"f: {{id: f, {fields}}}");

        Assert.Matches("not a valid feature flag", Assert.Single((await _centre.PublishAsync(Prod)).Warnings));
    }

    [Fact]
    public async Task A_new_flag_for_an_empty_list_of_users_is_for_nobody()
    {
        var created = await ChangeAsync(new() { Name = "f", Enabled = true }, "enabled users");
        Assert.Equal("nobody", FlagSummary.Of(created.Flag!).Audience);
    }

    [Fact]
    public async Task Ordinary_settings_named_flags_are_published_and_read_as_before()
    {
        var release = await _centre.ReleaseAsync(Prod, "beta=yes\ncache.enabled=on\ncache.size=3\ngcc=-O2");
        Assert.Empty(release.Warnings);
        Assert.Equal(
            ["yes", "on", "3", "-O2"],
            _centre.View("orders", "prod", "", "flags").Settings.Select(static one => one.Value)
        );
        Assert.Empty(Published.All);
        await Assert.ThrowsAsync<ConfigException>(() => ChangeAsync(new() { Name = "cache" }, "enabled"));

        Assert.Single((await _centre.ReleaseAsync(Prod, "cache.enabled=on")).Warnings);
    }

    [Fact]
    public async Task A_secret_and_a_flag_that_has_changed_meanwhile_are_not_overwritten()
    {
        await ReleaseAsync(Prod, "{}");
        var seen = FlagSummary.Of((await ChangeAsync(new() { Name = "f" }, "enabled")).Flag!).Version;
        await _centre.PutSecretAsync(Prod, "f:description", "hunter");
        await _centre.PublishAsync(Prod);

        var secret = await Assert.ThrowsAsync<ConfigException>(() => ChangeAsync(new() { Name = "f" }, "description"));
        var stale = await Assert.ThrowsAsync<ConfigException>(() =>
            ApplyAsync(
                new()
                {
                    Flag = new() { Name = "f" },
                    Remove = true,
                    IfVersion = seen,
                }
            )
        );
        Assert.Equal((ConfigErrorCode.CannotEdit, ConfigErrorCode.Conflict), (secret.Error.Code, stale.Error.Code));
        Assert.NotNull((await ChangeAsync(new() { Name = "f", Enabled = true }, "enabled")).Release);
    }

    [Theory]
    [InlineData("ann", "", true, "is listed")]
    [InlineData("eve", "staff", false, "is excluded")]
    [InlineData("bob", "staff", true, "in the group staff")]
    [InlineData("bob", "", false, "outside the 0.001 % of all users")]
    [InlineData("", "", false, "must be named")]
    public async Task A_result_names_its_rule(string user, string group, bool isOn, string why)
    {
        var staff = new FlagInfo.Types.Group { Name = "staff", Percent = 100 };
        await ChangeAsync(
            new()
            {
                Name = "f",
                Enabled = true,
                Percent = 0.001,
                Users = { "ann" },
                ExcludedUsers = { "eve" },
                Groups = { staff },
            },
            "enabled percent users excluded_users groups"
        );

        var result = await Published.Require("f").EvaluateAsync(user, [group], Stop);
        Assert.Equal(isOn, result.Enabled);
        Assert.Matches(why, result.Explanation);
    }

    private Task<FlagOutcome> ChangeAsync(FlagInfo flag, string fields, bool draft = false) =>
        ApplyAsync(
            new()
            {
                Flag = flag,
                Author = "ann",
                Fields = { fields.Split(' ') },
                Create = true,
                Draft = draft,
            }
        );

    private Task<FlagOutcome> ApplyAsync(ChangeFlagRequest request) =>
        new FlagChanges(_centre.Drafts, _centre.Releases).ApplyAsync(ConfigCentre.Path(Prod), request, Stop);

    private async Task ReleaseAsync(string path, string text, ConfigFormat format = ConfigFormat.Json)
    {
        await _centre.PutAsync(path, format, text);
        await _centre.PublishAsync(path);
    }
}
