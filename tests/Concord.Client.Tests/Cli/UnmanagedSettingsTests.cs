namespace Concord.Tests.Cli;

/// <summary>Secrets, flags and ignored documents are neither drift nor pruned.</summary>
public sealed class UnmanagedSettingsTests : GitTest
{
    private const string Everything = $"{Apply} --prune --force";
    private const string Plan = "plan DIR --prune --exit-code";

    [Theory]
    [InlineData("properties", "# why\nDb.Host=@\n")]
    [InlineData("yaml", "Db:\n  Host: @ # why\n")]
    [InlineData("json", """{"Db": {"Host": "@"}}""")]
    [InlineData("toml", "[Db]\nHost = \"@\"\n")]
    [InlineData("env", "Db__Host=@\n")]
    public async Task A_secret_that_was_added_by_hand_stays(string extension, string text)
    {
        Write($"shop/prod/application.{extension}", text.Replace("@", "one"));
        await RunAsync(Apply);
        await ReleaseAsync("shop/prod", "Db:Password=hunter2 --secret");
        await ReleaseAsync("shop/prod/keys", "Token=t0ken --secret");

        Assert.Matches("stay: shop/prod/application Db:Password", await RunAsync(Plan));
        Write($"shop/prod/application.{extension}", text.Replace("@", "two"));
        Assert.Empty((await JsonAsync("plan DIR --prune"))["drift"]!.AsArray());
        await RunAsync(Everything);

        Assert.Equal("two", await ValueAsync("shop/prod", "Db:Host"));
        Assert.Equal("hunter2", await ValueAsync("shop/prod", "Db:Password"));
        await RunAsync("config export shop/prod/keys");
        await RunAsync(Plan);
    }

    [Theory]
    [InlineData(Apply, "new")]
    [InlineData(Everything, "new")]
    [InlineData(Everything, "old")]
    public async Task A_drafted_secret_and_its_approval_outlast_a_release_of_its_file(string apply, string key)
    {
        Commit("shop/prod a=1");
        await RunAsync(Apply);
        await ReleaseAsync("shop/prod", "old=hunter1 --secret");
        await RunAsync($"config put shop/prod {key}=hunter2 --secret");
        await RunAsync($"review request shop/prod --key {key} -m secret");
        await ApproveAsync(1);

        Commit("shop/prod a=2");
        Assert.Equal(["release 3: shop/prod"], await PartsAsync(apply));
        Commit("shop/prod a=3");
        Assert.Equal(["release 4: shop/prod"], await PartsAsync(apply));

        Assert.DoesNotMatch("hunter2", await RunAsync("config get shop/prod --reveal"));
        Assert.DoesNotMatch("earlier version", await RunAsync("review show 1"));
        await RunAsync("review publish 1");
        Assert.Equal(("3", "hunter2"), (await ValueAsync("shop/prod", "a"), await ValueAsync("shop/prod", key)));
    }

    [Fact]
    public async Task A_review_or_a_deletion_waits_for_a_drafted_secret_also_with_force()
    {
        Commit("shop/prod a=1", "shop/dev a=1", "shop/test a=1");
        await RunAsync(Apply);
        await RunAsync("policy set */prod --approvals 1");
        await RunAsync("config put shop/dev pw=hunter1 --secret");
        await RunAsync("config put shop/prod pw=hunter2 --secret");
        await RunAsync("review request shop/prod --key pw -m secret");
        await ApproveAsync(1);
        Commit("shop/prod a=2");
        File.Delete(PathOf(FileOf("shop/dev")));

        Assert.Equal(["blocked: shop/dev", "blocked: shop/prod"], await PartsAsync(Everything, 3));
        Assert.Matches("unpublished secret.*\n.*Publish or discard that draft first", await RunAsync(Apply, 3));

        await RunAsync("review publish 1");
        await RunAsync("config publish shop/dev -m secret");
        Assert.Equal(("hunter1", "hunter2"), (await ValueAsync("shop/dev", "pw"), await ValueAsync("shop/prod", "pw")));
        Assert.Equal(["review 2: shop/prod"], await PartsAsync());
    }

    [Fact]
    public async Task Force_discards_the_plain_keys_of_a_draft_but_not_its_secret()
    {
        Commit("shop/prod a=1");
        await RunAsync(Apply);
        await RunAsync("config put shop/prod pw=hunter2 --secret");
        await RunAsync("config put shop/prod b=1");
        Commit("shop/prod a=2");

        Assert.Matches(@"\(unpublished draft\): b\n", await RunAsync(Apply, 3));
        await RunAsync(Everything);
        await RunAsync("config publish shop/prod -m secret");

        Assert.Equal(("2", "hunter2"), (await ValueAsync("shop/prod", "a"), await ValueAsync("shop/prod", "pw")));
        await RunAsync("config get shop/prod b", 4);
    }

