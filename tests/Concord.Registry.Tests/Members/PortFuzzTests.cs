using System.Buffers;
using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using Concord.Gossip;
using Concord.Members;
using Concord.Members.Keys;
using Concord.Members.Streams;
using Concord.Members.Wire;
using Microsoft.Extensions.Logging.Abstractions;

namespace Concord.Tests.Members;

/// <summary>
/// Sends damaged and hostile data to the port. It must be refused and counted, cost little, and not disturb the group.
/// </summary>
public sealed class PortFuzzTests(ITestOutputHelper output)
{
    private const int Datagrams = 4000;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Hostile_datagrams_are_refused_and_nobody_is_suspected(bool isSealed)
    {
        var folder = Directory.CreateTempSubdirectory("concord-fuzz-");
        var file = isSealed ? new KeyringFile(Path.Combine(folder.FullName, "keys")) : null;
        file?.Write(GossipKeys.Of([GossipKey.Generate()]));
        await using var group = await RealGroup.StartAsync(3, _ => file);
        using var events = group[1].Listen(256);
        var seed = Environment.TickCount;
        output.WriteLine($"seed {seed}");
        var random = new Random(seed);
        using var attacker = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        var target = Addresses.EndPoint(group[0].Address);
        var refusedBefore = Refused(group[0]);
        for (var i = 0; i < Datagrams; i++)
        {
            attacker.SendTo(Hostile(random, i), target);
        }

        // The system may lose some packets of a burst. Those that have arrived were refused or ignored.
        await group.UntilAsync(
            () => Refused(group[0]) + group[0].Traffic.Dropped(GossipDrop.Flood) - refusedBefore > Datagrams / 10,
            "much of it is counted"
        );
        await group[0].SendEventAsync("after", default);
        while (
            await events.Reader.ReadAsync(RealGroup.Patience)
                is var happened
                    and not GossipEvent.UserEventReceived { Event.Name: "after" }
        )
        {
            Assert.IsNotType<GossipEvent.MemberDied>(happened);
        }

        Assert.False(group[0].Ended.IsCompleted);
        Assert.Equal(3, group[0].Members.Count);
        if (isSealed)
        {
            Assert.True(group[0].Traffic.Refused(PacketRefusal.Seal) < Datagrams, "the flood was opened to its end");
        }

        folder.Delete(recursive: true);
    }

    [Theory]
    [InlineData(192L << 20, 24L << 20)]
    [InlineData(8L << 30, 128L << 20)]
    public void The_memory_for_streams_follows_that_of_the_process(long memoryBytes, long streamBytes) =>
        Assert.Equal(streamBytes, StreamBudget.BytesFor(memoryBytes));

    [Theory]
    [InlineData(192L << 20, 24_576)]
    [InlineData(8L << 30, 65_536)]
    public void The_number_of_members_follows_the_memory_of_the_process(long memoryBytes, int members) =>
        Assert.Equal(members, GossipMember.MembersFor(memoryBytes));

    [Fact]
    public void Full_states_count_before_they_are_encoded_or_decoded()
    {
        const int Members = 10_000;
        var (context, budget) = (StreamContextOf(), new StreamBudget());
        var member = new MemberState(new("m", GossipAddress.V4(1, 1)), 0, MemberStatus.Alive);
        var state = new GossipMessage.PushPull(0, Enumerable.Repeat(member, Members).ToArray());
        using var sent = budget.Open();
        using var received = budget.Open();

        var bytes = context.Encode(state, sent);
        Assert.Equal(3L * bytes.Length, budget.Taken);
        sent.Dispose();
        var before = GC.GetAllocatedBytesForCurrentThread();
        context.Decode(bytes.Span, received);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, budget.Taken / 4, budget.Taken);

