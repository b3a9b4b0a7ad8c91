using Concord.Configuration.Approvals;
using Concord.Configuration.Model;
using Concord.Configuration.Releases;
using Concord.Configuration.Releases.Impacts;
using Concord.Configuration.Reviews;
using Concord.Configuration.Undo;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Tests.Client;
using Concord.Tests.Configs;
using Concord.Tests.Retention;
using Microsoft.Extensions.Logging.Abstractions;

namespace Concord.Tests.Incidents;

public sealed class HarmTests : HistoryTest
{
    private const string Prod = "shop/prod";

    private readonly List<CountedInstance> _instances = [];
    private readonly List<MirroredView> _mirrors = [];
    private Task _censusAnswers = Task.CompletedTask;

    private ChangePipeline Pipeline => ChangePipeline.Default with { Census = TakeCensusAsync };

    private ConfigReleases Releases =>
        new(Centre.Store, Centre.Time, NullLogger<ConfigReleases>.Instance) { Pipeline = Pipeline };

    private ConfigReviews Reviews => new(Centre.Store, Centre.Time, Releases);

    [Theory]
    [InlineData("", "", "db:host=1 image=2", "'db:host' of shop/prod/application, by ann")]
    [InlineData("others", "", "db:host=2 image=2", null)]
    [InlineData("", "db:host", "db:host=2 image=1", null)]
    [InlineData("", "*", "db:host=1 image=2", "'db:host' of shop/prod/application, by ann")]
    public async Task A_publish_takes_the_keys_that_its_author_wrote_named_or_confirmed(
        string word,
        string key,
        string expected,
        string? leftOut
    )
    {
        await DraftByTwoAsync();
        var target = ConfigCentre.Target(Prod) with { Keys = key == "" ? [] : [key] };

        var outcome = await Releases.PublishAsync([target], Request("bot", word == "" ? [] : [word]), Cancellation);

        Assert.Equal(expected, Centre.Line(Prod));
        Assert.Equal(leftOut is null ? [] : [$"Left out and still drafted: {leftOut}."], outcome.Warnings);
    }

    [Theory]
    [InlineData("")]
    [InlineData("It cannot wait")]
    public async Task The_drafts_of_others_alone_are_refused(string emergency)
    {
        await DraftByTwoAsync();
        var request = Request("max") with { Emergency = emergency };

        var error = await RefusedAsync(() => Releases.PublishAsync([ConfigCentre.Target(Prod)], request, Cancellation));

        Assert.Equal(["others"], error.Confirm);
        Assert.EndsWith("by ann, bot.", error.Message, StringComparison.Ordinal);
        Assert.Equal("db:host=1 image=1", Centre.Line(Prod));
    }

    [Fact]
    public async Task A_named_target_is_never_left_out_as_a_whole()
    {
        await Centre.PutAsync(Prod, "a=1");
        await Centre.PutAsync("shop/dev", ConfigFormat.Properties, "a=2", "bot");
        ReleaseTarget[] both = [ConfigCentre.Target(Prod), ConfigCentre.Target("shop/dev")];

        var error = await RefusedAsync(() => Releases.PublishAsync(both, Request("bot"), Cancellation));

        Assert.Equal("Others have drafted this change: the draft of shop/prod/application, by ann.", error.Message);
    }

    [Theory]
    [InlineData("hosts:1", "y")]
    [InlineData("hosts:0", "x")]
    public async Task What_two_people_have_written_is_neither_published_nor_left_out(string key, string value)
    {
        await Centre.ReleaseAsync(Prod, "hosts[0]=a\nhosts[1]=b");
        await EditAsync("hosts:0", "x", "ann");
        await EditAsync(key, value, "bot");
        await EditAsync("port", "2", "bot");

        Assert.Equal(["others"], (await RefusedAsync(() => PublishAsync(Prod, "bot"))).Confirm);
    }

