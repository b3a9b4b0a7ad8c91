using Concord.Client.Audit;

namespace Concord.Client;

public sealed partial class ConcordClient
{
    /// <summary>The audit log: who has changed what.</summary>
    public AuditClient Audit => field ??= new AuditClient(Invoker);
}
