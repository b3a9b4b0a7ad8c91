using System.Buffers;
using System.Collections.Concurrent;
using Concord.Node;
using Concord.Raft;
using Concord.Store;

namespace Concord.Replica.Peers;

/// <summary>
/// The connections to the other members. It sends messages, follows the configuration, and reports received messages
/// and events. Its callers never wait for the network. It decides who is accepted and who is connected to, and an
/// <see cref="IPeerTransport"/> moves the bytes.
/// </summary>
internal sealed class PeerNetwork : IPeerNetwork, IPeerHost, IDisposable
{
    /// <summary>
    /// The most members whose addresses are taken from their hello. Each costs a thread, and a cluster has only a few
    /// members.
    /// </summary>
    private const int ToldMax = PeerListener.ConnectionsMax;

    private readonly PeerOptions _options;
    private readonly ReplicaMetrics _metrics;
    private readonly ConcurrentDictionary<MemberId, PeerTraffic> _traffic = new();
    private readonly PeerLog _events;
    private readonly Action<MemberId, PeerEvent> _report;
    private readonly Action<List<PeerMessage>, long> _received;
    private readonly Lock _lock = new();
    private readonly Dictionary<MemberId, IReadOnlyList<string>> _toldAddresses = [];
    private readonly Dictionary<MemberId, string> _gossip = [];

    /// <summary>How many connections from each member are open.</summary>
    private readonly Dictionary<MemberId, int> _connected = [];
    private HashSet<MemberId> _removed = [];
    private volatile Dictionary<MemberId, PeerSender> _senders = [];
    private volatile ClusterInfo _facts;
    private MemberDirectory _directory = MemberDirectory.Empty;
    private Membership _membership = Membership.Empty;
    private bool _isStopping;
    private int _isToldRemoved;

    /// <param name="transport">The network disposes it.</param>
    /// <param name="report">Called on any thread with the events of the connection to a member.</param>
    /// <param name="received">Called on a connection's thread with received messages. It may block to slow the sender
    /// down.</param>
    public PeerNetwork(
        PeerOptions options,
        IPeerTransport transport,
        ReplicaMetrics metrics,
        Action<MemberId, PeerEvent> report,
        Action<List<PeerMessage>, long> received,
        PeerLog events
    )
    {
        _options = options;
        _metrics = metrics;
        _events = events;
        _report = report;
        _received = received;
        Transport = transport;
        _facts = new(options.Identity.ClusterId, Self, MemberId.None, LogIndex.Zero, Membership.Empty);
    }

    public IPeerTransport Transport { get; }

    /// <summary>
    /// Returns this member's answer to <see cref="Ask"/>. It is called on the connections' threads and must not throw.
    /// </summary>
    public Func<ReadOnlyMemory<byte>> Tell { get; set; } = static () => default;

    /// <summary>As <see cref="Tell"/>, for an inquiry with a question.</summary>
    public Func<string, ReadOnlyMemory<byte>> Answer { get; set; } = static _ => default;

    /// <summary>Gets the notices of other members, on the connections' threads.</summary>
    public Action<ReadOnlyMemory<byte>> Noticed { get; set; } = static _ => { };

    /// <summary>
    /// Adds the sender of a hello to the cluster, or returns why not. It blocks the thread of the connection.
    /// </summary>
    public Func<PeerHello, string?> Admit { get; set; } =
        static _ => "it is still starting, or does not have --initial-cluster-state auto";

    /// <summary>The traffic with the members that messages are sent to now.</summary>
    public IReadOnlyList<PeerTraffic> Traffic => [.. _senders.Keys.Order().Select(TrafficOf)];

    private MemberId Self => new(_options.Identity.MemberId);

    public void Start() => Transport.Start(this);

    /// <summary>Connects to the members of the newest configuration, committed or not.</summary>
    public void Follow(Membership membership)
    {
        lock (_lock)
        {
            _membership = membership;
            _directory = MemberDirectory.Of(membership);
            Reconnect();
        }
    }

    /// <summary>
    /// Sets the answer for servers that ask for the cluster's members. From now on, members that the committed
    /// configuration has removed are refused with this reason. A removal that is not committed has no effect yet: it
    /// may be undone, and the cluster may need that member's vote for it.
    /// </summary>
    public void Publish(ClusterInfo facts)
    {
        _facts = facts;
        var removed = MemberDirectory.Of(facts.Membership).Removed.Except(Ids(facts.Membership)).ToHashSet();
        lock (_lock)
        {
            if (removed.SetEquals(_removed))
            {
                return;
            }

            _removed = removed;
            Reconnect();
        }

        Transport.Close(removed);
    }

