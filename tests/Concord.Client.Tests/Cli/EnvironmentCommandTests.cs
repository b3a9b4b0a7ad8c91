namespace Concord.Tests.Cli;

public sealed class EnvironmentCommandTests : TeamTest
{
    private const string Promote = "config promote shop/dev shop/prod";

    [Fact]
    public async Task A_promotion_leaves_secrets_marked_keys_and_the_keys_of_the_target()
    {
        await ReleaseAsync("shop/default", "pool=1");
        await ReleaseAsync("shop/dev", "db:host=dev pw=plain rate=2 url=${db:host}/x");
        await ReleaseAsync("shop/dev", "pin=hunter1 --secret");
        await ReleaseAsync("shop/prod", "db:host=prod rate=1 pool=9");
        await ReleaseAsync("shop/prod", "pw=hunter2 --secret");
        await RunAsync("config env-keys shop --add db:hots", 4);
        await RunAsync("config env-keys shop --add db");
        Assert.Matches("no drafts.*compare", await RunAsync("config diff shop/dev shop/prod"));
        var compared = await RunAsync("config compare shop/dev shop/production --exit-code", 7);
        Assert.Matches(@"pool +1 +9\n", compared);
        await RunAsync("config compare shop/dev shop/pord", 4);
        await RunAsync($"{Promote} rtae", 4);
        await RunAsync("config put shop/prod pending=1");

        Assert.DoesNotMatch("hunter", compared + await RunAsync(Promote));

        Assert.Equal("1", await ValueAsync("shop/prod", "rate"));
        await RunAsync("config publish --all -m x");
        Assert.Equal(
            "db.host=prod\npending=1\npool=9\npw=hunter2\nrate=2\nurl=prod/x\n",
            await RunAsync("config get shop/prod --reveal -o properties")
        );
        Assert.Matches("No new drafts", await RunAsync(Promote));
        Assert.Matches("- pool", await RunAsync($"{Promote} pool"));
    }

    [Fact]
    public async Task A_type_is_promoted_only_from_a_format_that_has_types()
    {
        await ReleaseAsync("shop/default", "pool:=5");
        await ReleaseAsync("shop/prod", "other:=1");
        await ReleaseAsync("shop/dev", "pool=5 --format properties");
        await ReleaseFileAsync("shop/test", "yaml", "pool: '5'\n");

        Assert.Matches("pool +\"5\" +5\n", await RunAsync("config compare shop/dev shop/prod"));
        Assert.DoesNotMatch("pool", await RunAsync(Promote));
        Assert.Matches("pool", await RunAsync("config promote shop/test shop/prod"));
    }

    [Fact]
    public async Task A_flag_is_not_promoted_without_its_audience()
    {
        await ReleaseAsync("shop/dev", "a=1");
        await ReleaseAsync("shop/prod", "a=1");
        await RunAsync("flag on shop/dev beta --percent 10");
        await RunAsync("flag on shop/dev sale");
        await RunAsync("config env-keys shop --add beta:conditions");

        await RunAsync(Promote);
        await RunAsync("config publish --all -m x");

        var flags = await RunAsync("flag list shop/prod");
        Assert.Matches("sale", flags);
        Assert.DoesNotMatch("beta", flags);
    }

    [Fact]
    public async Task An_imported_audience_holds_a_flag_back_and_a_clone_switches_it_off()
    {
        await RunAsync("flag set shared/dev beta --users ann");
        await RunAsync("flag set shared/default other");
        await ReleaseFileAsync("shop/default/imports", "yaml", "- shared/flags");
        await ReleaseAsync("shop/prod", "a=1");
        await RunAsync("flag on shop/dev beta");

        Assert.Matches("beta:enabled.*comes from an import", await RunAsync(Promote));
        Assert.Matches("on for everybody", await RunAsync($"{Promote} beta:enabled", 2));
        Assert.Matches("'beta' is off", await RunAsync("config clone shop/dev shop/test"));
        Assert.Matches("beta:enabled.*false", await RunAsync("config diff shop/test"));
    }

