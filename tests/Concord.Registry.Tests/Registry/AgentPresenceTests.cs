using Concord.Mvcc;
using Concord.Registry.Checks;
using Concord.Registry.Records;
using Concord.Store;
using Concord.Tests.Client;
using Concord.Tests.Store;
using Microsoft.Extensions.Logging.Abstractions;

namespace Concord.Tests.Registry;

public sealed class AgentPresenceTests
{
    [Fact]
    public async Task The_lease_is_renewed_while_the_keys_of_many_hosts_are_written()
    {
        const int Hosts = 40;
        await using var centre = new RegistryCentre(store: static time => new ObservedStore(time));
        using var presence = new AgentPresence(centre.Store, centre.Time, NullLogger<AgentPresence>.Instance);
        var renewals = new int[Hosts];
        var written = 0;
        ((ObservedStore)centre.Bare).AfterWrite = () =>
        {
            centre.Time.Advance(TimeSpan.FromSeconds(1));
            renewals[written] = centre.Bare.KeepAlives;
            Interlocked.Increment(ref written);
        };
        for (var i = 0; i < Hosts; i++)
        {
            presence.Begin($"host-{i}", "").Looks(true);
        }

        await presence.StartAsync(default);
        await Wait.UntilAsync(() => Volatile.Read(ref written) == Hosts, "all keys are written");
        await presence.StopAsync(default);

        // The lease lasts for ten of these writes.
        Assert.All(renewals.CountBy(static count => count), static same => Assert.InRange(same.Value, 1, 5));
    }

    /// <summary>Otherwise the servers would leave the checks of the host to an agent that is gone.</summary>
    [Fact]
    public async Task The_key_of_an_agent_that_leaves_during_a_failed_write_is_deleted()
    {
        await using var centre = new RegistryCentre(store: static time => new ObservedStore(time));
        using var presence = new AgentPresence(centre.Store, centre.Time, NullLogger<AgentPresence>.Instance);
        using var staying = presence.Begin("stays", "");
        using var leaving = presence.Begin("leaves", "");
        staying.Looks(true);
        leaving.Looks(true);
        var hasFailed = false;
        ((ObservedStore)centre.Bare).AfterWrite = () =>
        {
            if (!hasFailed && Has("leaves"))
            {
                leaving.Looks(false);
                Volatile.Write(ref hasFailed, true);
                throw StoreFailures.NoLeaderInTime();
            }
        };

        await presence.StartAsync(default);
        await Wait.UntilAsync(
            () =>
            {
                centre.Time.Advance(TimeSpan.FromMilliseconds(200));
                return Volatile.Read(ref hasFailed) && Has("stays") && !Has("leaves");
            },
            "only the key of the remaining agent is there"
        );
        await presence.StopAsync(default);

        bool Has(string node) => centre.View.Get(RegistryKeys.Agent(node, "").Span) is not null;
    }

    private sealed class ObservedStore(TimeProvider time) : BareStore(time)
    {
        public Action? AfterWrite { get; set; }

        public override ValueTask<CommandResult> ProposeAsync(Command command, CancellationToken cancellation)
        {
            var result = Apply(command);
            if (command is WriteCommand)
            {
                AfterWrite?.Invoke();
            }

            return new(result);
        }
    }
}