    /// <summary>Queues a message until <see cref="Flush"/>. False if it was dropped: it is then never sent.</summary>
    /// <param name="bytes">The approximate size of the message.</param>
    public bool Send(MemberId to, PeerMessage message, int bytes) =>
        _senders.TryGetValue(to, out var sender) && sender.Add(message, bytes);

    public bool Send(RaftMessage message)
    {
        var isTaken = Send(message.To, new PeerMessage.Raft(message), SizeOf(message));
        if (isTaken && message is RaftMessage.Heartbeat)
        {
            TrafficOf(message.To).HeartbeatSent();
        }

        if (!isTaken && message is RaftMessage.HeartbeatResponse)
        {
            TryToldAddresses(message.To);
        }

        return isTaken;
    }

    /// <summary>Sends the queued messages.</summary>
    public void Flush()
    {
        foreach (var (_, sender) in _senders)
        {
            sender.Flush();
        }
    }

    /// <summary>Any thread may call it. A member of 0.5 would close its connection, so it gets no notice.</summary>
    public void Notify(ReadOnlyMemory<byte> notice)
    {
        foreach (var (_, sender) in _senders)
        {
            if (sender.IsConnected && sender.LastVersion >= Feature.Questions.Level.PeerVersion())
            {
                sender.Add(new PeerMessage.Notice(notice), notice.Length);
                sender.Flush();
            }
        }
    }

    public bool IsConnected(MemberId member) => _senders.TryGetValue(member, out var sender) && sender.IsConnected;

    public IReadOnlyList<MemberId> ConnectedMembers =>
        [.. _senders.Where(static pair => pair.Value.IsConnected).Select(static pair => pair.Key)];

    /// <inheritdoc cref="PeerSender.LastVersion"/>
    public int LastVersionOf(MemberId member) => _senders.GetValueOrDefault(member)?.LastVersion ?? 0;

    /// <inheritdoc cref="Store.ICluster.ReleaseOf"/>
    public string LastReleaseOf(MemberId member) => _senders.GetValueOrDefault(member)?.LastRelease ?? "";

    /// <summary>The addresses that messages to a member go to. Empty if the member is unknown.</summary>
    public IReadOnlyList<string> AddressesOf(MemberId member)
    {
        lock (_lock)
        {
            return UrlsOf(member);
        }
    }

    /// <summary>Asks another member for data that is in no log. Blocks until it has answered.</summary>
    /// <returns>Null if the member does not answer. Empty if its version does not know the question, which can happen
    /// during an update.</returns>
    public ReadOnlyMemory<byte>? Ask(MemberId member, string question, CancellationToken cancellation)
    {
        if (!_senders.TryGetValue(member, out var sender) || !sender.IsConnected)
        {
            return null;
        }

        var hello = _options.HelloTo(member, PeerConnectionKind.Inquiry) with { PeerUrls = [], Question = question };
        foreach (var url in AddressesOf(member))
        {
            try
            {
                using var connection = PeerConnection.Open(new(url), hello, _options, cancellation);
                using var ending = connection.EndWith(cancellation);
                if (connection.Reader.TryRead(out var answer))
                {
                    return answer;
                }
            }
            catch (Exception error)
                when (error
                        is IOException
                            or System.Net.Sockets.SocketException
                            or ObjectDisposedException
                            or OperationCanceledException
                )
            {
                // The next address may work. If the member is down, its <see cref="PeerSender"/> reports that.
            }
        }

        return null;
    }

    /// <summary>The gossip addresses of the members that have connected and gossip.</summary>
    public IReadOnlyList<string> GossipAddresses
    {
        get
        {
            lock (_lock)
            {
                return
                [
                    .. _gossip
                        .Where(told => told.Value.Length > 0 && !_removed.Contains(told.Key))
                        .Select(static told => told.Value),
                ];
            }
        }
    }

