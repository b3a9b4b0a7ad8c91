using Concord.Configuration.Resolution;
using Concord.Configuration.Retention;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Mvcc;
using Concord.Tests.Client;
using Concord.Tests.Configs;
using Microsoft.Extensions.Logging.Abstractions;

namespace Concord.Tests.Retention;

public sealed class PruneTests : HistoryTest
{
    [Fact]
    public async Task Pruned_releases_leave_the_history_and_are_refused_by_name()
    {
        await ReleaseAsync(6);
        Assert.Equal(4, await PruneAsync(new() { Keep = 2, DryRun = true }));

        Assert.Equal(4, await PruneAsync(new() { Keep = 2 }));

        Assert.Equal([6, 5], await ListAsync("shop"));
        Assert.Equal([6, 5], await ListAsync(""));
        Assert.Single(Centre.Keys.Audit.Entries(), static entry => entry.Event.Action == "history.prune");
        Assert.True((await Centre.History.GetAsync(5, Cancellation)).ChangesPruned);
        Assert.Single((await Centre.History.GetAsync(6, Cancellation)).Changes);
        await AssertPrunedAsync(() => Centre.History.GetAsync(4, Cancellation));
        await AssertPrunedAsync(() => Centre.SubscribeAsync(new MuteConnection(), 0, Fixed(4)));
        await AssertPrunedAsync(() => RollbackAsync(1));
        await AssertPrunedAsync(() => Centre.Releases.RollbackAsync(4, [], new("ann", ""), Cancellation));
        await AssertPrunedAsync(() => PinAsync(3));
    }

    [Fact]
    public async Task Other_applications_keep_their_history_also_at_the_numbers_of_pruned_releases()
    {
        await Centre.PutAsync("shop/prod", "a=1");
        await Centre.PutAsync("other/prod", "b=1");
        await Centre.PublishAsync("shop/prod", "other/prod");
        await ReleaseAsync(2, "other/prod");
        await ReleaseAsync(1);

        await PruneAsync(new() { Application = "other", Keep = 1 });

        Assert.Equal([3], await ListAsync("other"));
        Assert.Equal([4, 3, 1], await ListAsync(""));
        await RollbackAsync(2);
        Assert.Equal("a=1", Centre.Settings("shop", "prod"));
    }

    [Fact]
    public async Task A_pin_keeps_the_imports_of_its_release_until_it_is_removed()
    {
        await ReleaseAsync(2, "shared/prod");
        await Centre.PutAsync("shop/prod/imports", ConfigFormat.Text, "shared");
        await Centre.ReleaseAsync("shop/prod", "own=1");
        await ReleaseAsync(3, "shared/prod");
        await PinAsync(3);

        Assert.Equal(3, await PruneAsync(new() { Keep = 1 }));

        Assert.Equal("2", ResolvedView.Of(Centre.Store.State(), Fixed(3)).Settings.Find("n")?.Value);
        await PinAsync(3, pinned: false);
        Assert.Equal(1, await PruneAsync(new() { Keep = 1 }));
    }

    [Fact]
    public async Task A_pin_that_comes_just_before_the_commit_counts()
    {
        await ReleaseAsync(4);
        Centre.BeforeApply = () => Centre.Bare.Apply(new WriteCommand(ReleasePins.Pin(2, "review 1")));

        await PruneAsync(new() { Keep = 1 });

        Assert.Equal([2, 4], Versions);
    }

    [Fact]
    public async Task A_rollback_is_refused_if_a_prune_comes_just_before_its_commit()
    {
        await ReleaseAsync(3);
        Centre.BeforeApply = () =>
            new HistoryPruner(Centre.OtherMember(), Fleet)
                .PruneAsync(new() { Keep = 1 }, Cancellation)
                .Wait(Cancellation);

        await AssertPrunedAsync(() => RollbackAsync(2));
    }

    [Fact]
    public async Task The_base_of_a_draft_and_the_text_of_a_rollback_stay()
    {
        await ReleaseAsync(3);
        await Centre.PutAsync("shop/prod", $"first=2\n{Padding}n=3\n");
        await RollbackAsync(1);

        await PruneAsync(new() { Keep = 1 });

        Assert.Equal([1, 3, 4], Versions);
        await Centre.PublishAsync("shop/prod");
        Assert.Equal("first=2 n=1", Centre.Settings("shop", "prod"));
    }

    [Fact]
    public async Task The_fixed_releases_of_subscribers_at_all_members_stay()
    {
        await ReleaseAsync(6);
        var elsewhere = await Centre.SubscribeAsync(new MuteConnection(), 0, Fixed(2));
        Members.AddRange(("there", Fleet.Tell()), ("down", default(ReadOnlyMemory<byte>?)));
        Centre.Hub.Unsubscribe(elsewhere);
        await Centre.SubscribeAsync(new MuteConnection(), 0, Fixed(4));

        var refusal = await Assert.ThrowsAsync<ConfigException>(() => PruneAsync(new() { Keep = 1 }));
        await PruneAsync(new() { Keep = 1, IgnoreUnreachable = true });

        Assert.Contains("down", refusal.Message, StringComparison.Ordinal);
        Assert.Equal([2, 4, 6], Versions);
    }

    [Fact]
    public async Task The_age_of_a_version_counts_from_its_replacement()
    {
        await ReleaseAsync(3);
        Centre.Time.Advance(TimeSpan.FromSeconds(100));
        await ReleaseAsync(1);

        Assert.Equal(0, await PruneAsync(new() { OlderThanSeconds = 101 }));
        Assert.Equal(1, await PruneAsync(new() { OlderThanSeconds = 100, Keep = 3 }));
        await PruneAsync(new() { OlderThanSeconds = 100 });

        Assert.Equal([3, 4], Versions);
    }

    [Theory]
    [InlineData(0, 0, "keep")]
    [InlineData(-1, 5, "keep")]
    [InlineData(1, -1, "older_than_seconds")]
    [InlineData(1, long.MaxValue, "older_than_seconds")]
    public void A_rule_must_say_what_to_keep(int keep, long seconds, string field) =>
        Assert.Equal(field, Assert.Throws<ConfigException>(() => RetentionRule.From(keep, seconds)).Error.Field);

    [Fact]
    public async Task The_retention_rule_prunes_by_itself()
    {
        await ReleaseAsync(5);
        using var service = new RetentionService(
            RetentionRule.From(2, 0),
            Centre.Bare,
            new(Centre.Store, Fleet),
            NullLogger<RetentionService>.Instance
        );
        await service.StartAsync(Cancellation);

        await Wait.UntilAsync(
            () =>
            {
                Centre.Time.Advance(RetentionService.Interval);
                return Versions is [4, 5];
            },
            "the rule is applied"
        );
        await service.StopAsync(Cancellation);
    }

    private static ViewKey Fixed(long release) => ConfigCentre.Key("shop", "prod", "", release);

    private async Task<IEnumerable<long>> ListAsync(string application) =>
        (await Centre.History.ListAsync(application, "", 0, 0, Cancellation)).Releases.Select(static one =>
            one.Record.Number
        );
}
