namespace Concord.Tests.Incidents;

public sealed class IncidentModelTests
{
    public static TheoryData<int> Parts => [.. Enumerable.Range(0, Tier.IsLong ? 40 : 1)];

    [Fact]
    public async Task Features_keep_their_promises_together()
    {
        var done = await RunAsync(0, 60, IncidentBug.None);

        // A model whose steps are all refused would pass too.
        string[] kinds =
        [
            "publish",
            "request",
            "decide",
            "flag",
            "revert",
            "rollback",
            "prune",
            "restore",
            "share",
            "unshare",
            "a shared value is read",
            "publish locks out",
            "import locks out",
            "decide locks out",
            "unshare locks out",
            "keys of others are confirmed",
            "others is refused",
            "lock-out is refused",
            "passed and Completed",
            "passed and Aborted",
        ];
        Assert.All(kinds, kind => Assert.Contains(kind, done));
    }

    [Theory]
    [SystemTest]
    [MemberData(nameof(Parts))]
    [LongTest("it runs 10,000 seeds")]
    public async Task They_keep_them_for_many_seeds(int part)
    {
        var done = await RunAsync(part * 250, 250, IncidentBug.None);

        // These are too rare for a few seeds, and for some parts.
        Assert.True(part > 0 || done.IsSupersetOf(["end locks out", "a secret is kept"]), string.Join(", ", done));
    }

    [Theory]
    [InlineData(IncidentBug.EveryRollbackIsExempt, "a protected view has unapproved values")]
    [InlineData(IncidentBug.PublishTakesHeldKeys, "a held change rides along")]
    [InlineData(IncidentBug.RevertRollsBack, "a revert changes other keys")]
    [InlineData(IncidentBug.SecretIsNotMarked, "a secret is in clear text")]
    [InlineData(IncidentBug.HistoryLacksInherited, "the history does not explain")]
    [InlineData(IncidentBug.ImpactLacksInstances, "a subscriber is locked out without a confirmation")]
    [InlineData(IncidentBug.UnshareLacksInstances, "a subscriber is locked out without a confirmation")]
    [InlineData(IncidentBug.LockOutNeedsNoWord, "a subscriber is locked out without a confirmation")]
    [InlineData(IncidentBug.OthersRideAlong, "has neither written, named nor confirmed")]
    [InlineData(IncidentBug.RollbackRevives, "an undo replaces a secret that nobody has named")]
    [InlineData(IncidentBug.ShareIsAGrant, "sharing reveals")]
    [LongTest("each bug needs up to 200 seeds")]
    public async Task A_deliberate_bug_is_found(IncidentBug bug, string violation)
    {
        var found = await Assert.ThrowsAsync<IncidentViolationException>(() => RunAsync(0, 200, bug));
        Assert.True(found.Message.Contains(violation, StringComparison.Ordinal), found.Message);
    }

    private static async Task<HashSet<string>> RunAsync(int first, int count, IncidentBug bug)
    {
        var done = new HashSet<string>();
        foreach (var seed in Enumerable.Range(first, count))
        {
            await using var model = new IncidentModel(seed, bug);
            await model.RunAsync();
            done.UnionWith(model.Done);
        }

        return done;
    }
}