    /// <summary>Writes the answer to the hello of a new connection, which the transport then sends.</summary>
    /// <returns>What the other side sends next, or null if the connection ends after the answer. A connection for
    /// messages needs a call of <see cref="Ended"/>, even if the answer cannot be sent.</returns>
    public PeerConnectionKind? Greet(PeerHello hello, string address, FrameBuffer answer)
    {
        if (Refuse(hello) is { } refusal)
        {
            refusal.Encode(answer);
            _events.Refused(address, refusal.Text);
            return null;
        }

        var version = _options.Versions.CommonWith(hello.Versions) ?? 0;
        new PeerWelcome(PeerRefusal.None, "", version) { Release = _options.Release }.Encode(answer);
        switch (hello.Lane)
        {
            case PeerConnectionKind.Question:
                (_facts with { HasDefaultRetention = _options.Identity.HasDefaultRetention }).Encode(answer);
                return null;
            case PeerConnectionKind.Inquiry:
                // Clients decide how long the answer is. If it does not fit, this member counts as silent.
                var told = hello.Question.Length == 0 ? Tell() : Answer(hello.Question);
                if (told.Length <= FrameBuffer.PayloadBytesMax)
                {
                    answer.Begin();
                    answer.Write(told.Span);
                    answer.End();
                }

                return null;
            case PeerConnectionKind.Snapshot:
                return PeerConnectionKind.Snapshot;
            default:
                // This runs before the welcome is sent. After the welcome, this side must be able to answer the member,
                // and may need its new address.
                TakeAddresses(hello);
                _senders.GetValueOrDefault(hello.From)?.LastVersion = version;
                _events.Accepted(hello.From.ToString(), hello.Name, address);
                return PeerConnectionKind.Messages;
        }
    }

    /// <summary>
    /// Reads the next message of a connection and all that have arrived with it, and passes them on together. False at
    /// the end of the connection.
    /// </summary>
    /// <exception cref="IOException">The connection broke, or a message is damaged.</exception>
    public bool Receive(MemberId from, FrameReader reader)
    {
        if (!reader.TryRead(out var payload))
        {
            return false;
        }

        var messages = new List<PeerMessage>();
        var bytes = 0L;
        do
        {
            bytes += payload.Length;
            var message = PeerCodec.Decode(from, payload);
            if (message is PeerMessage.Notice notice)
            {
                Noticed(notice.Content);
            }
            else
            {
                messages.Add(message);
            }
        } while (reader.HasFrame && reader.TryRead(out payload));

        TrafficOf(from).Received(messages, bytes);
        if (messages.Count > 0)
        {
            _received(messages, bytes);
        }

        return true;
    }

    /// <summary>
    /// The connection from a member has ended. Its answers came over it, so the connection to the member may be broken
    /// too.
    /// </summary>
    public void Ended(MemberId member, string reason)
    {
        _events.Ended(member.ToString(), reason);
        TrafficOf(member).ReceiveFailed();
        lock (_lock)
        {
            if (--_connected[member] == 0)
            {
                _connected.Remove(member);
                Reconnect();
            }
        }

        _report(member, PeerEvent.ConnectionLost);
        if (_senders.TryGetValue(member, out var sender))
        {
            sender.Suspect();
        }
    }

    public void Dispose()
    {
        PeerSender[] senders;
        lock (_lock)
        {
            _isStopping = true;
            senders = [.. _senders.Values];
            _senders = [];
        }

        // In parallel, because each may still have messages to send.
        Parallel.ForEach(senders, static sender => sender.Dispose());
        Transport.Dispose();
    }

    /// <summary>Only entries make a message large.</summary>
    private static int SizeOf(RaftMessage message)
    {
        const int Rest = 64;
        if (message is not RaftMessage.AppendEntries append)
        {
            return Rest;
        }

        var bytes = Rest;
        foreach (ref readonly var entry in append.Entries.Span)
        {
            bytes += entry.Data.Length + 16;
        }

        return bytes;
    }

    private static MemberId[] Ids(Membership membership) =>
        [.. membership.Voters.Union(membership.OutgoingVoters).Union(membership.Learners)];

    private PeerWelcome? Refuse(PeerHello hello)
    {
        var me = $"member {Self} ('{_options.Identity.Name}') of cluster {_options.Identity.ClusterId:x}";
        if (hello.Versions.IsBelowBaseline)
        {
            return new(PeerRefusal.WrongVersion, $"this is {me}, which is too new: {PeerVersions.UpgradeAdvice}");
        }

        if (_options.Versions.CommonWith(hello.Versions) is null)
        {
            return new(
                PeerRefusal.WrongVersion,
                $"this is {me} and speaks {_options.Versions} of the peer protocol, not {hello.Versions}: "
                    + $"update one step at a time, from release to release"
            );
        }

        if (hello.Lane == PeerConnectionKind.Question)
        {
            return !hello.From.IsNone && Admit(hello) is { } reason ? new(PeerRefusal.NotAdded, reason) : null;
        }

        if (hello.ClusterId != _options.Identity.ClusterId)
        {
            return new(
                PeerRefusal.WrongCluster,
                $"this is {me}, not of cluster {hello.ClusterId:x}: compare --initial-cluster and "
                    + $"--initial-cluster-token, and check which cluster the data directory belongs to"
                    + "; restored members need the same backup"
            );
        }

        if (hello.To != Self)
        {
            return new(
                PeerRefusal.WrongMember,
                $"this is {me}, not member {hello.To}: two members share an address, or one took over the other's"
            );
        }

        if (hello.From == Self)
        {
            return new(
                PeerRefusal.SameMember,
                $"this is {me}, and the connecting process has the same id: "
                    + $"two processes run with copies of one data directory"
            );
        }

        lock (_lock)
        {
            return _removed.Contains(hello.From)
                ? new(PeerRefusal.Removed, $"member {hello.From} has been permanently removed from the cluster")
                : null;
        }
    }

