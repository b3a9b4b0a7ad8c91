namespace Concord.IntegrationTests.Pages;

[SystemTest]
public sealed class WeekTests
{
    [Fact]
    public Task A_teams_week_with_approvals_and_git_needs_one_emergency_and_no_force() =>
        PageMachine.RunScriptAsync("week.sh", "git", "ip", "jq", "curl");
}
