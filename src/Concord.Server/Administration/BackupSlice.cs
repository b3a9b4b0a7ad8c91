using Concord.Operations;
using Concord.Settings;

namespace Concord.Server.Administration;

internal static class BackupSlice
{
    public static void AddBackups(this IServiceCollection services, ServerOptions options)
    {
        if (options.Backups.Target.Length > 0)
        {
            services.AddSingleton<BackupSchedule>();
            services.AddHostedService(static provider => provider.GetRequiredService<BackupSchedule>());
        }
    }
}