    [Fact]
    public async Task A_review_takes_the_keys_of_its_requester_and_others_publish_it_by_its_number()
    {
        await DraftByTwoAsync();

        await RefusedAsync(() => Reviews.RequestAsync([ConfigCentre.Target(Prod)], 0, new("max"), Cancellation));
        await Reviews.RequestAsync([ConfigCentre.Target(Prod)], 0, new("bot"), Cancellation);
        await Reviews.ActAsync(1, "publish", new("max"), Cancellation);

        Assert.Equal("db:host=1 image=2", Centre.Line(Prod));
    }

    [Fact]
    public async Task A_repeated_request_keeps_the_keys_of_others_that_it_has_confirmed()
    {
        await DraftByTwoAsync();
        await Reviews.RequestAsync([ConfigCentre.Target(Prod)], 0, Action("bot", "others"), Cancellation);

        var again = await Reviews.RequestAsync([ConfigCentre.Target(Prod)], 0, new("bot"), Cancellation);

        Assert.Equal((1, 2), (again.Review.Number, again.Change!.Changes.Count));
    }

    [Fact]
    public async Task A_confirmation_does_not_cover_what_the_other_person_drafts_later()
    {
        await DraftByTwoAsync();
        await Reviews.RequestAsync([ConfigCentre.Target(Prod)], 0, Action("bot", "others"), Cancellation);
        await EditAsync("db:host", "3", "ann");

        await RefusedAsync(() => Reviews.RequestAsync([ConfigCentre.Target(Prod)], 0, new("bot"), Cancellation));
        await RefusedAsync(() => PublishAsync(Prod, "bot"));
    }

    [Fact]
    public async Task A_file_that_repeats_the_drafted_value_of_another_is_not_published_in_part()
    {
        await Centre.ReleaseAsync(Prod, "image=1\n");
        await EditAsync("image", "2", "ann");
        await Centre.PutAsync(Prod, ConfigFormat.Properties, "image=2\nport=2\n", "bot");

        Assert.Equal(["others"], (await RefusedAsync(() => PublishAsync(Prod, "bot"))).Confirm);
    }

    [Fact]
    public async Task A_rollback_may_not_remove_the_imports_that_are_all_of_an_environment()
    {
        await Centre.ReleaseAsync("common/default", "a=1");
        await Centre.ImportAsync(Prod, "common");
        Connect("prod");

        await RefusedAsync(() =>
            new ConfigUndo(Releases).ApplyAsync(new([]) { Revert = 2 }, Request("ann"), Cancellation)
        );
    }

    [Theory]
    [InlineData("pay.enabled=false\nlimit.enabled=true\nlimit.rps=1", true)]
    [InlineData("pay.enabled=true\nlimit.enabled=false\nlimit.rps=1", false)]
    [InlineData("pay.enabled=false\nlimit.enabled=true\nlimit.rps=1\ntenant.id=tenant", false)]
    public async Task Only_a_kill_switch_of_another_region_is_exempt_from_approvals(string flags, bool isExempt)
    {
        await Centre.ReleaseAsync("shop/prod/flags", "pay.enabled=true\nlimit.enabled=true\nlimit.rps=1");
        await Centre.ProtectAsync(Prod, allowsFlagOff: true);
        Dictionary<ConfigPath, ConfigDocument> shared = new()
        {
            [ConfigCentre.Path("shop/prod/flags")] = new(ConfigFormat.Properties, flags),
        };

        var refusal = await Record.ExceptionAsync(() =>
            Releases.AdoptAsync(ConfigCentre.Target(Prod), _ => shared, Request("ann"), Cancellation)
        );

        Assert.Equal(isExempt ? null : ConfigErrorCode.ReviewRequired, (refusal as ConfigException)?.Error.Code);
    }

