using Concord.Mvcc;
using Concord.Node;

namespace Concord.Tests.Node;

/// <summary>
/// A cluster with members of this release and of a simulated next one. The next one changes the effect of a put: an
/// empty value deletes the key. This is a new meaning, so it is version 2 of the command.
/// </summary>
public sealed class TwoReleasesTests
{
    private const byte NextVersion = CommandCodec.NewestVersion + 1;

    private readonly HashSet<ulong> _updated = [];
    private readonly NodeGroup _group;

    public TwoReleasesTests()
    {
        _group = new([1, 2, 3], id => _updated.Contains(id) ? new() { Decode = DecodeAsNext } : new());
        _group.Elect(1);
    }

    [Fact]
    public void A_log_means_the_same_to_both_and_still_does_when_all_are_updated()
    {
        Write("a", "", CommandCodec.WrittenVersion);
        foreach (var id in new ulong[] { 3, 2, 1 })
        {
            _updated.Add(id);
            _group.Restart(id);
            _group.TickAll(30);
            Write($"by {id}", "", CommandCodec.WrittenVersion);
        }

        Assert.Equal(["a", "by 1", "by 2", "by 3"], Keys());

        // The release after it writes the new version, because by then all members can read it.
        Write("a", "", NextVersion);
        Assert.Equal(["by 1", "by 2", "by 3"], Keys());
        _group.Restart(2);
        _group.TickAll(30);
        Assert.Equal(["by 1", "by 2", "by 3"], Keys());
    }

    [Fact]
    public void A_member_that_does_not_know_the_new_meaning_stops_instead_of_guessing()
    {
        _updated.UnionWith([1, 2]);
        _group.Restart(1);
        _group.Restart(2);
        _group.TickAll(30);
        var applied = _group[3].AppliedIndex;

        var error = Assert.Throws<UnknownEntryException>(() => Write("a", "", NextVersion));

        Assert.Contains("newer version of the program wrote it", error.Message, StringComparison.Ordinal);
        Assert.Equal(applied, _group[3].AppliedIndex);
    }

    /// <summary>Simulates the next release's <see cref="KeySpace.Apply"/> with commands of this release.</summary>
    private static Command DecodeAsNext(ReadOnlyMemory<byte> data)
    {
        if (data.Span[0] != NextVersion)
        {
            return CommandCodec.Decode(data);
        }

        var old = data.ToArray();
        old[0] = CommandCodec.NewestVersion;
        var command = CommandCodec.Decode(old);
        return command is WriteCommand { Operation: PutOperation { Value.IsEmpty: true } put }
            ? new WriteCommand(new DeleteOperation(KeyRange.Single(put.Key)))
            : command;
    }

    private void Write(string key, string value, byte version)
    {
        var leader = new ulong[] { 1, 2, 3 }.First(id => _group[id].IsLeading);
        _group.Propose(leader, NodeDriver.Put(key, value) with { Version = version });
        _group.TickAll(2);
    }

    /// <summary>The keys, which must be the same on all members.</summary>
    private string[] Keys()
    {
        var states = new ulong[] { 1, 2, 3 }
            .Select(id =>
            {
                Assert.Equal(StoreError.None, _group[id].View.Range(new(KeyRange.All), out var all));
                Assert.Equal(StoreError.None, _group[id].View.Hash(0, out var hash));
                return (
                    Keys: all!.Items.Select(item => System.Text.Encoding.UTF8.GetString(item.KeySpan)).ToArray(),
                    Hash: hash
                );
            })
            .ToArray();
        Assert.Single(states.Select(state => state.Hash).Distinct());
        return states[0].Keys;
    }
}
