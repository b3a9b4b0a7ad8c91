using Concord.Admission;
using Concord.Configuration.Delivery;
using Concord.Protocol.V1;
using Concord.Tests.Auth;
using Concord.Tests.Client;
using Grpc.Core;
using Microsoft.Extensions.DependencyInjection;
using ConfigsClient = Concord.Protocol.V1.Configs.ConfigsClient;

namespace Concord.Tests.Configs;

/// <summary>Nothing counts the work of a call that has ended, so that work must end with the call.</summary>
public sealed class WatchEndTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_subscription_stops_waiting_when_the_server_ends_its_call()
    {
        await using var server = await AuthServer.StartAsync();
        var hub = server.Server.Services.GetRequiredService<ConfigHub>();
        var resolving = server
            .Server.Services.GetRequiredService<AdmissionControl>()
            .Scheduler(WorkClass.ConfigResolve);
        for (var i = 0; i < resolving.Class.Concurrency; i++)
        {
            await resolving.OccupyAsync("others", Cancellation);
        }

        using var call = new ConfigsClient(server.Anonymous).Watch(cancellationToken: Cancellation);
        var view = new ViewId { Application = "orders", Environment = "prod" };
        await call.RequestStream.WriteAsync(new() { Subscribe = new() { View = view } }, Cancellation);
        await Wait.UntilAsync(() => resolving.HasWaitingBesides("others"), "the subscription waits");

        hub.Stop();

        var end = await Assert.ThrowsAsync<RpcException>(() => call.ResponseStream.MoveNext(Cancellation));
        Assert.Equal(StatusCode.Unavailable, end.StatusCode);
        Assert.False(resolving.HasWaitingBesides("others"));
    }
}
