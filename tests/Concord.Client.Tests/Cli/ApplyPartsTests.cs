namespace Concord.Tests.Cli;

/// <summary>Which changes of a directory go together, and what stops a part.</summary>
public sealed class ApplyPartsTests : GitTest
{
    private const string Protect = "policy set */prod --approvals 1";

    [Fact]
    public async Task Each_environment_is_one_release_and_each_protected_one_has_a_review_for_each_application()
    {
        await RunAsync(Protect);
        Commit("shop/dev a=1", "mall/development a=1", "shop/test a=1", "shop/prod a=1", "mall/prod a=1");

        Assert.Equal(
            ["planned: mall/development shop/dev", "planned: shop/test", "planned: mall/prod", "planned: shop/prod"],
            await PartsAsync("plan DIR")
        );
        Assert.Equal(
            [
                "release 1: mall/development shop/dev",
                "release 2: shop/test",
                "review 1: mall/prod",
                "review 2: shop/prod",
            ],
            await PartsAsync()
        );

        await ApproveAsync(2);
        Commit("mall/prod a=2", "mall/development a=2");
        Assert.Equal(["release 3: mall/development", "review 3: mall/prod", "review 2: shop/prod"], await PartsAsync());
        await RunAsync("review publish 2");
        Assert.Equal("1", await ValueAsync("shop/prod", "a"));
    }

    [Theory]
    // Other keys, and a key that dev overrides before and after.
    [InlineData(false, "a=1", "b=1", "a=2", "b=2")]
    [InlineData(false, "a=1", "a=1", "a=2", "a=3")]
    [InlineData(false, "e=1 a=${e}", "b=${e}", "e=1 a=x${e}", "b=y${e}")]
    // A key moves, or gets its override together with its new default.
    [InlineData(true, "a=1", "b=1", "a=1 b=1", "c=1")]
    [InlineData(true, "a=1 b=1", "c=1", "a=1", "c=1 b=1")]
    [InlineData(true, "a=1", "b=1", "a=2", "b=1 A=3")]
    [InlineData(true, "l[0]=1", "b=1", "l[0]=1 l[1]=2", "b=1 l[0]=3")]
    // References: to a new key, to two changed keys from an unchanged one, through a chain, and nested.
    [InlineData(true, "a=1", "b=1", "a=1 n=1", "b=${n}")]
    [InlineData(true, "host=a url=${host}/${port} port=0", "port=1", "host=b url=${host}/${port} port=0", "port=2")]
    [InlineData(true, "a=1 m=${a}", "b=${m}", "a=2 m=${a}", "b=x${m}")]
    [InlineData(true, "h.x=1 h.y=2", "z=x u=${h.${z}}", "h.x=1 h.y=3", "z=y u=${h.${z}}")]
    public async Task Dev_waits_for_the_review_of_the_defaults_only_if_a_key_depends_on_both(
        bool waits,
        string defaults,
        string dev,
        string newDefaults,
        string newDev
    )
    {
        Commit($"shop/default {defaults}", $"shop/dev {dev}");
        await RunAsync(Apply);
        await RunAsync(Protect);

        Commit($"shop/default {newDefaults}", $"shop/dev {newDev}");

        Assert.Matches(
            waits ? "^review 1: shop/default shop/dev$" : @"^release \d: shop/dev; review 1: shop/default$",
            string.Join("; ", await PartsAsync($"{Apply} --confirm reread"))
        );
    }

    [Fact]
    public async Task A_key_that_moves_into_an_import_takes_only_its_documents_along()
    {
        Commit("shared/default x=1", "shop/default/imports shared", "shop/dev a=1 b=1", "shop/dev/limits l=1");
        Commit("mall/default/imports shared", "mall/dev m=1", "solo/dev x=5");
        await RunAsync(Apply);
        await RunAsync(Protect);

        Commit("shared/default x=1 a=1", "shop/dev b=1", "shop/dev/limits l=2", "mall/dev m=2");
        Commit("solo/default/imports shared", "solo/dev y=5");

        Assert.Matches(
            @"^release \d: mall/dev shop/dev/limits; review 1: shared/default shop/dev solo/default/imports solo/dev$",
            string.Join("; ", await PartsAsync())
        );
    }

