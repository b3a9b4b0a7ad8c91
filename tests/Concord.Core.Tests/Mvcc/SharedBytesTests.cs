using System.Buffers;
using System.Runtime.InteropServices;
using Concord.Mvcc;

namespace Concord.Tests.Mvcc;

/// <summary>A version may share the bytes of its command. That must affect only the use of memory.</summary>
public sealed class SharedBytesTests
{
    [Theory]
    [InlineData(1, 0)]
    [InlineData(13, 256)]
    [InlineData(200, 70_000)]
    public void A_version_that_keeps_its_command_is_like_a_copy(int keyBytes, int valueBytes)
    {
        var random = new Random(keyBytes);
        var (key, value) = (new byte[keyBytes], new byte[valueBytes]);
        random.NextBytes(key);
        random.NextBytes(value);
        var lease = new LeaseId(long.MaxValue);
        var encoded = Encode(new PutOperation(key, value) { Lease = lease });
        var (shared, copied) = (new KeySpace(), new KeySpace());
        shared.Apply(new LeaseGrantCommand(lease, 60));
        copied.Apply(new LeaseGrantCommand(lease, 60));

        shared.ApplyShared(CommandCodec.Decode(encoded));
        copied.Apply(CommandCodec.Decode(encoded));

        var version = shared.Publish().Get(key)!;
        Assert.Same(encoded, ArrayOf(version));
        Assert.NotSame(encoded, ArrayOf(copied.Publish().Get(key)!));
        Assert.Equal(key, version.Key.ToArray());
        Assert.Equal(value, version.Value.ToArray());
        Assert.Equal(copied.SizeBytes, shared.SizeBytes);
        Assert.Equal(VersionHash.Of(copied.View.Get(key)!), VersionHash.Of(version));
    }

    /// <summary>The quota does not count the name, and its length must fit into one byte of the version.</summary>
    [Theory]
    [InlineData(40, 256, false)]
    [InlineData(40, 2_000, true)]
    [InlineData(230, 100_000, true)]
    [InlineData(255, 100_000, false)]
    public void A_value_keeps_the_name_of_its_user_only_if_that_is_a_small_part(int nameBytes, int bytes, bool keeps)
    {
        byte[] key = [1];
        var value = new Random(bytes).GetItems<byte>([1, 2, 3], bytes);
        var encoded = CommandCodec.Encode(
            new WriteCommand(new PutOperation(key, value)) { Caller = new(new string('u', nameBytes), 1) }
        );
        var space = new KeySpace();

        space.ApplyShared(CommandCodec.Decode(encoded));

        var version = space.Publish().Get(key)!;
        Assert.Equal(keeps, ArrayOf(version) == encoded);
        Assert.Equal([.. key, .. value], [.. version.KeySpan, .. version.ValueSpan]);

        space.Apply(new WriteCommand(new PutOperation(key, default) { IgnoreValue = true }));
        Assert.Equal(value, space.Publish().Get(key)!.Value.ToArray());

        space.Apply(new WriteCommand(new DeleteOperation(KeyRange.Single(key))));
        space.Apply(new CompactCommand(space.Revision));
        space.Trim(10);
        List<KeyVersion> changes = [];
        space.Publish().ReadChanges(KeyRange.All, space.Revision, 1, changes);
        Assert.Equal(key, Assert.Single(changes).Key.ToArray());
        Assert.True(changes[0].Value.IsEmpty);
    }

    [Fact]
    public void A_small_value_does_not_keep_a_large_command_in_memory()
    {
        byte[] key = [1];
        var encoded = Encode(
            new TransactionOperation([], [new PutOperation(key, key)], [new PutOperation(key, new byte[1000])])
        );
        var space = new KeySpace();

        space.ApplyShared(CommandCodec.Decode(encoded));

        Assert.Equal([1, 1], ArrayOf(space.Publish().Get(key)!));
    }

    /// <summary>After a long value, the tombstone is in the next block of a snapshot.</summary>
    [Theory]
    [InlineData(1000, false)]
    [InlineData(1000, true)]
    [InlineData(200_000, true)]
    public void A_tombstone_shares_its_key_until_the_deleted_value_is_dropped(int valueBytes, bool isLoaded)
    {
        byte[] key = [1, 2, 3];
        var space = new KeySpace();
        space.ApplyShared(CommandCodec.Decode(Encode(new PutOperation(key, new byte[valueBytes]))));
        space.Apply(new WriteCommand(new DeleteOperation(KeyRange.All)));
        if (isLoaded)
        {
            var (bytes, reader) = (new ArrayBufferWriter<byte>(), new KeySpaceSnapshotReader());
            new KeySpaceSnapshotWriter(space.Publish()).WriteNext(bytes, int.MaxValue);
            reader.Feed(bytes.WrittenSpan);
            space = reader.Complete();
        }

        var changes = new List<KeyVersion>();
        space.Publish().ReadChanges(KeyRange.All, 1, 10, changes);
        var tombstone = changes[1];
        Assert.Same(ArrayOf(changes[0]), ArrayOf(tombstone));
        Assert.True(tombstone.Value.IsEmpty);

        space.Apply(new CompactCommand(space.Revision));
        space.Trim(10);

        Assert.True(ArrayOf(tombstone).Length < valueBytes);
        Assert.Equal(key, tombstone.Key.ToArray());
        Assert.True(tombstone.Value.IsEmpty);
    }

    private static byte[] Encode(Operation operation)
    {
        var bytes = new ArrayBufferWriter<byte>();
        CommandCodec.Encode(new WriteCommand(operation), bytes);
        return bytes.WrittenSpan.ToArray();
    }

    private static byte[] ArrayOf(KeyVersion version)
    {
        Assert.True(MemoryMarshal.TryGetArray(version.Key, out var segment));
        return segment.Array!;
    }
}
