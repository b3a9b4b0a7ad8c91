using Concord.Mvcc;

namespace Concord.Tests.Mvcc;

/// <summary>A reader may still use a view from before a compaction while the key space drops versions.</summary>
public sealed class OldViewTests
{
    [Fact]
    public void An_old_view_says_that_its_history_is_gone_instead_of_missing_a_key()
    {
        var space = new KeySpace();
        for (var i = 0; i < 3; i++)
        {
            space.Apply(new WriteCommand(new PutOperation("a"u8.ToArray(), "b"u8.ToArray())));
        }

        var old = space.Publish();
        space.Apply(new CompactCommand(space.Revision));
        space.Trim(100);

        Assert.Equal(StoreError.Compacted, old.Range(new(KeyRange.All) { Revision = 2 }, out _));
        Assert.Equal(StoreError.None, old.Range(new(KeyRange.All), out _));
    }
}
