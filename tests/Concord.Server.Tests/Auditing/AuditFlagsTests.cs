using Concord.Server.CommandLine;

namespace Concord.Tests.Auditing;

public sealed class AuditFlagsTests
{
    [Theory]
    [InlineData("audit-retention-bytes", "1000000", "0")]
    [InlineData("audit-retention-days", "90", "90d")]
    [InlineData("audit-to-log", "true", "stdout")]
    [InlineData("defer-new-features", "true", "later")]
    public void A_right_value_is_taken_and_a_wrong_one_refused(string flag, string right, string wrong)
    {
        var taken = ServerOptionsReader.Read(new Dictionary<string, string> { [flag] = right }, static _ => null);
        var refused = ServerOptionsReader.Read(new Dictionary<string, string> { [flag] = wrong }, static _ => null);

        Assert.Equal(right, AuditFlags.All.Single(one => one.Name == flag).Show(taken.Options));
        Assert.Single(refused.Problems);
    }
}
