using Concord.Configuration.Model;
using Concord.Configuration.Undo;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Tests.Configs;
using Concord.Tests.Retention;

namespace Concord.Tests.Incidents;

public sealed class UndoTests : HistoryTest
{
    private const string Prod = "shop/prod";

    [Fact]
    public async Task The_history_has_the_inherited_releases_that_changed_a_value()
    {
        await Centre.ReleaseAsync("common/default", "a=0");
        await Centre.ReleaseAsync("common/default", "a=1");
        await Centre.ImportAsync("shop/default", "common");
        await Centre.ReleaseAsync(Prod, "b=own");
        await Centre.ReleaseAsync("shop/default", "b=hidden");
        await Centre.ReleaseAsync("common/production", "a=2");
        await Centre.ReleaseAsync("common/dev", "a=3");
        await Centre.ReleaseAsync("common/default/other", "c=1");
        await Centre.ReleaseAsync("shop/default@zone=a", "c=1");

        Assert.Equal("9 shop/default, 6 common/production, 4, 3 shop/default", await Centre.HistoryAsync(Prod));
        Assert.Equal("6 common/production, 4", await Centre.HistoryAsync(Prod, limit: 2, before: 9));
    }

    [Fact]
    public async Task The_history_keeps_the_releases_of_a_former_import()
    {
        await Centre.ReleaseAsync("common/prod", "a=1");
        await Centre.ReleaseAsync("other/prod", "b=1");
        await Centre.ImportAsync(Prod, "common");
        await Centre.ReleaseAsync("common/prod", "a=2");
        await Centre.ImportAsync(Prod, "other");
        await Centre.ReleaseAsync("common/prod", "a=3");

        Assert.Equal("5, 4 common/prod, 3", await Centre.HistoryAsync(Prod));
    }

    [Fact]
    public async Task A_prune_of_the_importer_keeps_the_releases_of_its_imports_in_the_history()
    {
        await Centre.ReleaseAsync("common/default", "a=0");
        await Centre.ReleaseAsync("mail/default", "b=0");
        await Centre.ImportAsync(Prod, "common");
        await Centre.ReleaseAsync("common/default", "a=1");
        await Centre.ReleaseAsync("mail/default", "b=1");
        await Centre.ImportAsync(Prod, "common # shared");
        await Centre.ImportAsync(Prod, "mail\n- common");
        await Centre.ImportAsync(Prod, "mail\n- common # shared");
        await Centre.ImportAsync(Prod, "common\n- mail");

        Assert.Equal(2, await PruneAsync(new() { Application = "shop", Keep = 1 }));

        Assert.Equal("9, 7, 4 common/default, 3", await Centre.HistoryAsync(Prod));
    }

