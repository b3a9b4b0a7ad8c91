using System.Runtime.CompilerServices;
using Grpc.Core;
using V1 = Concord.Protocol.V1;

namespace Concord.Client.Audit;

/// <summary>Reads the audit log. It needs the role root, or a permission for exactly the key /concord/audit.</summary>
public sealed class AuditClient
{
    private readonly V1.Audit.AuditClient _audit;

    internal AuditClient(CallInvoker invoker) => _audit = new(invoker);

    /// <summary>Returns the first page of the matching entries. The server may return fewer than the limit.</summary>
    public async Task<AuditPage> ListAsync(AuditFilter filter, int limit, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(filter);
        var request = new V1.ListAuditRequest
        {
            Actor = filter.Actor ?? "",
            Action = filter.Action ?? "",
            Target = filter.Target ?? "",
            Search = filter.Search ?? "",
            SinceUnixMs = filter.Since?.ToUnixTimeMilliseconds() ?? 0,
            UntilUnixMs = filter.Until?.ToUnixTimeMilliseconds() ?? 0,
            After = filter.After ?? 0,
            Before = filter.Before ?? 0,
            Limit = limit,
            OldestFirst = filter.OldestFirst,
        };
        var page = await _audit
            .ListAuditAsync(request, cancellationToken: cancellationToken)
            .ResponseAsync.ConfigureAwait(false);
        return new() { Entries = [.. page.Entries.Select(ToEntry)], More = page.More };
    }

    /// <summary>Returns all matching entries. It asks for them page by page.</summary>
    public async IAsyncEnumerable<AuditEntry> ReadAsync(
        AuditFilter filter,
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        while (true)
        {
            var page = await ListAsync(filter, int.MaxValue, cancellationToken).ConfigureAwait(false);
            foreach (var entry in page.Entries)
            {
                yield return entry;
            }

            if (page is not { More: true, Entries: [.., var last] })
            {
                yield break;
            }

            filter = filter.OldestFirst
                ? filter with
                {
                    After = last.Sequence,
                }
                : filter with
                {
                    Before = last.Sequence,
                };
        }
    }

    private static AuditEntry ToEntry(V1.AuditEntry entry) =>
        new()
        {
            Sequence = entry.Sequence,
            Time = DateTimeOffset.FromUnixTimeMilliseconds(entry.TimeUnixMs),
            User = entry.User,
            Author = entry.Author,
            Address = entry.Address,
            Member = entry.Member,
            Action = entry.Action,
            Target = entry.Target,
            Detail = entry.Detail,
            Reason = entry.Reason,
            Revision = entry.Revision,
            Oldest = entry.Oldest,
            Previous = entry.Previous,
            Hash = entry.Hash,
        };
}
