using Concord.Mvcc;
using Concord.Registry;
using Concord.Registry.Model;
using Concord.Tests.Store;

namespace Concord.Tests.Registry;

/// <summary>Registrations that arrive while the store is busy with an earlier one.</summary>
public sealed class RegistrationBatchTests : IAsyncDisposable
{
    private readonly TaskCompletionSource _flush = new();
    private readonly RegistryCentre _centre;

    public RegistrationBatchTests() => _centre = new(store: time => new SlowStore(time, _flush.Task));

    public ValueTask DisposeAsync() => _centre.DisposeAsync();

    [Fact]
    public async Task Waiting_registrations_share_a_transaction_and_have_a_lease_each()
    {
        var all = Task.WhenAll(Enumerable.Range(0, 50).Select(n => RegisterAsync($"i{n}")));
        _flush.SetResult();

        Assert.Equal(2, (await all).DistinctBy(static one => one.Revision).Count());
        Assert.Equal(50, _centre.Store.State().Instances("orders").DistinctBy(static one => one.Lease).Count());
    }

    [Fact]
    public async Task Callers_that_have_gone_leave_neither_an_instance_nor_a_lease()
    {
        using var gone = new CancellationTokenSource();
        var dropped = Task.WhenAll(
            RegisterAsync("granting", default, gone.Token),
            RegisterAsync("queued", default, gone.Token)
        );
        var staying = RegisterAsync("staying");

        await gone.CancelAsync();
        _flush.SetResult();
        await staying;

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => dropped);
        Assert.Equal("staying", _centre.Ids(RegistryCentre.Query("orders")));
        Assert.Single(_centre.View.Leases());
    }

    [Fact]
    public async Task A_refused_or_repeated_registration_does_not_fail_its_batch()
    {
        var good = Task.WhenAll(RegisterAsync("first"), RegisterAsync("twice"), RegisterAsync("twice"));
        var bad = RegisterAsync("bad", lease: new(404));
        _flush.SetResult();

        var registered = await good;
        Assert.NotEqual(registered[1].Generation, registered[2].Generation);
        Assert.Equal(RegistryErrorCode.Expired, (await Assert.ThrowsAsync<RegistryException>(() => bad)).Error.Code);
        Assert.Equal("first twice", _centre.Ids(RegistryCentre.Query("orders")));
    }

    private Task<Registered> RegisterAsync(string id, LeaseId lease = default, CancellationToken? caller = null) =>
        _centre.Writer.RegisterAsync(RegistryCentre.Instance("orders", id), 0, lease, 10, caller ?? default);

    private sealed class SlowStore(TimeProvider time, Task flush) : BareStore(time)
    {
        public override async ValueTask<CommandResult> ProposeAsync(Command command, CancellationToken cancellation)
        {
            await flush;
            return Apply(command);
        }
    }
}
