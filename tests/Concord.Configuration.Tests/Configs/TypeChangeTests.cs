using Concord.Configuration.Releases;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using static Concord.Tests.Configs.ConfigCentre;

namespace Concord.Tests.Configs;

public sealed class TypeChangeTests : IAsyncDisposable
{
    private readonly ConfigCentre _centre = new();

    public ValueTask DisposeAsync() => _centre.DisposeAsync();

    [Theory]
    [InlineData("80", "\"80\"", ScalarKind.Number, ScalarKind.Text)]
    [InlineData("\"false\"", "false", ScalarKind.Text, ScalarKind.Boolean)]
    [InlineData("\"\"", "[]", ScalarKind.Text, ScalarKind.EmptyList)]
    public async Task Another_type_is_a_change(string before, string after, ScalarKind old, ScalarKind now)
    {
        await _centre.PutAsync("shop/prod", ConfigFormat.Yaml, $"a: {before}\nb: 1\n");
        await _centre.PublishAsync("shop/prod");
        await _centre.PutAsync("shop/prod", ConfigFormat.Yaml, $"a: {after}\nb: 1\n");

        var plan = await PreviewAsync();

        Assert.All([Assert.Single(plan.Changes), Assert.Single(Assert.Single(plan.Preview!.Groups).Changes)], change =>
            Assert.Equal(("a", old, now), (change.Key, change.OldType, change.NewType))
        );
    }

    [Fact]
    public async Task An_override_changes_only_the_values_whose_received_type_differs()
    {
        await _centre.PutAsync("shop/default", ConfigFormat.Json, """{"on":true,"port":80,"word":"true"}""");
        await _centre.PublishAsync("shop/default");
        await _centre.PutAsync("shop/prod", "on=true\nport=80\nword=true\n");

        var changes = Assert.Single((await PreviewAsync()).Preview!.Groups).Changes;

        Assert.Equal(
            [("port", ScalarKind.Text), ("word", ScalarKind.Boolean)],
            changes.Select(static one => (one.Key, one.NewType!.Value))
        );
    }

    [Fact]
    public async Task Two_writers_who_give_one_text_different_types_collide()
    {
        await _centre.PutAsync("shop/prod", ConfigFormat.Json, """{"on":true}""");
        await _centre.PublishAsync("shop/prod");
        await _centre.PutAsync("shop/prod", ConfigFormat.Json, """{"on":false}""");

        var refused = await Assert.ThrowsAsync<ConfigException>(() =>
            _centre.Drafts.PutAsync(
                Path("shop/prod"),
                new(ConfigFormat.Json, """{"on":"false"}"""),
                "bob",
                default,
                "1"
            )
        );

        Assert.Equal(new("on", "true", "false", "\"false\""), Assert.Single(refused.Error.Collisions));
    }

    private async Task<ReleasePlan> PreviewAsync() =>
        (
            await _centre.Releases.PublishAsync(
                [Target("shop/prod")],
                new("ann", "", DryRun: true) { WithPreview = true },
                default
            )
        ).Plan;
}
