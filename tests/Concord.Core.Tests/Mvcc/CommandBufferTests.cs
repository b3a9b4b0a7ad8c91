using System.Buffers;
using Concord.Mvcc;
using Concord.Mvcc.Encoding;

namespace Concord.Tests.Mvcc;

/// <summary>The array of a command has the same bytes as any other output, although its long texts come last.</summary>
public sealed class CommandBufferTests
{
    [Fact]
    public void Long_and_short_texts_keep_their_order_in_one_command_after_the_other()
    {
        var random = new Random(1);
        int[] lengths = [0, 1, CommandBuffer.LongBytes - 1, CommandBuffer.LongBytes, 5_000];
        foreach (var count in (int[])[1, 2, 0, 5, 700, 3, 1])
        {
            var puts = Enumerable.Range(0, count).Select(i => new PutOperation(Text(), Text()) { Lease = new(i % 2) });
            var command = new WriteCommand(count == 1 ? puts.Single() : new TransactionOperation([], [.. puts], []));

            Assert.Equal(Plain(command), CommandCodec.Encode(command));
        }

        byte[] Text() => random.GetItems<byte>([1, 2, 3, 255], lengths[random.Next(lengths.Length)]);
    }

    [Fact]
    public void A_command_that_cannot_be_encoded_leaves_nothing_for_the_next_one()
    {
        var put = new PutOperation("k"u8.ToArray(), new byte[CommandBuffer.LongBytes]);
        var wrong = new RangeOperation(KeyRange.All) { SortOrder = (SortOrder)9 };
        var command = new WriteCommand(put);
        CommandCodec.Encode(command);

        Assert.Throws<ArgumentException>(() =>
            CommandCodec.Encode(new WriteCommand(new TransactionOperation([], [put, wrong], [])))
        );

        Assert.Equal(Plain(command), CommandCodec.Encode(command));
    }

    [Fact]
    public void A_long_value_takes_memory_only_once()
    {
        var command = new WriteCommand(new PutOperation("k"u8.ToArray(), new byte[1 << 20]));
        CommandCodec.Encode(command);
        var before = GC.GetAllocatedBytesForCurrentThread();

        var encoded = CommandCodec.Encode(command);

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, encoded.Length + (1 << 16));
    }

    private static byte[] Plain(Command command)
    {
        var bytes = new ArrayBufferWriter<byte>();
        CommandCodec.Encode(command, bytes);
        return bytes.WrittenSpan.ToArray();
    }
}
