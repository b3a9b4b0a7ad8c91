namespace Concord.Http.Http2;

/// <summary>
/// The last header blocks of a connection. The same bytes mean the same as long as the header table does not change.
/// So a block that changes the table is never kept, and all others are forgotten then.
/// </summary>
public sealed class KnownBlocks
{
    /// <summary>One for each method, and some for other calls on the same connection.</summary>
    private const int BlocksMax = 16;

    /// <summary>Without a table, the usual headers have about 200 bytes, and a JSON Web Token up to 800.</summary>
    private const int BlockBytesMax = 1024;

    /// <summary>After this many further streams, a block that was not learned gets another chance.</summary>
    private const int StreamsToLearn = 64;

    /// <summary>
    /// A new block sends its call through Kestrel. That costs about as much as the header table saves in this number of
    /// calls.
    /// </summary>
    private const int NewBlockCost = 16;

    /// <summary>A client that only calls many different methods stays below this.</summary>
    private const int TableLossMax = 64 * NewBlockCost;

    private readonly KnownBlock?[] _blocks = new KnownBlock?[BlocksMax];
    private int _next;

    /// <summary>What new blocks have cost, minus what the header table has saved since.</summary>
    private int _tableLoss;

    /// <summary>The client has set the size 0. gRPC's library for C still marks its fields as added then.</summary>
    private bool _isTableClosed;

    /// <summary>The blocks of this client seldom repeat. Without the table, they probably would.</summary>
    public bool IsTableCostly => _tableLoss > TableLossMax - NewBlockCost;

    public KnownBlock? Find(ReadOnlySpan<byte> bytes)
    {
        foreach (var block in _blocks)
        {
            if (block?.Matches(bytes) == true)
            {
                return block;
            }
        }

        return null;
    }

    /// <summary>The block that can be learned from this stream. May be called on any thread.</summary>
    public KnownBlock? Of(int stream)
    {
        foreach (var block in _blocks)
        {
            if (block?.Stream == stream)
            {
                return block;
            }
        }

        return null;
    }

    /// <summary>A call with a known block has bypassed Kestrel.</summary>
    public void Bypassed() => _tableLoss = Math.Max(_tableLoss - 1, 0);

    /// <summary>Kestrel gets a frame with headers.</summary>
    /// <param name="known">The block that matches it, if there is one.</param>
    /// <param name="isNew">The frame begins a stream.</param>
    public void Passed(Frame frame, ReadOnlySpan<byte> block, KnownBlock? known, bool isNew)
    {
        if (known is not null)
        {
            known.Stream = frame.Stream - known.Stream > 2 * StreamsToLearn ? frame.Stream : known.Stream;
            return;
        }

        _tableLoss = Math.Min(_tableLoss + NewBlockCost, TableLossMax);
        var isOnlyBlock = (frame.Flags & ~FrameOptions.EndStream) == FrameOptions.EndHeaders;
        var change = isOnlyBlock ? HeaderFields.ChangeOf(block) : TableChange.Other;
        if (change != TableChange.None && !(change == TableChange.Adds && _isTableClosed))
        {
            Array.Clear(_blocks);
            _isTableClosed = change == TableChange.Closes;
        }
        else if (isNew && frame.Flags == FrameOptions.EndHeaders && block.Length <= BlockBytesMax)
        {
            _blocks[_next] = new(block, frame.Stream);
            _next = (_next + 1) % BlocksMax;
        }
    }
}
