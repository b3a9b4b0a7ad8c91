using Concord.Tests.Rules;

namespace Concord.IntegrationTests;

/// <summary>The first command of the README, in a new checkout with an empty package cache.</summary>
[SystemTest]
public sealed class FirstStartTests
{
    [Fact]
    [LongTest("it downloads the packages and builds the server")]
    public async Task A_new_checkout_builds_and_serves()
    {
        await using var run = TestProcess.Start(Repository.PathOf("eng/first-start.sh"), []);
        await run.WaitForExitAsync(TimeSpan.FromMinutes(15));

        Assert.True(run.ExitCode == 0, run.Output);
        Assert.Contains("the server serves after", run.Output, StringComparison.Ordinal);
    }
}
