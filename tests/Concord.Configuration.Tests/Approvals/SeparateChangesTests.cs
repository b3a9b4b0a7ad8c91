using Concord.Configuration.Approvals;
using Concord.Configuration.Reviews;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Mvcc;
using Concord.Tests.Configs;
using Concord.Tests.Incidents;
using static Concord.Tests.Configs.ConfigCentre;

namespace Concord.Tests.Approvals;

/// <summary>Each test begins with the release host=old, password=old, and Eve's draft of a new host.</summary>
public sealed class SeparateChangesTests : IAsyncLifetime
{
    private const string Prod = "shop/prod";

    private readonly ConfigCentre _centre = new();

    private ConfigReviews Reviews => new(_centre.Store, _centre.Time, _centre.Releases);

    private string Published => _centre.Settings("shop", "prod");

    public async ValueTask InitializeAsync()
    {
        await _centre.PutAsync(Prod, ConfigFormat.Yaml, "# stays\nhost: old\npassword: old\n");
        await _centre.PublishAsync(Prod);
        await SetAsync("eve", "host", "new");
    }

    public ValueTask DisposeAsync() => _centre.DisposeAsync();

    [Fact]
    public async Task Named_keys_are_published_and_the_rest_keeps_its_authors()
    {
        await SetAsync("sam", "password", "new");
        await SetAsync("pat", "pool", "5");
        Assert.Equal("host eve, password sam, pool pat", await DraftedAsync());
        Assert.Equal(ConfigErrorCode.UnknownKey, await RefusedAsync("sam", "pasword"));

        var outcome = await _centre.Releases.PublishAsync(
            [Target(Prod) with { Keys = ["Password"] }],
            new("sam", "", OwnOnly: true),
            default
        );

        Assert.Equal("password", Assert.Single(outcome.Plan.Changes).Key);
        Assert.Equal("host=old password=new", Published);
        Assert.Equal("host eve, pool pat", await DraftedAsync());
        Assert.Equal(["eve", "pat"], Draft!.Authors.Order(StringComparer.Ordinal));
        await PublishAsync("eve");
        Assert.Equal("pool pat", await DraftedAsync());
        await PublishAsync("pat");
        Assert.Equal("host=new password=new pool=5", Published);
        Assert.Null(Draft);
    }

    [Fact]
    public async Task A_review_keeps_its_approval_and_schedule_through_the_release_of_another_key()
    {
        await RequestAsync("eve");
        await ActAsync("approve", "amy");
        await ActAsync("schedule", "eve");
        await SetAsync("sam", "password", "new");
        Assert.Equal("host eve scheduled, password sam", await DraftedAsync());

        var warning = Assert.Single(await PublishAsync("sam"));

        Assert.Contains("'host' of shop/prod/application (review 1 is scheduled)", warning, StringComparison.Ordinal);
        Assert.Equal("host=old password=new", Published);
        var report = await Reviews.GetAsync(1, "", default);
        Assert.Equal("scheduled", report.Review.State);
        Assert.DoesNotContain(report.Timeline, static entry => entry.IsVoid);
        Assert.Equal(ConfigErrorCode.NothingToPublish, await RefusedAsync("eve"));

        await SetAsync("sam", "pool", "5");
        Assert.Equal("published", await ActAsync("publish", "eve"));
        Assert.Equal(("host=new password=new", "pool sam"), (Published, await DraftedAsync()));
    }

    [Fact]
    public async Task A_rejected_change_stays_out_until_it_is_changed()
    {
        await RequestAsync("eve");
        await ActAsync("reject", "amy");
        Assert.Equal(ConfigErrorCode.ReviewRequired, await RefusedAsync("eve"));
        await SetAsync("sam", "password", "new");
        await PublishAsync("sam");
        Assert.Equal(("host=old password=new", "host eve rejected"), (Published, await DraftedAsync()));

        await SetAsync("eve", "host", "better");
        await PublishAsync("eve");

        Assert.Equal("host=better password=new", Published);
    }

