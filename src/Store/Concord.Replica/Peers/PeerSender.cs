using System.Net.Sockets;
using Concord.Raft;

namespace Concord.Replica.Peers;

/// <summary>The member that a <see cref="PeerSender"/> sends to, and those who learn how that goes.</summary>
/// <param name="Report">Called with the events of the connection, on the sender's thread or a caller's.</param>
internal sealed record PeerRoute(
    PeerOptions Options,
    MemberId Member,
    IReadOnlyList<string> Urls,
    PeerTraffic Traffic,
    Action<MemberId, PeerEvent> Report,
    PeerLog Events
);

/// <summary>
/// Sends the messages to one other member. This class has the queue and the decisions: what is dropped, which addresses
/// are tried, and what a failure means. A subclass of the transport keeps the connection and writes to it. Lost
/// messages are not sent again: Raft repeats its own, and a call must not be executed twice.
/// </summary>
internal abstract class PeerSender(PeerRoute route) : IDisposable
{
    /// <summary>
    /// How long a sender keeps checking a connection that may be broken. When a process ends, its connections are not
    /// all closed at the same moment.
    /// </summary>
    protected static readonly TimeSpan SuspicionTime = TimeSpan.FromSeconds(2);

    private List<PeerMessage> _waiting = [];
    private long _waitingBytes;
    private bool _isDropping;
    private IReadOnlyList<string> _urls = route.Urls;
    private IReadOnlyList<string> _fallback = [];
    private volatile int _version;
    private volatile int _lastVersion;
    private volatile string _lastRelease = "";
    private volatile bool _isEnding;

    // Used only by the one who keeps the connection.
    private string? _lastProblem;
    private TimeSpan _retry = route.Options.RetryMin;

    /// <summary>How many addresses of this round have not refused the connection.</summary>
    private int _unrefused;

    public bool IsConnected => _version > 0;

    /// <summary>
    /// The version of the last connection in either direction, also after its end. 0 if there was none.
    /// </summary>
    public int LastVersion
    {
        get => _lastVersion;
        set => _lastVersion = value;
    }

    /// <inheritdoc cref="Store.ICluster.ReleaseOf"/>
    public string LastRelease => _lastRelease;

    protected PeerRoute Route => route;

    /// <summary>Guards the queue and the addresses. It is pulsed when the addresses change.</summary>
    protected object Gate { get; } = new();

    protected bool HasWaiting => _waiting.Count > 0;

    protected long WaitingBytes => _waitingBytes;

    /// <summary>The addresses have changed since the last round began, so the connection must end.</summary>
    protected bool IsMoved { get; private set; }

    /// <summary>The sender is no longer needed, so the end of its connection is no news.</summary>
    protected bool IsEnding
    {
        get => _isEnding;
        set => _isEnding = value;
    }

    /// <summary>The messages of <see cref="TryTake"/>. The subclass clears the list when it has encoded them.</summary>
    protected List<PeerMessage> Taken { get; private set; } = [];

    protected PeerHello Hello =>
        route.Options.HelloTo(route.Member, PeerConnectionKind.Messages) with
        {
            GossipAddress = route.Options.GossipAddress,
        };

    /// <summary>Reconnects if the member's addresses have changed.</summary>
    public void MoveTo(IReadOnlyList<string> urls)
    {
        lock (Gate)
        {
            if (urls.Count == 0 || _urls.SequenceEqual(urls))
            {
                return;
            }

            _urls = urls;
            IsMoved = true;
            Monitor.Pulse(Gate);
        }
    }

    /// <summary>Sets addresses for the next try to connect, after the others. Ignored while connected.</summary>
    public void FallBackTo(IReadOnlyList<string> urls)
    {
        lock (Gate)
        {
            _fallback = IsConnected ? [] : urls;
        }
    }