    [Theory]
    [InlineData("", "false")]
    [InlineData(" *", "false")]
    [InlineData(" robots", "true")]
    [InlineData(" robots:enabled", "true")]
    public async Task A_flag_that_is_off_in_the_target_stays_off_unless_it_is_named(string keys, string enabled)
    {
        await ReleaseAsync("shop/dev", "rows=12");
        await ReleaseAsync("shop/prod", "rows=10");
        await RunAsync("flag on shop/dev robots");
        await RunAsync("flag on shop/prod robots");
        await RunAsync("flag off shop/prod robots");

        var said = await RunAsync(Promote + keys);

        await RunAsync("config publish --all -m x");
        Assert.Equal(enabled == "false", said.Contains("name it to switch it on", StringComparison.Ordinal));
        Assert.Matches($"robots.enabled={enabled}", await RunAsync("config get shop/prod/flags -o properties"));
    }

    [Fact]
    public async Task A_secret_of_the_target_gives_way_only_to_its_own_name()
    {
        await ReleaseAsync("shop/dev", "db:pw=plain");
        await ReleaseAsync("shop/prod", "db:pw=hunter2 --secret");

        Assert.Matches("(?s)No new drafts.*name its key|name its key.*No new drafts", await RunAsync($"{Promote} db"));
        await RunAsync($"{Promote} db:pw");

        await RunAsync("config publish --all -m x");
        Assert.Equal("plain", await ValueAsync("shop/prod", "db:pw"));
        Assert.DoesNotMatch("plain", await RunAsync("config export shop/prod"));
    }

    [Fact]
    public async Task A_promotion_does_not_override_a_secret_that_the_target_inherits()
    {
        await ReleaseAsync("shop/dev", "pw=plain rate=2");
        await ReleaseAsync("shop/prod", "rate=1");
        await ReleaseAsync("shop/default", "pw=hunter2 --secret");

        await RunAsync(Promote);

        await RunAsync("config publish --all -m x");
        Assert.Equal("pw=hunter2\nrate=2\n", await RunAsync("config get shop/prod --reveal -o properties"));
    }

    [Fact]
    public async Task A_promotion_replaces_a_key_that_another_has_drafted_only_by_force()
    {
        await ReleaseAsync("shop/dev", "a=2 b=2");
        await ReleaseAsync("shop/prod", "a=1 b=1");
        await RunAsync("config put shop/prod a=9 --author bob");
        await RunAsync("config put shop/prod b=8");

        Assert.Matches(@"bob.* has drafted in shop/prod/application: a\.", await RunAsync(Promote, 3));
        await RunAsync($"{Promote} a", 3);
        await RunAsync($"{Promote} b");
        Assert.Matches("a +1 → 9", await RunAsync("config diff shop/prod"));

        await RunAsync($"{Promote} --force");
        Assert.Matches("a +1 → 2", await RunAsync("config diff shop/prod"));
    }

    [Theory]
    [InlineData("")]
    [InlineData(" --force")]
    [InlineData(" --base 1")]
    [InlineData(" --base 2")]
    public async Task The_mask_of_an_older_export_stands_for_the_present_secret(string option)
    {
        await ReleaseAsync("shop/prod", "pw=hunter1 --secret");
        Write("copy.properties", await RunAsync("config export shop/prod") + "limit=5\n");
        await ReleaseAsync("shop/prod", "pw=hunter2 --secret");

        await RunAsync($"config put shop/prod --file DIR/copy.properties{option}");

        await RunAsync("config publish --all -m x");
        Assert.Equal("limit=5\npw=hunter2\n", await RunAsync("config get shop/prod --reveal -o properties"));
    }

    [Theory]
    [InlineData("yaml", "l:\n  - a\nn: 2\n", "yaml", "# kept\nl:\n  - x\n  - y\nn: 1\n")]
    [InlineData("yaml", "l: [a, b, c]\non: true\n", "yaml", "l: [x]\n")]
    [InlineData("yaml", "l:\n  - {a: 1}\ne: []\n", "yaml", "l:\n  - b: 1\n  - b: 2\ne:\n  - 1\n")]
    [InlineData("json", """{"a":1,"g":{"x":null},"l":[{"p":1}]}""", "yaml", "a:\n  b: 1\ng: 2\n")]
    [InlineData("json", """{"log":{"A.B":"x"},"t":"1\n2"}""", "json", """{"log":{}}""")]
    [InlineData("yaml", "a.b: 2\nc.d: 3\n", "yaml", "a.b: 1\n")]
    [InlineData("yaml", "t: |\n  a\n  b\n", "yaml", "t: |\n  c\n")]
    [InlineData("toml", "l = [1, 2]\n[g]\na = 1\n", "toml", "l = [3]\n")]
    [InlineData("properties", "l[0]=a\nk[0]=b\n", "properties", "l[0]=x\nl[1]=y\n")]
    [InlineData("env", "A__B='x y'\n", "env", "A__B=1\n")]
    [InlineData("ini", "[g]\na=1\nb=2\n", "ini", "[g]\na=2\n")]
    [InlineData("xml", "<c><a>1</a><b>2</b></c>", "xml", "<c><a>2</a></c>")]
    [InlineData("txt", "new", "txt", "old")]
    public async Task A_promotion_keeps_types_and_whole_lists(string from, string source, string to, string target)
    {
        await ReleaseFileAsync("shop/dev/extra", from, source);
        await ReleaseFileAsync("shop/prod/extra", to, target);

        await RunAsync(Promote);

        await RunAsync("config publish shop/prod -m x");
        await RunAsync("config compare shop/dev shop/prod --exit-code");
        Assert.Equal(await SortedAsync("dev"), await SortedAsync("prod"));
        Assert.Equal(target[0] == '#', (await RunAsync("config export shop/prod"))[0] == '#');

        async Task<string[]> SortedAsync(string environment) =>
            [.. (await RunAsync($"config get shop/{environment}/extra -o yaml")).Split('\n').Order()];
    }