    [Fact]
    public async Task A_plain_publish_takes_the_only_open_review_with_a_plan_from_before_the_request()
    {
        var plan = (await _centre.Releases.PublishAsync([Target(Prod)], new("eve", "", DryRun: true), default)).Plan;
        await RequestAsync("eve");

        await _centre.Releases.PublishAsync([Target(Prod)], new("eve", "", IfPlan: plan.Mark), default);

        Assert.Equal("published", await StateAsync(1));
    }

    [Theory]
    [InlineData("old", "host=old password=new")]
    [InlineData("other", "host=other password=new")]
    public async Task A_review_whose_value_was_replaced_is_not_published(string host, string published)
    {
        await RequestAsync("eve");
        await SetAsync("sam", "password", "new");
        await SetAsync("sam", "host", host);

        await PublishAsync("sam");

        Assert.Equal((published, "blocked"), (Published, await StateAsync(1)));
    }

    [Fact]
    public async Task A_request_replaces_only_the_reviews_of_the_same_person()
    {
        await RequestAsync("eve");
        await SetAsync("sam", "password", "new");
        await RequestAsync("sam");
        await SetAsync("eve", "pool", "5");
        await RequestAsync("eve");

        Assert.Equal(("withdrawn", "ready", "ready"), (await StateAsync(1), await StateAsync(2), await StateAsync(3)));
        Assert.Equal(ConfigErrorCode.Conflict, await RefusedAsync("pat"));
        await PublishAsync("sam");
        Assert.Equal(("host=old password=new", "published"), (Published, await StateAsync(2)));
    }

    [Fact]
    public async Task An_edit_of_a_list_under_review_does_not_publish_that_review()
    {
        await SetAsync("eve", "zones:0", "a");
        await RequestAsync("eve");
        await SetAsync("sam", "zones:1", "b");

        Assert.Equal(ConfigErrorCode.Conflict, await RefusedAsync("sam"));
        Assert.Equal("host eve open, zones:0 sam+eve open, zones:1 sam+eve open", await DraftedAsync());
    }

    [Fact]
    public async Task A_review_that_was_stored_without_keys_holds_its_whole_draft()
    {
        var draft = new PutOperation(ConfigKeys.Draft(Path(Prod)), Records.Encode(Draft! with { Parts = null }));
        await RequestAsync("eve");
        var state = _centre.Store.State();
        var review = ApprovalRecords.Save(state, ApprovalRecords.Review(state, 1)! with { HasKeys = false });
        await _centre.Store.WriteAsync(review with { Success = [.. review.Success, draft] }, [], default);
        await SetAsync("sam", "password", "new");

        await PublishAsync("sam");
        Assert.Equal(("host=old password=new", "ready"), (Published, await StateAsync(1)));

        await SetAsync("eve", "host", "other");
        await PublishAsync("eve");
        Assert.Equal("withdrawn", await StateAsync(1));
    }

    [Fact]
    public async Task A_draft_beside_the_named_targets_does_not_keep_a_review_without_keys_open()
    {
        var (limits, pools) = ($"{Prod}/limits", $"{Prod}/pools");
        await _centre.Drafts.EditAsync(Path(limits), [new("most", "1")], [], null, "eve", default);
        await _centre.Drafts.EditAsync(Path(pools), [new("size", "1")], [], null, "eve", default);
        await RequestWithoutKeysAsync(1, limits, pools);
        await _centre.Drafts.DiscardAsync(Path(pools), default);

        await RequestWithoutKeysAsync(2, limits);
        await _centre.Releases.PublishAsync([Target(limits)], new("eve", ""), default);

        Assert.Equal(("withdrawn", "published"), (await StateAsync(1), await StateAsync(2)));
        Assert.Equal("host eve", await DraftedAsync());

        async Task RequestWithoutKeysAsync(long number, params string[] paths)
        {
            await Reviews.RequestAsync([.. paths.Select(static one => Target(one))], 0, new("eve", "Why"), default);
            var state = _centre.Store.State();
            var review = ApprovalRecords.Review(state, number)! with { HasKeys = false };
            var plan = new ReviewView(state, review, new("", "eve"), _centre.Time.GetUtcNow()).Check.Fingerprint;
            review = review with { Timeline = [review.Timeline[0] with { Plan = plan }] };
            await _centre.Store.WriteAsync(ApprovalRecords.Save(state, review), [], default);
        }
    }

