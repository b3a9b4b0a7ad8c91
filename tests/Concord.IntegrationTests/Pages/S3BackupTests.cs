using Concord.Tests.Rules;

namespace Concord.IntegrationTests.Pages;

/// <summary>It runs on an isolated machine, where neither SeaweedFS nor Amazon's SDK can reach another host.</summary>
[SystemTest]
public sealed class S3BackupTests
{
    private const string Folder = "tests/Concord.IntegrationTests/Pages";

    [Fact]
    [LongTest("SeaweedFS starts slowly")]
    public Task Backups_are_written_pruned_listed_and_restored_in_SeaweedFS() => RunAsync("s3-backups.sh", "weed");

    [Fact]
    public Task A_server_works_with_mocks_of_a_hosted_store_STS_and_Vault() => RunAsync("hosted.sh", "python3");

    private static async Task RunAsync(string name, string program)
    {
        string[] programs = [program, "ip", "jq", "curl"];
        Assert.SkipUnless(programs.All(PageMachine.Has), $"needs {string.Join(", ", programs)}");
        Assert.SkipUnless(await PageMachine.IsPossibleAsync(), "this system lets nobody make namespaces");
        var script = Repository.Read($"{Folder}/{name}");
        using var machine = new PageMachine();

        var (exitCode, output) = await machine.RunAsync([
            new(name, 1, "sh", [$"here='{Repository.PathOf(Folder)}'", script], []),
        ]);

        Assert.True(exitCode == 0, output);
        TestContext.Current.TestOutputHelper!.WriteLine(output);
    }
}