    [Fact]
    public async Task Changes_that_a_schema_accepts_only_together_stay_together()
    {
        Write("shop/schema.json", """{"dependentRequired": {"c": ["b"]}}""");
        Commit("shop/default x=1", "shop/dev a=1", "shop/test a=1");
        await RunAsync(Apply);
        await RunAsync(Protect);

        Commit("shop/default x=1 b=1", "shop/dev c=1", "shop/test a=2");

        Assert.Matches(
            @"^release \d: shop/test; review 1: shop/default shop/dev$",
            string.Join("; ", await PartsAsync())
        );
    }

    [Fact]
    public async Task A_new_service_with_a_schema_is_applied_whole_although_its_documents_have_different_parts()
    {
        Write("shop/schema.json", """{"required": ["url"]}""");
        Commit("shop/default host=db", "shop/prod url=${host}", "shop/prod/limits pool=1");

        Assert.Equal(["release 1: shop/default shop/prod shop/prod/limits shop/schema.json"], await PartsAsync());
    }

    [Fact]
    public async Task A_new_service_whose_defaults_alone_violate_its_schema_is_applied_at_once()
    {
        Write("shop/schema.json", """{"required": ["pool"]}""");
        Commit("shop/default name=x", "shop/dev pool=3");

        Assert.Equal(["release 1: shop/default shop/dev shop/schema.json"], await PartsAsync());
        Assert.Equal("x", await ValueAsync("shop/dev", "name"));
    }

    [Fact]
    public async Task A_new_environment_waits_for_its_new_defaults_and_imports()
    {
        await RunAsync(Protect);
        Commit("shop/default name=x", "shop/dev a=1", "mall/dev a=1");
        Commit("shared/default s=1", "site/dev/imports shared", "site/dev a=1");

        Assert.Equal(
            [
                "release 1: mall/dev",
                "review 1: shared/default site/dev site/dev/imports",
                "review 2: shop/default shop/dev",
            ],
            await PartsAsync()
        );
    }

    [Fact]
    public async Task A_selection_limits_changes_prune_and_drift_but_takes_no_half_of_a_moved_key()
    {
        Commit("shop/default d=1", "shop/dev a=1", "shop/prod a=1", "shop/prod/old o=1", "mall/dev a=1");
        await RunAsync(Apply);
        await ReleaseAsync("shop/prod", "a=hotfix");
        File.Delete(PathOf(FileOf("shop/prod/old")));
        Commit("shop/dev a=2", "mall/dev a=2");

        Assert.Equal(["release 4: shop/dev"], await PartsAsync($"{Apply} --prune --env development --app shop"));
        await RunAsync("plan DIR --prune --exit-code --env dev --env default --app shop");
        Assert.Matches("no application 'shp'", await RunAsync($"{Apply} --app shp", 2));
        Assert.Matches("environment 'prod'", await RunAsync($"{Apply} --app mall --env prod", 2));

        Commit("shop/default d=1 a=2", "shop/dev b=1");
        Assert.Matches("shop/default/application, which is not selected", await RunAsync($"{Apply} --env dev", 3));
        Assert.Equal(("2", "2"), (await ValueAsync("shop/dev", "a"), await ValueAsync("mall/dev", "a")));
    }

    [Theory]
    [InlineData("x=1")]
    [InlineData("x=2")]
    public async Task A_selected_change_waits_for_an_outdated_review_of_the_same_key(string other)
    {
        Commit("shop/default x=1 k=old", "shop/dev a=1 k=dev");
        await RunAsync(Apply);
        await RunAsync(Protect);
        Commit("shop/default x=1");
        await RunAsync(Apply);
        await ApproveAsync(1);

        Commit($"shop/default {other} k=old", "shop/dev a=2 k=dev");
        Assert.Equal(["release 2: shop/dev"], await PartsAsync($"{Apply} --env dev"));
        Commit("shop/dev a=2");
        Assert.Matches("shop/default/application, which is not selected", await RunAsync($"{Apply} --env dev", 3));

        await RunAsync(Apply);
        Assert.Matches("withdrawn", await RunAsync("review show 1"));
        Assert.Equal("old", await ValueAsync("shop/dev", "k"));
    }

