using Concord.Client;
using Concord.Client.Configs;
using DraftEffect = Concord.Protocol.V1.PutDraftsResponse.Types.Effect;

namespace Concord.Tests.Cli;

public sealed class ApplyCommandTests : TeamTest
{
    private const string Export = "config export --all --to DIR";
    private const string Apply = "apply DIR -m files";
    private const string Prod = "shop/prod/application.properties";
    private const string Schema = """{"properties": {"a": {"type": "integer", "maximum": 9}}}""";

    [Fact]
    public async Task An_export_of_every_format_plans_no_change()
    {
        await ReleaseFileAsync("shop/prod/a.json", "json", "{ // why\r\n\"a\": 1}");
        await ReleaseFileAsync("shop/prod/y", "yaml", "y: ${HOST:db}\n", "--references keep");
        await ReleaseFileAsync("shop/prod/p", "properties", "p=größe ${a}");
        await ReleaseFileAsync("shop/prod/t", "toml", "t = 1\n\n");
        await ReleaseFileAsync(
            "shop/prod/x",
            "xml",
            """<?xml version="1.0" encoding="ISO-8859-1"?><c x="ä${d}"/>""",
            "--encoding utf-8"
        );
        await ReleaseFileAsync("shop/prod/i", "ini", "[s]\ni=1\n");
        await ReleaseFileAsync("shop/prod/e@zone=eu.1,v=2", "env", "E=1\n");
        await ReleaseFileAsync("shop/prod/text", "txt", " two\nlines ");
        await ReleaseAsync("shared/default", "pw=hunter2 --secret");
        await ReleaseFileAsync("shop/default/imports", "txt", "shared\n");
        Write(".schema", Schema);
        await RunAsync("schema put shop --file DIR/.schema");

        await RunAsync(Export);

        Assert.Equal("No changes.\n", await RunAsync("plan DIR --prune --exit-code"));
        Assert.Equal("No changes.\n", await RunAsync(Apply));
        Assert.Equal(Schema, Read("shop/schema.json"));
        Assert.DoesNotMatch("hunter", Read("shared/default/application.properties"));
        await RunAsync("validate DIR");
    }

    [Fact]
    public async Task A_change_by_hand_is_drift_until_the_files_have_it()
    {
        await ReleaseAsync("shop/prod", "a=1 b=1");
        await RunAsync(Export);
        Write(Prod, "a=2\nb=1\n");
        await RunAsync($"{Apply} --commit abc123");
        Assert.Matches("commit abc123", await RunAsync("config show 2"));
        await ReleaseAsync("shop/prod", "b=5 --author bob");

        Assert.Matches(@"drift: bob .* in release 3 \(by-hand\): b\n", await RunAsync(Apply, 3));
        Write(Prod, "a=2\nb=5\n");
        Assert.Equal("No changes.\n", await RunAsync(Apply));
        Write(Prod, "a=2\nb=6\n");
        await RunAsync(Apply);
        await RunAsync("config rollback shop/prod -m x");
        await RunAsync(Apply, 3);
        await RunAsync($"{Apply} --force");
        Assert.Equal("6", await ValueAsync("shop/prod", "b"));

        await RunAsync("config put shop/prod c=1");
        Write(Prod, "a=3\n");
        Assert.Matches("unpublished draft", await RunAsync(Apply, 3));
    }

    [Fact]
    public async Task An_export_of_one_environment_hides_no_drift_of_another()
    {
        await ReleaseAsync("shop/prod", "a=1");
        await RunAsync(Export);
        await ReleaseAsync("shop/prod", "a=hotfix");
        await ReleaseAsync("shop/dev", "a=1");
        await RunAsync("role grant-config r read shop/dev");
        await RunAsync(Export, user: "alice");
        Write("shop/dev/application.properties", "a=2");

        Assert.Matches("lack: shop/prod/application by [^,]*\n", await RunAsync(Apply, 3));
    }

    [Fact]
    public async Task Files_are_compared_with_a_running_rollout()
    {
        await ReleaseAsync("shop/prod", "a=1");
        await RunAsync(Export);
        await RunAsync("config put shop/prod a=2");
        await RunAsync("rollout start shop/prod -m x");

        await RunAsync("plan DIR --exit-code", 7);
        Assert.Matches("rollout abort 2", await RunAsync(Apply, 3));
        Write(Prod, "a=2\n");
        Assert.Matches("No changes", await RunAsync(Apply));
    }

    [Fact]
    public async Task A_directory_may_be_larger_than_any_other_request()
    {
        for (var i = 0; i < 30; i++)
        {
            Write($"app{i}/prod/application.properties", new string('#', 500_000));
        }

        Assert.Matches("in several parts", await RunAsync("plan DIR", 2));
    }

    [Fact]
    public async Task Files_neither_undo_a_rotation_nor_set_or_mix_up_secrets()
    {
        await ReleaseAsync("shop/prod", "pw=old l:0=first l:1=second --secret");
        await RunAsync(Export);
        await ReleaseAsync("shop/prod", "pw=new --secret");
        await RunAsync("plan DIR --exit-code");
        var lines = Read(Prod).Split('\n');
        Write(Prod, $"l[0]={lines[1].Split('=')[1]}\n{lines[2]}\n");

        await RunAsync(Apply);

        Assert.Equal(("new", "second"), (await ValueAsync("shop/prod", "pw"), await ValueAsync("shop/prod", "l:0")));
        Write("shop/dev/application.properties", Read(Prod));
        Assert.Matches("(?s)no published secret.*concord config export shop/dev", await RunAsync(Apply, 2));
        Write("shop/dev/application.properties", "");
        Write(Prod, "pw=guess");
        Assert.Matches("'pw' is secret", await RunAsync("plan DIR", 2));
    }

