using Concord.Mvcc;
using Concord.Store;

namespace Concord.Api.Etcd;

/// <summary>
/// What one watch stream keeps for its client: the notices in its queue, and those that are being written.
/// </summary>
internal sealed class WatchBacklog(WatchBacklogs all, WatchStream stream, string address) : IDisposable
{
    /// <summary>A notice and its place in a queue.</summary>
    private const int NoticeBytes = 120;

    /// <summary>A list with room for four changes.</summary>
    private const int EmptyListBytes = 88;

    private readonly TaskCompletionSource _tooSlow = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile Writing? _writing;

    /// <summary>The changes of a notice, or their previous pairs. Many streams may share them.</summary>
    public readonly record struct Part(IReadOnlyList<KeyVersion> Changes, bool IsPrevious);

    private sealed record Writing(WatchNotice[] Taken, WatchNotice Present, IReadOnlyList<KeyVersion?>? Previous);

    public string Address => address;

    /// <summary>Completes when the stream must end.</summary>
    public Task TooSlow => _tooSlow.Task;

    /// <summary>A list may have room for twice as many changes as it has.</summary>
    public static long ListBytes(WatchNotice.Events events) =>
        EmptyListBytes + (2L * IntPtr.Size * events.Changes.Count);

    /// <summary>Tells what the writer keeps while it waits for the client. It counts until the release.</summary>
    /// <param name="taken">The notices that were taken from the stream. They stay the same until the release.</param>
    /// <param name="present">The one that is being written.</param>
    /// <param name="previous">Its previous pairs, if the writer keeps them.</param>
    public void Keep(List<WatchDelivery> taken, WatchNotice present, IReadOnlyList<KeyVersion?>? previous)
    {
        var notices = _writing?.Taken ?? [.. taken.SelectMany(static one => Enumerable.Repeat(one.Notice, one.Count))];
        _writing = new(notices, present, previous);
        all.Notify();
    }

    public void Release() => _writing = null;

    public void End() => _tooSlow.TrySetResult();

    /// <summary>The revision at which the oldest notice was made. Null if nothing waits.</summary>
    /// <param name="notices">Any list to work with.</param>
    public long? OldestRevision(List<WatchNotice> notices)
    {
        if (_writing is { } writing)
        {
            return writing.Taken[0].Revision;
        }

        notices.Clear();
        stream.CopyWaiting(notices);
        return notices.Count > 0 ? notices[0].Revision : null;
    }

    /// <summary>Estimates the memory. Values count only if a compaction may have dropped them.</summary>
    /// <param name="notices">Any list to work with.</param>
    /// <param name="isNew">False for a part that was counted already.</param>
    public long Bytes(long compactedRevision, List<WatchNotice> notices, Func<Part, bool> isNew)
    {
        var writing = _writing;
        notices.Clear();
        notices.AddRange(writing?.Taken ?? []);
        stream.CopyWaiting(notices);
        var bytes = (long)NoticeBytes * notices.Count;
        foreach (var notice in notices)
        {
            if (notice is WatchNotice.Events events && isNew(new(events.Changes, IsPrevious: false)))
            {
                bytes += ListBytes(events) + (IsOld(events) ? OldValues.BytesOf(events.Changes) : 0);
            }
        }

        if (
            writing is { Present: WatchNotice.Events present, Previous: { } previous }
            && IsOld(present)
            && isNew(new(present.Changes, IsPrevious: true))
        )
        {
            bytes += previous.Sum(static pair => pair is null ? 0 : OldValues.BytesOf(pair));
        }

        return bytes;

        bool IsOld(WatchNotice.Events one) => one.Changes[0].ModRevision <= compactedRevision;
    }

    public void Dispose() => all.Remove(this);
}
