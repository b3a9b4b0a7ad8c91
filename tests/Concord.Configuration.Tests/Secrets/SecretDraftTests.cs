using System.Text.Json;
using Concord.Configuration.Delivery;
using Concord.Configuration.Drafts;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Protocol.V1;
using Concord.Tests.Configs;

namespace Concord.Tests.Secrets;

public sealed class SecretDraftTests : SecretFixture
{
    [Theory]
    [InlineData(
        ConfigFormat.Json,
        """{"a": {"b.c": "hunter", "d": [1, true, null, ""]}, "e.f": "hunter\n"} // stays"""
    )]
    [InlineData(
        ConfigFormat.Yaml,
        "a: |\n  hunter\n  two\n\n# stays\nb: &x hunter\nc: *x\nd: {e: 'hunter', f: [!!str 1]}"
    )]
    [InlineData(ConfigFormat.Yaml, "a: &a\r\n  p: >-\r\n    hunter\r\n  q: 😀hunter\r\nb:\r\n  <<: *a # stays\r\n")]
    [InlineData(ConfigFormat.Toml, "a = '''\nhunter\n'''\n[b] # stays\nc = 'hunter'\nd = ['hunter', 'x']\ne = {f = 1}")]
    [InlineData(ConfigFormat.Properties, "# stays\na.b=hunter\\\n  two\nc[0]=hunter\nd=hunter${a.b}$${hunter}")]
    [InlineData(ConfigFormat.Ini, "; stays\n[a]\nb=\"hunter\"\nc=hunter;x")]
    [InlineData(ConfigFormat.Env, "export A__B='hunter' # stays\nC=\"hunter\ntwo\"")]
    [InlineData(ConfigFormat.Xml, "<r>\r\n<a b='hunter>' c=\"&amp;\"><![CDATA[<hunter]]></a><!-- stays --><d></d></r>")]
    [InlineData(ConfigFormat.Text, "hunter\n${two}\n")]
    public async Task A_marked_document_delivers_the_same_and_can_be_put_back_with_its_masks(
        ConfigFormat format,
        string text
    )
    {
        await using var plain = new ConfigCentre();
        await plain.PutAsync(Prod, format, text);
        await plain.PublishAsync(Prod);

        var masked = (await PutAsync(format, text, "*")).Record.Content!;
        await PutAsync(format, masked + "\n");
        await Centre.PublishAsync(Prod);

        Assert.Equal(plain.Settings("orders", "prod"), Delivered());
        Assert.DoesNotContain("hunter", Stored, StringComparison.Ordinal);
        Assert.Equal(format != ConfigFormat.Text, masked.Contains("stays", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_document_with_the_mask_of_a_drafted_secret_keeps_its_rotation()
    {
        await ReleaseSecretAsync("old");
        var drafted = (await Centre.PutSecretAsync(Prod, "a", "new")).Record;

        await PutAsync(drafted.Format, drafted.Content + "\n");
        await Centre.PublishAsync(Prod);

        Assert.Equal("a=new", Delivered());
    }

    [Fact]
    public async Task Random_values_mean_the_same_as_secrets_and_are_literal_when_they_are_set()
    {
        string[] pieces = ["${k}", "${${n}}", "$${", "}", "$ ", "x", " ", "\n", "\"", "\\", "é", "(", ")"];
        var random = new Random(1);
        var values = Enumerable
            .Range(100, 300)
            .ToDictionary(static i => $"v{i}", _ => string.Concat(random.GetItems(pieces, random.Next(6))));
        var text = JsonSerializer.Serialize(new Dictionary<string, string>(values) { ["k"] = "1", ["n"] = "k" });
        await PutAsync(ConfigFormat.Json, text);
        await Centre.PublishAsync(Prod);
        var expected = Delivered();

        await PutAsync(ConfigFormat.Json, text, "v*", "k");
        await Centre.PublishAsync(Prod);
        Assert.Equal(expected, Delivered());

        await Centre.PutAsync(Prod, "k=1\nn=k");

        await Centre.Drafts.EditAsync(
            ConfigCentre.Path(Prod),
            values,
            [],
            null,
            "ann",
            default,
            marks: new(["v*"], [])
        );
        await Centre.PublishAsync(Prod);
        Assert.Equal("k=1 n=k " + string.Join(' ', values.Select(static one => $"{one.Key}={one.Value}")), Delivered());
    }

    [Fact]
    public async Task A_key_stays_secret_in_new_values_and_higher_layers_until_it_is_made_plain()
    {
        await ReleaseSecretAsync("hunter-1", "orders/default");
        await Centre.ReleaseAsync(Prod, "A=hunter-2");
        await Centre.PutAsync(Prod, "other=1");
        await SetAsync("", SecretMarks.None);
        await SetAsync("hunter-3", SecretMarks.None);
        Assert.DoesNotContain("hunter", Stored, StringComparison.Ordinal);

        await SetAsync("open", new([], ["a"]));
        await Centre.ReleaseAsync(Prod, "a=still-open");
        Assert.Equal("a=still-open", Centre.Settings("orders", "prod"));

        Task SetAsync(string value, SecretMarks marks) =>
            Centre.Drafts.EditAsync(ConfigCentre.Path(Prod), [new("a", value)], [], null, "ann", default, marks: marks);
    }

    [Fact]
    public async Task A_mask_changes_only_with_its_value_and_versions_depend_only_on_masks()
    {
        var first = await ReleaseSecretAsync("one");
        Assert.NotEqual(first, (await Centre.PutSecretAsync(Prod, "a", "two")).Record.Content);
        Assert.Equal(first, (await Centre.PutSecretAsync(Prod, "a", "one")).Record.Content);

        await Centre.ReleaseAsync(Prod, first + "url=x:${a}");
        var (masked, view) = (
            Centre.View("orders", "prod"),
            await Centre.Reader.GetAsync(new(ConfigCentre.Key("orders", "prod")), default)
        );

        Assert.Equal(("x:one", "x:" + first[2..^1]), (view.Settings[1].Value, view.Settings[1].Mask));
        Assert.Equal(masked.Version, view.Version);
    }

    [Fact]
    public async Task Marking_a_key_is_a_change_for_subscribers_but_its_diff_hides_the_value()
    {
        await Centre.ReleaseAsync(Prod, "a=hunter");
        var before = Centre.View("orders", "prod");
        await Centre.PutSecretAsync(Prod, "a", "hunter");

        var outcome = await Centre.PublishAsync(Prod);

        Assert.Equal(SecretMask.Hidden, Assert.Single(outcome.Plan.Changes).Old);
        Assert.Contains("backups", Assert.Single(outcome.Warnings), StringComparison.Ordinal);
        var after = Centre.View("orders", "prod").Revealed(Centre.Store.State());
        Assert.NotNull(Assert.Single(ViewDelta.Of(before.Settings, after.Settings).Set).Mask);
    }

    [Fact]
    public async Task Foreign_and_damaged_masks_and_misspelt_keys_store_nothing()
    {
        var text = await ReleaseSecretAsync("one");
        var revision = Centre.Revision;

        await RefusedAsync(() => Centre.PutAsync("orders/dev", text));
        await RefusedAsync(() => Centre.PutAsync(Prod, text[..^3]));
        await RefusedAsync(() => Centre.PutAsync(Prod, "a=\\u0028" + text[3..]));
        await RefusedAsync(() => Centre.PutAsync(Prod, "a=(secret)"));
        await ConfigErrors.Of(
            () => PutAsync(ConfigFormat.Env, "PASSWORD=1", "pasword"),
            ConfigErrorCode.UnknownKey,
            "secret"
        );

        Assert.Equal(revision, Centre.Revision);

        static Task RefusedAsync(Func<Task> put) => ConfigErrors.Of(put, ConfigErrorCode.InvalidRequest, "secret");
    }

    [Fact]
    public async Task Without_a_master_key_a_secret_is_refused()
    {
        Centre.MasterKeys = [];

        var error = await ConfigErrors.Of(() => ReleaseSecretAsync("one"), ConfigErrorCode.NoMasterKey, "secret");

        Assert.Contains("--secrets-key-file", error.Remedy, StringComparison.Ordinal);
        Assert.Empty(Stored);
    }

    [Fact]
    public async Task A_view_must_fit_with_the_values_of_its_secrets()
    {
        var text = await ReleaseSecretAsync(new('x', 400_000));

        await ConfigErrors.Of(
            () => Centre.ReleaseAsync(Prod, text + "b=${a}${a}${a}\nc=${b}${b}"),
            ConfigErrorCode.TooLarge,
            "view"
        );
    }

    [Fact]
    public async Task The_plain_values_of_a_view_count_together_with_its_secrets()
    {
        var text = await ReleaseSecretAsync(new('x', 400_000));
        var plain = $"p={new string('y', 400_000)}\n";

        await ConfigErrors.Of(
            () => Centre.ReleaseAsync(Prod, text + plain + "b=${a}${a}${a}\nc=${b}"),
            ConfigErrorCode.TooLarge,
            "view"
        );
    }

    [Theory]
    [InlineData("Db.Password=x", true)]
    [InlineData("stripe_api_key=x", true)]
    [InlineData("db=Host=a;Password=x", true)]
    [InlineData("url=amqp://ann:x@host", true)]
    [InlineData("url=http://host:80/a@b", false)]
    [InlineData("p=x\ndb=Host=a;Password=${p}", false)]
    [InlineData("password=ref{env:P}\ndb=Host=a;Password=ref{env:P}", false)]
    [InlineData("RequirePassword=true\nTokenLifetime=5", false)]
    public async Task A_plain_credential_gets_a_note(string text, bool isNoted) =>
        Assert.Equal(
            isNoted,
            (await Centre.PutAsync(Prod, text)).Notes.Any(static note =>
                note.Contains("credential", StringComparison.Ordinal)
            )
        );

    [Theory]
    [InlineData("Bad URL p%40s%2Fw%21d.", "p@s/w!d", "Bad URL (secret).")]
    [InlineData(@"Bad JSON p\u00e4ss\u00e9.", "pässé", "Bad JSON (secret).")]
    [InlineData("'pin' is too short", "pin", "'(secret)' is too short")]
    [InlineData("bad: HUNTER22", "Host=db;Pwd=hunter22", "bad: (secret)")]
    [InlineData("bad: first\\nsecond li...", "first\nsecond line", "bad: (secret)...")]
    [InlineData("Limit is 0", "", "Limit is 0")]
    [InlineData("bad: (secret)", "TOP-SECRET-1", "bad: (secret)")]
    public void A_reason_loses_what_it_shares_with_a_secret(string reason, string secret, string expected) =>
        Assert.Equal(expected, SecretRedaction.Of(reason, [secret]));

    [Theory]
    [InlineData("....hunt", "....")]
    [InlineData(".......h", "....")]
    [InlineData("..hunter", "..(secret)")]
    [InlineData("...😀hun", "...")]
    public void A_reason_that_was_cut_within_a_secret_keeps_nothing_of_it(string end, string expected)
    {
        var start = new string('.', ConfigLimits.ReasonCharacters - end.Length);

        Assert.Equal(start + expected, SecretRedaction.Of(start + end, ["hunter22"]));
        Assert.Equal(start + end, SecretRedaction.Of(start + end, []));
    }

    [Theory]
    [InlineData(true, "bad: (secret)")]
    [InlineData(false, "(hidden: it may quote a secret of an earlier release)")]
    public async Task The_server_redacts_the_reason_of_a_client_that_does_not(bool isCurrent, string expected)
    {
        await ReleaseSecretAsync("hunter");
        var subscription = await Centre.SubscribeAsync(new MuteConnection(), 1, ConfigCentre.Key("orders", "prod"));
        subscription.Next();

        subscription.Take(new(isCurrent ? subscription.SentVersion! : "older", 1, Applied: false, "bad: hunter", 0));

        Assert.Equal(expected, subscription.Report!.Reason);
    }

    [Fact]
    public async Task A_value_that_is_sent_again_to_mark_it_keeps_its_references()
    {
        await Centre.ReleaseAsync(Prod, "a=hunter@${b}\nb=db");

        await ReleaseSecretAsync("hunter@${b}");

        Assert.Equal("a=hunter@db b=db", Delivered());
    }
}
