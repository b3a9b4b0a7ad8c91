using System.Text;

namespace Concord.Tests.Cli;

public sealed class PullCommandTests : GitTest
{
    private const string Yaml = "shop/prod/application.yaml";

    [Fact]
    public async Task A_hotfix_is_merged_with_local_edits_comments_and_line_ends()
    {
        Write(Yaml, "# pool\nPool: 1\nHost: a\nRetries: 1\n");
        await RunAsync(Apply);
        await ReleaseAsync("shop/prod", "Pool=9");
        File.WriteAllText(PathOf(Yaml), "# pool\r\nPool: 1\r\nHost: a\r\nRetries: 2 # new\r\n", Encoding.UTF8);

        var merged = Assert.Single((await JsonAsync("pull DIR"))["merged"]!.AsArray())!;

        Assert.Equal(("shop/prod/application", "Pool"), ((string)merged["path"]!, (string)merged["keys"]![0]!));
        Assert.Equal(
            "\uFEFF# pool\r\nPool: 9\r\nHost: a\r\nRetries: 2 # new\r\n",
            Encoding.UTF8.GetString(File.ReadAllBytes(PathOf(Yaml)))
        );

        // The files know the hotfix now, so they may change its key again.
        Write(Yaml, "Pool: 5\n");
        Assert.Matches("No file needs a change", await RunAsync("pull DIR"));
        await RunAsync(Apply);
        Assert.Equal("5", await ValueAsync("shop/prod", "Pool"));
    }

    [Fact]
    public async Task Reverting_the_commit_of_a_pull_takes_its_hotfix_back()
    {
        await ReleaseAsync("shop/prod", "a=1");
        await RunAsync(Export);
        var manifest = Read("concord.json");
        await ReleaseAsync("shop/prod", "a=hotfix");
        await RunAsync("pull DIR");
        await RunAsync(Apply);

        Write("concord.json", manifest);
        Commit("shop/prod a=1");

        Assert.Equal(["release 3: shop/prod"], await PartsAsync());
    }

    [Fact]
    public async Task A_conflict_leaves_its_file_and_its_drift_and_the_other_files_are_merged()
    {
        Commit("shop/prod a=1 b=1", "shop/dev a=1");
        await RunAsync(Apply);
        await ReleaseAsync("shop/prod", "a=hand b=hand");
        await ReleaseAsync("shop/dev", "a=hand");
        Commit("shop/prod a=file b=1");

        Assert.Matches(@"conflict: .*prod.application.properties: a\n", await RunAsync("pull DIR", 3));

        Assert.Equal(("a=file\nb=1\n", "a=hand\n"), (Read(FileOf("shop/prod")), Read(FileOf("shop/dev"))));
        Assert.Equal(["blocked: shop/prod"], await PartsAsync(Apply, 3));
        Commit("shop/prod a=hand b=1");
        await RunAsync("pull DIR");
        await RunAsync("plan DIR --exit-code");
    }

    [Fact]
    public async Task A_fresh_clone_merges_from_the_last_apply_and_gets_new_and_deleted_documents()
    {
        await ReleaseAsync("shop/prod", "a=1 b=1");
        await ReleaseAsync("shop/prod/gone", "g=1");
        await ReleaseAsync("shop/prod/mine", "m=1");
        await RunAsync(Export);
        Commit("shop/prod a=2 b=1");
        await RunAsync(Apply);
        await ReleaseAsync("shop/prod", "b=9");
        await ReleaseAsync("shop/test", "t=1");
        await RunAsync("config delete shop/prod/gone");
        await RunAsync("config publish shop/prod -m gone");
        Commit("shop/prod a=3 b=1");
        File.Delete(PathOf(FileOf("shop/prod/mine")));

        await RunAsync("pull DIR --env test");
        Assert.Equal(("t=1\n", "a=3\nb=1\n"), (Read(FileOf("shop/test")), Read(FileOf("shop/prod"))));
        await RunAsync("pull DIR");

        Assert.Equal("a=3\nb=9\n", Read(FileOf("shop/prod")));
        Assert.Single(Directory.GetFiles(PathOf("shop/prod")));
        Assert.Empty((await JsonAsync("plan DIR --prune"))["drift"]!.AsArray());
    }

    [Fact]
    public async Task Rotated_and_added_secrets_are_no_conflict_and_are_written_as_masks()
    {
        await ReleaseAsync("shop/prod", "pw=hunter1 --secret");
        await RunAsync(Export);
        await ReleaseAsync("shop/prod", "pw=hunter2 key=hunter3 --secret");
        Write(FileOf("shop/prod"), Read(FileOf("shop/prod")) + "a=1\n");
        await RunAsync(Apply);
        await ReleaseAsync("shop/prod", "pw=hunter4 key=hunter5 --secret");
        await ReleaseAsync("shop/prod", "a=2");

        await RunAsync("pull DIR");

        Assert.Matches("a=2", Read(FileOf("shop/prod")));
        Assert.DoesNotMatch("hunter", Read(FileOf("shop/prod")));
        await RunAsync("plan DIR --exit-code");
    }

    [Fact]
    public async Task A_schema_replaces_only_a_file_that_is_not_edited()
    {
        Commit("shop/prod a=1");
        Write("shop/schema.json", "{}");
        await RunAsync(Apply);
        Write(".hand", """{"title": "hand"}""");
        await RunAsync("schema put shop --file DIR/.hand");
        Write("shop/schema.json", """{"title": "file"}""");
        await RunAsync("pull DIR", 3);
        Write("shop/schema.json", "{}");

        await RunAsync("pull DIR");

        Assert.Equal(Read(".hand"), Read("shop/schema.json"));
        Write("shop/schema.json", """{"title": "file"}""");
        Assert.Equal(["published: shop/schema.json"], await PartsAsync());
    }

    [Fact]
    public async Task A_file_gets_nothing_from_an_environment_that_may_not_be_read()
    {
        Commit("shop/dev a=1", "shop/prod a=1");
        await RunAsync(Apply);
        await ReleaseAsync("shop/dev", "a=2");
        await ReleaseAsync("shop/prod", "a=hidden");
        await RunAsync("role grant-config r read shop/dev");

        await RunAsync("pull DIR", 6, "alice");
        await RunAsync("pull DIR --env dev", user: "alice");

        Assert.Equal(("a=2\n", "a=1\n"), (Read(FileOf("shop/dev")), Read(FileOf("shop/prod"))));
    }

    [Fact]
    public async Task An_error_leaves_all_files_as_they_were()
    {
        Commit("shop/dev a=1");
        await RunAsync(Apply);
        await ReleaseAsync("shop/dev", "a=2");
        await ReleaseAsync("shop/notes.md", "a=2");
        Write("shop/notes.md", "A file where the folder of the environment would be.");

        Assert.Matches("cannot be written", await RunAsync("pull DIR", 1));

        Assert.Equal("a=1\n", Read(FileOf("shop/dev")));
        Assert.Equal(2, Directory.GetFiles(PathOf(""), "*", SearchOption.AllDirectories).Length);
    }
}
