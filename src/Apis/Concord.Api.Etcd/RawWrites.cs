using System.Text;
using Concord.AccessControl;
using Concord.Http.InProcess;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Protocol.V1;

namespace Concord.Api.Etcd;

/// <summary>Audits writes to Concord's own keys. Any other write pays one comparison for each key.</summary>
internal static class RawWrites
{
    /// <summary>More would not fit into an entry.</summary>
    private const int ListedMax = 50;

    private static readonly byte[] Promised = Encoding.UTF8.GetBytes(RegionKeys.AllPromised);
    private static readonly byte[] Accepted = Encoding.UTF8.GetBytes(RegionKeys.AllAccepted);

    /// <summary>The votes of other regions are traffic.</summary>
    public static bool IsAudited(ReadOnlySpan<byte> key) =>
        key.StartsWith("/concord/"u8) && !key.StartsWith(Promised) && !key.StartsWith(Accepted);

    /// <summary>Makes the command for a client's write.</summary>
    public static WriteCommand Command(Operation operation, Caller? caller, HttpContext? http)
    {
        List<Operation>? writes = null;
        Collect(operation, ref writes);
        return new(operation) { Caller = caller, Audit = writes is null ? null : EventOf(writes, caller, http) };
    }

    private static void Collect(Operation operation, ref List<Operation>? writes)
    {
        switch (operation)
        {
            case PutOperation put when IsAudited(put.Key.Span):
            case DeleteOperation delete when IsAudited(delete.Range):
                (writes ??= []).Add(operation);
                break;
            case TransactionOperation transaction:
                Collect(transaction.Success, ref writes);
                Collect(transaction.Failure, ref writes);
                break;
        }
    }

    private static void Collect(IReadOnlyList<Operation> branch, ref List<Operation>? writes)
    {
        for (var i = 0; i < branch.Count; i++)
        {
            Collect(branch[i], ref writes);
        }
    }

    private static bool IsAudited(KeyRange range) =>
        range.IsSingle
            ? IsAudited(range.Start.Span)
            : range.Contains(AuthNames.Reserved.Start.Span) || AuthNames.Reserved.Contains(range.Start.Span);

    private static AuditEvent EventOf(List<Operation> writes, Caller? caller, HttpContext? http) =>
        OfKeys(writes) with
        {
            User = caller?.User ?? "",
            Address = http is null ? "" : ForwardedClient.AddressOf(http),
            Options = new(IsRawWrite: true),
        };

    private static AuditEvent OfKeys(List<Operation> writes)
    {
        var puts = writes.Count(static one => one is PutOperation);
        var keys = string.Join(", ", writes.Take(ListedMax).Select(KeysOf));
        return writes.Count == 1
            ? new(puts == 1 ? "kv.put" : "kv.delete", keys)
            : new("kv.transaction", keys) { Detail = $"puts: {puts}, deletes: {writes.Count - puts}" };
    }

    private static string KeysOf(Operation write) =>
        AuthAudit.Describe(write is PutOperation put ? KeyRange.Single(put.Key) : ((DeleteOperation)write).Range);
}
