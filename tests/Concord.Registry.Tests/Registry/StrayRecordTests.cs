using System.Text;
using Concord.Mvcc;
using Concord.Registry.Records;

namespace Concord.Tests.Registry;

/// <summary>
/// Rights on services are rights on keys. So a user may write anything there with any client of etcd.
/// </summary>
public sealed class StrayRecordTests
{
    private static readonly string[] Places =
    [
        "instances/",
        "instances/orders/",
        "beats/orders/",
        "maintenance/instances/orders/",
        "maintenance/zones/",
        "services/",
        "checkers/",
        "agents/",
    ];

    [Fact]
    public async Task Keys_that_hold_no_names_disturb_nobody()
    {
        await using var centre = new RegistryCentre();
        await centre.RegisterAsync("orders", "a", zone: "eu");
        var record = RegistryRecords.Encode(
            InstanceRecord.Of(RegistryCentre.Instance("orders", "x", persistent: true), 1, 1)
        );
        foreach (var place in Places)
        {
            foreach (
                var name in (byte[][])
                    [
                        [],
                        [0xfe],
                        [0xff],
                        [(byte)'x'],
                    ]
            )
            {
                byte[] key = [.. Encoding.UTF8.GetBytes(RegistryKeys.Prefix + place), .. name];
                Assert.True(centre.Bare.Apply(new WriteCommand(new PutOperation(key, record))).IsOk);
            }
        }

        await centre.RegisterAsync("orders", "b", zone: "eu");

        Assert.Equal(
            ["orders/a", "orders/b", "orders/x"],
            centre.Store.State().InstancesFrom("").Select(static one => $"{one.Service}/{one.Id}")
        );
    }
}
