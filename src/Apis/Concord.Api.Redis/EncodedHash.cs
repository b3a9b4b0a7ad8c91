using System.Buffers;
using Concord.Configuration.Resolution;
using Concord.Documents.Formats;
using Concord.Resp;

namespace Concord.Api.Redis;

/// <summary>
/// A view as the hash that clients read. Its fields and values are encoded once, as they go over the wire. Reading the
/// whole hash copies the bytes; reading one field searches in them. Immutable.
/// </summary>
internal sealed class EncodedHash
{
    private static readonly string OwnSeparator = new(KeyText.Separator, 1);

    /// <summary>
    /// The fields and their values in turn, each as a bulk string. They are the same in both versions of the protocol.
    /// </summary>
    private readonly byte[] _pairs;
    private readonly Place[] _places;
    private readonly string _separator;
    private static long _lastNumber;

    /// <summary>The places of a field and its value in the pairs, without their framing.</summary>
    /// <param name="Start">The place of the field with its framing. The value with its framing begins two bytes after
    /// the field.</param>
    private readonly record struct Place(int Start, int Field, int FieldBytes, int Value, int ValueBytes);

    /// <param name="separator">The text between the parts of a field.</param>
    public EncodedHash(ResolvedView view, string separator)
    {
        _separator = separator;
        Access = view.Access;
        Version = view.TextVersion;
        Release = view.Release;
        var output = new ArrayBufferWriter<byte>();
        var writer = new ReplyWriter(output, isVersion3: true);

        // With another separator, two settings may get the same name. A hash has each field once.
        var settings = view
            .Settings.Select(setting => (Field: FieldOf(setting.Key), setting.Value))
            .DistinctBy(static setting => setting.Field, StringComparer.Ordinal)
            .ToList();
        _places = new Place[settings.Count];
        for (var i = 0; i < _places.Length; i++)
        {
            var start = output.WrittenCount;
            var (field, fieldBytes) = Write(settings[i].Field);
            var (value, valueBytes) = Write(settings[i].Value);
            _places[i] = new(start, field, fieldBytes, value, valueBytes);
        }

        _pairs = output.WrittenSpan.ToArray();

        // The settings are in the order of their keys, which another separator may change.
        Array.Sort(_places, (a, b) => Field(a).SequenceCompareTo(Field(b)));

        (int Start, int Length) Write(string text)
        {
            writer.Bulk(text);
            var length = KeyText.Bytes(text);
            return (output.WrittenCount - length - 2, length);
        }
    }

    /// <summary>The rights for its first key. The view itself is not kept, because it is far larger.</summary>
    public ViewAccess Access { get; }

    /// <summary>Equal versions have equal fields and values.</summary>
    public string Version { get; }

    public long Release { get; }

    /// <summary>
    /// The number of this object. Code that remembers something about many hashes stores their numbers, so that the
    /// hashes of earlier releases can leave memory.
    /// </summary>
    public long Number { get; } = Interlocked.Increment(ref _lastNumber);

    public int Count => _places.Length;

    /// <summary>The approximate size in memory.</summary>
    public long Bytes => 256 + _pairs.Length + (20L * _places.Length);

    /// <summary>All fields and values as they go over the wire.</summary>
    public ReadOnlyMemory<byte> Pairs => _pairs;

    public string FieldOf(string key) => key.Replace(OwnSeparator, _separator, StringComparison.Ordinal);

    public ReadOnlySpan<byte> FieldAt(int index) => Field(_places[index]);

    public int ValueBytes(int index) => _places[index].ValueBytes;

    /// <summary>A field as it goes over the wire.</summary>
    public ReadOnlyMemory<byte> EncodedField(int index) => Part(_places[index].Start, EndOfField(index));

    /// <summary>A value as it goes over the wire.</summary>
    public ReadOnlyMemory<byte> EncodedValue(int index) => Part(EndOfField(index), EndOfValue(index));

    /// <summary>A field with its value as they go over the wire.</summary>
    public ReadOnlyMemory<byte> EncodedPair(int index) => Part(_places[index].Start, EndOfValue(index));

    /// <summary>
    /// The index of a field. Negative if there is none. Fields are compared by their bytes, as in Redis.
    /// </summary>
    public int IndexOf(ReadOnlySpan<byte> field)
    {
        var (low, high) = (0, _places.Length - 1);
        while (low <= high)
        {
            var middle = (low + high) >>> 1;
            switch (FieldAt(middle).SequenceCompareTo(field))
            {
                case 0:
                    return middle;
                case < 0:
                    low = middle + 1;
                    break;
                default:
                    high = middle - 1;
                    break;
            }
        }

        return -1;
    }

    private int EndOfField(int index) => _places[index].Field + _places[index].FieldBytes + 2;

    private int EndOfValue(int index) => _places[index].Value + _places[index].ValueBytes + 2;

    private ReadOnlyMemory<byte> Part(int start, int end) => _pairs.AsMemory(start, end - start);

    private ReadOnlySpan<byte> Field(Place place) => _pairs.AsSpan(place.Field, place.FieldBytes);
}
