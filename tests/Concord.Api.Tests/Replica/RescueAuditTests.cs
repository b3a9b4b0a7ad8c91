using Concord.Mvcc;
using Concord.Operations;
using Concord.Tests.Tls;
using Microsoft.Extensions.Logging;

namespace Concord.Tests.Replica;

public sealed class RescueAuditTests
{
    [Fact]
    public async Task A_member_with_a_full_disk_logs_a_change_instead_of_refusing_it()
    {
        var patience = ReplicaGroup.Patience;
        await using var group = await ReplicaGroup.StartAsync(3);
        var leader = await group.LeaderAsync();
        var full = (leader + 1) % 3;
        group.DiskOf(full).Change(disk => disk.CapacityBytes = disk.UsedBytes);
        while (!group[full].Status.IsStalled)
        {
            await group[leader]
                .ProposeAsync(new WriteCommand(new PutOperation("k"u8.ToArray(), new byte[2000])), patience);
        }

        var log = new RecordedLog();
        using var logging = new LoggerFactory([log]);
        var audit = new RescueAudit(group[full], group[full], logging.CreateLogger<RescueAudit>());

        await audit.RecordChangeAsync(new("keyring.change", "") { User = "ann", Address = "10.0.0.1" }, patience);

        Assert.Equal(["The audit log may lack keyring.change by ann from 10.0.0.1"], log.Warnings);
    }
}
