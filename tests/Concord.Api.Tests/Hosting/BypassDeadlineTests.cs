using Concord.Http.Http2;
using Concord.Protocol.Etcd;
using Concord.Tests.Etcd;
using static Concord.Tests.Etcd.EtcdServer;
using static Concord.Tests.Hosting.StrictHttp2Client;

namespace Concord.Tests.Hosting;

/// <summary>Each call has another deadline, and perhaps another trace. Such calls must count as repeated too.</summary>
public sealed class BypassDeadlineTests(EtcdServer server) : IClassFixture<EtcdServer>
{
    private const string Name = "grpc-timeout";
    private const string Trace = "traceparent";

    private static readonly byte[] Range = Block("Range");
    private static readonly byte[] Last = Header("te", "trailers");
    private static readonly byte[] HuffmanName = [0x9a, 0xca, 0xc8, 0xb2, 0x4d, 0x49, 0x4f, 0x6a, 0x7f];
    private static readonly byte[] HuffmanTrace = [0x4d, 0x83, 0x21, 0x6b, 0x1d, 0x85, 0xa9, 0x3f];
    private static readonly RangeRequest Get = new() { Key = Bytes("deadline/none") };

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Calls_that_differ_only_in_their_deadline_and_trace_are_repeated_calls(bool isHuffman)
    {
        Assert.Equal((Name, Trace), (HpackHuffman.Decode(HuffmanName), HpackHuffman.Decode(HuffmanTrace)));
        byte[] name = isHuffman ? [0x89, .. HuffmanName] : Text(Name);
        byte[] trace = isHuffman ? [0x88, .. HuffmanTrace] : Text(Trace);
        using var client = await ConnectAsync(new(server.Url));
        List<(bool, string?)> answers = [];
        foreach (var deadline in (string[])["19999987u", "5S", "19999999u"])
        {
            var id = Text($"00-{Guid.NewGuid():n}-00f067aa0ba902b7-01");
            var call = await client.CallAsync(
                [.. Range, 0, .. name, .. Text(deadline), .. Last, 0, .. trace, .. id],
                Get
            );
            answers.Add((call.HasBypassed, call.Status.Code));
        }

        Assert.Equal([(false, "0"), (true, "0"), (true, "0")], answers);
    }

    [Fact]
    public void Nothing_else_may_stand_in_the_place_of_the_deadline()
    {
        byte[] before = [.. Range, 0, .. Text(Name)];
        var known = new KnownBlock([.. before, .. Text("5S"), .. Last], 1);

        Assert.True(known.Matches([.. before, .. Text("12345678u"), .. Last]));

        // The byte after the value is an entry of the table, which could be a token.
        Assert.False(known.Matches([.. before, .. Text("5S"), 0x80 | 62, .. Last]));

        // The value would swallow the beginning of the next field.
        Assert.False(known.Matches([.. before, 5, .. "5S"u8, .. Last]));
        Assert.False(known.Matches([.. before, .. Last]));
        Assert.False(known.Matches(before));
        Assert.False(known.Matches([.. before, 100, .. Last]));

        // The number 127 says that the length has more bytes.
        Assert.False(known.Matches([.. before, 0x7f, .. new byte[0x7f], .. Last]));
        Assert.False(known.Matches([.. before, .. Text("5S"), .. Header("te", "trailerz")]));
        Assert.False(known.Matches([.. Block("Rangf"), 0, .. Text(Name), .. Text("5S"), .. Last]));
        Assert.False(known.Matches(Last));
        Assert.False(
            new KnownBlock([.. Range, .. Header("token", "a")], 1).Matches([.. Range, .. Header("token", "b")])
        );
        Assert.False(new KnownBlock(Range, 1).Matches([.. Range, 0]));
    }

    [Fact]
    public void Only_two_short_values_may_differ()
    {
        byte[] two = [.. Range, .. Header(Name, "5S"), .. Header(Name, "5S")];
        Assert.False(new KnownBlock([.. two, .. Header(Name, "5S")], 1).Matches([.. two, .. Header(Name, "6S")]));

        byte[] withLongTrace = [.. Range, .. Header(Trace, new string('0', 0x7f))];
        Assert.True(new KnownBlock(withLongTrace, 1).Matches(withLongTrace));
    }

    /// <summary>The same number can then name the token of another user.</summary>
    [Fact]
    public void A_block_in_several_frames_may_change_the_table_in_a_later_one()
    {
        byte[] block = [.. Range, 0x80 | 62];
        var blocks = new KnownBlocks();
        blocks.Passed(new(block.Length, FrameType.Headers, FrameOptions.EndHeaders, 1), block, null, isNew: true);
        Assert.NotNull(blocks.Find(block));

        blocks.Passed(new(Range.Length, FrameType.Headers, FrameOptions.None, 3), Range, null, isNew: true);

        Assert.Null(blocks.Find(block));
    }