    /// <summary>
    /// Queues a message until the next <see cref="Flush"/>. False if it was dropped, because there is no connection or
    /// the queue is full.
    /// </summary>
    public bool Add(PeerMessage message, int bytes)
    {
        lock (Gate)
        {
            if (!IsConnected || !HasRoom(message, bytes))
            {
                route.Traffic.SendFailed();
                if (!_isDropping)
                {
                    _isDropping = true;
                    Report(PeerEvent.MessagesLost);
                }

                return false;
            }

            _isDropping = false;
            _waiting.Add(message);
            _waitingBytes += bytes;
            return true;
        }
    }

    /// <summary>Has the queued messages sent. It never waits.</summary>
    public abstract void Flush();

    /// <summary>
    /// The other member's connection to this one has ended. If its process has ended, this connection is closed too.
    /// The sender checks that now, not with the next message.
    /// </summary>
    public abstract void Suspect();

    /// <summary>Sends the queued messages and closes the connection.</summary>
    public abstract void Dispose();

    /// <summary>Like <see cref="Dispose"/>, but it never waits.</summary>
    public abstract void DisposeSoon();

    /// <summary>An empty queue has room for a message of any size.</summary>
    protected virtual bool HasRoom(PeerMessage message, int bytes) =>
        _waitingBytes == 0 || _waitingBytes + bytes <= route.Options.QueueBytesMax;

    /// <summary>Begins a round of tries to connect. Returns the addresses, in the order to try them.</summary>
    protected IReadOnlyList<string> BeginRound()
    {
        lock (Gate)
        {
            string[] urls = [.. _urls.Union(_fallback)];
            _fallback = [];
            IsMoved = false;
            _unrefused = urls.Length;
            return urls;
        }
    }

    /// <summary>The try to connect to one address has failed.</summary>
    protected void Failed(string url, Exception error)
    {
        if (error is PeerRefusedException refusal)
        {
            Problem($"{url} refused this member: {refusal.Message}");
            Report(refusal.Refusal == PeerRefusal.Removed ? PeerEvent.Removed : PeerEvent.Unreachable);
            return;
        }

        Problem($"{url}: {error.Message}");
        if (error is SocketException { SocketErrorCode: SocketError.ConnectionRefused } && --_unrefused == 0)
        {
            Report(PeerEvent.ConnectionRefused);
        }
    }

    /// <summary>Returns the pause after a round without a connection.</summary>
    /// <param name="random">A random number from 0 to 1.</param>
    protected TimeSpan NextPause(double random)
    {
        var pause = _retry * (0.5 + 0.5 * random);
        _retry = _retry * 2 < route.Options.RetryMax ? _retry * 2 : route.Options.RetryMax;
        return pause;
    }

    protected void Connected(string url, int version, string release = "")
    {
        lock (Gate)
        {
            _lastVersion = version;
            _lastRelease = release;
            _version = version;
            _fallback = [];
            _isDropping = false;
        }

        _lastProblem = null;
        _retry = route.Options.RetryMin;
        route.Events.Connected(route.Member.ToString(), url);
        Report(PeerEvent.Connected);
    }

    /// <summary>Moves the queued messages to <see cref="Taken"/>. The caller holds <see cref="Gate"/>.</summary>
    protected bool TryTake()
    {
        if (!HasWaiting)
        {
            return false;
        }

        (_waiting, Taken) = (Taken, _waiting);
        _waitingBytes = 0;
        return true;
    }

    /// <summary>The connection has ended. The messages that were not written are dropped.</summary>
    protected void Lost(Exception error)
    {
        lock (Gate)
        {
            _version = 0;
            _waiting.Clear();
            _waitingBytes = 0;
        }

        Taken.Clear();
        route.Traffic.Disconnected();
        if (!IsEnding)
        {
            Problem($"the connection was lost: {error.Message}");
            Report(PeerEvent.ConnectionLost);
        }
    }

    private void Report(PeerEvent what) => route.Report(route.Member, what);

    /// <summary>Logs a problem, but not the same one again and again.</summary>
    private void Problem(string problem)
    {
        if (problem != _lastProblem && !IsEnding)
        {
            _lastProblem = problem;
            route.Events.CannotReach(route.Member.ToString(), problem);
        }
    }
}
