using System.Net;
using System.Net.Sockets;
using Concord.Node;
using Concord.Raft;
using Concord.Replica.Peers;
using Microsoft.Extensions.Logging.Abstractions;

namespace Concord.Tests.Peers;

/// <summary>Tests the peer network with real sockets on loopback.</summary>
public sealed class PeerNetworkTests
{
    private static CancellationToken Patience => new CancellationTokenSource(TimeSpan.FromSeconds(30)).Token;

    [Fact]
    public void A_name_that_is_too_long_to_resolve_is_an_unknown_host()
    {
        using PeerEnd a = new(1);
        var url = new Uri($"http://{string.Concat(Enumerable.Repeat("long.", 60))}invalid:{a.Port}");
        var hello = a.Options.HelloTo(new(2), PeerConnectionKind.Messages);

        var error = Assert.Throws<SocketException>(() => PeerConnection.Open(url, hello, a.Options, Patience));

        Assert.Equal(SocketError.HostNotFound, error.SocketErrorCode);
    }

    [Fact]
    public async Task Messages_arrive_once_and_in_order()
    {
        using PeerEnd a = new(1),
            b = new(2);
        PeerEnd.Connect(a, b);
        await a.ExpectAsync(b.Id, PeerEvent.Connected);
        for (var i = 0; i < 5_000; i++)
        {
            Assert.True(a.Send(b, i, bytes: i % 700));
        }

        for (var i = 0; i < 5_000; i++)
        {
            var message = Assert.IsType<PeerMessage.Propose>(await b.ReceiveAsync());
            Assert.Equal((a.Id, (long)i, i % 700), (message.From, message.Numbers[0], message.Commands[0].Length));
        }
    }

    [Fact]
    public async Task A_member_whose_answer_is_too_long_for_a_frame_counts_as_silent()
    {
        using PeerEnd a = new(1),
            b = new(2);
        PeerEnd.Connect(a, b);
        await a.ExpectAsync(b.Id, PeerEvent.Connected);

        b.Network.Tell = static () => new byte[FrameBuffer.PayloadBytesMax + 1];
        Assert.Null(a.Network.Ask(b.Id, "", Patience));

        b.Network.Tell = static () => new byte[3];
        Assert.Equal(3, a.Network.Ask(b.Id, "", Patience)?.Length);
    }

    [Fact]
    public async Task Inquiries_that_were_given_up_while_they_waited_get_no_answer()
    {
        using var slow = new ManualResetEventSlim();
        using PeerEnd a = new(1),
            b = new(2);
        PeerEnd.Connect(a, b);
        await a.ExpectAsync(b.Id, PeerEvent.Connected);
        var answers = 0;
        b.Network.Tell = () =>
        {
            Interlocked.Increment(ref answers);
            slow.Wait(Patience);
            return new byte[3];
        };

        for (var i = 0; i < 10; i++)
        {
            using var impatient = new CancellationTokenSource(TimeSpan.FromMilliseconds(50));
            Assert.Null(a.Network.Ask(b.Id, "", impatient.Token));
        }

        slow.Set();
        Assert.Equal(3, a.Network.Ask(b.Id, "", Patience)?.Length);
        Assert.InRange(answers, 1, PeerListener.InquiriesMax + 1);
    }

    [Fact]
    public void Linux_ends_a_connection_whose_bytes_are_not_acknowledged()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Only Linux has TCP_USER_TIMEOUT.");
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        var milliseconds = new byte[4];

        PeerConnection.Tune(socket, TimeSpan.FromSeconds(5));

