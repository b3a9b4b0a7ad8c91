using Concord.Node;
using Concord.Raft;
using Concord.Replica;
using Concord.Replica.Peers;
using Concord.Simulator.Disk;
using Concord.Storage;
using Concord.Tests.Mirrors;
using Concord.Tests.Peers;
using Microsoft.Extensions.Logging.Abstractions;

namespace Concord.Tests.Replica;

/// <summary>A real replica follows a leader of a newer release, over a real connection.</summary>
public sealed class NewerLeaderTests
{
    /// <summary>The server ends with exit code 3 for this exception.</summary>
    [Fact]
    public async Task An_entry_of_an_unknown_kind_stops_the_member_and_says_why()
    {
        using var leader = new PeerEnd(1);
        var identity = new MemberIdentity(1, 2, "n2");
        var (follower, url) = (new MemberId(2), $"http://127.0.0.1:{ReservedPorts.Next()}");
        var directory = MemberDirectory
            .Empty.With(leader.Id, new("n1", [leader.Url], []))
            .With(follower, new("n2", [url], []));
        var members = Membership.Of(leader.Id, follower) with { Context = directory.Encode() };
        var options = new ReplicaOptions
        {
            Identity = identity,
            FirstMembership = members,
            Storage = new() { SegmentBytes = 64 << 10 },
            Peers = new()
            {
                Identity = identity,
                ListenUrls = [new(url)],
                AdvertiseUrls = [url],
            },
        };
        await using var replica = await LocalReplica.StartAsync(
            options,
            new SharedDisk(new SimulatedDisk(1)),
            NullLogger<LocalReplica>.Instance,
            ReplicaGroup.Patience
        );
        leader.Network.Follow(members);
        await leader.ExpectAsync(follower, PeerEvent.Connected);

        LogEntry[] entries = [new(new(1), new(5), (EntryKind)9, default)];
        Assert.True(
            leader.Network.Send(
                new RaftMessage.AppendEntries(leader.Id, follower, new(5), LogIndex.Zero, Term.Zero, entries, new(1))
            )
        );
        leader.Network.Flush();

        var error = Assert.IsType<UnknownEntryException>(await replica.Failure.WaitAsync(ReplicaGroup.Patience));
        Assert.Contains("log entry 1 is of kind 9", error.Message, StringComparison.Ordinal);
    }
}
