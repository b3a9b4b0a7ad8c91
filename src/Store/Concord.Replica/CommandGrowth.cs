using Concord.Mvcc;

namespace Concord.Replica;

/// <summary>
/// Decides which commands may make the key space grow. They are refused when it has reached its quota.
/// </summary>
internal static class CommandGrowth
{
    public static bool Grows(Command command) =>
        command switch
        {
            WriteCommand write => Grows(write.Operation),
            LeaseGrantCommand => true,
            _ => false,
        };

    /// <summary>
    /// The bytes that a command stores without containing them. A put that keeps the value makes a new version, and a
    /// snapshot has a copy of the value for it. So a command of a few bytes can store megabytes.
    /// </summary>
    public static long CopiedBytes(Command command, KeySpaceView view) =>
        command is WriteCommand write ? CopiedBytes(write.Operation, view) : 0;

    /// <summary>
    /// The memory that the puts of a transaction take besides their keys and values. For short puts, this is thirty
    /// times the command. Single puts do not count, because their number is limited.
    /// </summary>
    public static long VersionBytes(Command command) =>
        command is WriteCommand { Operation: TransactionOperation transaction } ? VersionBytes(transaction) : 0;

    private static long VersionBytes(Operation operation) =>
        operation switch
        {
            PutOperation put => KeySpace.VersionOverheadBytes
                + (put.Lease.IsNone ? 0 : KeySpace.LeasedKeyOverheadBytes + put.Key.Length),
            TransactionOperation transaction => Math.Max(
                transaction.Success.Sum(VersionBytes),
                transaction.Failure.Sum(VersionBytes)
            ),
            _ => 0,
        };

    private static long CopiedBytes(Operation operation, KeySpaceView view) =>
        operation switch
        {
            PutOperation { IgnoreValue: true } put => view.Get(put.Key.Span)?.ValueSpan.Length ?? 0,
            TransactionOperation transaction => Math.Max(
                CopiedBytes(transaction.Success, view),
                CopiedBytes(transaction.Failure, view)
            ),
            _ => 0,
        };

    private static long CopiedBytes(IReadOnlyList<Operation> branch, KeySpaceView view)
    {
        var bytes = 0L;
        for (var i = 0; i < branch.Count; i++)
        {
            bytes += CopiedBytes(branch[i], view);
        }

        return bytes;
    }

    /// <summary>
    /// Both branches of a transaction count, because it is unknown which one will run. Deletes are always allowed,
    /// although they leave a tombstone, because they are the way to make room.
    /// </summary>
    private static bool Grows(Operation operation) =>
        operation switch
        {
            PutOperation => true,
            TransactionOperation transaction => transaction.Success.Any(Grows) || transaction.Failure.Any(Grows),
            _ => false,
        };
}
