using System.Buffers;
using System.Buffers.Binary;
using System.Collections;
using System.IO.Pipelines;
using Concord.Http;
using Concord.Http.Grpc;
using Concord.Http.Http2;
using Concord.Mvcc;
using Concord.Protocol.Etcd;
using Concord.Store;
using Google.Protobuf;
using static Concord.Api.Etcd.ProtoPairs;

namespace Concord.Api.Etcd;

/// <summary>
/// Writes the answers of one watch stream. It collects them and writes many at once into the pipe of the response.
/// Events are written directly from the stored versions. Bytes that were already written for another watch are copied.
/// </summary>
/// <remarks>
/// The framework still begins and ends the call, but does not see the messages. Tests compare the bytes with those of
/// the generated <see cref="WatchResponse"/>.
/// </remarks>
/// <param name="tryReserve">Counts the bytes that wait for the next flush. False if there is no room for them. The
/// output then writes in short parts, which need no room. So one change for many streams ends none of them.</param>
internal sealed class WatchOutput(PipeWriter body, Func<long, bool>? tryReserve = null)
{
    private const byte HeaderTag = 1 << 3 | 2;
    private const byte WatchIdTag = 2 << 3;
    private const byte FragmentTag = 7 << 3;
    private const byte EventTag = 11 << 3 | 2;

    private const byte TypeTag = 1 << 3;
    private const byte PairTag = 2 << 3 | 2;
    private const byte PreviousTag = 3 << 3 | 2;

    /// <summary>When this many bytes are collected, they are sent. They fit in one write to the socket.</summary>
    private const int GatheredBytesMax = 64 << 10;

    /// <summary>A smaller buffer would be copied while it grows. No stream keeps its buffer during a wait.</summary>
    private const int BufferBytesMin = GatheredBytesMax;

    /// <summary>So many bytes need no room. The rest of a short part is for the beginning of the next answer.</summary>
    private const int FreeBytes = LeanCall.SmallBytes - 1024;

    private byte[] _buffer = [];
    private int _room = FreeBytes;
    private int _length;
    private (ResponseHeader? Header, int At, int Length) _header;
    private (IReadOnlyList<KeyVersion>? Changes, bool PreviousPairs, int At, int Length) _events;

    /// <summary>
    /// The events of a long message, which the next flush writes in parts. One deletion can have all stored values as
    /// its previous pairs.
    /// </summary>
    private (IReadOnlyList<KeyVersion>? Changes, KeyVersion?[]? Previous, int Length) _long;

    /// <summary>The caller must flush before it adds more.</summary>
    public bool IsFull => _length >= GatheredBytesMax || LongBytes > 0 || _length > _room;

    /// <summary>The size of the events that the next flush writes in parts, or 0.</summary>
    public int LongBytes => _long.Length;

    /// <summary>The number of pairs that the next flush writes in parts.</summary>
    public int LongPairs => (_long.Changes?.Count ?? 0) + (_long.Previous?.Count(static pair => pair is not null) ?? 0);

    /// <summary>The size of the list of previous pairs that the next flush keeps while it waits.</summary>
    public long ListBytes => (long)IntPtr.Size * (_long.Previous?.Length ?? 0);

    /// <summary>The previous pairs that the next flush keeps while it waits, or null.</summary>
    public IReadOnlyList<KeyVersion?>? LongPrevious => _long.Previous;

    /// <summary>
    /// Divides an answer of <paramref name="bytesMax"/> or more between two events. A single event is never divided.
    /// The parts share the list of changes, because a client may take any time to read one.
    /// </summary>
    public static IEnumerable<(WatchNotice.Events Part, bool HasMore)> Split(
        ResponseHeader header,
        WatchNotice.Events events,
        bool previousPairs,
        int bytesMax
    )
    {
        var changes = events.Changes;
        long emptyBytes = FieldSize(header.CalculateSize()) + NumberSize(events.WatchId) + NumberSize(1);
        var (start, bytes) = (0, emptyBytes);
        for (var i = 0; i < changes.Count; i++)
        {
            var size = FieldSize(EventSize(changes[i], previousPairs ? PreviousOf(events, changes[i]) : null));
            if (i > start && bytes + size >= bytesMax)
            {
                yield return (events with { Changes = new Slice(changes, start, i - start) }, true);
                (start, bytes) = (i, emptyBytes);
            }

            bytes += size;
        }

        var rest = start == 0 ? events : events with { Changes = new Slice(changes, start, changes.Count - start) };
        yield return (rest, false);
    }