    [Theory]
    [InlineData("shop/prod", "", true)]
    [InlineData("shop/default", "", true)]
    [InlineData("shop/prod/imports", "", true)]
    [InlineData("shop/prod@zone=a", "zone=a", true)]
    [InlineData("shop/prod@zone=a", "zone=b", false)]
    [InlineData("shop/prod/other", "", false)]
    [InlineData("shop/dev", "", false)]
    public async Task Deleting_is_refused_if_a_running_instance_loses_values(string path, string labels, bool isHarm)
    {
        await Centre.ReleaseAsync("common/default", "shared=1");
        await Centre.ImportAsync(Prod, "common");
        string[] layers = ["shop/default", Prod, "shop/prod@zone=a", "shop/prod/other", "shop/dev"];
        foreach (var (index, layer) in layers.Index())
        {
            await Centre.ReleaseAsync(layer, $"key{index}=1");
        }

        Connect("prod", labels);
        await DeleteAsync(path);

        var refusal = await Record.ExceptionAsync(() => PublishAsync(path.Split('@')[0]));

        Assert.Equal(isHarm ? ["delete"] : null, (refusal as ConfigException)?.Error.Confirm);
        Assert.Equal(isHarm, Centre.Store.State().PublishedDocument(ConfigCentre.Path(path)) is not null);
    }