    [Fact]
    public async Task A_refused_part_does_not_stop_the_others_but_a_syntax_error_does()
    {
        await RunAsync("policy set */test --freeze 2000-01-01..2100-01-01");
        await RunAsync("role grant-config r edit s*");
        await RunAsync("role grant-config r publish s*");
        Commit("shop/dev a=1", "site/dev a=${missing}", "spa/dev a=1", "shop/test a=1", "mall/dev a=1");
        Write("shop/prod/application.json", "{");
        await RunAsync(Apply, 2, "alice");
        await RunAsync("config get shop/dev a", 4);
        File.Delete(PathOf("shop/prod/application.json"));

        Assert.Equal(
            ["release 1: shop/dev spa/dev", "refused: site/dev", "refused: shop/test", "refused: mall/dev"],
            await PartsAsync(Apply, 2, "alice")
        );
        Assert.Matches("(?s)refused: site/dev.*missing.*refused: shop/test.*frozen", await RunAsync(Apply, 2, "alice"));
    }

    [Fact]
    public async Task Drift_blocks_only_its_document_and_force_takes_names()
    {
        Commit("shop/prod a=1", "shop/prod/limits l=1", "mall/prod a=1", "site/prod a=1");
        await RunAsync(Apply);
        await ReleaseAsync("shop/prod", "a=hotfix");
        await ReleaseAsync("mall/prod", "a=hotfix");
        Commit("shop/prod/limits l=2", "site/prod a=2");

        Assert.Equal(
            ["release 4: shop/prod/limits site/prod", "blocked: mall/prod", "blocked: shop/prod"],
            await PartsAsync(Apply, 3)
        );
        Assert.Matches("concord pull DIR.*--force mall/prod/application", await RunAsync(Apply, 3));
        Assert.Matches("matches no selected", await RunAsync($"{Apply} --force shop/dev", 2));
        Assert.Equal(["release 5: shop/prod", "blocked: mall/prod"], await PartsAsync($"{Apply} --force shop/prod", 3));
        Assert.Equal(["release 6: mall/prod"], await PartsAsync("apply --force DIR -m files"));
    }

    [Fact]
    public async Task Forcing_a_document_keeps_the_hotfix_of_its_overlay()
    {
        const string Overlay = "shop/prod/application@zone=eu";
        Commit("shop/prod a=1", $"{Overlay} b=1");
        await RunAsync(Apply);
        await ReleaseAsync("shop/prod", "a=hotfix");
        await ReleaseAsync(Overlay, "b=hotfix");

        Assert.Equal(
            ["release 4: shop/prod", "blocked: shop/prod@zone=eu"],
            await PartsAsync($"{Apply} --force shop/prod/application", 3)
        );
        Assert.Equal(["release 5: shop/prod@zone=eu"], await PartsAsync($"{Apply} --force {Overlay}"));
    }

    [Fact]
    public async Task A_hotfix_of_one_document_leaves_the_approval_of_its_review()
    {
        Commit("shop/prod a=1 b=1", "shop/prod/limits l=1");
        await RunAsync(Apply);
        await RunAsync(Protect);
        Commit("shop/prod a=2 b=1", "shop/prod/limits l=2");
        await RunAsync(Apply);
        await ApproveAsync(1);
        await RunAsync("config put shop/prod b=9 --author bob");
        await RunAsync("config publish shop/prod --key b -m incident --emergency now --author bob");

        Assert.Equal(["review 1: shop/prod/limits", "blocked: shop/prod"], await PartsAsync(Apply, 3));
        await RunAsync("pull DIR");
        Assert.Equal(["review 1: shop/prod shop/prod/limits"], await PartsAsync());

        await RunAsync("review publish 1");
        Assert.Equal(("2", "9"), (await ValueAsync("shop/prod", "a"), await ValueAsync("shop/prod", "b")));
    }

    [Fact]
    public async Task An_author_cannot_approve_her_change_after_later_merges()
    {
        Commit("shop/prod a=1 b=1");
        await RunAsync(Apply);
        await RunAsync(Protect);
        await RunAsync("role grant-config r approve *");
        Commit("shop/prod a=alices b=1");
        await RunAsync($"{Apply} --author alice");

        foreach (var review in (int[])[2, 3])
        {
            Commit($"shop/prod a=alices b={review}");
            Assert.Equal([$"review {review}: shop/prod"], await PartsAsync($"{Apply} --author bob"));
            Assert.Matches("Authors cannot approve", await RunAsync($"review approve {review}", 6, "alice"));
        }

        Assert.Matches(@"alices .*\(alice\), review 3.*\n.*\(bob\), review 3", await RunAsync("config diff shop/prod"));
    }