    public void Add(WatchResponse answer)
    {
        var size = answer.CalculateSize();
        var span = Message(size, size);
        answer.WriteTo(span);
        _length += size;
    }

    /// <param name="header">Use the same object for all answers with the same header.</param>
    /// <param name="hasMore">The answer is a fragment, and not the last one.</param>
    /// <param name="watchId">The watch that gets the events, if it shares the notice of another one.</param>
    public void Add(
        ResponseHeader header,
        WatchNotice.Events events,
        bool previousPairs,
        bool hasMore = false,
        long? watchId = null
    )
    {
        var id = watchId ?? events.WatchId;
        var fragment = hasMore ? 1 : 0;
        var isSameHeader = ReferenceEquals(_header.Header, header);
        var headerSize = isSameHeader ? _header.Length : FieldSize(header.CalculateSize());
        var isSame = ReferenceEquals(_events.Changes, events.Changes) && _events.PreviousPairs == previousPairs;
        var previous = isSame || !previousPairs ? null : PreviousOf(events);
        var eventsSize = isSame ? _events.Length : EventsSize(events.Changes, previous);
        var size = checked(headerSize + NumberSize(id) + NumberSize(fragment) + eventsSize);
        var isLong = eventsSize > LeanCall.PartBytes || !HasRoom(_length + LeanCall.PrefixBytes + size);
        if (isLong && isSame)
        {
            // The parts are not copied from the buffer, so they need the previous pairs again.
            _events = default;
            Add(header, events, previousPairs, hasMore, id);
            return;
        }

        var span = Message(size, isLong ? size - eventsSize : size);
        if (isSameHeader)
        {
            _buffer.AsSpan(_header.At, headerSize).CopyTo(span);
        }
        else
        {
            var at = WriteLength(span, 0, HeaderTag, header.CalculateSize());
            header.WriteTo(span[at..headerSize]);
            _header = (header, _length, headerSize);
        }

        var end = WriteNumber(span, headerSize, WatchIdTag, id);
        end = WriteNumber(span, end, FragmentTag, fragment);
        if (isLong)
        {
            _long = (events.Changes, previous, eventsSize);
            _length += end;
            return;
        }

        if (isSame)
        {
            _buffer.AsSpan(_events.At, eventsSize).CopyTo(span[end..]);
        }
        else
        {
            WriteEvents(span[end..], events.Changes, previous);
            _events = (events.Changes, previousPairs, _length + end, eventsSize);
        }

        _length += end + eventsSize;
    }

    /// <summary>Repeats the events that were just added for other watches. They must not be a fragment.</summary>
    /// <returns>For how many of the watches there was room.</returns>
    public int Repeat(ReadOnlySpan<WatchTarget> watches)
    {
        var (headerSize, eventsSize) = (_header.Length, _events.Length);
        var sizeMax = LeanCall.PrefixBytes + headerSize + FieldBytesMax + eventsSize;
        var count = IsFull ? 0 : Math.Min(watches.Length, (GatheredBytesMax - _length) / sizeMax);
        if (count == 0 || !HasRoom(_length + (count * sizeMax)))
        {
            return 0;
        }

        for (var rest = watches[..count]; !rest.IsEmpty; )
        {
            var (idSize, same) = (NumberSize(rest[0].WatchId), 1);
            while (same < rest.Length && NumberSize(rest[same].WatchId) == idSize)
            {
                same++;
            }

            RepeatWithSize(rest[..same], headerSize + idSize + eventsSize);
            rest = rest[same..];
        }

        return count;
    }

