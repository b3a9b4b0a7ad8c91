using Concord.Configuration.FeatureFlags;
using Concord.Configuration.Releases;
using Concord.Configuration.Releases.Impacts;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Protocol.V1;
using Concord.Tests.Configs;

namespace Concord.Tests.Incidents;

public sealed class KillSwitchTests : IAsyncDisposable
{
    private const string Prod = "shop/prod";
    private const string On = "pay.enabled=true";

    private const string TrueWhileOff = """
        { "pay": { "id": "pay", "enabled": true, "allocation": { "default_when_disabled": "new" },
          "variants": [{ "name": "new", "configuration_value": true }, { "name": "old" }] } }
        """;

    private readonly ConfigCentre _centre = new();

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public ValueTask DisposeAsync() => _centre.DisposeAsync();

    [Theory]
    [InlineData(Prod, "shop/prod/flags@zone=eu", "shop/prod/flags@zone=eu")]
    [InlineData(Prod, "shop/default/flags@zone=eu", "shop/prod/flags@zone=eu")]
    [InlineData("shop/prod@tier=a", "shop/prod/flags@zone=eu", "shop/prod/flags@tier=a,zone=eu")]
    public async Task One_release_turns_the_flag_off_in_overlays_and_is_exempt(string target, string on, string written)
    {
        await _centre.SwitchAsync(Prod, "pay", true);
        await _centre.ReleaseAsync(on, On);
        await _centre.ProtectAsync(Prod, allowsFlagOff: true);

        var off = await ApplyAsync(target, Off());

        Assert.Equal((3, written, null), (off.Release!.Plan.Number, Assert.Single(off.Overlays).Text, off.StaysOn));
        Assert.False(IsOn("prod", "tier=a,zone=eu"));
        Assert.Equal(target != Prod, IsOn("prod", "zone=eu"));
        Assert.Equal(on.Contains("default", StringComparison.Ordinal), IsOn("dev", "zone=eu"));
    }

    [Fact]
    public async Task A_flag_that_only_an_overlay_has_goes_off_and_stays_off_there()
    {
        await _centre.SwitchAsync(Prod, "other", true);
        await _centre.ReleaseAsync("shop/prod/flags@zone=eu", On);

        Assert.NotNull((await _centre.SwitchAsync(Prod, "pay", false)).Release);
        Assert.Null((await _centre.SwitchAsync(Prod, "pay", false)).Release);
        var on = await _centre.SwitchAsync(Prod, "pay", true);

        Assert.False(IsOn("prod", "zone=eu"));
        Assert.Equal(["Overlays keep 'pay' off: shop/prod/flags@zone=eu."], on.Release!.Warnings);
    }

    [Fact]
    public async Task A_drafted_switch_has_the_overlays_too()
    {
        await _centre.SwitchAsync(Prod, "pay", true);
        await _centre.ReleaseAsync("shop/prod/flags@zone=eu", On);

        Assert.Single((await ApplyAsync(Prod, new(Off()) { Draft = true, Author = "ann" })).Overlays);
        Assert.True(IsOn("prod", "zone=eu"));
        await _centre.PublishAsync(Prod);

        Assert.False(IsOn("prod", "zone=eu"));
    }

    [Fact]
    public async Task The_defaults_go_off_and_the_result_names_the_environment_that_keeps_the_flag()
    {
        await _centre.SwitchAsync("shop/default", "pay", true);
        await _centre.ReleaseAsync("shop/prod/flags", On);

        var first = await _centre.SwitchAsync("shop/default", "pay", false);
        var again = await _centre.SwitchAsync("shop/default", "pay", false);

        Assert.Equal((false, true), (IsOn("dev"), IsOn("prod")));
        Assert.Equal("Release 3 is published, but 'pay' stays on in shop/prod/flags.", first.StaysOn?.Message);
        Assert.Equal("'pay' stays on in shop/prod/flags.", again.StaysOn?.Message);
    }

    [Theory]
    [InlineData("prod", 1, false, null)]
    [InlineData("prod", 2, false, "for web-1 (fixed at release 2).")]
    [InlineData("prod", 0, true, "for web-1 (locked out).")]
    [InlineData("prod", 0, false, null)]
    [InlineData("dev", 0, true, null)]
    public async Task The_result_names_instances_that_keep_the_flag(
        string environment,
        long release,
        bool isRefused,
        string? where
    )
    {
        await _centre.ReleaseAsync("shop/prod/flags", "pay.enabled=false");
        await _centre.SwitchAsync(Prod, "pay", true);

        var off = await ApplyAsync(Prod, Off(), Instance(environment, release) with { IsRefused = isRefused });

        Assert.False(IsOn("prod"));
        Assert.Equal(
            where is null ? null : $"Release 3 is published, but 'pay' stays on {where}",
            off.StaysOn?.Message
        );
    }

    [Fact]
    public async Task A_switch_in_the_defaults_names_the_instances_of_each_environment()
    {
        await _centre.SwitchAsync("shop/default", "pay", true);

        var off = await ApplyAsync("shop/default", Off(), Instance("prod") with { IsRefused = true });

        Assert.Equal("Release 2 is published, but 'pay' stays on for web-1 (locked out).", off.StaysOn?.Message);
    }

