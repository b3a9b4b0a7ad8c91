using Concord.Node;
using Concord.Replica;
using Concord.Store;

namespace Concord.Tests.Replica;

public sealed class OutcomeFailuresTests
{
    /// <summary>
    /// A leader with a newer version may send a new outcome. The caller gets an error, and the member continues.
    /// </summary>
    [Fact]
    public void An_outcome_that_this_version_does_not_know_leaves_the_fate_of_the_call_open()
    {
        var failure = OutcomeFailures.Of((RequestOutcome)200);

        Assert.Equal(StoreFailure.LeaderFailed, failure.Failure);
        Assert.Contains("outcome 200", failure.Message, StringComparison.Ordinal);
        Assert.Contains("may or may not be applied", failure.Message, StringComparison.Ordinal);
    }
}