    /// <summary>Sends the collected bytes, and waits while the client reads too slowly.</summary>
    /// <returns>False if the client has disconnected.</returns>
    public async ValueTask<bool> FlushAsync(CancellationToken cancellation)
    {
        if (_length == 0)
        {
            return true;
        }

        // The buffer is returned before the wait, so ten thousand slow clients keep none.
        Write(_buffer.AsSpan(0, _length));
        var (unflushed, (changes, previous, _)) = (_length, _long);
        Release();
        if (
            changes is not null
            && !await WritePartsAsync(changes, previous, unflushed, cancellation).ConfigureAwait(false)
        )
        {
            return false;
        }

        var result = await body.FlushAsync(cancellation).ConfigureAwait(false);
        return !result.IsCompleted;
    }

    /// <summary>Returns the buffer. Bytes that were not sent are lost.</summary>
    public void Release()
    {
        Return(_buffer);
        (_buffer, _length, _room, _header, _events, _long) = ([], 0, FreeBytes, default, default, default);
    }

    /// <summary>
    /// Messages of the same size differ only in the id, and a few long copies are faster than many short ones.
    /// </summary>
    private void RepeatWithSize(ReadOnlySpan<WatchTarget> watches, int size)
    {
        // The buffer does not grow here, because it has room for all collected bytes.
        var (step, idAt) = (LeanCall.PrefixBytes + size, LeanCall.PrefixBytes + _header.Length);
        var all = _buffer.AsSpan(_length, watches.Length * step);
        var first = Message(size, size);
        _buffer.AsSpan(_header.At, _header.Length).CopyTo(first);
        _buffer.AsSpan(_events.At, _events.Length).CopyTo(first[^_events.Length..]);
        for (var done = step; done < all.Length; done *= 2)
        {
            all[..Math.Min(done, all.Length - done)].CopyTo(all[done..]);
        }

        for (var i = 0; i < watches.Length; i++)
        {
            WriteNumber(all, (i * step) + idAt, WatchIdTag, watches[i].WatchId);
        }

        _length += all.Length - LeanCall.PrefixBytes;
    }

    private void Write(ReadOnlySpan<byte> bytes)
    {
        if (body is DirectBody direct)
        {
            direct.Write(bytes);
        }
        else
        {
            body.WriteInOnePiece(bytes);
        }
    }

    private bool HasRoom(int bytes)
    {
        // Each count takes a lock, so it is for more than one answer.
        var wanted = bytes + LeanCall.SmallBytes;
        if (bytes > _room && tryReserve?.Invoke(wanted) != false)
        {
            _room = wanted - (LeanCall.SmallBytes - FreeBytes);
        }

        return bytes <= _room;
    }

    /// <returns>False if the client has disconnected.</returns>
    private async ValueTask<bool> WritePartsAsync(
        IReadOnlyList<KeyVersion> changes,
        KeyVersion?[]? previous,
        int unflushed,
        CancellationToken cancellation
    )
    {
        for (var i = 0; i < changes.Count; i++)
        {
            var size = FieldSize(EventSize(changes[i], previous?[i]));
            if (size <= LeanCall.SmallBytes)
            {
                if (!await MakeRoomAsync(size).ConfigureAwait(false))
                {
                    return false;
                }

                body.Advance(WriteEvent(body.GetSpan(size), 0, changes[i], previous?[i]));
                continue;
            }

            foreach (var piece in PiecesOf(changes[i], previous?[i]))
            {
                for (var at = 0; at < piece.Length; at += LeanCall.SmallBytes)
                {
                    var part = piece.Slice(at, Math.Min(LeanCall.SmallBytes, piece.Length - at));
                    if (!await MakeRoomAsync(part.Length).ConfigureAwait(false))
                    {
                        return false;
                    }

                    Write(part.Span);
                }
            }
        }

        return true;

        async ValueTask<bool> MakeRoomAsync(int bytes)
        {
            var fits = unflushed + bytes <= LeanCall.SmallBytes;
            unflushed = fits ? unflushed + bytes : bytes;
            return fits || !(await body.FlushAsync(cancellation).ConfigureAwait(false)).IsCompleted;
        }
    }

