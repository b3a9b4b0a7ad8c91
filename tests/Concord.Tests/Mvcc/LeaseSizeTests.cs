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
}
