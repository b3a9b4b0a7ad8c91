using Concord.Configuration.Model;
using Concord.Configuration.Releases;
using Concord.Configuration.Reviews;
using Concord.Configuration.Undo;
using Concord.Documents.Model;
using Concord.Tests.Configs;
using Concord.Tests.Retention;

namespace Concord.Tests.Incidents;

public sealed class KeptValuesTests : HistoryTest
{
    private const string Prod = "shop/prod";
    private const string Kept = "a=1 password=new pay:enabled=false token=new";
    private const string Whole = "a=1 password=old pay:enabled=true";

    private ConfigReviews Reviews => new(Centre.Store, Centre.Time, Centre.Releases);

    [Theory]
    [InlineData("", Kept, "password token pay")]
    [InlineData("secrets", "a=1 password=old pay:enabled=false", "pay")]
    [InlineData("flags", "a=1 password=new pay:enabled=true token=new", "password token")]
    [InlineData("secrets flags", Whole, "")]
    public async Task A_rollback_keeps_secrets_and_killed_flags_unless_they_are_confirmed(
        string words,
        string expected,
        string kept
    )
    {
        await RotateAndKillAsync();

        var impact = (await Centre.UndoAsync(BackTo(2), Words(words))).Release.Plan.Impact;

        Assert.Equal(expected, Centre.Line(Prod));
        Assert.Equal(Words(kept), impact.KeptSecrets.Names.Concat(impact.KeptFlags.Names));
    }

    [Fact]
    public async Task The_numbered_rollback_of_the_apis_keeps_them_too()
    {
        await RotateAndKillAsync();

        await Centre.Releases.RollbackAsync(2, [ConfigCentre.Target(Prod)], new("ann", ""), Cancellation);

        Assert.Equal(Kept, Centre.Line(Prod));
    }

    [Theory]
    [InlineData("", Kept)]
    [InlineData("secrets flags", Whole)]
    public async Task The_review_of_a_rollback_publishes_what_its_request_has_confirmed(string words, string expected)
    {
        await RotateAndKillAsync();
        await Centre.ProtectAsync(Prod);
        ReviewAction request = new("ann") { Confirmed = Confirmations.Of(Words(words)) };

        await Reviews.RequestAsync([ConfigCentre.Target(Prod)], 2, request, Cancellation);
        await Reviews.ActAsync(1, "approve", new("max"), Cancellation);
        var published = await Reviews.ActAsync(1, "publish", new("max"), Cancellation);

        Assert.Equal(("published", expected), (published.Review.State, Centre.Line(Prod)));
    }

    [Fact]
    public async Task A_rollback_that_keeps_secrets_does_not_close_the_review_that_takes_them_back()
    {
        await RotateAndKillAsync();
        ReviewAction request = new("ann") { Confirmed = Confirmations.Of("secrets") };
        await Reviews.RequestAsync([ConfigCentre.Target(Prod)], 2, request, Cancellation);

        await Centre.UndoAsync(BackTo(2));

        Assert.Equal("ready", (await Reviews.GetAsync(1, "ann", Cancellation)).Review.State);
    }

    [Theory]
    [InlineData(3, "password", "a=2 password=old pay:enabled=false token=new")]
    [InlineData(4, "pay", "a=2 password=new pay:enabled=true token=new")]
    [InlineData(3, "", Kept)]
    public async Task A_revert_takes_back_only_the_secret_or_flag_that_it_names(
        long release,
        string key,
        string expected
    )
    {
        await RotateAndKillAsync();

        await Centre.RevertAsync(release, Words(key));

        Assert.Equal(expected, Centre.Line(Prod));
    }

    [Fact]
    public async Task An_undo_of_nothing_else_names_the_word()
    {
        await RotateAndKillAsync();

        var error = await ConfigErrors.Of(() => Centre.UndoAsync(Prod), ConfigErrorCode.Unconfirmed, "confirm");

        Assert.Equal(["flags"], error.Confirm);
        Assert.Equal("This would only take back secrets or switch flags on: 'pay'.", error.Message);
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(0, false)]
    public async Task Going_back_needs_no_approval_also_if_it_keeps_a_secret(int laterReleases, bool isRefused)
    {
        await Centre.PutAsync(Prod, "a=1\n");
        await Centre.PutSecretAsync(Prod, "password", "old");
        await Centre.PublishAsync(Prod);
        for (var release = 0; release <= laterReleases; release++)
        {
            await Centre.Drafts.EditAsync(Shop, [new("a", $"bad{release}")], [], null, "ann", Cancellation);
            await Centre.PutSecretAsync(Prod, "password", $"new{release}");
            await Centre.PublishAsync(Prod);
        }

        await Centre.ProtectAsync(Prod);

        var refusal = await Record.ExceptionAsync(() => Centre.UndoAsync(BackTo(1)));

        Assert.Equal(isRefused ? ConfigErrorCode.ReviewRequired : null, (refusal as ConfigException)?.Error.Code);
        Assert.Equal(isRefused ? "a=bad1 password=new1" : "a=1 password=new0", Centre.Line(Prod));
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(true, true)]
    [InlineData(false, false)]
    public async Task A_user_does_not_go_back_without_the_password_that_came_with_it(bool isOneRelease, bool isRevert)
    {
        await Centre.PutAsync(Prod, "db.user=one\n");
        await Centre.PutSecretAsync(Prod, "db:password", "old");
        await Centre.PublishAsync(Prod);
        await Centre.Drafts.EditAsync(Shop, [new("db:user", "two")], [], null, "ann", Cancellation);
        await (isOneRelease ? Task.CompletedTask : Centre.PublishAsync(Prod));
        await Centre.PutSecretAsync(Prod, "db:password", "new");
        await Centre.PublishAsync(Prod);

        var refusal = await Record.ExceptionAsync(() => isRevert ? Centre.RevertAsync(2) : Centre.UndoAsync(BackTo(1)));

        Assert.Equal(isOneRelease ? ["secrets"] : null, (refusal as ConfigException)?.Error.Confirm);
        Assert.Equal($"db:password=new db:user={(isOneRelease ? "two" : "one")}", Centre.Line(Prod));
    }

