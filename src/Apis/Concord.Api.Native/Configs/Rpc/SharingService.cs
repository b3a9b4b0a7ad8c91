using Concord.Configuration.Delivery;
using Concord.Configuration.Sharing;
using Concord.Configuration.Storage;
using Concord.Protocol.V1;
using Grpc.Core;

namespace Concord.Api.Native.Configs.Rpc;

public sealed class SharingService(ConfigAccess access, ConfigStore server, FleetInstances fleet) : Sharing.SharingBase
{
    public override async Task<ListSharesResponse> ListShares(ListSharesRequest request, ServerCallContext context)
    {
        var shares = await For(context).ListAsync(request.Application, context.CancellationToken);
        return new()
        {
            Shares =
            {
                shares.Select(static one => new ListSharesResponse.Types.Entry
                {
                    Application = one.Application,
                    With = one.With,
                    Author = one.Author,
                    TimeUnixMs = one.TimeUnixMs,
                }),
            },
        };
    }

    public override Task<SetShareResponse> SetShare(SetShareRequest request, ServerCallContext context) =>
        For(context).SetAsync(request, context.CancellationToken);

    private ConfigShares For(ServerCallContext context) => new(access.Store(context.GetHttpContext()), server, fleet);
}