    [Fact]
    public async Task A_rollback_names_an_inherited_change_instead_of_switching_a_flag_on()
    {
        await Centre.SwitchAsync(Prod, "pay", true);
        await Centre.SwitchAsync(Prod, "pay", false);
        await Centre.ReleaseAsync("shop/default", "discount=7");

        var error = await ConfigErrors.Of(() => Centre.UndoAsync(Prod), ConfigErrorCode.Conflict, "targets");
        Assert.Equal("The newest change of shop/prod is release 3, from shop/default.", error.Message);
        Assert.Contains("concord config revert 3", error.Remedy, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_rollback_never_skips_a_pruned_release()
    {
        await ReleaseAsync(5);
        await PinAsync(1);
        await PruneAsync(new() { Keep = 1 });

        await AssertPrunedAsync(() => Centre.UndoAsync(Prod));
    }

    [Fact]
    public async Task An_aborted_rollout_has_nothing_left_to_undo()
    {
        await ReleaseAsync(2);
        await Centre.PutAsync(Prod, "n=bad");
        var rollout = await Centre.StartRolloutAsync(Prod);
        await Centre.MoveAsync(rollout, RolloutState.Aborted);

        foreach (
            var undo in (Func<Task>[])
                [() => Centre.UndoAsync(Prod), () => Centre.RevertAsync(rollout), () => Centre.RevertAsync(rollout + 1)]
        )
        {
            Assert.StartsWith(
                "Rollout 3 was aborted",
                (await ConfigErrors.Of(undo, ConfigErrorCode.Conflict, "targets")).Message,
                StringComparison.Ordinal
            );
        }

        await Centre.ReleaseAsync(Prod, "n=later");
        Assert.Equal(2, (await Centre.UndoAsync(Prod)).RollbackTo);
    }

    [Theory]
    [InlineData(ConfigFormat.Properties, "a=1\nb=1\n", "a=2\nb=1\nc=2\n", "a=2\nb=3\nc=2\n", "a=1\nb=3\n")]
    [InlineData(ConfigFormat.Yaml, "a: 1 # one\nb: 1\n", "a: '1'\nb: 1\n", "a: '1'\nb: 3\n", "a: 1 # one\nb: 3\n")]
    [InlineData(ConfigFormat.Yaml, "b: 1\n", "b: 1\ndb:\n  host: x\n", "b: 3\ndb:\n  host: x\n", "b: 3\n")]
    [InlineData(
        ConfigFormat.Json,
        """{"a":[1,2],"b":1}""",
        """{"a":[2],"b":1}""",
        """{"a":[2],"b":3}""",
        """{"a":[1,2],"b":3}"""
    )]
    [InlineData(
        ConfigFormat.Xml,
        "<c>\n<a>1</a>\n<b>1</b>\n</c>",
        "<c>\n<a>2</a>\n<b>1</b>\n</c>",
        "<c>\n<a>2</a>\n<b>3</b>\n</c>",
        "<c>\n<a>1</a>\n<b>3</b>\n</c>"
    )]
    public async Task A_revert_keeps_later_changes(
        ConfigFormat format,
        string first,
        string bad,
        string later,
        string expected
    )
    {
        foreach (var text in (string[])[first, bad, later])
        {
            await Centre.PutAsync(Prod, format, text);
            await Centre.PublishAsync(Prod);
        }

        await Centre.RevertAsync(2);
        Assert.Empty(
            Documents.Merging.KeyDiff.Of(Shop, new(format, expected), Centre.Store.State().PublishedDocument(Shop))
        );
    }

    [Fact]
    public async Task A_revert_takes_named_keys_and_leaves_those_that_were_changed_again()
    {
        await Centre.ReleaseAsync(Prod, "a=1\nb=1\nc=1\n");
        await Centre.ReleaseAsync(Prod, "a=2\nb=2\nc=2\n");
        await Centre.ReleaseAsync(Prod, "a=2\nb=2\nc=3\n");

        await ConfigErrors.Of(() => Centre.RevertAsync(2, "d"), ConfigErrorCode.UnknownKey, "keys");
        await Centre.RevertAsync(2, "a");
        Assert.Equal("a=1 b=2 c=3", Centre.Line(Prod));
        Assert.Contains("'c'", Assert.Single((await Centre.RevertAsync(2)).Release.Warnings), StringComparison.Ordinal);
        Assert.Equal("a=1 b=1 c=3", Centre.Line(Prod));
        await ConfigErrors.Of(() => Centre.RevertAsync(2), ConfigErrorCode.NothingToPublish, "targets");
        await ConfigErrors.Of(() => Centre.UndoAsync(Prod), ConfigErrorCode.Conflict, "targets");
    }

    [Fact]
    public async Task Going_back_is_exempt_only_to_the_settings_just_before()
    {
        await Centre.PutAsync("shop/default", "mode=live");
        await Centre.PutAsync(Prod, "limit=1");
        await Centre.PublishAsync("shop/default", Prod);
        await Centre.PutAsync("shop/default", "mode=test");
        await Centre.PutAsync(Prod, "limit=2\nmode=live");
        await Centre.PublishAsync("shop/default", Prod);
        await Centre.ProtectAsync("*/prod");

        await Assert.ThrowsAsync<ConfigException>(() => Centre.UndoAsync(Prod));
        await Centre.RevertAsync(2);
        Assert.Equal("limit=1 mode=live", Centre.Line(Prod));
    }

    [Fact]
    public async Task Going_back_in_shared_settings_needs_approval_if_an_importer_has_changed_since()
    {
        await Centre.ReleaseAsync("common/prod", "a=1");
        await Centre.ImportAsync(Prod, "common");
        await Centre.ReleaseAsync("common/prod", "a=2");
        await Centre.ReleaseAsync(Prod, "b=1");
        await Centre.ProtectAsync(Prod);

        await ConfigErrors.Of(() => Centre.UndoAsync("common/prod"), ConfigErrorCode.ReviewRequired, "");
        await Centre.UndoAsync(new UndoOrder([]) { Revert = 3, AsDrafts = true });
        Assert.Equal(
            ("a=2 b=1", "a=1"),
            (Centre.Line(Prod), Centre.Store.State().PresentDocument(ConfigCentre.Path("common/prod"))!.Content)
        );
    }

    [Fact]
    public async Task A_wildcard_protects_the_environments_that_run_on_the_defaults()
    {
        await Centre.ReleaseAsync("shop/default", "limit=1");
        await Centre.ReleaseAsync("shop/default", "limit=2");
        await Centre.ReleaseAsync("shop/default", "limit=3");
        await Centre.ReleaseAsync("shop/prod-eu", "limit=9");
        await Centre.ProtectAsync("shop/prod-*");

        var toFirst = new UndoOrder([ConfigCentre.Target("shop/default")]) { ToRelease = 1 };
        await ConfigErrors.Of(() => Centre.UndoAsync(toFirst), ConfigErrorCode.ReviewRequired, "");
        await Centre.UndoAsync(toFirst with { ToRelease = 2 });
        Assert.Equal("limit=2", Centre.Line("shop/prod-us"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_policy_can_exempt_turning_a_flag_off_but_not_on(bool isExempt)
    {
        await Centre.SwitchAsync(Prod, "pay", true);
        await Centre.ProtectAsync("*/prod", allowsFlagOff: isExempt);

        var refusal = await Record.ExceptionAsync(() => Centre.SwitchAsync(Prod, "pay", false));
        Assert.Equal((isExempt, $"pay:enabled={(isExempt ? "false" : "true")}"), (refusal is null, Centre.Line(Prod)));
        await ConfigErrors.Of(() => Centre.SwitchAsync(Prod, "new", true), ConfigErrorCode.ReviewRequired, "");
    }
}
