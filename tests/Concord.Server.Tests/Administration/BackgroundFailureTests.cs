using Concord.Api;
using Concord.Api.Compatible.Eureka;
using Concord.Api.Etcd.Alarms;
using Concord.Api.Native.Audit;
using Concord.Mvcc;
using Concord.Registry;
using Concord.Registry.Expiry;
using Concord.Settings;
using Concord.Store;
using Concord.Tests.Client;
using Concord.Tests.Store;
using Concord.Tests.Tls;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Administration;

/// <summary>The host stops the server if a background task ends with an exception.</summary>
public sealed class BackgroundFailureTests
{
    [Theory]
    [InlineData(typeof(EurekaFleet))]
    [InlineData(typeof(AuditLogWriter))]
    [InlineData(typeof(ManualAlarms))]
    [InlineData(typeof(LeaderMonitor))]
    [InlineData(typeof(OpenCalls))]
    [InlineData(typeof(LeaseGrace))]
    public async Task A_task_logs_each_failure_and_goes_on(Type type)
    {
        var stop = TestContext.Current.CancellationToken;
        var time = new FakeTimeProvider();
        using var log = new RecordedLog();
        using var store = new BreakingStore(time);
        await using var services = new ServiceCollection()
            .AddLogging(logging => logging.AddProvider(log))
            .AddSingleton<TimeProvider>(time)
            .AddSingleton<IStore>(store)
            .AddSingleton<IStoreMaintenance>(store)
            .AddSingleton(new RegistryStore(TestAdmission.Create(), store))
            .AddSingleton(new ServerOptions())
            .BuildServiceProvider();
        using var task = (BackgroundService)ActivatorUtilities.CreateInstance(services, type);
        store.IsBroken = true;

        await task.StartAsync(stop);
        await Wait.UntilAsync(
            () =>
            {
                time.Advance(TimeSpan.FromSeconds(1));
                return log.Warnings.Count >= 2 || task.ExecuteTask!.IsCompleted;
            },
            "the task has failed twice"
        );

        Assert.False(task.ExecuteTask!.IsCompleted, $"{task.ExecuteTask.Exception}");
        await task.StopAsync(stop);
        await task.ExecuteTask;
    }

    private sealed class BreakingStore(TimeProvider time) : BareStore(time), IStoreMaintenance
    {
        public bool IsBroken { get; set; }

        public override KeySpaceView View => IsBroken ? throw new FormatException("a bug") : base.View;

        public override StoreStatus Status => IsBroken ? throw new FormatException("a bug") : base.Status;

        public long? StateReplacedAt => null;

        public bool HasFailed => false;

        public bool HasDiverged => false;

        public bool IsDiskFull => false;

        public bool IsOverQuota => false;

        public IEnumerable<ulong> MembersWithoutSpace => [];

        public bool RefusesGrowth { get; set; }

        public Task<IStateExport> ExportAsync(CancellationToken cancellation) => throw new NotSupportedException();
    }
}
