using System.Text;
using Concord.Mvcc;
using Concord.Mvcc.Auth;

namespace Concord.AccessControl;

/// <summary>Describes changes of users and roles for the audit log, without hashes and keys.</summary>
public static class AuthAudit
{
    public static AuditEvent Of(AuthChange change) =>
        change switch
        {
            EnableAuth => new("auth.enable", ""),
            DisableAuth => new("auth.disable", ""),
            AddUser add => new("user.add", add.User) { Detail = add.HasNoPassword ? "without a password" : "" },
            DeleteUser delete => new("user.delete", delete.User),
            ChangePassword password => new("user.password", password.User),
            GrantRole grant => new("user.grant", grant.User) { Detail = $"role {grant.Role}" },
            RevokeRole revoke => new("user.revoke", revoke.User) { Detail = $"role {revoke.Role}" },
            AddRole add => new("role.add", add.Role),
            DeleteRole delete => new("role.delete", delete.Role),
            GrantPermission { Permission: var (access, range) } grant => new("role.grant", grant.Role)
            {
                Detail = $"{access.ToString().ToLowerInvariant()} {Describe(range)}",
            },
            RevokePermission revoke => new("role.revoke", revoke.Role) { Detail = Describe(revoke.Range) },
            _ => throw new ArgumentException($"{change.GetType().Name} has no audit event.", nameof(change)),
        };

    public static string Describe(KeyRange range)
    {
        var start = Encoding.UTF8.GetString(range.Start.Span);
        return range.IsSingle ? start
            : range.IsToEnd ? (start is "" or "\0" ? "all keys" : $"all keys from {start}")
            : range.End.Span.SequenceEqual(KeyRange.Prefix(range.Start).End.Span) ? $"prefix {start}"
            : $"{start} up to {Encoding.UTF8.GetString(range.End.Span)}";
    }
}
