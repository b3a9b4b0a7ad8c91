using Concord.Api.Native.Configs;
using Concord.Api.Native.Configs.Rpc;
using Concord.Configuration.Secrets;
using Concord.Protocol.V1;
using Grpc.Core;

namespace Concord.Api.Native.Secrets;

public sealed class SecretKeysService(ConfigAccess access, SecretsAdministration secrets) : SecretKeys.SecretKeysBase
{
    public override Task<SecretsStatus> GetStatus(GetSecretsStatusRequest request, ServerCallContext context) =>
        secrets.StatusAsync(access.Store(context.GetHttpContext()), context.CancellationToken);

    public override Task<SecretsStatus> Rotate(RotateSecretsRequest request, ServerCallContext context) =>
        secrets.RotateAsync(access.Store(context.GetHttpContext()), request, context.CancellationToken);

    public override async Task<ProtectHistoryResponse> ProtectHistory(
        ProtectHistoryRequest request,
        ServerCallContext context
    )
    {
        var (store, path) = (access.Store(context.GetHttpContext()), Requests.Path(request.Id));
        var warnings = await secrets.ProtectHistoryAsync(store, path, request.Keys, context.CancellationToken);
        return new() { Warnings = { warnings } };
    }
}
