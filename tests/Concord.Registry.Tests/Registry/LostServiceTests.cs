using Concord.Registry.Expiry;
using Concord.Registry.Model;

namespace Concord.Tests.Registry;

public sealed class LostServiceTests : IAsyncDisposable
{
    private readonly RegistryCentre _centre = new(new(100));

    private string Lost =>
        string.Join(' ', LostServices.In(_centre.Store.State(), "").Select(one => $"{one.Service}/{one.Environment}"));

    public ValueTask DisposeAsync() => _centre.DisposeAsync();

    [Theory]
    [InlineData("dev", "orders/prod")]
    [InlineData("prod", "")]
    [InlineData("", "")]
    public async Task A_service_is_lost_where_no_instance_serves_its_callers_any_more(string other, string lost)
    {
        await RegisterAsync("a", "prod");
        await RegisterAsync("b", other);

        await ExpireAsync("a");

        Assert.Equal(lost, Lost);
    }

    [Fact]
    public async Task An_instance_that_has_announced_its_end_is_no_loss()
    {
        await RegisterAsync("a", "prod");
        await _centre.Writer.SetStateAsync("orders", "a", 0, InstanceState.Draining, "", default, isOwn: true);

        await ExpireAsync("a");

        Assert.Equal("", Lost);
    }

    [Fact]
    public async Task A_loss_ends_when_an_instance_returns_and_stays_over_when_that_one_leaves()
    {
        await RegisterAsync("a", "prod");
        await ExpireAsync("a");

        await RegisterAsync("b", "prod");
        Assert.Equal("", Lost);
        await SweepAsync();
        await _centre.Writer.DeregisterAsync("orders", "b", 0, default);

        Assert.Equal("", Lost);
    }

    [Fact]
    public async Task A_loss_stays_until_somebody_acknowledges_it()
    {
        await RegisterAsync("a", "");
        await ExpireAsync("a");
        await SweepAsync();
        Assert.Equal("orders/", Lost);

        await _centre.Writer.AcknowledgeAsync(new("orders", ""), default);

        Assert.Equal("", Lost);
    }

    private async Task RegisterAsync(string id, string environment) =>
        await _centre.Writer.RegisterAsync(
            RegistryCentre.Instance("orders", id) with
            {
                Environment = environment,
            },
            0,
            3600,
            default
        );

    private async Task ExpireAsync(string id)
    {
        _centre.EndLeases("orders", id);
        await SweepAsync();
        await SweepAsync();
        await SweepAsync();
        Assert.Null(_centre.Find("orders", id));
    }

    private Task SweepAsync()
    {
        _centre.Time.Advance(TimeSpan.FromMinutes(2));
        return _centre.Sweeper.RunOnceAsync(default);
    }
}
