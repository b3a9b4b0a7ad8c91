using Concord.Node;
using Concord.Raft;
using Concord.Replica.Peers;
using Concord.Server.Administration;
using Concord.Storage;

namespace Concord.Tests.Administration;

public sealed class MemberFoundingTests
{
    /// <summary>
    /// A member that has run before has voted and acknowledged entries. With an empty directory it could do both again,
    /// with a different result.
    /// </summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Only_a_member_that_never_ran_joins_with_an_empty_directory(bool hasRun)
    {
        var self = new MemberId(7);
        var directory = MemberDirectory.Empty.With(
            self,
            new("n7", ["http://h7:2380"], hasRun ? ["http://h7:2379"] : [])
        );
        var facts = new ClusterInfo(
            1,
            new(1),
            new(1),
            new(5),
            Membership.Of(new MemberId(1), self) with
            {
                Context = directory.Encode(),
            }
        );

        var founding = MemberFounding.Join(
            new() { Name = "n7", InitialAdvertisePeerUrls = [new("http://h7:2380")] },
            [facts],
            out var problem
        );

        Assert.Equal(hasRun ? null : self.Value, founding?.Identity.MemberId);
        Assert.Equal(hasRun, problem?.Contains("has run before", StringComparison.Ordinal) == true);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_successor_is_not_taken_for_the_removed_member_at_its_address(bool hasRun)
    {
        var directory = MemberDirectory
            .Empty.With(new(6), new("n7", ["http://h7:2380"], hasRun ? ["http://h7:2379"] : []))
            .With(new(7), new("", ["http://h7:2380"], []))
            .WithRemoved([new(6)]);
        var members = Membership.Of(new MemberId(1), new MemberId(7)) with { Context = directory.Encode() };

        var founding = MemberFounding.Join(
            new() { Name = "n7", InitialAdvertisePeerUrls = [new("http://h7:2380")] },
            [new(1, new(1), new(1), new(5), members)],
            out _
        );

        Assert.Equal(7ul, founding?.Identity.MemberId);
    }

    /// <summary>
    /// Two of three founders were replaced, and their hosts start again with empty directories and the old flags.
    /// Together they have a majority of the first configuration.
    /// </summary>
    [Fact]
    public void A_removed_founder_does_not_found_the_cluster_again()
    {
        var removed = new MemberIdentity(1, 7, "n7");
        var facts = new ClusterInfo(
            1,
            new(1),
            new(1),
            new(5),
            Membership.Of(new MemberId(1)) with
            {
                Context = MemberDirectory.Empty.WithRemoved([new(7)]).Encode(),
            }
        );

        Assert.StartsWith("was removed from the cluster", MemberFounding.WhyNotAgain(removed, facts));
        Assert.NotNull(MemberFounding.WhyNotAgain(removed, facts with { ClusterId = 2 }));
        Assert.Null(MemberFounding.WhyNotAgain(removed with { MemberId = 8 }, facts));
    }

    /// <summary>
    /// Two members answer. One was cut off: it lists an earlier member with this address, and does not know that the
    /// present one has run.
    /// </summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_member_that_is_behind_does_not_say_who_a_new_one_is(bool hasRun)
    {
        var behind = Facts(applied: 5, (6, []), (7, []));
        var ahead = Facts(applied: 9, (7, hasRun ? ["http://h7:2379"] : []));

        var founding = MemberFounding.Join(
            new() { Name = "n7", InitialAdvertisePeerUrls = [new("http://h7:2380")] },
            [behind, ahead],
            out _
        );

        Assert.Equal(hasRun ? null : 7ul, founding?.Identity.MemberId);

        static ClusterInfo Facts(long applied, params (ulong Id, string[] ClientUrls)[] members) =>
            new(
                1,
                new(1),
                new(1),
                new(applied),
                Membership.Of([new(1), .. members.Select(static member => new MemberId(member.Id))]) with
                {
                    Context = members
                        .Aggregate(MemberDirectory.Empty, static (known, member) =>
                            known.With(new(member.Id), new("n7", ["http://h7:2380"], member.ClientUrls))
                        )
                        .Encode(),
                }
            );
    }
}