    [Theory]
    [InlineData(1024, true)]
    [InlineData(1025, false)]
    public void Blocks_are_kept_up_to_1_KiB(int bytes, bool isKept)
    {
        var block = Enumerable.Repeat((byte)0x83, bytes).ToArray();
        var blocks = new KnownBlocks();

        blocks.Passed(new(bytes, FrameType.Headers, FrameOptions.EndHeaders, 1), block, null, isNew: true);

        Assert.Equal(isKept, blocks.Find(block) is not null);
    }

    [Fact]
    public void A_call_that_goes_to_Kestrel_after_all_keeps_its_own_deadline()
    {
        byte[] own = [.. Range, .. Header(Name, "19999987u")];

        Assert.Equal(own, new KnownBlock([.. Range, .. Header(Name, "5S")], 1).Keep(own));
    }

    /// <summary>Go's library adds each deadline to the table, and names it by its number if it comes again.</summary>
    [Theory]
    [InlineData(false, "orders/2 grpc-go/1.70.0")]
    [InlineData(true, "grpc-go/1.33.3")]
    [InlineData(false, "grpc-python/1.51.1 grpc-c/29.0.0 (linux; chttp2)")]
    [InlineData(false, "grpc-node-js/1.14.0")]
    public async Task A_client_whose_blocks_do_not_repeat_is_told_once_not_to_use_the_table(
        bool findsThemInTable,
        string library
    )
    {
        const int Deadlines = 20;
        using var client = await ConnectAsync(new(server.Url));
        for (var i = 0; i < 100; i++)
        {
            byte[] field =
                findsThemInTable && i >= Deadlines
                    ? [(byte)(0x80 | (62 + (i % Deadlines)))]
                    : [0x40, .. Text(Name), .. Text($"{100 + i}S")];
            var call = await client.CallAsync([.. Range, .. Header("user-agent", library), .. field], Get);
            Assert.Equal((false, "0"), (call.HasBypassed, call.Status.Code));
            Assert.Equal(i < 63 ? 1 : 2, client.ServerSettings.Count);
        }

        Assert.Equal([0, 1, 0, 0, 0, 0], client.ServerSettings[1]);

        // The client confirms the size 0 at the beginning of its next block.
        await client.CallAsync([0x20, .. Range, .. Header(Name, "20S")], Get);
        await client.CallAsync([.. Range, .. Header(Name, "21S")], Get);
        var repeated = await client.CallAsync([.. Range, .. Header(Name, "22S")], Get);
        Assert.Equal((true, "0"), (repeated.HasBypassed, repeated.Status.Code));
        Assert.Empty(client.GoAways);
    }

    [Theory]
    [InlineData("grpc-java-okhttp/1.41.0")]
    [InlineData("grpc-csharp/2.70")]
    [InlineData("")]
    public async Task Other_libraries_keep_their_table(string library)
    {
        using var client = await ConnectAsync(new(server.Url));
        for (var i = 0; i < 100; i++)
        {
            await client.CallAsync(
                [.. Range, .. Header("user-agent", library), 0x40, .. Text(Name), .. Text($"{100 + i}S")],
                Get
            );
        }

        Assert.Single(client.ServerSettings);
    }

    /// <summary>Java's grpc-okhttp empties its table for answers when the server forbids the one for calls.</summary>
    [Fact]
    public async Task Answers_use_no_table_although_the_client_allows_one()
    {
        using var client = await ConnectAsync(new(server.Url), table: 4096);

        var call = await client.CallAsync(Range, Get);

        Assert.False(call.HasBypassed);
        Assert.Equal([TableChange.None, TableChange.None], call.Headers.Select(block => HeaderFields.ChangeOf(block)));
    }

    /// <summary>gRPC's library for C marks its fields as added, even if the table has no room.</summary>
    [Fact]
    public async Task Fields_change_nothing_while_the_table_has_the_size_0()
    {
        byte[] adding = [.. Range, 0x40, .. Text(Name), .. Text("20S")];
        using var client = await ConnectAsync(new(server.Url));
        (byte[] Sizes, bool IsClosed)[] steps =
        [
            ([], false),
            ([0x20], true),
            ([0x3f, 0x7f], false),
            ([0x20], true),
            ([0x20, 0x3f, 0x7f], false),
        ];
        foreach (var (sizes, isClosed) in steps)
        {
            await client.CallAsync([.. sizes, .. adding], Get);
            await client.CallAsync(adding, Get);
            var call = await client.CallAsync(adding, Get);
            Assert.Equal((isClosed, "0"), (call.HasBypassed, call.Status.Code));
        }
    }

    [Fact]
    public async Task A_client_that_seldom_changes_its_table_keeps_it()
    {
        var go = Header("user-agent", "grpc-go/1.70.0");
        using var client = await ConnectAsync(new(server.Url));
        for (var change = 0; change < 40; change++)
        {
            await client.CallAsync([.. Range, .. go, 0x40, .. Text("x-run"), .. Text($"{change}")], Get);
            for (var i = 0; i < 40; i++)
            {
                await client.CallAsync([.. Range, .. go, 0x80 | 62], Get);
                client.Allow(null, 100);
            }
        }

        Assert.Single(client.ServerSettings);
    }
}
