using Concord.Admission;
using Concord.Api.Native.Rpc;
using Concord.Settings;

namespace Concord.Api.Native.Audit;

/// <summary>Adds the readers of the audit log to the server. The store itself writes it.</summary>
public static class AuditSlice
{
    public static IServiceCollection AddAudit(this IServiceCollection services, ServerOptions options)
    {
        services.AddNative<AuditService>();
        if (options.LogsAudit)
        {
            services.AddHostedService<AuditLogWriter>();
        }

        return services.AddJson(AuditJson.Default);
    }

    public static void MapAudit(this LazyRoutes routes) => routes.AddService<AuditService>("Audit");

    /// <summary>A filter or a verification passes over the whole log.</summary>
    internal static EndpointPolicy Reading(EndpointPolicy policy) =>
        policy with
        {
            IsReadOnly = true,
            Work = WorkClass.LongRange,
        };
}
