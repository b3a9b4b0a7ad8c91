using Concord.Protocol.Etcd;
using Grpc.Core;

namespace Concord.Cli.Development;

/// <summary>
/// .NET's library exchanges its token for another one before its first call. It gets the same one back, which the
/// <see cref="DevServer"/> checks in each call.
/// </summary>
internal sealed class DevAuthService : Auth.AuthBase
{
    public const string Path = "/etcdserverpb.Auth/Authenticate";

    public override Task<AuthenticateResponse> Authenticate(AuthenticateRequest request, ServerCallContext context) =>
        Task.FromResult(new AuthenticateResponse { Token = request.Password });
}
