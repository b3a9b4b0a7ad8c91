using System.Threading.Channels;
using Concord.Node;
using Concord.Raft;
using Concord.Replica.Peers;
using Concord.Storage;
using Microsoft.Extensions.Logging.Abstractions;

namespace Concord.Tests.Peers;

/// <summary>The peer network of one member, with its own port and a record of its events and messages.</summary>
internal sealed class PeerEnd : IDisposable
{
    private readonly Channel<PeerMessage> _messages = Channel.CreateUnbounded<PeerMessage>();
    private readonly Channel<(MemberId Member, PeerEvent What)> _events = Channel.CreateUnbounded<(
        MemberId,
        PeerEvent
    )>();
    private readonly ManualResetEventSlim _open = new(initialState: true);

    public PeerEnd(
        ulong id,
        ulong cluster = 1,
        int port = 0,
        PeerTls? tls = null,
        long queueBytesMax = 32 << 20,
        Action<MemberId, PeerConnection>? snapshot = null,
        PeerVersions? versions = null,
        TimeSpan? handshakeTimeout = null,
        string release = "1.0.0"
    )
    {
        Id = new(id);
        var scheme = tls is null ? "http" : "https";
        Options = new()
        {
            Identity = new MemberIdentity(cluster, id, $"n{id}"),
            ListenUrls = [new($"{scheme}://127.0.0.1:{port}")],
            AdvertiseUrls = [],
            Tls = tls,
            QueueBytesMax = queueBytesMax,
            Versions = versions ?? PeerVersions.Spoken,
            Release = release,
            RetryMax = TimeSpan.FromMilliseconds(20),
        };
        Options = Options with { HandshakeTimeout = handshakeTimeout ?? Options.HandshakeTimeout };
        var log = new PeerLog(NullLogger.Instance);
        var transport = new SocketTransport(Options, snapshot ?? ((_, _) => { }), log);
        Port = transport.Endpoints[0].Port;
        Network = new(
            Options,
            transport,
            new(),
            (member, what) => _events.Writer.TryWrite((member, what)),
            Receive,
            log
        );
        Network.Start();
        Url = $"{scheme}://127.0.0.1:{Port}";
    }

    public MemberId Id { get; }

    public PeerOptions Options { get; }

    public PeerNetwork Network { get; }

    public int Port { get; }

    public string Url { get; set; }

    private static CancellationToken Patience => new CancellationTokenSource(TimeSpan.FromSeconds(30)).Token;

    /// <summary>Sets the committed configuration to these members. Another one was removed.</summary>
    public void Agree(PeerEnd removed, params PeerEnd[] ends)
    {
        Follow(ends);
        var membership = Membership.Of([.. ends.Select(end => end.Id)]) with
        {
            Context = MemberDirectory.Empty.WithRemoved([removed.Id]).Encode(),
        };
        Network.Publish(new(Options.Identity.ClusterId, Id, MemberId.None, new(1), membership));
    }

    /// <summary>Makes these ends the members that this one knows.</summary>
    public void Follow(params PeerEnd[] ends)
    {
        var directory = ends.Aggregate(MemberDirectory.Empty, (known, end) =>
            known.With(end.Id, new($"n{end.Id}", [end.Url], []))
        );
        Network.Follow(Membership.Of([.. ends.Select(end => end.Id)]) with { Context = directory.Encode() });
    }

    public static void Connect(params PeerEnd[] ends)
    {
        foreach (var end in ends)
        {
            end.Follow(ends);
        }
    }

    /// <summary>Waits for an event about a member and ignores other events before it.</summary>
    public async Task ExpectAsync(MemberId member, PeerEvent what)
    {
        // One limit for the whole wait, because a refused member causes other events without end.
        var patience = Patience;
        while (await _events.Reader.ReadAsync(patience) != (member, what)) { }
    }

    public async Task<(MemberId Member, PeerEvent What)> NextEventAsync() => await _events.Reader.ReadAsync(Patience);

    public void ForgetEvents()
    {
        while (_events.Reader.TryRead(out _)) { }
    }

    public async Task<PeerMessage> ReceiveAsync() => await _messages.Reader.ReadAsync(Patience);

    public bool Send(PeerEnd to, long number, int bytes = 0)
    {
        var sent = Network.Send(to.Id, new PeerMessage.Propose([number], [new byte[bytes]]), bytes);
        Network.Flush();
        return sent;
    }

    /// <summary>The replica takes no messages until <see cref="TakeAgain"/>.</summary>
    public void StopTaking() => _open.Reset();

    public void TakeAgain() => _open.Set();

    public void Dispose()
    {
        _open.Set();
        Network.Dispose();
    }

    private void Receive(List<PeerMessage> messages, long bytes)
    {
        _open.Wait();
        messages.ForEach(message => _messages.Writer.TryWrite(message));
    }
}
