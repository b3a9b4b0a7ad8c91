using Concord.Configuration.Encryption;
using Concord.Configuration.Overview;
using Concord.Configuration.Retention;
using Concord.Configuration.Secrets;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Protocol.V1;
using Concord.Tests.Configs;
using Concord.Tests.Secrets;

namespace Concord.Tests.Overviews;

public sealed class AgeTests : SecretFixture
{
    private const string Half = """
        "conditions": {"client_filters": [{"name": "Microsoft.Targeting",
            "parameters": {"Audience": {"DefaultRolloutPercentage": 50}}}]}
        """;

    [Fact]
    public async Task Neither_a_rollback_nor_a_rotation_of_keys_makes_a_secret_young()
    {
        await ReleaseSecretAsync("first");
        Pass(100);
        Assert.Equal("a 100 ann", Secrets(olderThanDays: 90));
        await ReleaseSecretAsync("second");
        Pass(5);
        Assert.Equal("", Secrets(olderThanDays: 90));
        Assert.Equal("a 5 ann", Secrets(olderThanDays: 1));

        await Centre.Releases.RollbackAsync(
            1,
            [],
            new("bob", "") { Confirmed = Configuration.Model.Confirmations.Of("secrets") },
            default
        );
        var keys = DataKeys.Of(Centre.Keys)! with { Pending = Centre.Store.Keyring.Create() };
        await Centre.WriteAsync(SecretRecords.Keys, keys.Put().Value);
        while (KeyRotation.Steps(Centre.Store.State(), []).FirstOrDefault() is { } step)
        {
            await Centre.Store.TryWriteAsync(step, [], default);
        }

        Assert.Equal("a 105 ann", Secrets(olderThanDays: 90));
    }

    [Fact]
    public async Task A_secret_from_pruned_history_is_older_than_the_first_kept_version()
    {
        var text = await ReleaseSecretAsync("first");
        Pass(100);
        await Centre.ReleaseAsync(Prod, $"{text}\nb=1");
        Pass(10);
        await Centre.PutSecretAsync(Prod, "c", "new");
        await Centre.PublishAsync(Prod);
        Assert.Equal("a 110 ann", Secrets(olderThanDays: 90));

        var state = Centre.Store.State();
        var path = ConfigCentre.Path(Prod);
        var gap = new Gap(path, [StoredTexts.Find(state, path, 1)!], 2);
        Assert.NotNull(await Centre.Store.TryWriteAsync(PrunePlanner.Prune(state, gap)!, [], default));

        Assert.Equal("a over 10", Secrets(olderThanDays: 90));
    }

    [Fact]
    public async Task A_flag_settles_30_days_after_its_rules_became_the_same_for_everybody()
    {
        await FlagAsync($"\"enabled\": true, {Half}");
        Pass(40);
        Assert.Null(Flag().Settled);

        // Keys are only removed here.
        await FlagAsync("\"enabled\": true");
        Pass(29);
        Assert.Null(Flag().Settled);
        await FlagAsync("\"enabled\": true, \"telemetry\": {\"metadata\": {\"owner\": \"shop\"} }");
        Pass(1);

        var flag = Flag();
        Assert.Equal(("shop", 70, 1, 30), (flag.Owner, Days(flag.Created), Days(flag.Changed), Days(flag.Settled)));
    }

    private void Pass(int days) => Centre.Time.Advance(TimeSpan.FromDays(days));

    private int Days(Since since) =>
        (Centre.Time.GetUtcNow() - DateTimeOffset.FromUnixTimeMilliseconds(since.TimeUnixMs)).Days;

    private string Secrets(int olderThanDays)
    {
        var before = Centre.Time.GetUtcNow().AddDays(-olderThanDays).ToUnixTimeMilliseconds();
        var found = SecretList.Of(Centre.Store.State(), new() { BeforeUnixMs = before }).Secrets;
        return string.Join(
            ", ",
            found.Select(one =>
                $"{one.Key} {(one.Set.MayBeOlder ? "over " : "")}{Days(one.Set)} {one.Set.Author}".Trim()
            )
        );
    }

    private async Task FlagAsync(string fields)
    {
        await Centre.PutAsync($"{Prod}/flags", ConfigFormat.Json, $$"""{"dark": { {{fields}} } }""");
        await Centre.PublishAsync(Prod);
    }

    private SearchFlagsResponse.Types.Row Flag() =>
        new FlagSearch(Centre.Store.State(), Centre.Hub.Resolver).Read(new(), Centre.Time.GetUtcNow()).Rows.Single();
}