    /// <summary>
    /// Takes the addresses from a member's hello. This member must be able to answer a member that it does not know,
    /// because that member may be in a newer configuration.
    /// </summary>
    private void TakeAddresses(PeerHello hello)
    {
        lock (_lock)
        {
            _connected[hello.From] = _connected.GetValueOrDefault(hello.From) + 1;
            if (_toldAddresses.Count >= ToldMax && !_toldAddresses.ContainsKey(hello.From))
            {
                return;
            }

            _toldAddresses[hello.From] =
            [
                .. hello.PeerUrls.Where(static url =>
                    Uri.TryCreate(url, UriKind.Absolute, out var known) && known.Port > 0
                ),
            ];
            _gossip[hello.From] = hello.GossipAddress;
            Reconnect();
        }
    }

    /// <summary>
    /// Lets the sender also try the addresses from the member's hello. The local configuration may be older than the
    /// member's change of address, and the newer one only arrives after this member has answered. Call this only for a
    /// member that leads. Any other sender may be the old process at the address from before the change. Its vote would
    /// ignore what the member has acknowledged since.
    /// </summary>
    private void TryToldAddresses(MemberId member)
    {
        lock (_lock)
        {
            if (_senders.TryGetValue(member, out var sender) && _toldAddresses.TryGetValue(member, out var told))
            {
                sender.FallBackTo(told);
            }
        }
    }

    private PeerTraffic TrafficOf(MemberId member) =>
        _traffic.GetOrAdd(member, static (member, metrics) => new(member, metrics.RoundTrip), _metrics);

    /// <summary>
    /// Keeps a sender for each member of the configuration and each one that is connected, except removed ones.
    /// </summary>
    private void Reconnect()
    {
        if (_isStopping)
        {
            return;
        }

        var members = Ids(_membership);
        foreach (var gone in _toldAddresses.Keys.Except(members).Where(told => !_connected.ContainsKey(told)).ToArray())
        {
            _toldAddresses.Remove(gone);
            _gossip.Remove(gone);
        }

        var wanted = members
            .Union(_toldAddresses.Keys)
            .Where(member => member != Self && !_removed.Contains(member))
            .ToHashSet();

        // A hello may name any member, so the counters of strangers would pile up.
        foreach (var gone in _traffic.Keys.Except(members).Where(known => !_connected.ContainsKey(known)))
        {
            _traffic.TryRemove(gone, out _);
        }

        var senders = new Dictionary<MemberId, PeerSender>();
        foreach (var member in wanted)
        {
            var urls = UrlsOf(member);
            if (_senders.TryGetValue(member, out var sender))
            {
                sender.MoveTo(urls);
                senders.Add(member, sender);
            }
            else if (urls.Count > 0)
            {
                senders.Add(member, Transport.Connect(new(_options, member, urls, TrafficOf(member), Report, _events)));
            }
        }

        var left = _senders.Where(pair => !wanted.Contains(pair.Key)).Select(pair => pair.Value).ToArray();
        _senders = senders;

        // Closing a connection can wait for a write, and the replica must not wait for it.
        Array.ForEach(left, static sender => sender.DisposeSoon());
    }

    /// <summary>
    /// The addresses at which a member is tried. Where a store has the only vote, servers may come back with other
    /// addresses. So the addresses from the hello count too: this member only learns the new configuration if it can
    /// answer.
    /// </summary>
    private IReadOnlyList<string> UrlsOf(MemberId member)
    {
        var (agreed, told) = (_directory[member].PeerUrls, _toldAddresses.GetValueOrDefault(member) ?? []);
        return agreed.Count == 0 ? told
            : _membership.IsDecidedByStores ? [.. agreed.Union(told)]
            : agreed;
    }

    private void Report(MemberId member, PeerEvent what)
    {
        if (what == PeerEvent.Removed && Interlocked.Exchange(ref _isToldRemoved, 1) == 0)
        {
            _events.Removed(member.ToString());
        }

        _report(member, what);
    }
}
