using Concord.Paxos;
using Concord.Regions;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Regions;

public sealed class SeenRegisterTests
{
    private static readonly RegisterValue Old = new(1, "on"u8.ToArray());
    private static readonly RegisterValue New = new(2, "off"u8.ToArray());

    /// <summary>
    /// Regions 0 and 1 have decided the new value. Region 0 was read before that and is lost now, and region 2 has
    /// missed it. So two regions seem to agree on the old value.
    /// </summary>
    [Fact]
    public void An_older_value_that_a_majority_seems_to_have_is_not_decided()
    {
        var register = new SeenRegister(3);
        register.Take(0, new(1, 1), Old);
        register.Take(2, new(1, 1), Old);
        Assert.True(register.IsDecided);

        register.Take(1, new(2, 1), New);
        Assert.False(register.IsDecided);
        Assert.Equal(New, register.Newest);
    }

    [Fact]
    public void A_value_that_stays_undecided_is_read_less_and_less_often()
    {
        var (time, register) = (new FakeTimeProvider(), new SeenRegister(2));
        var reads = new List<int>();
        for (var second = 0; second < 1_800; second++, time.Advance(TimeSpan.FromSeconds(1)))
        {
            // Each failed read leaves the value with a higher ballot in this region.
            register.Take(0, new((ulong)reads.Count + 1, 1), Old);
            if (register.TryBeginRead(time))
            {
                reads.Add(second);
            }
        }

        Assert.Equal([0, 4, 20, 84, 340, 940, 1_540], reads);

        register.Take(0, new(100, 1), New);
        Assert.True(register.TryBeginRead(time));
    }

    [Fact]
    public void Copies_of_an_earlier_list_decide_nothing()
    {
        var register = new SeenRegister(3);
        for (var region = 0; region < 3; region++)
        {
            register.Take(region, RegionAcceptor.Copied, Old);
        }

        Assert.Equal((false, false), (register.IsDecided, register.IsKnown));
    }
}
