using Concord.Gossip;
using Concord.Members.Wire;

namespace Concord.Tests.Members;

public sealed class MemberAddressesTests
{
    private readonly GossipCore _core = new(new() { Self = Member("self", 1), Seed = 1 }, 0);
    private readonly MemberAddresses _addresses = new();

    [Fact]
    public void A_member_that_comes_back_at_other_addresses_keeps_only_the_last_one()
    {
        for (ushort port = 2; port <= 100; port++)
        {
            Receive(new GossipMessage.Dead(0, "moving", "moving"), new GossipMessage.Alive(0, Member("moving", port)));
        }

        Assert.Equal(1, _addresses.Count);
        Assert.True(_addresses.Contains(At(100)));
    }

    [Fact]
    public void An_address_stays_until_its_last_member_is_forgotten()
    {
        Receive(new GossipMessage.Alive(0, Member("old", 2)), new GossipMessage.Alive(0, Member("new", 2)));

        _addresses.Note(new GossipEvent.MemberForgotten(Member("old", 2)));
        Assert.True(_addresses.Contains(At(2)));

        _addresses.Note(new GossipEvent.MemberForgotten(Member("new", 2)));
        Assert.Equal(0, _addresses.Count);
    }

    private static GossipAddress At(ushort port) => GossipAddress.V4(0x7F000001, port);

    private static MemberInfo Member(string name, ushort port) => new(name, At(port), default);

    private void Receive(params GossipMessage[] messages)
    {
        _core.Receive(0, At(2), messages);
        foreach (var happened in _core.TakeEffects().Events)
        {
            _addresses.Note(happened);
        }
    }
}
