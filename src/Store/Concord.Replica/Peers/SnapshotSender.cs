using Concord.Raft;
using Concord.Storage;

namespace Concord.Replica.Peers;

/// <summary>
/// Sends snapshots to members that are too far behind for the log. Each transfer is a <see cref="SnapshotUpload"/> with
/// its own connection.
/// </summary>
/// <remarks>
/// A member takes one transfer at a time, and a new one ends the one before. A leader that has lost its leadership and
/// won it again may send a second snapshot while the first is in flight. The two would interrupt each other again and
/// again, and a large snapshot would never arrive. So the second one replaces the first here too.
/// </remarks>
/// <param name="done">Called on any thread, once for each <see cref="Send"/> that no later one has replaced. True if
/// the snapshot was delivered.</param>
/// <param name="unreadable">Called on any thread, before <paramref name="done"/>, if the file of the snapshot at this
/// entry cannot be read.</param>
internal sealed class SnapshotSender(
    PeerOptions options,
    SnapshotStore snapshots,
    PeerNetwork network,
    Action<MemberId, bool> done,
    Action<LogIndex> unreadable,
    PeerLog events
) : IDisposable
{
    private readonly List<Transfer> _transfers = [];

    /// <summary>Starts a transfer. Called within a turn of the replica.</summary>
    public void Send(RaftMessage.InstallSnapshot message)
    {
        foreach (var former in _transfers.Where(transfer => transfer.To == message.To))
        {
            former.Stop.Cancel();
        }

        foreach (var ended in _transfers.Where(static transfer => transfer.Ended.IsCompleted).ToArray())
        {
            ended.Stop.Dispose();
            _transfers.Remove(ended);
        }

        var stop = new CancellationTokenSource();
        var upload = new SnapshotUpload(
            message,
            options,
            snapshots,
            network.AddressesOf,
            done,
            unreadable,
            events,
            stop.Token
        );
        _transfers.Add(new(message.To, upload.Ended, stop));
        network.Transport.Send(upload);
    }

    /// <summary>Cancels all transfers. Do not call <see cref="Send"/> afterwards.</summary>
    public void Dispose()
    {
        _transfers.ForEach(static transfer => transfer.Stop.Cancel());
        foreach (var transfer in _transfers)
        {
            transfer.Ended.Wait();
            transfer.Stop.Dispose();
        }
    }

    private sealed record Transfer(MemberId To, Task Ended, CancellationTokenSource Stop);
}