    [Fact]
    public async Task A_protected_change_becomes_a_review_which_later_files_replace()
    {
        await RunAsync("policy set */prod --approvals 1");
        await RunAsync("role grant-config r read *");
        Write(Prod, "a=```");
        Write("mall/dev/application.yaml", "a: 1");
        Assert.Matches(
            @"(?s)needs a review: shop/prod.*````diff.*\n\+ a  ```\n",
            await RunAsync("plan DIR -o markdown", user: "alice")
        );
        await RunAsync(Apply, 6, "alice");
        await RunAsync("role grant-config r edit *");

        Assert.Matches("review 2: shop/prod", await RunAsync(Apply, user: "alice"));
        Assert.Matches("review 2: shop/prod", await RunAsync(Apply, user: "alice"));
        Directory.Delete(PathOf("mall"), recursive: true);
        Write(Prod, "a=1");
        Assert.Matches("review show 3", await RunAsync($"{Apply} --commit abc", user: "alice"));

        await RunAsync("review approve 3");
        await RunAsync("review publish 3");
        Assert.Matches("commit abc", await RunAsync("config show 1"));
        Write(Prod, "a=2");
        Assert.DoesNotMatch("drift", await RunAsync("plan DIR --exit-code", 7));
    }

    [Theory]
    [InlineData("review show", "REVIEW")]
    [InlineData("review approve", "REVIEW")]
    [InlineData("config show", "RELEASE")]
    [InlineData("config pin shop/prod", "RELEASE")]
    [InlineData("cluster resize", "SIZE")]
    public async Task A_missing_number_is_a_usage_error(string command, string name) =>
        Assert.Contains(name, await RunAsync(command, 2), StringComparison.Ordinal);

    [Fact]
    public async Task Only_prune_deletes_and_only_in_the_applications_of_the_directory()
    {
        await ReleaseAsync("shop/prod", "a=1");
        await ReleaseAsync("mall/prod", "a=1");
        await RunAsync($"{Apply} --prune", 2);
        await RunAsync(Export);
        await ReleaseAsync("foreign/prod", "a=1");
        Directory.Delete(PathOf("mall"), recursive: true);

        Assert.Matches("only with --prune: mall/prod", await RunAsync(Apply));
        await RunAsync($"{Apply} --prune");

        Assert.Matches(@"\nforeign .*\nshop ", await RunAsync("config list"));
        Write("shop/prod/limits.ymal", "a: 1");
        await RunAsync($"{Apply} --prune", 2);
    }

    [Fact]
    public async Task A_schema_and_its_settings_are_checked_and_stored_together()
    {
        Write("shop/schema.json", Schema);
        Write("shop/default/application.yaml", "a: ${b}");
        Write(Prod, "b=10");
        Assert.Matches("a must be at most 9", await RunAsync("validate DIR --endpoints none://", 2));
        await RunAsync(Apply, 2);
        await RunAsync("schema get shop", 4);
        Write(Prod, "c=1");
        await RunAsync("validate DIR", 2);
        Write(Prod, "b=9");
        await RunAsync(Apply);

        Write("shop/schema.json", "{}");
        Write(Prod, "b=10");
        await RunAsync("role grant-config r edit shop");
        await RunAsync("role grant-config r publish shop");
        await RunAsync(Apply, 6, "alice");
        await RunAsync(Apply);
        Assert.Equal("{}", await RunAsync("schema get shop"));
    }

    [Fact]
    public async Task An_export_does_not_overwrite_that_of_another_environment()
    {
        await ReleaseAsync("shop/dev", "a=1");
        await ReleaseAsync("shop/prod", "a=2");

        await RunAsync("config export shop/dev --to DIR");
        Assert.Matches("has an export of shop/dev", await RunAsync("config export shop/prod --to DIR", 3));
        await RunAsync("config export shop/dev --to DIR");
    }

    [Fact]
    public async Task Megabytes_of_drafts_are_written_all_or_none_and_become_one_release()
    {
        await using var client = Server.Client("root", "root");
        var documents = Enumerable
            .Range(0, 100)
            .ToDictionary(
                static i => new ConfigurationPath($"app{i}", "prod"),
                static i => new ConfigurationDocument(DocumentFormat.Properties, $"pw=s{i}\n#{new string('x', 50_000)}")
                {
                    SecretKeys = ["pw"],
                }
            );
        documents[new("bad", "prod")] = new(DocumentFormat.Json, "{");
        Assert.Matches("bad/prod", (await Assert.ThrowsAsync<ConcordServerException>(PutAsync)).Message);
        documents.Remove(new("bad", "prod"));

        Assert.Equal(DraftEffect.Created, await PutAsync());
        Assert.Equal(DraftEffect.AlreadyDrafted, await PutAsync());
        await RunAsync("config put other/prod a=1 --author bob");
        Assert.DoesNotMatch("other", await RunAsync("config publish --all -m x"));
        Assert.Equal(DraftEffect.AlreadyPublished, await PutAsync());
        Assert.Equal("s7", await ValueAsync("app7/prod", "pw"));
        await ReleaseAsync("app7/prod", "a=1");
        Assert.Equal("conflict", (await Assert.ThrowsAsync<ConcordServerException>(PutAsync)).Code);

        async Task<DraftEffect> PutAsync()
        {
            var bundled = documents.Select(static one => new Protocol.V1.BundledDocument
            {
                Id = one.Key.ToMessage(),
                Document = one.Value.ToMessage(),
                Secret = { one.Value.SecretKeys ?? [] },
            });
            var answer = await client.Bulk.PutDraftsAsync(
                new() { Documents = { bundled }, Author = "ada" },
                cancellationToken: TestContext.Current.CancellationToken
            );
            return answer.Entries.Select(static one => one.Effect).Distinct().Single();
        }
    }
}
