using Concord.Mvcc;

namespace Concord.Api.Etcd;

/// <summary>
/// Finds the commands with a put that keeps the value. Only a few of them may be in progress. Such a put stores the
/// value again, and a command that is still in progress may make that value far larger than it is now. Thousands of
/// short puts behind it would then store gigabytes before the quota stops the first of them.
/// </summary>
internal static class KeptValues
{
    public static bool AreIn(Command command) => command is WriteCommand write && AreIn(write.Operation);

    private static bool AreIn(Operation operation) =>
        operation switch
        {
            PutOperation put => put.IgnoreValue,
            TransactionOperation transaction => transaction.Success.Any(AreIn) || transaction.Failure.Any(AreIn),
            _ => false,
        };
}
