using Concord.Mvcc;

namespace Concord.Configuration.Releases;

/// <summary>
/// Describes a release for the audit log. Its values are in the history, under the rights to read them.
/// </summary>
internal static class ReleaseAudit
{
    public static AuditEvent Of(ChangeContext context)
    {
        var change = context.Change;
        var action = change.Kind switch
        {
            ChangeKind.Rollback => "release.rollback",
            ChangeKind.Adoption => "release.adopt",
            _ => "release.publish",
        };
        var paths = change.Documents.Select(static one => one.After is null ? $"{one.Path} (deleted)" : one.Path.Text);
        return new(action, string.Join(", ", paths))
        {
            Detail =
                $"release {context.Number}"
                + (
                    change.Reverts > 0 ? $", reverts {change.Reverts}"
                    : change.RollbackTo > 0 ? $", back to {change.RollbackTo}"
                    : ""
                ),
            Reason = context.Request.Message,
            Author = context.Request.Author,
        };
    }
}
