using Concord.Mvcc;

namespace Concord.Registry;

/// <summary>Describes what operators do in the registry. What instances report is traffic, and gets no entry.</summary>
internal static class RegistryAudit
{
    /// <summary>Null for a call with a generation, which is how an instance names its own registration.</summary>
    public static AuditEvent? OfOperator(string action, string service, string id, long generation, string reason) =>
        generation == 0 ? new(action, $"{service}/{id}") { Reason = reason } : null;

    public static AuditEvent Maintenance(string noun, string target, bool enabled, string reason, string author) =>
        new($"{noun}.maintenance", target)
        {
            Detail = enabled ? "on" : "off",
            Reason = reason,
            Author = author,
        };
}
