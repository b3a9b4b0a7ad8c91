using System.Collections.Immutable;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using CsCheck;

namespace Concord.Tests.Mvcc.Access;

/// <summary>Compares merged ranges with a check of each range for each key.</summary>
public sealed class RangeSetTests
{
    /// <summary>
    /// All keys of up to three bytes from a small alphabet, which includes the lowest and highest byte, and their
    /// successors.
    /// </summary>
    private static readonly byte[][] Universe =
    [
        .. new[] { "", "\0", "a", "b", "\xff" }
            .SelectMany(x => new[] { "", "\0", "a", "\xff" }.SelectMany(y => new[] { "", "\0" }.Select(z => x + y + z)))
            .Where(key => key.Length > 0)
            .Distinct()
            .Select(Text.Bytes),
    ];

    private static readonly Gen<byte[]> Key = Gen.OneOf("\0", "a", "a\0", "aa", "a\xff", "b", "ba", "\xff", "\xff\xff")
        .Select(Text.Bytes);

    private static readonly Gen<KeyRange> AnyRange = Gen.Frequency(
        (4, Key.Select(key => KeyRange.Single(key))),
        (5, Gen.Select(Key, Key, (start, end) => new KeyRange(start, end))),
        (1, Key.Select(start => KeyRange.From(start))),
        (2, Key.Select(prefix => KeyRange.Prefix(prefix))),
        (1, Gen.Const(KeyRange.All))
    );

    [Fact]
    public void Covers_what_every_key_of_is_in_some_range() =>
        Gen.Select(AnyRange.Array[0, 6], AnyRange)
            .Sample(
                (ranges, asked) =>
                {
                    var set = InParts(ranges);
                    var keys = Keys(asked).ToList();
                    var expected = asked.IsEmpty
                        ? IsIn(ranges, asked.Start.Span)
                        : keys.All(key => IsIn(ranges, key)) && HasNoHole(ranges, asked);
                    Assert.Equal(expected, set.Covers(asked));
                },
                iter: 20_000
            );

    [Fact]
    public void Overlaps_when_some_key_is_in_both() =>
        Gen.Select(AnyRange.Array[0, 5], AnyRange)
            .Sample(
                (ranges, asked) =>
                    Assert.Equal(
                        Keys(asked).Any(key => IsIn(ranges, key))
                            || ranges.Any(range => Keys(range).Any(key => asked.Contains(key))),
                        InParts(ranges).Overlaps(asked)
                    ),
                iter: 20_000
            );

    [Fact]
    public void Without_leaves_what_is_outside_of_the_hole() =>
        Gen.Select(AnyRange.Array[0, 5], AnyRange.Where(hole => !hole.IsEmpty))
            .Sample(
                (ranges, hole) =>
                {
                    var left = InParts(ranges).Without(hole);
                    foreach (var key in Universe)
                    {
                        Assert.Equal(IsIn(ranges, key) && !hole.Contains(key), left.Covers(KeyRange.Single(key)));
                    }

                    Assert.False(left.Overlaps(hole));
                },
                iter: 20_000
            );

    [Fact]
    public void Covers_all_keys_if_it_covers_each() =>
        Gen.Select(AnyRange.Array[0, 4], Gen.Int[0, 1 << 15])
            .Sample(
                (ranges, picks) =>
                {
                    var keys = ImmutableSortedSet.Create(
                        KeyComparer.Instance,
                        [.. Universe.Where((_, i) => (picks >> (i % 15) & 1) == 1)]
                    );
                    Assert.Equal(keys.All(key => IsIn(ranges, key)), InParts(ranges).CoversAll(keys));
                },
                iter: 20_000
            );

    /// <summary>Many searches make a union merge its parts.</summary>
    [Fact]
    public void The_answers_stay_the_same_after_many_searches() =>
        Gen.Select(AnyRange.Array[2, 6], AnyRange.Array[20])
            .Sample(
                static (ranges, asked) =>
                {
                    var set = InParts(ranges);
                    var first = Array.ConvertAll(asked, range => (set.Covers(range), set.Overlaps(range)));
                    for (var i = 0; i < 6_000; i++)
                    {
                        var at = i % asked.Length;
                        if (first[at] != (set.Covers(asked[at]), set.Overlaps(asked[at])))
                        {
                            return false;
                        }
                    }

                    return true;
                },
                iter: 200
            );

    /// <summary>A union of sets with up to three ranges each, as the roles of a user make it.</summary>
    private static RangeSet InParts(KeyRange[] ranges) =>
        RangeSet.Union(ranges.Chunk(1 + ((ranges.Length + 1) % 3)).Select(RangeSet.Of));

    private static bool IsIn(IEnumerable<KeyRange> ranges, ReadOnlySpan<byte> key)
    {
        foreach (var range in ranges)
        {
            if (range.Contains(key))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>
    /// Also checks the keys next to the bounds of all ranges. A union of ranges can only have a hole there, and the
    /// small set of keys could miss it.
    /// </summary>
    private static bool HasNoHole(KeyRange[] ranges, KeyRange asked)
    {
        foreach (var range in ranges.Append(asked))
        {
            foreach (var bound in new[] { range.Start.ToArray(), range.End.ToArray() })
            {
                foreach (var near in new byte[][] { bound, [.. bound, 0], [.. bound, 0, 0], [.. bound, 255, 255, 255] })
                {
                    if (near.Length > 0 && asked.Contains(near) && !IsIn(ranges, near))
                    {
                        return false;
                    }
                }
            }
        }

        return true;
    }

    private static IEnumerable<byte[]> Keys(KeyRange range) =>
        Universe.Where(key => range.Contains(key)).Append(range.Start.ToArray()).Where(key => range.Contains(key));
}