    [Fact]
    public async Task A_secret_is_renamed_in_the_file_and_removed_by_hand()
    {
        await ReleaseAsync("shop/prod", "old=one gone=two --secret");
        await RunAsync(Export);
        var line = Read(FileOf("shop/prod"))
            .Split('\n')
            .Single(static one => one.StartsWith("old", StringComparison.Ordinal));
        Write(FileOf("shop/prod"), line.Replace("old=", "new=") + "\n");

        await RunAsync(Apply);

        Assert.Equal(("one", "two"), (await ValueAsync("shop/prod", "new"), await ValueAsync("shop/prod", "gone")));
        await RunAsync("config get shop/prod old", 4);
        await RunAsync("config unset shop/prod gone");
        await RunAsync("config publish shop/prod -m gone");
        Assert.Equal("No changes.\n", await RunAsync(Plan));
    }

    [Fact]
    public async Task A_prune_names_a_document_whose_plain_keys_stay_because_of_a_secret()
    {
        Commit("shop/prod a=1", "shop/prod/db host=old");
        await RunAsync(Apply);
        await ReleaseAsync("shop/prod/db", "pw=hunter2 --secret");
        File.Delete(PathOf(FileOf("shop/prod/db")));

        Assert.Matches("shop/prod/db has no file, but has a secret", await RunAsync(Plan));
    }

    [Fact]
    public async Task A_secret_in_a_list_is_neither_lost_nor_given_to_another_element()
    {
        Write("shop/prod/application.yaml", "a: 1\nl:\n  - host: one\n");
        await RunAsync(Apply);
        await ReleaseAsync("shop/prod", "l:0:pw=hunter2 --secret");
        Write("shop/prod/application.yaml", "a: 2\nl:\n  - host: one\n");
        await RunAsync(Apply);

        Write("shop/prod/application.yaml", "a: 2\nl:\n  - host: zero\n  - host: one\n");

        Assert.Matches("has the secret 'l:0:pw'", await RunAsync(Everything, 2));
        Assert.Equal("hunter2", await ValueAsync("shop/prod", "l:0:pw"));
    }

    [Fact]
    public async Task Flags_are_left_alone_without_their_file()
    {
        await ReleaseAsync("shop/prod", "a=1");
        await ReleaseAsync("shop/prod/flags", "pay:enabled=false");
        Assert.Matches("add --flags", await RunAsync(Export));

        await RunAsync("flag on shop/prod pay");

        Assert.Equal("No changes.\n", await RunAsync(Plan));
        await RunAsync("pull DIR");
        Assert.Single(Directory.GetFiles(PathOf("shop/prod")));
    }

    [Fact]
    public async Task A_later_file_does_not_overwrite_what_an_export_has_left_out()
    {
        const string Ignored = "shop/prod/limits";
        await ReleaseAsync("shop/prod", "a=1");
        await ReleaseAsync(Ignored, "l=1");
        await RunAsync("flag on shop/prod pay");
        Write(".hand", """{"title": "hand"}""");
        await RunAsync("schema put shop --file DIR/.hand");
        Write("concord.json", $$"""{"ignore": ["{{Ignored}}", "shop/schema.json"]}""");
        await RunAsync(Export);

        Write("concord.json", Read("concord.json").Replace("\"shop/", "\"other/"));
        Write("shop/schema.json", "{}");
        Commit("shop/prod/flags beta.enabled=false", $"{Ignored} m=1");

        Assert.Equal(
            ["blocked: shop/schema.json", "blocked: shop/prod/flags", $"blocked: {Ignored}"],
            await PartsAsync(Apply, 3)
        );
        await RunAsync(Export);
        Commit($"{Ignored} l=2");
        Assert.Equal([$"release 4: {Ignored}"], await PartsAsync());
    }

    [Fact]
    public async Task Files_switch_a_flag_but_do_not_undo_a_kill()
    {
        foreach (var value in (string[])["true", "false", "true"])
        {
            Commit($"shop/prod/flags pay.enabled={value}");
            await RunAsync(Apply);
        }

        await RunAsync("flag off shop/prod pay");

        await RunAsync(Apply, 3);
        Assert.Matches("'pay' on, which release 4 has turned off", await RunAsync(Everything, 1));
        await RunAsync(Export);
        Assert.Equal("pay.enabled=false\n", Read(FileOf("shop/prod/flags")));
    }

    [Fact]
    public async Task Ignored_documents_are_not_pruned_exported_pulled_or_applied()
    {
        Commit("shop/dev a=1", "shop/pr-1 a=file");
        Write("concord.json", """{"ignore": ["*/pr-*", "shop/dev/*@user=*"]}""");
        await RunAsync(Apply);
        await ReleaseAsync("shop/pr-7", "a=7");
        await ReleaseAsync("shop/dev/application@app=x,user=ann", "a=ann");

        Assert.Equal("No changes.\n", await RunAsync(Plan));
        await RunAsync("pull DIR");
        await RunAsync(Export);

        Assert.Equal(3, Directory.GetFiles(PathOf(""), "*", SearchOption.AllDirectories).Length);
        Assert.Matches(@"\*/pr-\*", Read("concord.json"));
        await ReleaseAsync("shop/dev/application@zone=eu", "a=eu");
        await RunAsync(Plan, 7);
        Write("concord.json", """{"ignore": ["shop@user"]}""");
        Assert.Matches("concord.json', in 'ignore'", await RunAsync("validate DIR", 2));
    }
}
