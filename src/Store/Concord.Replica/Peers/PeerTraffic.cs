using System.Diagnostics;
using System.Diagnostics.Metrics;
using Concord.Raft;

namespace Concord.Replica.Peers;

/// <summary>
/// Counts the traffic with one other member since this process started, over all connections. The connections' threads
/// write it and any thread reads it.
/// </summary>
internal sealed class PeerTraffic(MemberId member, Histogram<double> roundTrip)
{
    private readonly KeyValuePair<string, object?> _to = new("To", member.ToString());
    private long _sentBytes;
    private long _receivedBytes;
    private long _sendFailures;
    private long _receiveFailures;
    private long _disconnects;
    private long _heartbeatSent;

    public MemberId Member => member;

    public long SentBytes => Volatile.Read(ref _sentBytes);

    public long ReceivedBytes => Volatile.Read(ref _receivedBytes);

    /// <summary>Messages that were dropped, because there was no connection or the queue was full.</summary>
    public long SendFailures => Volatile.Read(ref _sendFailures);

    /// <summary>How often a connection from the member ended, other than by a stop of this process.</summary>
    public long ReceiveFailures => Volatile.Read(ref _receiveFailures);

    /// <summary>How often a connection to the member broke.</summary>
    public long Disconnects => Volatile.Read(ref _disconnects);

    public void Sent(int bytes) => Interlocked.Add(ref _sentBytes, bytes);

    public void SendFailed() => Interlocked.Increment(ref _sendFailures);

    public void ReceiveFailed() => Interlocked.Increment(ref _receiveFailures);

    /// <summary>
    /// The connection broke. A heartbeat without an answer is forgotten, so that a later answer is not matched with it.
    /// </summary>
    public void Disconnected()
    {
        Interlocked.Increment(ref _disconnects);
        Volatile.Write(ref _heartbeatSent, 0);
    }

    /// <summary>A heartbeat was sent. The time is measured for the oldest one without an answer.</summary>
    public void HeartbeatSent()
    {
        if (Volatile.Read(ref _heartbeatSent) == 0)
        {
            Volatile.Write(ref _heartbeatSent, Stopwatch.GetTimestamp());
        }
    }

    public void Received(List<PeerMessage> messages, long bytes)
    {
        Interlocked.Add(ref _receivedBytes, bytes);
        if (Volatile.Read(ref _heartbeatSent) == 0)
        {
            return;
        }

        foreach (var message in messages)
        {
            if (
                message is PeerMessage.Raft { Message: RaftMessage.HeartbeatResponse }
                && Interlocked.Exchange(ref _heartbeatSent, 0) is not 0 and var sent
            )
            {
                roundTrip.Record(Stopwatch.GetElapsedTime(sent).TotalSeconds, _to);
                return;
            }
        }
    }
}
