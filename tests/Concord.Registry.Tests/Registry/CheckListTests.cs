using Concord.Mvcc;
using Concord.Registry.Model;
using Concord.Registry.Records;

namespace Concord.Tests.Registry;

public sealed class CheckListTests : IAsyncDisposable
{
    private readonly RegistryCentre _centre = new();

    public ValueTask DisposeAsync() => _centre.DisposeAsync();

    [Fact]
    public async Task Each_TTL_check_expires_and_returns_by_itself()
    {
        await RegisterAsync(Listed("a"));
        var revision = _centre.View.Revision;
        await RenewAsync("x", InstanceState.Passing);
        Assert.Equal(revision, _centre.View.Revision);

        await LapseAsync("x", "a");
        await RenewAsync("y", InstanceState.Warning);
        Assert.Equal("Critical: Critical Warning", States());

        await LapseAsync("y", "a");
        await RenewAsync("x", InstanceState.Passing);
        Assert.Equal("Critical: Passing Critical", States());

        await RenewAsync("y", InstanceState.Passing);
        Assert.Equal("Passing: Passing Passing", States());
    }

    [Fact]
    public async Task The_end_of_a_drain_returns_to_the_present_state_of_the_checks()
    {
        await RegisterAsync(Listed("a"));
        await _centre.Writer.SetDrainAsync("web", "a", true, "", false, default);

        await LapseAsync("x", "a");
        Assert.Equal("Draining: Critical Passing", States());

        await _centre.Writer.SetDrainAsync("web", "a", false, "", false, default);
        Assert.Equal("Critical: Critical Passing", States());
    }

    [Fact]
    public async Task Only_a_share_of_a_service_expires_at_once()
    {
        string[] ids = [.. Enumerable.Range(0, 40).Select(static one => $"i{one}")];
        foreach (var id in ids)
        {
            await RegisterAsync(Listed(id));
            await _centre.RegisterAsync("plain", id);
        }

        _centre.EndLeases("plain", ids);
        await LapseAsync("x", ids);

        Assert.InRange(Critical("web"), 1, ids.Length - 1);
        Assert.Equal(Critical("plain"), Critical("web"));

        int Critical(string service) => ids.Count(id => _centre.Find(service, id)!.State == InstanceState.Critical);
    }

    [Fact]
    public async Task Only_a_check_with_a_time_for_removal_removes_the_instance_and_its_headers()
    {
        await RegisterAsync(Listed("a") with { CheckRequests = Requests("k") });
        await RenewAsync("y", InstanceState.Critical);
        await SweepAsync(TimeSpan.FromHours(1));
        await RenewAsync("x", InstanceState.Critical);
        await SweepAsync(TimeSpan.FromSeconds(59));
        Assert.Equal("k", _centre.Store.State().CheckRequests("web", "a")["x"].Headers[0].Value);

        await SweepAsync(TimeSpan.FromSeconds(10));

        Assert.Null(_centre.Find("web", "a"));
        Assert.Empty(_centre.Store.State().CheckRequests("web", "a"));
    }

    [Fact]
    public async Task Headers_are_bounded_and_end_with_their_registration()
    {
        var refusal = await Assert.ThrowsAsync<RegistryException>(() =>
            RegisterAsync(Listed("a") with { CheckRequests = Requests(new('k', RegistryLimits.CheckRequestsBytes)) })
        );
        Assert.Equal(RegistryErrorCode.TooLarge, refusal.Error.Code);

        await RegisterAsync(Listed("a") with { CheckRequests = Requests("k") });
        await _centre.RegisterAsync("web", "a");
        Assert.Empty(_centre.Store.State().CheckRequests("web", "a"));
    }

    private static Registration Listed(string id)
    {
        var ttl = HealthCheck.From(HealthCheckKind.Ttl, "", "", "", 10, 0, 0, 0, 0, [], "check");
        return RegistryCentre.Instance("web", id, persistent: true) with
        {
            Checks =
            [
                new("x", ttl, InstanceState.Passing, "") { RemoveAfterSeconds = 60 },
                new("y", ttl, InstanceState.Passing, ""),
            ],
        };
    }

    private static Dictionary<string, CheckRequest> Requests(string key) =>
        new() { ["x"] = new("GET", [new("X-Key", key)], "") };

    private async Task RegisterAsync(Registration registration) =>
        await _centre.Writer.RegisterAsync(registration, 0, 0, default);

    private Task RenewAsync(string check, InstanceState state) =>
        _centre.Writer.RenewCheckAsync("web", "a", check, state, "", default);

    /// <summary>Sends no signal, so the sweeper must find the checks as a new leader would.</summary>
    private Task LapseAsync(string check, params string[] ids)
    {
        var leases = ids.Select(id => _centre.View.Get(RegistryKeys.CheckBeat("web", id, check).Span)!.Lease);
        _centre.Bare.Apply(new LeaseExpireCommand([.. leases]));
        return SweepAsync(TimeSpan.FromSeconds(10));
    }

    private Task SweepAsync(TimeSpan after)
    {
        _centre.Time.Advance(after);
        return _centre.Sweeper.RunOnceAsync(default);
    }

    private string States()
    {
        var record = _centre.Find("web", "a")!.Record;
        return $"{record.State}: {string.Join(' ', record.Checks!.Select(static one => one.State))}";
    }
}