        sent.Take(StreamBudget.BytesMax - budget.Taken);
        Assert.Throws<StreamRefusedException>(() => context.Encode(state, sent));
        Assert.Throws<StreamRefusedException>(() => context.Decode(bytes.Span, received));
    }

    [Fact]
    public void A_probe_is_answered_while_other_streams_use_up_the_budget()
    {
        var (context, budget) = (StreamContextOf(), new StreamBudget());
        using var unfinished = budget.Open();
        using var probe = budget.Open();
        var answer = new GossipMessage.Ack(1);
        unfinished.Take(StreamBudget.BytesMax);

        Assert.Equal(answer, context.Decode(context.Encode(answer, probe).Span, probe));
        Assert.Throws<StreamRefusedException>(() => probe.Take(32 << 10));
    }

    [Fact]
    public void A_full_state_is_sent_while_unfinished_frames_take_all_that_they_can()
    {
        var (context, budget) = (StreamContextOf(), new StreamBudget());
        var member = new MemberState(new("m", GossipAddress.V4(1, 1)), 0, MemberStatus.Alive);
        using var unfinished = budget.Open();
        using var join = budget.Open();
        Assert.Throws<StreamRefusedException>(Fill);

        Assert.NotEqual(
            0,
            context.Encode(new GossipMessage.PushPull(0, Enumerable.Repeat(member, 10_000).ToArray()), join).Length
        );

        void Fill()
        {
            while (true)
            {
                unfinished.TakeForFrame(4 << 10);
            }
        }
    }

    [Fact]
    public void Addresses_with_repeated_parts_have_different_hashes()
    {
        var addresses = Enumerable.Range(0, 1000).Select(static n => new GossipAddress((ulong)n * 0x1_0000_0001, 1));

        Assert.InRange(addresses.DistinctBy(MemberAddresses.Comparer.GetHashCode).Count(), 990, 1000);
    }

    [Fact]
    public void A_frame_of_many_messages_is_refused_before_they_are_decoded()
    {
        var bytes = new ArrayBufferWriter<byte>();
        PacketCodec.Encode(RealGroup.Cluster, [.. Enumerable.Repeat(new GossipMessage.Ack(1), 100_000)], bytes);
        using var share = new StreamBudget().Open();

        var before = GC.GetAllocatedBytesForCurrentThread();
        Assert.Throws<StreamRefusedException>(() => StreamContextOf().Decode(bytes.WrittenSpan, share));

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, bytes.WrittenCount);
    }

    [Fact]
    public async Task Hostile_streams_end_and_hold_nothing()
    {
        await using var group = await RealGroup.StartAsync(2);
        var seed = Environment.TickCount;
        output.WriteLine($"seed {seed}");
        var random = new Random(seed);
        var target = Addresses.EndPoint(group[0].Address);
        for (var i = 0; i < 200; i++)
        {
            using var attacker = new TcpClient();
            await attacker.ConnectAsync(target);
            var stream = attacker.GetStream();
            try
            {
                await stream.WriteAsync(HostileStream(random, i));
                attacker.Client.Shutdown(SocketShutdown.Send);
                while (await stream.ReadAsync(new byte[4096]) > 0) { }
            }
            catch (IOException)
            {
                // The member has closed the connection, as it should.
            }
        }

        await group.UntilAsync(
            () => group[0].OpenStreams == 0 && group[0].HeldBytes == 0,
            "all are closed and forgotten"
        );
        Assert.False(group[0].Ended.IsCompleted);
        Assert.Equal(2, group.Living(group[1]));
        Assert.Equal(1, await group.Start("new").JoinAsync([group[0].Address], RealGroup.Patience));
    }

    [Fact]
    public async Task Many_open_streams_cost_their_opener_not_the_group()
    {
        await using var group = await RealGroup.StartAsync(2);
        var target = Addresses.EndPoint(group[0].Address);
        var held = new List<TcpClient>();
        for (var i = 0; i < 200; i++)
        {
            var attacker = new TcpClient();
            await attacker.ConnectAsync(target);
            held.Add(attacker);

            // Announces a large frame and sends little of it.
            var head = new byte[4];
            BinaryPrimitives.WriteUInt32LittleEndian(head, StreamFrame.BytesMax);
            try
            {
                await attacker.GetStream().WriteAsync(head);
            }
            catch (IOException)
            {
                // The member has refused it already.
            }
        }

        await group.UntilAsync(() => group[0].Traffic.Dropped(GossipDrop.StreamsBusy) > 0, "some are refused");
        Assert.InRange(group[0].OpenStreams, 1, 128);
        Assert.InRange(group[0].HeldBytes, 0, 128 * 8192);
        Assert.Equal(MemberStatus.Alive, group.StatusOf(0, 1));
        held.ForEach(static one => one.Dispose());
    }

    [Fact]
    public async Task Silent_streams_of_several_hosts_do_not_keep_a_new_member_out()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Other systems have only one loopback address.");
        await using var group = await RealGroup.StartAsync(1);
        var held = new List<TcpClient>();
        for (var i = 0; i < StreamPlaces.StreamsMax; i++)
        {
            held.Add(new(new IPEndPoint(new IPAddress([127, 0, 0, (byte)(2 + (i % 3))]), 0)));
            await held[^1].ConnectAsync(Addresses.EndPoint(group[0].Address));
        }

        Assert.Equal(1, await group.Start("new").JoinAsync([group[0].Address], RealGroup.Patience));
        held.ForEach(static one => one.Dispose());
    }

    [Fact]
    public void The_budget_for_forgeries_is_spent_and_comes_back()
    {
        var budget = new ForgedPacketLimit();
        for (var i = 0; i < ForgedPacketLimit.PerSecond; i++)
        {
            Assert.False(budget.IsSpent(1000));
            budget.Spend();
        }

        Assert.True(budget.IsSpent(1000));
        Assert.False(budget.IsSpent(1100));
        Assert.False(budget.IsSpent(5000));
    }

    private static long Refused(GossipMember member) =>
        Enum.GetValues<PacketRefusal>().Where(static why => why != PacketRefusal.None).Sum(member.Traffic.Refused);

    /// <summary>
    /// Random bytes, well-formed packets with wrong content, damaged and cut packets, encrypted random bytes, and empty
    /// packets.
    /// </summary>
    private static byte[] Hostile(Random random, int round)
    {
        var noise = new byte[random.Next(0, 1400)];
        random.NextBytes(noise);
        var packet = Packet(
            round % 2 == 0 ? RealGroup.Cluster : RealGroup.Cluster + 7,
            new GossipMessage.Dead(uint.MaxValue, "m1", "mallory")
        );
        switch (round % 6)
        {
            case 0:
                return noise;
            case 1:
                packet[random.Next(packet.Length)] ^= (byte)(1 + random.Next(255));
                return packet;
            case 2:
                return packet[..random.Next(packet.Length)];
            case 3:
                if (noise.Length > 0)
                {
                    noise[0] = PacketKeyring.Sealed;
                }

                return noise;
            case 4:
                return [];
            default:
                // A valid packet of another cluster.
                return Packet(RealGroup.Cluster + 7, new GossipMessage.Dead(uint.MaxValue, "m1", "mallory"));
        }
    }

    private static byte[] HostileStream(Random random, int round)
    {
        var noise = RandomNumberGenerator.GetBytes(random.Next(0, 9000));
        return (round % 5) switch
        {
            0 => noise,
            1 => [.. Length(uint.MaxValue), .. noise],
            2 => [.. Length((uint)StreamFrame.BytesMax), .. noise],
            3 => [.. Length((uint)noise.Length + 1), (byte)FrameKind.Message, .. noise],
            _ => [.. Length(1), (byte)FrameKind.KeyringRequest],
        };

        static byte[] Length(uint value)
        {
            var bytes = new byte[4];
            BinaryPrimitives.WriteUInt32LittleEndian(bytes, value);
            return bytes;
        }
    }

    private static byte[] Packet(ulong cluster, GossipMessage message)
    {
        var writer = new ArrayBufferWriter<byte>();
        PacketCodec.Encode(cluster, [message], writer);
        return writer.WrittenSpan.ToArray();
    }

    private static StreamContext StreamContextOf() =>
        new(RealGroup.Cluster, TimeSpan.Zero, static () => null, new(), new(NullLogger.Instance));
}
