using Concord.Admission;
using Concord.Api.Compatible.Nacos;

namespace Concord.Tests.Compatible;

public sealed class AnonymousStreamsTests
{
    [Fact]
    public void A_new_stream_evicts_the_oldest_one_that_has_not_signed_in()
    {
        // The streams count as one client, which gets half of this budget.
        var streams = new AnonymousStreams(new MemoryBudget(4 * MemoryBudget.BytesPerCall));
        List<string> evicted = [];
        streams.Add(() => evicted.Add("signed in")).Dispose();

        using var oldest = streams.Add(() => evicted.Add("oldest"));
        using var older = streams.Add(() => evicted.Add("older"));
        using var newest = streams.Add(() => evicted.Add("newest"));

        Assert.Equal(["oldest"], evicted);
        Assert.True(newest.IsPending);
    }
}
