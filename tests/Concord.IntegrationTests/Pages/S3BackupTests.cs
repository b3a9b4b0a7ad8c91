using Concord.Tests.Rules;

namespace Concord.IntegrationTests.Pages;

/// <summary>It runs on an isolated machine, where neither SeaweedFS nor Amazon's SDK can reach another host.</summary>
[SystemTest]
public sealed class S3BackupTests
{
    [Fact]
    public async Task Backups_are_written_pruned_listed_and_restored_in_SeaweedFS()
    {
        string[] programs = ["weed", "ip", "jq", "curl"];
        Assert.SkipUnless(programs.All(PageMachine.Has), $"needs {string.Join(", ", programs)}");
        Assert.SkipUnless(await PageMachine.IsPossibleAsync(), "this system lets nobody make namespaces");
        var script = Repository.Read("tests/Concord.IntegrationTests/Pages/s3-backups.sh");
        using var machine = new PageMachine();

        var (exitCode, output) = await machine.RunAsync([new("s3-backups.sh", 1, "sh", [script], [])]);

        Assert.True(exitCode == 0, output);
        TestContext.Current.TestOutputHelper!.WriteLine(output);
    }
}
