using System.Buffers.Binary;

namespace Concord.Operations;

/// <summary>
/// How far each member is behind. Each member already sends its list of instances to the others. It puts its applied
/// index before that list, so the lag needs no extra request.
/// </summary>
/// <param name="applied">The applied index of this member.</param>
public sealed class MemberLag(Func<long> applied)
{
    /// <summary>Field 15 of protobuf, with 64 bits.</summary>
    private const byte Tag = (15 << 3) | 1;

    private const int PrefixBytes = 1 + sizeof(long);

    private volatile Measurement _last = new(0, new Dictionary<string, long>());

    /// <summary>The log entries that members lack, compared with the one that has applied most.</summary>
    /// <param name="Others">By name. Members that gave no index are left out.</param>
    public sealed record Measurement(long Own, IReadOnlyDictionary<string, long> Others);

    public Measurement Last => _last;

    public ReadOnlyMemory<byte> AddIndex(ReadOnlyMemory<byte> answer)
    {
        var whole = new byte[PrefixBytes + answer.Length];
        whole[0] = Tag;
        BinaryPrimitives.WriteInt64LittleEndian(whole.AsSpan(1), applied());
        answer.CopyTo(whole.AsMemory(PrefixBytes));
        return whole;
    }

    /// <summary>Returns the answers without their indexes. Otherwise every write would update all pages.</summary>
    public async Task<IReadOnlyList<(string Member, ReadOnlyMemory<byte>? Told)>> MeasureAsync(
        Func<Task<IReadOnlyList<(string Member, ReadOnlyMemory<byte>? Told)>>> ask
    )
    {
        // This member applies more entries while it waits for a silent member. Those entries must not count as lag of
        // the members that answered at once.
        var own = applied();
        var answers = (await ask().ConfigureAwait(false)).ToArray();
        var indexes = new Dictionary<string, long>();
        for (var i = 0; i < answers.Length; i++)
        {
            if (answers[i].Told is { Length: >= PrefixBytes } told && told.Span[0] == Tag)
            {
                indexes[answers[i].Member] = BinaryPrimitives.ReadInt64LittleEndian(told.Span[1..]);
                answers[i].Told = told[PrefixBytes..];
            }
        }

        var newest = indexes.Values.Append(own).Max();
        _last = new(
            Math.Max(0, newest - applied()),
            indexes.ToDictionary(static one => one.Key, one => newest - one.Value)
        );
        return answers;
    }
}
