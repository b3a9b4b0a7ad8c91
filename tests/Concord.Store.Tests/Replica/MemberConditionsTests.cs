using Concord.Raft;
using Concord.Replica;
using Concord.Replica.Peers;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Replica;

public sealed class MemberConditionsTests
{
    /// <summary>Otherwise the others would still show an alarm that has ended.</summary>
    [Fact]
    public void A_member_announces_once_that_its_disk_has_room_again()
    {
        var (network, time) = (new SentMessages(), new FakeTimeProvider());
        var conditions = new MemberConditions(network, time, new(1));
        var membership = Membership.Of(new(1), new(2));

        conditions.Tick(MemberCondition.None, membership);
        conditions.Tick(MemberCondition.DiskFull, membership);
        conditions.Tick(MemberCondition.None, membership);
        time.Advance(TimeSpan.FromMinutes(1));
        conditions.Tick(MemberCondition.None, membership);

        Assert.Equal(
            [MemberCondition.DiskFull, MemberCondition.None],
            network.Messages.OfType<PeerMessage.Condition>().Select(message => message.What)
        );
    }
}
