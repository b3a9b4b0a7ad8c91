using System.Collections;
using System.Security.Cryptography;
using Concord.Documents.Formats;

namespace Concord.Configuration.Resolution;

/// <summary>
/// The settings of a view in byte order of their keys, as slices of blocks that other views may share. Immutable.
/// </summary>
public sealed class SettingList : IReadOnlyList<ResolvedSetting>
{
    internal const int TextVersionDigits = 16;

    private const int NullVersionDigits = 8;

    /// <summary>Keeps the buffers for a large view small.</summary>
    private const int SettingsPerHashUpdate = 256;

    private readonly Slice[] _slices;

    /// <summary>The index of each slice's first setting.</summary>
    private readonly int[] _starts;

    internal SettingList(ResolvedSetting[] settings)
        : this(new List<Slice> { new(new(settings), 0, settings.Length, null) }) { }

    /// <param name="slices">In the order of their keys.</param>
    internal SettingList(List<Slice> slices)
    {
        _slices = [.. slices.FindAll(static slice => slice.Start < slice.End)];
        _starts = new int[_slices.Length];
        for (var i = 0; i < _slices.Length; i++)
        {
            var (block, start, end, _) = _slices[i];
            (_starts[i], Count, Size) = (Count, Count + end - start, Size + block.Size(start, end));
        }
    }

    public int Count { get; }

    internal SettingSize Size { get; }

    internal int SliceCount => _slices.Length;

    /// <summary>The settings with the masks of secrets, in order. A shared block is searched only once.</summary>
    internal IEnumerable<ResolvedSetting> Masked =>
        from slice in _slices
        where slice.Block.Masked.Length > 0
        from index in slice.Block.Masked.Take(slice.MaskedBefore(slice.Start)..slice.MaskedBefore(slice.End))
        select slice.At(index);

    public ResolvedSetting this[int index]
    {
        get
        {
            ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual((uint)index, (uint)Count, nameof(index));
            var found = _starts.AsSpan().BinarySearch(index);
            var slice = found >= 0 ? found : ~found - 1;
            return _slices[slice].At(_slices[slice].Start + index - _starts[slice]);
        }
    }

    public IEnumerator<ResolvedSetting> GetEnumerator()
    {
        foreach (var slice in _slices)
        {
            for (var i = slice.Start; i < slice.End; i++)
            {
                yield return slice.At(i);
            }
        }
    }

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    /// <summary>The settings that belong to no shared layer.</summary>
    internal (int Count, long TextBytes) Unshared()
    {
        var own = Array.FindAll(_slices, static slice => slice.Layer is null);
        return (
            own.Sum(static one => one.End - one.Start),
            own.Sum(static one => one.Block.Size(one.Start, one.End).TextBytes)
        );
    }

    /// <summary>The setting whose key has exactly this spelling.</summary>
    public ResolvedSetting? Find(string key)
    {
        var (low, high) = (0, Count);
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = KeyText.ByteOrder.Compare(this[middle].Key, key) < 0 ? (middle + 1, high) : (low, middle);
        }