    [Fact]
    public async Task The_diff_of_one_configuration_leaves_out_the_other_drafts()
    {
        await _centre.Drafts.EditAsync(Path($"{Prod}/limits"), [new("most", "1")], [], null, "eve", default);

        var diff = await _centre.History.DiffAsync([Target($"{Prod}/limits")], 0, 0, default);

        Assert.Equal("most", Assert.Single(diff.Changes).Key);
    }

    [Theory]
    [InlineData("# other\nhost: new\npassword: old\n", true)]
    [InlineData("host: new\nPASSWORD: old\n", false)]
    [InlineData("password: old\nhost: new\n", false)]
    public async Task Another_spelling_or_order_of_keys_voids_an_approval(string text, bool staysValid)
    {
        await _centre.ProtectAsync(Prod);
        await RequestAsync("eve");
        await ActAsync("approve", "amy");

        await _centre.PutAsync(Prod, ConfigFormat.Yaml, text, "eve");

        Assert.Equal(staysValid, await StateAsync(1) == "ready");
    }

    [Fact]
    public async Task A_withdrawn_review_holds_nothing()
    {
        await RequestAsync("eve");
        await ActAsync("withdraw", "eve");

        Assert.Equal("host eve", await DraftedAsync());
    }

    [Fact]
    public async Task A_named_key_of_an_overlay_under_review_leaves_its_rejected_namesake_out()
    {
        await RequestAsync("eve");
        await ActAsync("reject", "max");
        await _centre.Drafts.EditAsync(Path($"{Prod}@zone=a"), [new("host", "near")], [], null, "bob", default);
        await RequestAsync("bob");

        await PublishAsync("bob", "host");

        Assert.Equal("host eve rejected", await DraftedAsync());
    }

    private DraftRecord? Draft => _centre.Store.State().Draft(Path(Prod))?.Record;

    private Task<StoredDraft> SetAsync(string author, string key, string value) =>
        _centre.Drafts.EditAsync(Path(Prod), [new(key, value)], [], null, author, default);

    private async Task<IReadOnlyList<string>> PublishAsync(string author, params string[] keys) =>
        (await _centre.Releases.PublishAsync([Target(Prod) with { Keys = keys }], new(author, ""), default)).Warnings;

    private async Task<ConfigErrorCode> RefusedAsync(string author, params string[] keys) =>
        (await Assert.ThrowsAsync<ConfigException>(() => PublishAsync(author, keys))).Error.Code;

    private Task<ReviewReport> RequestAsync(string author) =>
        Reviews.RequestAsync([Target(Prod)], 0, new(author, "Why"), default);

    private async Task<string> ActAsync(string verb, string author) =>
        (
            await Reviews.ActAsync(
                1,
                verb,
                new(author, At: verb == "schedule" ? _centre.Time.GetUtcNow().AddDays(1) : null),
                default
            )
        )
            .Review
            .State;

    private async Task<string> StateAsync(long number) => (await Reviews.GetAsync(number, "", default)).Review.State;

    private async Task<string> DraftedAsync() =>
        string.Join(
            ", ",
            (await _centre.History.DiffAsync([Target(Prod)], 0, 0, default)).Changes.Select(static one =>
                $"{one.Key} {string.Join('+', one.Drafted!.Authors)} {one.Drafted.ReviewState}".TrimEnd()
            )
        );
}
