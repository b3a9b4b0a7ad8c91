using Concord.Mvcc;

namespace Concord.Tests.Mvcc;

public sealed class LeaseSizeTests
{
    [Fact]
    public void The_copy_that_a_lease_has_of_a_key_counts_until_the_key_leaves_it()
    {
        var (space, key) = (new KeySpace(), new byte[1000]);
        var (first, second) = (new LeaseId(1), new LeaseId(2));
        const long Version = KeySpace.VersionOverheadBytes + 1000;
        const long Copy = KeySpace.LeasedKeyOverheadBytes + 1000;
        space.Apply(new LeaseGrantCommand(first, 60));
        space.Apply(new LeaseGrantCommand(second, 60));

        Assert.Equal(Version + Copy, Growth(Put(first)));
        Assert.Equal(Version, Growth(Put(first)));
        Assert.Equal(Version, Growth(Put(second)));
        Assert.Equal(Version - Copy, Growth(Put(LeaseId.None)));
        Assert.Equal(Version + Copy, Growth(Put(second)));
        Assert.Equal(Version - Copy - KeySpace.LeaseBytes, Growth(new LeaseRevokeCommand(second)));

        WriteCommand Put(LeaseId lease) => new(new PutOperation(key, default) { Lease = lease });

        long Growth(Command command)
        {
            var before = space.SizeBytes;
            Assert.True(space.Apply(command).IsOk);
            return space.SizeBytes - before;
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Deleting_many_keys_of_leases_does_not_copy_their_sets_for_each_key(bool revokes)
    {
        const int Keys = 20_000;
        var space = new KeySpace();
        LeaseId[] leases = [new(1), new(2)];
        Array.ForEach(leases, lease => space.Apply(new LeaseGrantCommand(lease, 60)));
        for (var i = 0; i < Keys; i++)
        {
            space.Apply(new WriteCommand(new PutOperation(Key(i), default) { Lease = leases[i % 2] }));
        }

        var (old, size) = (space.Publish(), space.SizeBytes);
        var allocated = GC.GetAllocatedBytesForCurrentThread();
        space.Apply(
            revokes
                ? new LeaseRevokeCommand(leases[0])
                : new WriteCommand(new DeleteOperation(new(Key(Keys / 4), Key(Keys * 3 / 4))))
        );
        allocated = GC.GetAllocatedBytesForCurrentThread() - allocated;

        const int Deleted = Keys / 2;
        Assert.InRange(allocated / Deleted, 0, 300);
        Assert.Equal(
            (Deleted * (KeySpace.VersionOverheadBytes - KeySpace.LeasedKeyOverheadBytes))
                - (revokes ? KeySpace.LeaseBytes : 0),
            space.SizeBytes - size
        );
        Assert.Equal(Keys - Deleted, leases.Sum(space.Publish().CountLeaseKeys));
        Assert.Equal(Keys, leases.Sum(old.CountLeaseKeys));

        static byte[] Key(int number) => [(byte)(number >> 8), (byte)number];
    }
}