        socket.GetRawSocketOption((int)ProtocolType.Tcp, 18, milliseconds);
        Assert.Equal(6000, BitConverter.ToInt32(milliseconds));
    }

    [Fact]
    public async Task A_member_that_ends_is_reported_refused_and_one_that_is_back_connected()
    {
        using PeerEnd a = new(1);
        int port;
        using (PeerEnd b = new(2))
        {
            port = b.Port;
            PeerEnd.Connect(a, b);
            await a.ExpectAsync(b.Id, PeerEvent.Connected);
            await b.ExpectAsync(a.Id, PeerEvent.Connected);
        }

        await a.ExpectAsync(new(2), PeerEvent.ConnectionLost);
        await a.ExpectAsync(new(2), PeerEvent.ConnectionRefused);
        Assert.False(a.Network.Send(new(2), new PeerMessage.Propose([1], [default]), 0));

        using PeerEnd again = new(2, port: port);
        await a.ExpectAsync(again.Id, PeerEvent.Connected);
        Assert.True(a.Send(again, 2));
        Assert.Equal(2, ((PeerMessage.Propose)await again.ReceiveAsync()).Numbers[0]);
    }

    [Fact]
    public async Task An_unknown_member_is_answered_at_the_address_that_it_announces()
    {
        using PeerEnd known = new(1),
            stranger = new(2);
        var told = stranger.Options with { AdvertiseUrls = ["no address", "http://", stranger.Url] };
        using var connection = PeerConnection.Open(new(known.Url), Hello(told, known.Id), told, Patience);

        await known.ExpectAsync(stranger.Id, PeerEvent.Connected);

        Assert.True(known.Send(stranger, 9));
        Assert.Equal(9, ((PeerMessage.Propose)await stranger.ReceiveAsync()).Numbers[0]);
    }

    [Fact]
    public async Task The_counters_of_an_unknown_member_end_with_its_connection()
    {
        using PeerEnd known = new(1),
            stranger = new(2);
        var told = stranger.Options with { AdvertiseUrls = [stranger.Url] };
        PeerConnection.Open(new(known.Url), Hello(told, known.Id), told, Patience).Dispose();
        await known.ExpectAsync(stranger.Id, PeerEvent.ConnectionLost);

        using var again = PeerConnection.Open(new(known.Url), Hello(told, known.Id), told, Patience);

        Assert.Equal(0, Assert.Single(known.Network.Traffic).ReceiveFailures);
    }

    [Fact]
    public async Task Unfinished_handshakes_neither_keep_a_member_out_nor_displace_one()
    {
        using PeerEnd a = new(1, handshakeTimeout: TimeSpan.FromHours(1)),
            b = new(2),
            c = new(3);
        using var earlier = PeerConnection.Open(new(a.Url), Hello(b.Options, a.Id), b.Options, Patience);
        List<Socket> silent = [];
        try
        {
            while (silent.Count < PeerListener.ConnectionsMax - 1)
            {
                silent.Add(new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp));
                await silent[^1].ConnectAsync(IPAddress.Loopback, a.Port, Patience);
            }

            var patient = c.Options with { HandshakeTimeout = TimeSpan.FromMinutes(1) };
            using var later = PeerConnection.Open(new(a.Url), Hello(patient, a.Id), patient, Patience);

            Assert.False(earlier.IsClosed);
            Assert.True(silent[0].Poll(TimeSpan.FromSeconds(30), SelectMode.SelectRead));
            Assert.False(silent[^1].Poll(0, SelectMode.SelectRead));
        }
        finally
        {
            silent.ForEach(static socket => socket.Dispose());
        }
    }

    [LinuxOnly("a second loopback address")]
    [Fact]
    public async Task A_host_that_fills_the_port_is_refused_at_once_while_others_wait()
    {
        using PeerEnd a = new(1, handshakeTimeout: TimeSpan.FromHours(1));
        using var listener = new PeerListener(a.Options, static (_, _) => { }, new(NullLogger.Instance));
        List<Socket> silent = [];
        try
        {
            // All wait in the system's queue: those that fill the port, one more, one of another host, and a last one.
            foreach (var host in Enumerable.Repeat(2, PeerListener.ConnectionsMax + 1).Concat([1, 2]))
            {
                silent.Add(new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp));
                silent[^1].Bind(new IPEndPoint(IPAddress.Parse($"127.0.0.{host}"), 0));
                await silent[^1].ConnectAsync(listener.Endpoints[0], Patience);
            }

            listener.Start(a.Network);

            Assert.True(silent[1].Poll(TimeSpan.FromSeconds(30), SelectMode.SelectRead));
            Assert.Equal(
                [0, 1, PeerListener.ConnectionsMax],
                Enumerable.Range(0, silent.Count).Where(i => silent[i].Poll(0, SelectMode.SelectRead))
            );
        }
        finally
        {
            silent.ForEach(static socket => socket.Dispose());
        }
    }

    [Fact]
    public void Strangers_are_refused_with_what_does_not_fit()
    {
        using PeerEnd a = new(1),
            b = new(2),
            c = new(3);
        a.Agree(removed: c, a, b);

        Refused(Hello(b.Options, a.Id) with { ClusterId = 5 }, PeerRefusal.WrongCluster, "not of cluster 5");
        Refused(Hello(b.Options, new(8)), PeerRefusal.WrongMember, "not member 8");
        Refused(
            Hello(b.Options, a.Id) with
            {
                Versions = new(98, 99),
            },
            PeerRefusal.WrongVersion,
            $"{PeerVersions.Spoken} of the peer protocol, not versions 98 to 99"
        );
        Refused(Hello(b.Options, a.Id) with { Versions = new(1, 8) }, PeerRefusal.WrongVersion, "from release 0.5");
        Refused(Hello(b.Options, a.Id) with { From = a.Id }, PeerRefusal.SameMember, "copies of one data directory");
        Refused(Hello(c.Options, a.Id), PeerRefusal.Removed, "member 3 has been permanently removed");

        void Refused(PeerHello hello, PeerRefusal refusal, string text)
        {
            var error = Assert.Throws<PeerRefusedException>(() =>
                PeerConnection.Open(new(a.Url), hello, b.Options, Patience)
            );
            Assert.Equal(refusal, error.Refusal);
            Assert.Contains(text, error.Message, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_removed_member_learns_of_its_removal()
    {
        using PeerEnd a = new(1),
            b = new(2);
        PeerEnd.Connect(a, b);
        await a.ExpectAsync(b.Id, PeerEvent.Connected);
        using PeerEnd c = new(3);
        a.Follow(a, b, c);
        c.Follow(a, b, c);
        await c.ExpectAsync(a.Id, PeerEvent.Connected);

        // The configuration is used but not committed. It may be undone, and the vote of the third member may be needed
        // for that.
        a.Follow(a, b);
        Assert.True(c.Send(a, 1));
        Assert.Equal(1, ((PeerMessage.Propose)await a.ReceiveAsync()).Numbers[0]);

        a.Agree(removed: c, a, b);
        while (c.Send(a, 2)) { }

        await c.ExpectAsync(a.Id, PeerEvent.Removed);
    }

    [Theory]
    [InlineData(9)]
    [InlineData(6)]
    public async Task A_member_of_the_previous_release_takes_part_also_while_it_defers(int announced)
    {
        using PeerEnd newer = new(1),
            older = new(2, versions: new(1, announced));
        PeerEnd.Connect(newer, older);
        await newer.ExpectAsync(older.Id, PeerEvent.Connected);
        await older.ExpectAsync(newer.Id, PeerEvent.Connected);

        Assert.True(newer.Send(older, 8));
        Assert.Equal(8, Assert.IsType<PeerMessage.Propose>(await older.ReceiveAsync()).Numbers[0]);
        Assert.True(older.Send(newer, 9));
        Assert.Equal(9, Assert.IsType<PeerMessage.Propose>(await newer.ReceiveAsync()).Numbers[0]);
        Assert.Equal(announced, newer.Network.LastVersionOf(older.Id));
    }

    [Fact]
    public void A_member_that_names_no_release_is_sent_nothing()
    {
        using PeerEnd newer = new(1),
            older = new(2, versions: new(1, 6), release: "");
        older.Follow(newer, older);

        var error = Assert.Throws<PeerProtocolException>(() =>
            PeerConnection.Open(new(older.Url), Hello(newer.Options, older.Id), newer.Options, Patience)
        );

        Assert.Contains("must start from release 0.5", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(1, 2, 1, 2, 2)]
    [InlineData(1, 2, 1, 1, 1)]
    [InlineData(2, 3, 1, 2, 2)]
    [InlineData(1, 2, 3, 4, null)]
    [InlineData(3, 4, 1, 2, null)]
    public void The_newest_version_that_both_speak_is_spoken(
        int oldest,
        int newest,
        int otherOldest,
        int otherNewest,
        int? spoken
    ) => Assert.Equal(spoken, new PeerVersions(oldest, newest).CommonWith(new(otherOldest, otherNewest)));

    [Fact]
    public async Task Messages_beyond_the_queue_of_a_slow_member_are_dropped_and_reported_and_the_rest_arrives()
    {
        using PeerEnd a = new(1, queueBytesMax: 1 << 20),
            b = new(2);
        PeerEnd.Connect(a, b);
        await a.ExpectAsync(b.Id, PeerEvent.Connected);
        b.StopTaking();
        var sent = 0;
        while (a.Send(b, sent, bytes: 200_000))
        {
            sent++;
        }

        await a.ExpectAsync(b.Id, PeerEvent.MessagesLost);
        b.TakeAgain();
        for (var i = 0; i < sent; i++)
        {
            Assert.Equal(i, ((PeerMessage.Propose)await b.ReceiveAsync()).Numbers[0]);
        }

        Assert.True(a.Send(b, -1));
        Assert.Equal(-1, ((PeerMessage.Propose)await b.ReceiveAsync()).Numbers[0]);
    }

    [Fact]
    public async Task A_member_that_moved_is_found_at_its_new_address()
    {
        using PeerEnd a = new(1),
            old = new(2),
            moved = new(2);
        a.Follow(a, old);
        await a.ExpectAsync(old.Id, PeerEvent.Connected);
        a.Follow(a, moved);
        await a.ExpectAsync(moved.Id, PeerEvent.Connected);

        Assert.True(a.Send(moved, 1));
        Assert.Equal(1, ((PeerMessage.Propose)await moved.ReceiveAsync()).Numbers[0]);
    }

    /// <summary>A member that was down, or a new one that reads the log from its start, has the old address.</summary>
    [Fact]
    public async Task A_member_that_moved_is_answered_by_one_that_only_knows_its_old_address()
    {
        using PeerEnd behind = new(1),
            moved = new(2);
        var told = moved.Options with { AdvertiseUrls = [moved.Url] };

        // Nothing accepts the connection at the old address: it belongs to another member now.
        moved.Url = behind.Url;
        behind.Follow(behind, moved);
        await behind.ExpectAsync(moved.Id, PeerEvent.Unreachable);
        using var connection = PeerConnection.Open(new(behind.Url), Hello(told, behind.Id), told, Patience);
        Assert.False(behind.Network.Send(new RaftMessage.HeartbeatResponse(behind.Id, moved.Id, new(1), 0)));

        await behind.ExpectAsync(moved.Id, PeerEvent.Connected);
        Assert.True(behind.Send(moved, 1));
        Assert.Equal(1, ((PeerMessage.Propose)await moved.ReceiveAsync()).Numbers[0]);
    }

    /// <summary>The sender may be a process that was left at an old address, and its vote must not count.</summary>
    [Fact]
    public async Task A_told_address_is_not_tried_for_a_sender_that_does_not_lead()
    {
        using PeerEnd a = new(1),
            b = new(2);
        var told = b.Options with { AdvertiseUrls = [b.Url] };

        // The agreed address belongs to another member, so each try to connect there is reported.
        b.Url = a.Url;
        a.Follow(a, b);
        using var connection = PeerConnection.Open(new(a.Url), Hello(told, a.Id), told, Patience);
        RaftMessage[] messages =
        [
            new RaftMessage.RequestPreVote(a.Id, b.Id, new(2), new(1), new(1)),
            new RaftMessage.RequestVote(a.Id, b.Id, new(2), new(1), new(1), Transfer: false),
            new RaftMessage.RequestPreVoteResponse(a.Id, b.Id, new(2), Granted: true),
            new RaftMessage.RequestVoteResponse(a.Id, b.Id, new(2), Granted: false),
            new RaftMessage.AppendEntriesResponse(a.Id, b.Id, new(2), Accepted: false, new(1), new(1), new(1)),
            new RaftMessage.Heartbeat(a.Id, b.Id, new(2), new(1), 0),
        ];
        foreach (var message in messages)
        {
            Assert.False(a.Network.Send(message));
        }

        // The first try may have begun before the messages. The third shows that the second has failed everywhere.
        a.ForgetEvents();
        for (var i = 0; i < 3; i++)
        {
            Assert.Equal((b.Id, PeerEvent.Unreachable), await a.NextEventAsync());
        }

        // The address that the sender announced works, and a leader is answered there.
        Assert.False(a.Network.Send(new RaftMessage.HeartbeatResponse(a.Id, b.Id, new(2), 0)));
        await a.ExpectAsync(b.Id, PeerEvent.Connected);
    }

    [Fact]
    public void Anybody_may_ask_who_the_members_are()
    {
        using PeerEnd a = new(1, cluster: 77),
            b = new(2, cluster: 5);
        var membership = Membership.Of(new MemberId(1), new MemberId(4)) with
        {
            Context = MemberDirectory.Empty.With(new(4), new("four", ["http://x:1"], [])).Encode(),
        };
        a.Network.Publish(new(77, a.Id, new(4), new(12), membership));

        var (facts, problem) = ClusterInfo.Ask(new(a.Url), b.Options, Patience);

        Assert.Null(problem);
        Assert.Equal(
            (77ul, a.Id, new MemberId(4), new LogIndex(12)),
            (facts!.ClusterId, facts.Member, facts.Leader, facts.Applied)
        );
        Assert.Equal("four", MemberDirectory.Of(facts.Membership)[new(4)].Name);
    }

    [Fact]
    public void An_unreachable_member_is_reported_with_the_reason()
    {
        int port;
        using (PeerEnd gone = new(2))
        {
            port = gone.Port;
        }

        using PeerEnd a = new(1);
        var (facts, problem) = ClusterInfo.Ask(new($"http://127.0.0.1:{port}"), a.Options, Patience);

        Assert.Null(facts);
        Assert.Contains("refused", problem, StringComparison.OrdinalIgnoreCase);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_long_answer_at_the_address_of_a_member_is_refused_before_it_is_read(bool isAfterWelcome)
    {
        using PeerEnd a = new(1);
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var asking = Task.Run(() => ClusterInfo.Ask(new($"http://{listener.LocalEndpoint}"), a.Options, Patience));
        var frames = new FrameBuffer();
        if (isAfterWelcome)
        {
            new PeerWelcome(PeerRefusal.None, "").Encode(frames);
        }

        var headerEnd = frames.Length + FrameBuffer.HeaderBytes;
        new PeerWelcome(PeerRefusal.WrongCluster, new('x', 1 << 20)).Encode(frames);

        using var other = await listener.AcceptSocketAsync(Patience);
        other.Send(frames.Written[..headerEnd]);
        other.Shutdown(SocketShutdown.Send);

        Assert.Contains("impossible length", (await asking).Problem, StringComparison.Ordinal);
    }

    private static PeerHello Hello(PeerOptions options, MemberId to) =>
        new(
            PeerVersions.Spoken,
            PeerConnectionKind.Messages,
            options.Identity.ClusterId,
            new(options.Identity.MemberId),
            to,
            options.Identity.Name,
            options.AdvertiseUrls
        );
}
