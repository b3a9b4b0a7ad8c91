namespace Concord.Store;

/// <summary>
/// The notices that wait for the reader of a stream. A delivery counts as one notice for each of its watches, and the
/// reader can take a part of it. The stream's lock guards the queue.
/// </summary>
internal sealed class WatchQueue
{
    private readonly Queue<WatchDelivery> _deliveries = new();

    /// <summary>How many watches of the oldest delivery were taken already.</summary>
    private int _takenOfFirst;

    public int Count { get; private set; }

    /// <summary>The number of all notices that were taken.</summary>
    public long Taken { get; private set; }

    /// <summary>The bytes of the events that were queued since the queue was last empty.</summary>
    public long Bytes { get; private set; }

    /// <summary>The number of refusals and progress notices for the whole stream.</summary>
    public int BareAnswers { get; private set; }

    /// <summary>For how many deliveries the queue has room.</summary>
    public int Capacity => _deliveries.Capacity;

    public void Enqueue(WatchDelivery delivery, long bytes = 0)
    {
        _deliveries.Enqueue(delivery);
        Count += delivery.Count;
        Bytes += bytes;
        BareAnswers += IsBareAnswer(delivery.Notice) ? 1 : 0;
    }

    /// <summary>Takes the oldest delivery, or its part for the next <paramref name="watchesMax"/> watches.</summary>
    public WatchDelivery Dequeue(int watchesMax)
    {
        var delivery = _deliveries.Peek().Skip(_takenOfFirst);
        if (delivery.Count > watchesMax)
        {
            delivery = delivery.Take(watchesMax);
            _takenOfFirst += watchesMax;
        }
        else
        {
            _deliveries.Dequeue();
            _takenOfFirst = 0;
        }

        Count -= delivery.Count;
        Taken += delivery.Count;
        Bytes = Count == 0 ? 0 : Bytes;
        BareAnswers -= IsBareAnswer(delivery.Notice) ? 1 : 0;
        return delivery;
    }

    /// <summary>Adds each notice once for each of its watches.</summary>
    public void CopyTo(List<WatchNotice> notices)
    {
        var taken = _takenOfFirst;
        foreach (var delivery in _deliveries)
        {
            for (var watch = taken; watch < delivery.Count; watch++)
            {
                notices.Add(delivery.Notice);
            }

            taken = 0;
        }
    }

    /// <inheritdoc cref="Tables.Shrink{T}(Queue{T}, int)"/>
    public void Shrink(int usual) => _deliveries.Shrink(usual);

    public void Clear()
    {
        _deliveries.Clear();
        (_takenOfFirst, Count, Bytes, BareAnswers) = (0, 0, 0, 0);
    }

    /// <summary>A client may choose the number that stands for the whole stream, so the type matters too.</summary>
    private static bool IsBareAnswer(WatchNotice notice) =>
        notice is { WatchId: WatchNotice.WholeStream } and (WatchNotice.Refused or WatchNotice.Progress);
}