    [Fact]
    public async Task A_flag_that_would_be_true_while_off_is_refused_but_a_stored_one_goes_off()
    {
        var variant = new FlagInfo.Types.Variant { Name = "new", Value = "true" };
        var create = new ChangeFlagRequest
        {
            Flag = new() { Name = "pay", Variants = { variant } },
            Fields = { "variants" },
            Create = true,
            Draft = true,
        };
        await RefusesAsync(() => ApplyAsync(Prod, create), "would be true while it is off");
        await _centre.PutAsync("shop/prod/flags", ConfigFormat.Json, TrueWhileOff);
        await RefusesAsync(() => _centre.PublishAsync(Prod), "would be true while it is off");

        // As an earlier version has published it.
        await Releases(ChangePipeline.Default with { Validators = [] })
            .PublishAsync([ConfigCentre.Target(Prod)], new("ann", ""), Stop);
        var off = await _centre.SwitchAsync(Prod, "pay", false);

        Assert.False(IsOn("prod"));
        Assert.EndsWith("because everybody gets the variant 'new'.", off.StaysOn?.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("shop/prdo", false, "Nothing is published for shop/prdo, only for prod. Did you mean 'prod'?")]
    [InlineData("shop/staging", true, "Nothing is published for shop/staging, only for prod.")]
    [InlineData("shpo/prod", true, "Nothing is published for 'shpo', only for beta, shop. Did you mean 'shop'?")]
    [InlineData("beta/prod", false, "Nothing is published for beta/prod, only for dev.")]
    [InlineData("beta/dve", true, "Nothing is published for beta/dve, only for dev. Did you mean 'dev'?")]
    [InlineData("shop/production", false, null)]
    [InlineData("shop/default", false, null)]
    [InlineData("beta/prod", true, null)]
    [InlineData("mailer/prod", true, null)]
    public async Task Only_an_application_without_settings_gets_an_environment_from_a_flag(
        string target,
        bool isOn,
        string? refusal
    )
    {
        await _centre.ReleaseAsync(Prod, "limit=1");
        await _centre.SwitchAsync("shop/default", "pay", true);
        await _centre.SwitchAsync("beta/default", "pay", true);
        await _centre.SwitchAsync("beta/dev", "pay", true);

        var error = await Record.ExceptionAsync(() => _centre.SwitchAsync(target, "pay", isOn));

        Assert.Equal(refusal, (error as ConfigException)?.Error.Message ?? error?.ToString());
    }

    [Fact]
    public async Task Instances_that_run_on_the_defaults_can_lose_a_flag_but_a_flag_opens_no_environment()
    {
        await _centre.ReleaseAsync("shared/default", "db=localhost");
        await _centre.ReleaseAsync("shop/dev", "db=internal");
        await _centre.ImportAsync("shop/default", "shared");
        await _centre.SwitchAsync("shop/default", "pay", true);
        var on = new ChangeFlagRequest(Off()) { Flag = { Enabled = true } };

        await RefusesAsync(() => ApplyAsync(Prod, on, Instance("prod")), "Nothing is published");
        await ApplyAsync(Prod, Off(), Instance("prod"));

        Assert.Equal((true, false), (IsOn("dev"), IsOn("prod")));
    }

    [Fact]
    public async Task The_result_names_an_importer_that_turns_the_flag_on_itself()
    {
        await _centre.SwitchAsync("shared/default", "pay", true);
        await _centre.ReleaseAsync("shop/dev", "a=1");
        await _centre.ReleaseAsync("shop/prod/flags", On);
        await _centre.ImportAsync("shop/default", "shared/flags");

        var off = await _centre.SwitchAsync("shared/default", "pay", false);

        Assert.EndsWith("'pay' stays on in shop/prod/flags.", off.StaysOn?.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_overlay_that_no_connected_instance_gets_is_no_success()
    {
        await _centre.SwitchAsync(Prod, "pay", true);

        var off = await ApplyAsync($"{Prod}@zone=ue", Off(), Instance("prod"));

        Assert.EndsWith("because none has the labels zone=ue.", off.StaysOn?.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_change_without_fields_is_refused()
    {
        await _centre.SwitchAsync(Prod, "pay", true);

        await RefusesAsync(() => ApplyAsync(Prod, new() { Flag = Off().Flag }), "changes no field");
    }

    private static ChangeFlagRequest Off() =>
        new()
        {
            Flag = new() { Name = "pay" },
            Fields = { "enabled" },
        };

    private static CountedInstance Instance(string environment, long release = 0) =>
        new(new("shop", environment, ["flags"], Labels.Empty, release)) { Host = "web-1" };

    private static async Task RefusesAsync(Func<Task> act, string text) =>
        Assert.Contains(text, (await Assert.ThrowsAsync<ConfigException>(act)).Message, StringComparison.Ordinal);

    private bool IsOn(string environment, string labels = "") =>
        FlagSet.Of(_centre.View("shop", environment, labels, "flags")).Find("pay") is { IsEnabled: true };

    private ConfigReleases Releases(ChangePipeline pipeline) =>
        new(_centre.Store, _centre.Time, Microsoft.Extensions.Logging.Abstractions.NullLogger<ConfigReleases>.Instance)
        {
            Pipeline = pipeline,
        };

    private Task<FlagOutcome> ApplyAsync(string target, ChangeFlagRequest request, params CountedInstance[] fleet)
    {
        var census = new InstanceCensus(isWanted => fleet.Where(one => isWanted(one.View)), []);
        var releases = Releases(ChangePipeline.Default with { Census = () => Task.FromResult(census) });
        return new FlagChanges(_centre.Drafts, releases).ApplyAsync(
            FlagSet.PathOf(ConfigCentre.Path(target)),
            request,
            Stop
        );
    }
}
