using Concord.Api.Etcd;
using Concord.Mvcc;
using Concord.Protocol.Etcd;
using Concord.Store;
using Google.Protobuf;

namespace Concord.Tests.Etcd;

/// <summary>Makes the answers of a watch with the generated messages, as a model for the server.</summary>
internal static class WatchAnswers
{
    /// <summary>Makes each event when it is read, because one revision can have millions.</summary>
    public static IEnumerable<Event> ToEvents(WatchNotice.Events events, bool previousPairs) =>
        events.Changes.Select(change => ToEvent(change, previousPairs ? events.Before(change) : null));

    /// <summary>A deletion has only the key and its revision.</summary>
    private static Event ToEvent(KeyVersion change, KeyVersion? previous) =>
        new()
        {
            Type = change.IsTombstone ? Event.Types.EventType.Delete : Event.Types.EventType.Put,
            Kv = change.IsTombstone
                ? new KeyValue { Key = UnsafeByteOperations.UnsafeWrap(change.Key), ModRevision = change.ModRevision }
                : EtcdAnswers.ToPair(change),
            PrevKv = previous is null || previous.IsTombstone ? null : EtcdAnswers.ToPair(previous),
        };

    /// <summary>
    /// Divides an answer of <paramref name="bytesMax"/> or more between two events. All parts except the last say that
    /// more follows. A single event is never divided.
    /// </summary>
    public static IEnumerable<WatchResponse> Split(
        ResponseHeader header,
        long watchId,
        IEnumerable<Event> events,
        int bytesMax
    )
    {
        var piece = EmptyPiece(header, watchId);
        var bytes = piece.CalculateSize();
        foreach (var item in events)
        {
            var itemBytes = FieldBytes(item);
            if (piece.Events.Count > 0 && bytes + itemBytes >= bytesMax)
            {
                yield return piece;
                piece = EmptyPiece(header, watchId);
                bytes = piece.CalculateSize();
            }

            piece.Events.Add(item);
            bytes += itemBytes;
        }

        piece.Fragment = false;
        yield return piece;
    }

    private static WatchResponse EmptyPiece(ResponseHeader header, long watchId) =>
        new()
        {
            Header = header,
            WatchId = watchId,
            Fragment = true,
        };

    private static int FieldBytes(Event item)
    {
        var size = item.CalculateSize();
        return CodedOutputStream.ComputeTagSize(WatchResponse.EventsFieldNumber)
            + CodedOutputStream.ComputeLengthSize(size)
            + size;
    }
}
