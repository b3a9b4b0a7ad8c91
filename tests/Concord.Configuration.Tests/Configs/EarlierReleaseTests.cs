using System.Text;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Tests.Configs;

/// <summary>The limits for views and environments must not take away what an earlier version has served.</summary>
public sealed class EarlierReleaseTests
{
    [ResourceTest]
    [Theory]
    [InlineData(2, 10_000, 11, 1)]
    [InlineData(5, 10_000, 0, 1)]
    [InlineData(16, 10, 0, 60_000)]
    public async Task A_large_view_is_served_and_can_be_changed(int layers, int keys, int groups, int characters)
    {
        await using var centre = new ConfigCentre();
        var below = string.Concat(Enumerable.Repeat(".a", groups));
        await ReleaseEarlierAsync(centre, layers, layer => Keys($"k{layer}-", keys, below, characters));

        var served = centre.View("shop", "prod", LabelsOf(layers));
        await centre.ReleaseAsync("shop/prod", "a=1");

        Assert.Equal(layers * keys, served.Settings.Count);
        Assert.Equal((layers * keys) + 1, centre.View("shop", "prod", LabelsOf(layers)).Settings.Count);
    }

    [ResourceTest]
    [Fact]
    public async Task New_settings_beside_earlier_ones_have_the_fixed_limit()
    {
        await using var centre = new ConfigCentre();
        await ReleaseEarlierAsync(centre, 1, static _ => "a=1");
        for (var layer = 1; layer < 6; layer++)
        {
            await centre.ReleaseAsync($"shop/prod@l{layer}=1", Keys($"k{layer}-", 10_000));
        }

        Assert.Equal(40_001, centre.View("shop", "prod", LabelsOf(5)).Settings.Count);
        ConfigErrors.Of(() => centre.View("shop", "prod", LabelsOf(6)), ConfigErrorCode.TooLarge, "view");
    }

    [Fact]
    public async Task New_imports_of_earlier_settings_have_the_fixed_limit()
    {
        await using var centre = new ConfigCentre();
        await ReleaseEarlierAsync(centre, 5, static layer => Keys($"k{layer}-", 10_000));
        await centre.PutAsync("orders/prod/imports", ConfigFormat.Text, "shop");
        await centre.PublishAsync("orders/prod");

        ConfigErrors.Of(() => centre.View("orders", "prod", LabelsOf(5)), ConfigErrorCode.TooLarge, "view");
    }

    [Fact]
    public async Task A_view_that_does_not_fit_into_the_memory_is_refused()
    {
        await using var centre = new ConfigCentre();
        await ReleaseEarlierAsync(centre, 5, static layer => Keys($"k{layer}-", 10_000));
        var state = new ConfigState(centre.Keys, new() { MergedBytes = 1 << 20 }, centre.Store.State().Rights);

        var key = ConfigCentre.Key("shop", "prod", LabelsOf(5));

        ConfigErrors.Of(() => ResolvedView.Of(state, key), ConfigErrorCode.TooLarge, "view");
    }

    [Fact]
    public async Task An_environment_with_too_many_heads_is_served_and_changed_but_does_not_grow()
    {
        await using var centre = new ConfigCentre();
        await ReleaseEarlierAsync(centre, 10, static _ => "a=1");
        var state = new ConfigState(centre.Keys, new() { HeadBytes = 1000 }, centre.Store.State().Rights);
        var heads = state.Heads("shop", "prod");

        Assert.Single(ResolvedView.Of(state, ConfigCentre.Key("shop", "prod", "l0=1")).Settings);
        Assert.Same(heads, state.Heads("shop", "prod"));
        Assert.Equal(10, With("shop/prod@l0=1").Heads("shop", "prod").Count);
        var refusal = Assert.Throws<ConfigException>(() => With("shop/prod@new=1").Heads("shop", "prod"));
        Assert.Equal(ConfigErrorCode.TooLarge, refusal.Error.Code);

        ConfigState With(string path) =>
            state.With([new(ConfigCentre.Path(path), new(ConfigFormat.Properties, "a=2"))]);
    }

    /// <summary>Stores overlays as an earlier version did: without later checks, and without later fields.</summary>
    private static async Task ReleaseEarlierAsync(ConfigCentre centre, int layers, Func<int, string> text)
    {
        var paths = Enumerable.Range(0, layers).Select(static layer => $"shop/prod@l{layer}=1").ToList();
        foreach (var path in paths)
        {
            await centre.PutAsync(path, "");
        }

        var release = (await centre.PublishAsync("shop/prod")).Plan.Number;
        foreach (var (layer, path) in paths.Index())
        {
            var content = new ReleaseContent.Written(new(ConfigFormat.Properties, text(layer)));
            await centre.WriteAsync(ConfigKeys.Content(ConfigCentre.Path(path), release), content.Encode());
        }

        var record = Records.Encode(centre.Store.State().Release(release)!.Value.Record with { LimitsViews = false });
        Assert.DoesNotContain("limitsViews", Encoding.UTF8.GetString(record), StringComparison.Ordinal);
        await centre.WriteAsync(ConfigKeys.Release(release), record);
    }

    private static string LabelsOf(int layers) =>
        string.Join(',', Enumerable.Range(0, layers).Select(static layer => $"l{layer}=1"));

    private static string Keys(string prefix, int count, string below = "", int characters = 1) =>
        string.Concat(Enumerable.Range(0, count).Select(i => $"{prefix}{i}{below}={new string('x', characters)}\n"));
}