    [Fact]
    public async Task Nothing_is_copied_or_shown_from_what_the_user_may_not_read()
    {
        await ReleaseAsync("shop/dev", "a=1");
        await ReleaseAsync("shop/prod", "a=hidden");
        await RunAsync("role grant-config r edit shop/dev");
        await RunAsync("role grant-config r edit mine");

        foreach (
            var command in (string[])
                [
                    "compare shop/dev shop/prod",
                    "promote shop/prod shop/dev",
                    "promote shop/dev shop/prod",
                    "clone shop mine",
                    "clone shop/prod mine/dev",
                    "delete shop --all",
                    "env-keys shop --add a",
                ]
        )
        {
            Assert.DoesNotMatch("hidden", await RunAsync($"config {command}", 6, "alice"));
        }

        Assert.DoesNotMatch("prod", await RunAsync("config export --all --to DIR -o json", user: "alice"));
    }

    [Fact]
    public async Task A_clone_has_no_secrets_and_overwrites_nothing()
    {
        await ReleaseFileAsync("shop/prod", "yaml", "a: 1 # why\ndb:\n  pw: x\nhost: p\n");
        await ReleaseAsync("shop/prod", "db:pw=hunter2 --secret");
        await RunAsync("config env-keys shop --add host");

        await RunAsync("config clone shop/prod shop/test");
        await RunAsync("config clone shop mall");
        await RunAsync("config clone shop mall", 3);

        await RunAsync("config publish --all -m x");
        Assert.Equal("a: 1 # why\n", await RunAsync("config export shop/test"));
        Assert.Equal("a: 1 # why\nhost: p\n", await RunAsync("config export mall/prod"));
        Assert.Equal("host\n", await RunAsync("config env-keys mall"));
    }

    [Fact]
    public async Task A_deleted_application_leaves_the_list_and_returns_with_its_secrets()
    {
        await ReleaseAsync("shop/prod", "pw=hunter2 --secret");
        await RunAsync("config put shop/dev a=1");
        await RunAsync("config delete shop --all", 3);
        await RunAsync("config delete shop --all --force");
        await RunAsync("config publish --all -m x");
        Assert.DoesNotMatch("shop", await RunAsync("config list"));
        Assert.Matches("shop +prod", await RunAsync("config list --deleted"));

        await RunAsync("config restore shop");

        await RunAsync("config publish --all -m x");
        Assert.Equal("hunter2", await ValueAsync("shop/prod", "pw"));
    }

    [Fact]
    public async Task A_rollback_without_a_release_skips_other_targets_but_no_aborted_rollout()
    {
        await ReleaseAsync("shop/prod", "a=1");
        await RunAsync("config rollback shop/prod -m x", 4);
        await ReleaseAsync("shop/prod", "a=2");
        await RunAsync("config put shop/prod a=bad");
        await RunAsync("rollout start shop/prod -m x");
        await RunAsync("rollout abort 3");
        await ReleaseAsync("shop/prod/other", "b=1");

        Assert.Contains(
            "was aborted",
            await RunAsync("config rollback shop/prod/application -m x", 3),
            StringComparison.Ordinal
        );
        await RunAsync("config revert 2 -m x");
        var repeated = await RunAsync("config rollback shop/prod/application -m x", 3);

        Assert.Matches("revert 6", repeated);
        Assert.Equal("1", await ValueAsync("shop/prod", "a"));
    }
}