    /// <summary>The bytes of <see cref="WriteEvent"/>, without a copy of keys and values.</summary>
    private static ReadOnlyMemory<byte>[] PiecesOf(KeyVersion change, KeyVersion? previous)
    {
        var head = new byte[2 * FieldBytesMax];
        var at = WriteLength(head, 0, EventTag, EventSize(change, previous));
        at = WriteNumber(head, at, TypeTag, change.IsTombstone ? 1 : 0);
        return
        [
            head.AsMemory(0, at),
            .. PairPieces(PairTag, change),
            .. previous is null ? [] : PairPieces(PreviousTag, previous),
        ];
    }

    private static void Return(byte[] buffer)
    {
        if (buffer.Length > 0)
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    /// <summary>
    /// The previous versions of the changed keys. They are looked up once for both the size and the bytes of a message,
    /// because the store may drop compacted versions at any time.
    /// </summary>
    private static KeyVersion?[] PreviousOf(WatchNotice.Events events) =>
        [.. events.Changes.Select(change => PreviousOf(events, change))];

    private static KeyVersion? PreviousOf(WatchNotice.Events events, KeyVersion change) =>
        events.Before(change) is { IsTombstone: false } previous ? previous : null;

    private static int EventsSize(IReadOnlyList<KeyVersion> changes, KeyVersion?[]? previous)
    {
        var size = 0;
        for (var i = 0; i < changes.Count; i++)
        {
            size = checked(size + FieldSize(EventSize(changes[i], previous?[i])));
        }

        return size;
    }

    private static int EventSize(KeyVersion change, KeyVersion? previous) =>
        NumberSize(change.IsTombstone ? 1 : 0)
        + FieldSize(change.IsTombstone ? TombstoneSize(change) : PairSize(change))
        + (previous is null ? 0 : FieldSize(PairSize(previous)));

    private static void WriteEvents(Span<byte> span, IReadOnlyList<KeyVersion> changes, KeyVersion?[]? previousOnes)
    {
        var at = 0;
        for (var i = 0; i < changes.Count; i++)
        {
            at = WriteEvent(span, at, changes[i], previousOnes?[i]);
        }
    }

    private static int WriteEvent(Span<byte> span, int at, KeyVersion change, KeyVersion? previous)
    {
        at = WriteLength(span, at, EventTag, EventSize(change, previous));
        at = WriteNumber(span, at, TypeTag, change.IsTombstone ? 1 : 0);
        at = change.IsTombstone
            ? WriteTombstone(span, at, PairTag, change, TombstoneSize(change))
            : WritePair(span, at, PairTag, change, keysOnly: false, PairSize(change));
        return previous is null ? at : WritePair(span, at, PreviousTag, previous, keysOnly: false, PairSize(previous));
    }

    /// <summary>Writes the prefix of a message. Returns the room for its first bytes.</summary>
    private Span<byte> Message(int size, int room)
    {
        var needed = checked(_length + LeanCall.PrefixBytes + room);
        if (needed > _buffer.Length)
        {
            var larger = ArrayPool<byte>.Shared.Rent(Math.Max(needed, Math.Max(2 * _buffer.Length, BufferBytesMin)));
            _buffer.AsSpan(0, _length).CopyTo(larger);
            Return(_buffer);
            _buffer = larger;
        }

        _buffer[_length] = 0;
        BinaryPrimitives.WriteInt32BigEndian(_buffer.AsSpan(_length + 1), size);
        _length += LeanCall.PrefixBytes;
        return _buffer.AsSpan(_length, room);
    }

    private sealed class Slice(IReadOnlyList<KeyVersion> all, int start, int count) : IReadOnlyList<KeyVersion>
    {
        public int Count => count;

        public KeyVersion this[int index] => all[start + index];

        public IEnumerator<KeyVersion> GetEnumerator() =>
            Enumerable.Range(start, count).Select(index => all[index]).GetEnumerator();

        IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
    }
}