        return low < Count && this[low].Key == key ? this[low] : null;
    }

    /// <summary>Adds settings, or replaces those with the same keys.</summary>
    /// <param name="settings">In byte order of their keys.</param>
    internal SettingList With(ResolvedSetting[] settings) =>
        settings.Length == 0 ? this : With(new SettingList(settings));

    /// <summary>The cost depends on how often the two lists alternate, not on their lengths.</summary>
    internal SettingList With(SettingList upper)
    {
        var merged = new List<Slice>();
        var (below, above) = (new Cursor(_slices), new Cursor(upper._slices));
        while (!below.IsAtEnd || !above.IsAtEnd)
        {
            var order = Cursor.Compare(below, above);
            if (order == 0)
            {
                below.Skip(1);
            }
            else
            {
                merged.Add(order < 0 ? below.TakeBefore(above) : above.TakeBefore(below));
            }
        }

        return new(merged);
    }

    /// <summary>What makes this list from another one. Slices that both share are skipped.</summary>
    /// <param name="isSameType">
    /// Compares a setting of this list with one of the other. Null compares only texts.
    /// </param>
    internal (List<ResolvedSetting> Set, List<string> Removed) ChangesFrom(
        SettingList other,
        Func<ResolvedSetting, ResolvedSetting, bool>? isSameType = null
    )
    {
        var (set, removed) = (new List<ResolvedSetting>(), new List<string>());
        var (from, to) = (new Cursor(other._slices), new Cursor(_slices));
        while (!from.IsAtEnd || !to.IsAtEnd)
        {
            var order = Cursor.Compare(from, to);
            var equal = order == 0 ? to.Rest.CommonPrefixLength(from.Rest, isSameType) : 0;
            if (order < 0)
            {
                removed.Add(from.Key);
            }
            else if (equal == 0)
            {
                set.Add(to.Rest.At(to.Rest.Start));
            }

            from.Skip(order <= 0 ? Math.Max(1, equal) : 0);
            to.Skip(order >= 0 ? Math.Max(1, equal) : 0);
        }

        return (set, removed);
    }

    /// <inheritdoc cref="ResolvedView.Version"/>
    internal string Hash()
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        foreach (var (block, start, end, _) in _slices)
        {
            for (var at = start; at < end; at += SettingsPerHashUpdate)
            {
                hash.AppendData(block.HashInput(at, Math.Min(end, at + SettingsPerHashUpdate)));
            }
        }

        var texts = Digits(TextVersionDigits);
        if (Size.Nulls == 0)
        {
            return texts;
        }

        foreach (var setting in this.Where(static setting => setting.IsNull))
        {
            var key = new byte[sizeof(int) + KeyText.Bytes(setting.Key)];
            SettingBlock.Write(setting.Key, key);
            hash.AppendData(key);
        }

        return texts + Digits(NullVersionDigits);

        string Digits(int count) => Convert.ToHexStringLower(hash.GetHashAndReset().AsSpan(0, count / 2));
    }

    /// <param name="Layer">The number of a shared block's layer in this view. Null if the settings have theirs.</param>
    internal readonly record struct Slice(SettingBlock Block, int Start, int End, int? Layer)
    {
        public ResolvedSetting At(int index)
        {
            var setting = Block.Settings[index];
            return Layer is { } layer ? setting with { Raw = setting.Raw with { Layer = layer } } : setting;
        }

        public int MaskedBefore(int index) =>
            Block.Masked.AsSpan().BinarySearch(index) is var found && found >= 0 ? found : ~found;

        /// <summary>How many of the first settings are the same for a client.</summary>
        public int CommonPrefixLength(Slice other, Func<ResolvedSetting, ResolvedSetting, bool>? isSameType)
        {
            var length = Math.Min(End - Start, other.End - other.Start);
            var equal = Block == other.Block && Start == other.Start ? length : 0;
            while (
                equal < length
                && AreEqual(Block.Settings[Start + equal], other.Block.Settings[other.Start + equal])
                && isSameType?.Invoke(At(Start + equal), other.At(other.Start + equal)) != false
            )
            {
                equal++;
            }

            return equal;

            static bool AreEqual(in ResolvedSetting a, in ResolvedSetting b) =>
                a.Key == b.Key && a.Value == b.Value && a.IsNull == b.IsNull && a.Mask == b.Mask;
        }
    }

    private sealed class Cursor(Slice[] slices)
    {
        private int _slice;
        private int _offset;

        public bool IsAtEnd => _slice == slices.Length;

        /// <summary>What is left of the present slice.</summary>
        public Slice Rest => slices[_slice] with { Start = slices[_slice].Start + _offset };

        public string Key => Rest.Block.Settings[Rest.Start].Key;

        public static int Compare(Cursor left, Cursor right) =>
            left.IsAtEnd ? 1
            : right.IsAtEnd ? -1
            : KeyText.ByteOrder.Compare(left.Key, right.Key);

        public void Skip(int count)
        {
            _offset += count;
            if (!IsAtEnd && Rest.Start == Rest.End)
            {
                (_slice, _offset) = (_slice + 1, 0);
            }
        }

        /// <summary>Takes the keys of the present slice that come before the key of another cursor.</summary>
        public Slice TakeBefore(Cursor other)
        {
            var taken = other.IsAtEnd
                ? Rest
                : Rest with
                {
                    End = Rest.Block.LowerBound(other.Key, Rest.Start, Rest.End),
                };
            Skip(taken.End - taken.Start);
            return taken;
        }
    }
}