    [Fact]
    public async Task A_review_is_withdrawn_when_the_files_take_its_change_back()
    {
        Commit("shop/prod a=1");
        await RunAsync(Apply);
        Commit("shop/prod a=2");
        await RunAsync($"{Apply} --review");

        Commit("shop/prod a=1");
        await RunAsync(Apply);

        Assert.Matches("withdrawn", await RunAsync("review show 1"));
    }

    [Fact]
    public async Task An_own_rollout_is_no_error_and_its_abort_takes_back_only_its_part()
    {
        Commit("shop/dev a=1", "shop/prod a=1 b=1");
        await RunAsync(Apply);
        await RunAsync(Protect);
        Commit("shop/dev a=2", "shop/prod a=2 b=1");
        await RunAsync(Apply);
        await ApproveAsync(1);

        // No instance is connected, so a rollout that a policy requires would complete at once.
        await RunAsync("review publish 1 --strategy canary");

        Assert.Empty(await PartsAsync());
        Assert.Matches("No file needs a change", await RunAsync("pull DIR"));
        await RunAsync("rollout abort 4");

        Assert.Equal("2", await ValueAsync("shop/dev", "a"));
        Assert.Equal(["blocked: shop/prod"], await PartsAsync(Apply, 3));
        await RunAsync("pull DIR");
        Assert.Equal("a=1\nb=1\n", Read(FileOf("shop/prod")));
        await RunAsync("plan DIR --exit-code");
    }

    [Fact]
    public async Task Access_is_removed_only_by_an_apply_that_leaves_no_settings_out()
    {
        const string Pruning = $"{Apply} --prune-access";
        Write("concord-access.yaml", "version: 1\nroles: {r: , old: }");
        Commit("shop/dev a=1", "shop/prod a=1");
        await RunAsync(Apply);
        await ReleaseAsync("shop/prod", "a=hotfix");
        Write("concord-access.yaml", "version: 1\nroles: {r: , new: }");
        Commit("shop/dev a=2");

        await RunAsync(Pruning, 3);
        await RunAsync($"{Pruning} --env dev");

        Assert.Equal("2", await ValueAsync("shop/dev", "a"));
        Assert.Matches("(?s)new.*old", await RunAsync("role list"));
        await RunAsync("pull DIR");
        await RunAsync(Pruning);
        Assert.DoesNotMatch("old", await RunAsync("role list"));
    }

    [Fact]
    public async Task A_freeze_by_hand_stops_the_settings_only_if_the_files_make_its_policy_stricter()
    {
        Write("concord-access.yaml", "version: 1\npolicies: {shop/prod: {approvals: 1}}");
        Commit("shop/dev a=1");
        await RunAsync(Apply);
        await RunAsync("policy set shop/prod --freeze 2000-01-01..2000-02-01");

        Commit("shop/dev a=2");
        await RunAsync(Apply, 3);
        Write("concord-access.yaml", "version: 1\npolicies: {shop/prod: {approvals: 2}}");
        Commit("shop/dev a=3");
        await RunAsync(Apply, 3);

        Assert.Equal("2", await ValueAsync("shop/dev", "a"));
        Assert.Matches("2000-01-01", await RunAsync("policy list"));
    }

    [Fact]
    public async Task The_method_of_the_previous_release_fails_if_a_part_is_left_out()
    {
        await ReleaseAsync("shop/prod", "a=hotfix");
        await using var client = Server.Client("root", "root");
        var file = new Protocol.V1.BundledDocument
        {
            Id = new() { Application = "shop", Environment = "prod" },
            Document = new() { Format = Protocol.V1.Format.Properties, Content = "a=1" },
        };

        var refused = await Assert.ThrowsAsync<Concord.Client.ConcordServerException>(async () =>
            await client.Bulk.ApplyConfigsAsync(
                new()
                {
                    Applications =
                    {
                        new Protocol.V1.ApplicationBundle { Name = "shop", Documents = { file } },
                    },
                },
                cancellationToken: TestContext.Current.CancellationToken
            )
        );

        Assert.Equal(("conflict", "force"), (refused.Code, refused.Field));
    }
}