    [Fact]
    public async Task Keeping_and_confirming_the_same_is_refused()
    {
        await RotateAndKillAsync();

        await ConfigErrors.Of(
            () => Centre.UndoAsync(BackTo(2) with { Keeps = Restored.Secrets }, "secrets"),
            ConfigErrorCode.InvalidRequest,
            "confirm"
        );
    }

    [Fact]
    public async Task A_rollback_keeps_the_layer_that_kills_an_inherited_flag_and_takes_other_flags_back()
    {
        await Centre.ReleaseAsync(Prod, "a=1");
        await Centre.ReleaseAsync("shop/default/flags", "pay.enabled=true\nsearch.enabled=false");
        await Centre.SwitchAsync(Prod, "search", true);
        await Centre.SwitchAsync(Prod, "pay", false);

        await Centre.UndoAsync(BackTo(2));

        Assert.Equal("a=1 pay:enabled=false search:enabled=false", Centre.Line(Prod));
    }

    [Theory]
    [InlineData(Restored.None, "a=1 password=old")]
    [InlineData(Restored.Secrets, "a=1")]
    public async Task A_secret_that_was_removed_comes_back_unless_secrets_are_frozen(Restored frozen, string expected)
    {
        await Centre.PutAsync(Prod, "a=1\n");
        await Centre.PutSecretAsync(Prod, "password", "old");
        await Centre.PublishAsync(Prod);
        await Centre.Drafts.EditAsync(Shop, [new("a", "2")], ["password"], null, "ann", Cancellation);
        await Centre.PublishAsync(Prod);

        await Centre.UndoAsync(BackTo(1) with { Keeps = frozen });

        Assert.Equal(expected, Centre.Line(Prod));
    }

    [Fact]
    public async Task A_removed_secret_does_not_come_back_over_the_present_one_of_a_lower_layer()
    {
        await Centre.PutAsync(Prod, "a=1\n");
        await Centre.PutSecretAsync(Prod, "password", "old");
        await Centre.PublishAsync(Prod);
        await Centre.Drafts.EditAsync(Shop, [new("a", "2")], ["password"], null, "ann", Cancellation);
        await Centre.PutSecretAsync("shop/default", "password", "new");
        await Centre.PublishAsync(Prod, "shop/default");

        var error = await ConfigErrors.Of(() => Centre.UndoAsync(BackTo(1)), ConfigErrorCode.Unconfirmed, "confirm");
        await Centre.UndoAsync(BackTo(1), [.. error.Confirm]);

        Assert.Equal("a=1 password=old", Centre.Line(Prod));
    }

    [Fact]
    public async Task A_key_that_refers_to_a_secret_is_an_ordinary_setting()
    {
        await Centre.PutAsync(Prod, "url=none\n");
        await Centre.PutSecretAsync(Prod, "password", "one");
        await Centre.PublishAsync(Prod);
        await Centre.Drafts.EditAsync(Shop, [new("url", "db?${password}")], [], null, "ann", Cancellation);
        await Centre.PublishAsync(Prod);

        await Centre.UndoAsync(Prod);

        Assert.Equal("password=one url=none", Centre.Line(Prod));
    }

    [Theory]
    [InlineData("dbs:0:host", "dbs:0:host=good dbs:0:password=new")]
    [InlineData("dbs:1:host", null)]
    public async Task A_rollback_keeps_a_secret_in_a_list_only_if_no_element_has_moved(string key, string? expected)
    {
        await Centre.PutAsync(Prod, "dbs[0].host=good\n");
        await Centre.PutSecretAsync(Prod, "dbs:0:password", "old");
        await Centre.PublishAsync(Prod);
        await Centre.Drafts.EditAsync(Shop, [new(key, "bad")], [], null, "ann", Cancellation);
        await Centre.PutSecretAsync(Prod, "dbs:0:password", "new");
        await Centre.PublishAsync(Prod);

        var refusal = await Record.ExceptionAsync(() => Centre.UndoAsync(BackTo(1) with { Keeps = Restored.Secrets }));

        Assert.Equal(expected ?? "secrets", (refusal as ConfigException)?.Error.Confirm.Single() ?? Centre.Line(Prod));
    }

    private static UndoOrder BackTo(long release) => new([ConfigCentre.Target(Prod)]) { ToRelease = release };

    private static string[] Words(string text) => text.Split(' ', StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Release 3 changes a setting and secrets, and release 4 kills a flag.</summary>
    private async Task RotateAndKillAsync()
    {
        await Centre.PutAsync(Prod, "a=1\n");
        await Centre.PutSecretAsync(Prod, "password", "old");
        await Centre.PublishAsync(Prod);
        await Centre.SwitchAsync(Prod, "pay", true);
        await Centre.Drafts.EditAsync(Shop, [new("a", "2")], [], null, "ann", Cancellation);
        await Centre.PutSecretAsync(Prod, "password", "new");
        await Centre.PutSecretAsync(Prod, "token", "new");
        await Centre.PublishAsync(Prod);
        await Centre.SwitchAsync(Prod, "pay", false);
    }
}
