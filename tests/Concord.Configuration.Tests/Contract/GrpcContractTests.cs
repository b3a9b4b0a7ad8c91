using Concord.Protocol.V1;
using Grpc.Core;
using ConfigsClient = Concord.Protocol.V1.Configs.ConfigsClient;

namespace Concord.Tests.Contract;

/// <summary>The clients, the command line and the console use this API.</summary>
public sealed class GrpcContractTests : AuthorizedReaderContract
{
    private static readonly ViewId View = new() { Application = "orders", Environment = "prod" };

    protected override async Task<string> ReadAsync(string user = "root")
    {
        try
        {
            var view = await new ConfigsClient(await Server.AsAsync(user)).GetEffectiveAsync(new() { View = View });
            return Text(view.Settings.ToDictionary(static one => one.Key, static one => one.Value));
        }
        catch (RpcException e) when (e.StatusCode is StatusCode.NotFound or StatusCode.PermissionDenied)
        {
            return e.StatusCode == StatusCode.NotFound ? Missing : Denied;
        }
    }

    protected override async IAsyncEnumerable<string> FollowAsync(string user = "root")
    {
        using var call = new ConfigsClient(await Server.AsAsync(user)).Watch();
        await call.RequestStream.WriteAsync(new() { Subscribe = new() { View = View } });
        Dictionary<string, string> settings = [];
        await foreach (var next in call.ResponseStream.ReadAllAsync(Cancellation))
        {
            settings = next.Full?.Settings.ToDictionary(static one => one.Key, static one => one.Value) ?? settings;
            next.Delta?.Removed.ToList().ForEach(key => settings.Remove(key));
            next.Delta?.Set.ToList().ForEach(one => settings[one.Key] = one.Value);
            if (next.Heartbeat is null)
            {
                yield return next.Refusal is null ? Text(settings) : Denied;
            }
        }
    }
}