    [Fact]
    public async Task Deleting_what_only_a_mirror_follows_is_refused()
    {
        await Centre.ReleaseAsync(Prod, "a=1");
        _mirrors.Add(new("cache", ConfigCentre.Key("shop", "prod"), WithSecrets: false));
        await DeleteAsync(Prod);

        Assert.Equal(["delete"], (await RefusedAsync(() => PublishAsync(Prod))).Confirm);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_rollback_may_remove_an_overlay_but_not_the_settings_of_an_environment(bool hasSecret)
    {
        await Centre.ReleaseAsync("shop/default", "a=0");
        await Centre.ReleaseAsync("shop/prod/flags", "pay.enabled=true");
        await Centre.PutAsync(Prod, "a=1\n");
        await (hasSecret ? Centre.PutSecretAsync(Prod, "password", "one") : Task.CompletedTask);
        await PublishAsync(Prod);
        await Centre.ReleaseAsync("shop/prod@zone=a", "a=2");
        Connect("prod", "zone=a");
        var undo = new ConfigUndo(Releases);

        await undo.ApplyAsync(new([]) { Revert = 4 }, Request("ann"), Cancellation);
        var error = await RefusedAsync(() => undo.ApplyAsync(new([]) { Revert = 3 }, Request("ann"), Cancellation));

        Assert.Equal(["delete"], error.Confirm);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Another_region_may_delete_only_to_go_back(bool hasChangedSince)
    {
        await Centre.ReleaseAsync(Prod, "a=1");
        await Centre.ReleaseAsync("shop/prod@zone=a", "a=2");
        if (hasChangedSince)
        {
            await Centre.ReleaseAsync(Prod, "a=3");
        }

        Connect("prod", "zone=a");
        Dictionary<ConfigPath, ConfigDocument> left = new() { [Shop] = Centre.Store.State().PublishedDocument(Shop)! };

        var refusal = await Record.ExceptionAsync(() =>
            Releases.AdoptAsync(ConfigCentre.Target(Prod), _ => left, Request("ann"), Cancellation)
        );

        Assert.Equal(hasChangedSince ? ["delete"] : null, (refusal as ConfigException)?.Error.Confirm);
    }

    [Theory]
    [InlineData(Prod, false, true)]
    [InlineData(Prod, true, false)]
    [InlineData("common/default", true, true)]
    [InlineData("shop/prod/secrets", false, false)]
    public async Task A_secret_that_stops_a_mirror_is_a_lock_out(string path, bool withSecrets, bool isHarm)
    {
        await Centre.ReleaseAsync("common/default", "shared=1");
        await Centre.ImportAsync(Prod, "common");
        await Centre.ReleaseAsync(Prod, "a=1");
        _mirrors.Add(new("cache", ConfigCentre.Key("shop", "prod"), withSecrets));
        await Centre.PutSecretAsync(path, "password", "one");

        var refusal = await Record.ExceptionAsync(() => PublishAsync(path));

        Assert.Equal(isHarm ? ["lock-out"] : null, (refusal as ConfigException)?.Error.Confirm);
    }

    [Fact]
    public async Task Importing_a_secret_is_examined_also_without_access_control()
    {
        await Centre.PutSecretAsync("common/default", "password", "one");
        await Centre.PublishAsync("common/default");
        await Centre.ReleaseAsync(Prod, "a=1");
        _mirrors.Add(new("cache", ConfigCentre.Key("shop", "prod"), WithSecrets: true));
        await Centre.PutAsync("shop/prod/imports", ConfigFormat.Yaml, "- common\n");

        Assert.Equal(["lock-out"], (await RefusedAsync(() => PublishAsync(Prod))).Confirm);
    }

    [Fact]
    public async Task Removing_the_value_that_hid_a_secret_is_examined_too()
    {
        await Centre.ReleaseAsync(Prod, "a=1\npassword=none");
        await Centre.PutSecretAsync("shop/default", "password", "one");
        _mirrors.Add(new("cache", ConfigCentre.Key("shop", "prod"), WithSecrets: false));
        await PublishAsync("shop/default");
        await Centre.Drafts.EditAsync(Shop, [], ["password"], null, "ann", Cancellation);

        Assert.Equal(["lock-out"], (await RefusedAsync(() => PublishAsync(Prod))).Confirm);
        await new ConfigPolicies(Centre.Store).SetAsync(Prod, new(RefusesLockOuts: true), Cancellation);
        await ConfigErrors.Of(() => PublishAsync(Prod, "ann", "lock-out"), ConfigErrorCode.LocksOut, "");
    }

    [Fact]
    public async Task An_ordinary_release_is_committed_before_the_other_members_answer()
    {
        await Centre.ReleaseAsync(Prod, "a=1");
        await EditAsync("a", "2", "ann");
        var answers = new TaskCompletionSource();
        _censusAnswers = answers.Task;

        var published = PublishAsync(Prod);
        await Wait.UntilAsync(() => Centre.Line(Prod) == "a=2", "the release is committed");
        answers.SetResult();

        Assert.Equal(2, (await published).Plan.Number);
    }

    [Theory]
    [InlineData(false, "published")]
    [InlineData(true, "ready")]
    public async Task A_schedule_keeps_its_confirmations_and_stops_at_new_harm(bool hasNewHarm, string state)
    {
        await DraftDeletionOfDefaultsAsync();
        var request = Action("ann", "delete") with { At = Centre.Time.GetUtcNow().AddMinutes(1) };
        await Reviews.RequestAsync([ConfigCentre.Target("shop/default")], 0, request, Cancellation);
        Connect(hasNewHarm ? "dev" : "prod");

        Centre.Time.Advance(TimeSpan.FromMinutes(1));
        using var scheduler = new ReviewScheduler(
            Centre.Bare,
            Centre.Store,
            static _ => false,
            Centre.Time,
            NullLogger<ConfigReleases>.Instance
        )
        {
            Pipeline = Pipeline,
        };
        await scheduler.PublishDueAsync(Cancellation);

        var report = await Reviews.GetAsync(1, "ann", Cancellation);
        Assert.Equal(state, report.Review.State);
        Assert.Equal(hasNewHarm, report.Timeline[^1].Comment.EndsWith("confirmed: delete.", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("publish")]
    [InlineData("schedule")]
    public async Task New_harm_in_a_review_needs_a_new_confirmation_but_no_new_approval(string verb)
    {
        await DraftDeletionOfDefaultsAsync();
        await Centre.ProtectAsync(Prod);
        await RefusedAsync(() =>
            Reviews.RequestAsync([ConfigCentre.Target("shop/default")], 0, new("ann"), Cancellation)
        );
        await Reviews.RequestAsync([ConfigCentre.Target("shop/default")], 0, Action("ann", "delete"), Cancellation);
        var approved = await Reviews.ActAsync(1, "approve", new("max"), Cancellation);
        Connect("dev");
        DateTimeOffset? at = verb == "schedule" ? Centre.Time.GetUtcNow().AddMinutes(1) : null;

        var shown = await Reviews.GetAsync(1, "max", Cancellation);
        await RefusedAsync(() => Reviews.ActAsync(1, verb, new("max", At: at), Cancellation));
        var done = await Reviews.ActAsync(1, verb, Action("max", "delete") with { At = at }, Cancellation);

        Assert.Empty(approved.Impact!.Unconfirmed);
        Assert.Equal(["delete"], shown.Impact!.Unconfirmed);
        Assert.Equal(at is null ? "published" : "scheduled", done.Review.State);
        Assert.Empty(done.Impact!.Unconfirmed);
    }

    [Fact]
    public async Task A_repeated_request_confirms_new_harm_in_the_same_review()
    {
        await DraftDeletionOfDefaultsAsync();
        await Reviews.RequestAsync([ConfigCentre.Target("shop/default")], 0, Action("ann", "delete"), Cancellation);
        Connect("dev");

        var again = await Reviews.RequestAsync(
            [ConfigCentre.Target("shop/default")],
            0,
            Action("ann", "delete"),
            Cancellation
        );

        Assert.Equal((1, 0), (again.Review.Number, again.Impact!.Unconfirmed.Count));
    }

    [Theory]
    [InlineData("lockout")]
    [InlineData("delete 0123456789abcdef")]
    [InlineData(null)]
    public void An_unknown_word_is_refused(string? word) =>
        ConfigErrors.Of(() => Confirmations.Of("others", word!), ConfigErrorCode.InvalidRequest, "confirm");

    private static ReleaseRequest Request(string author, params string[] words) =>
        new(author, "") { Confirmed = Confirmations.Of(words) };

    private static ReviewAction Action(string author, string word) =>
        new(author) { Confirmed = Confirmations.Of(word) };

    private static Task<ConfigError> RefusedAsync(Func<Task> call) =>
        ConfigErrors.Of(call, ConfigErrorCode.Unconfirmed, "confirm");

    private async Task<InstanceCensus> TakeCensusAsync()
    {
        await _censusAnswers;
        return new(isWanted => _instances.Where(one => isWanted(one.View)), []) { Mirrors = _ => _mirrors };
    }

    private void Connect(string environment, string labels = "") =>
        _instances.Add(new(ConfigCentre.Key("shop", environment, labels)) { Id = $"web-{_instances.Count}" });

    private Task<ReleaseOutcome> PublishAsync(string target, string author = "ann", params string[] words) =>
        Releases.PublishAsync([ConfigCentre.Target(target)], Request(author, words), Cancellation);

    private async Task EditAsync(string key, string value, string author) =>
        await Centre.Drafts.EditAsync(Shop, [new(key, value)], [], null, author, Cancellation);

    private async Task DeleteAsync(string path) =>
        await Centre.Drafts.PutAsync(ConfigCentre.Path(path), (ConfigDocument?)null, "ann", Cancellation);

    private async Task DraftByTwoAsync()
    {
        await Centre.ReleaseAsync(Prod, "db.host=1\nimage=1");
        await EditAsync("db:host", "2", "ann");
        await EditAsync("image", "2", "bot");
    }

    private async Task DraftDeletionOfDefaultsAsync()
    {
        await Centre.ReleaseAsync("shop/default", "a=1");
        await Centre.ReleaseAsync(Prod, "b=1");
        await Centre.ReleaseAsync("shop/dev", "b=2");
        Connect("prod");
        await DeleteAsync("shop/default");
    }
}
