using Concord.Api.Etcd;
using Concord.Tests.Replica;

namespace Concord.Tests.Etcd;

public sealed class SharedHeaderTests
{
    [Fact]
    public async Task A_header_is_shared_only_while_the_revision_and_the_term_stay()
    {
        await using var group = await ReplicaGroup.StartAsync(3);
        var leader = await group.LeaderAsync();
        var store = new EtcdStore(TestAdmission.Create(), group[leader], new(new()));
        Assert.Equal(4, store.SharedHeader(4).Revision);
        var first = store.SharedHeader(5);
        Assert.Equal(5, first.Revision);
        Assert.Same(first, store.SharedHeader(5));

        await group[leader].HandOverAsync(ReplicaGroup.IdOf((leader + 1) % 3).Value, ReplicaGroup.Patience);

        Assert.True(store.SharedHeader(5).RaftTerm > first.RaftTerm);
    }
}
