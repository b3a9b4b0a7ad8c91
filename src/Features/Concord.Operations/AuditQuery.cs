using Concord.Mvcc;
using Concord.Mvcc.Audit;
using Concord.Mvcc.Auth;
using V1 = Concord.Protocol.V1;

namespace Concord.Operations;

/// <summary>Reads the audit log for any API.</summary>
public static class AuditQuery
{
    /// <summary>A permission to read this key stands for the right to read the log.</summary>
    public const string RightKey = "/concord/audit";

    private const int PageDefault = 50;
    private const int PageMax = 1000;

    /// <summary>Well below the default message limit of gRPC clients.</summary>
    private const int PageBytes = 1 << 20;

    private static readonly byte[] RightBytes = System.Text.Encoding.UTF8.GetBytes(RightKey);

    /// <summary>A range does not count, because a role that reads all keys must not silently gain this right.</summary>
    public static bool MayRead(AuthState auth, Caller? caller) =>
        auth.Identify(caller, out var rights) == StoreError.None
        && (rights!.IsRoot || rights.Roles.Any(static role => role.Permissions.Any(IsRight)));

    public static V1.ListAuditResponse List(AuditLog log, V1.ListAuditRequest request)
    {
        var limit = request.Limit > 0 ? Math.Min(request.Limit, PageMax) : PageDefault;
        var entries = log.Entries(
            request.After,
            request.Before > 0 ? request.Before : long.MaxValue,
            !request.OldestFirst
        );
        var (page, bytes) = (new V1.ListAuditResponse(), 0);
        foreach (var entry in entries.Where(entry => Matches(entry.Event, request)))
        {
            if (page.Entries.Count == limit || bytes > PageBytes)
            {
                page.More = true;
                break;
            }

            page.Entries.Add(ToMessage(entry));
            bytes += page.Entries[^1].CalculateSize();
        }

        return page;
    }

    public static V1.AuditEntry ToMessage(AuditEntry entry) =>
        new()
        {
            Sequence = entry.Sequence,
            TimeUnixMs = entry.Event.TimeUnixMs,
            User = entry.Event.User,
            Author = entry.Event.Author,
            Address = entry.Event.Address,
            Member = entry.Event.Member,
            Action = entry.Event.Action,
            Target = entry.Event.Target,
            Detail = entry.Event.Detail,
            Reason = entry.Event.Reason,
            Revision = entry.Revision,
            Oldest = entry.Oldest,
            Previous = entry.Previous,
            Hash = entry.Hash,
        };

    private static bool IsRight(Permission permission) =>
        permission.Access.HasFlag(Access.Read) && permission.Range.IsSingle && permission.Range.Contains(RightBytes);

    private static bool Same(string typed, string text) => typed.Equals(text, StringComparison.OrdinalIgnoreCase);

    private static bool Matches(AuditEvent audit, V1.ListAuditRequest filter) =>
        audit.TimeUnixMs >= filter.SinceUnixMs
        && (filter.UntilUnixMs == 0 || audit.TimeUnixMs < filter.UntilUnixMs)
        && (filter.Actor.Length == 0 || Same(filter.Actor, audit.User.Length > 0 ? audit.User : audit.Author))
        && (
            filter.Action.Length == 0
            || Same(filter.Action, audit.Action)
            || Same(filter.Action, audit.Action.Split('.')[0])
        )
        && audit.Target.Contains(filter.Target, StringComparison.OrdinalIgnoreCase)
        && Array.Exists(
            [audit.User, audit.Author, audit.Address, audit.Action, audit.Target, audit.Detail, audit.Reason],
            text => text.Contains(filter.Search, StringComparison.OrdinalIgnoreCase)
        );
}
