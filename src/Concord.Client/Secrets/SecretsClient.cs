using Concord.Client.Configs;
using Grpc.Core;
using V1 = Concord.Protocol.V1;

namespace Concord.Client.Secrets;

/// <summary>A key that encrypts secrets. The store holds it wrapped by a master key.</summary>
/// <param name="State">"pending", "active" or "retiring".</param>
/// <param name="Values">The values that it encrypts, including those of earlier releases.</param>
public sealed record DataKeyStatus(string Id, string MasterKey, DateTimeOffset Created, string State, long Values);

/// <summary>Whether a member can use all data keys.</summary>
/// <param name="Problem">Why it cannot. Null if it is ready or has not reported yet.</param>
public sealed record MemberKeyStatus(string Name, bool Ready, string? Problem);

/// <summary>The encryption of a cluster's secrets.</summary>
/// <param name="MasterKeys">Those of the member that has answered. The first one wraps new data keys.</param>
/// <param name="DataKeys">Empty before the first secret. There are several during a rotation, the newest last.</param>
/// <param name="Unprotected">The configurations whose history is not encrypted yet.</param>
public sealed record SecretsStatus(
    IReadOnlyList<string> MasterKeys,
    IReadOnlyList<DataKeyStatus> DataKeys,
    IReadOnlyList<MemberKeyStatus> Members,
    IReadOnlyList<string> Unprotected
);

/// <summary>Manages the keys of secrets. <see cref="ConfigsClient"/> writes and reads the secrets themselves.</summary>
public sealed class SecretsClient
{
    private readonly V1.SecretKeys.SecretKeysClient _keys;

    internal SecretsClient(CallInvoker invoker) => _keys = new(invoker);

    /// <summary>Needs the root role.</summary>
    public async Task<SecretsStatus> GetStatusAsync(CancellationToken cancellationToken = default) =>
        ToRecord(await _keys.GetStatusAsync(new(), cancellationToken: cancellationToken).ConfigureAwait(false));

    /// <summary>Begins a rotation, which is complete when one data key is left. Needs the root role.</summary>
    /// <param name="masterKey">One of <see cref="SecretsStatus.MasterKeys"/>. Null is the first.</param>
    /// <param name="force">Do not wait until all members can use the new key.</param>
    public async Task<SecretsStatus> RotateAsync(
        string? masterKey = null,
        bool force = false,
        CancellationToken cancellationToken = default
    )
    {
        var request = new V1.RotateSecretsRequest { MasterKey = masterKey ?? "", Force = force };
        return ToRecord(await _keys.RotateAsync(request, cancellationToken: cancellationToken).ConfigureAwait(false));
    }

    /// <summary>Encrypts the earlier values of keys that a configuration no longer has.</summary>
    /// <returns>Warnings about where the values remain in clear text.</returns>
    public async Task<IReadOnlyList<string>> ProtectHistoryAsync(
        ConfigurationPath path,
        IEnumerable<string> keys,
        CancellationToken cancellationToken = default
    )
    {
        var request = new V1.ProtectHistoryRequest { Id = path.ToMessage(), Keys = { keys } };
        return (
            await _keys.ProtectHistoryAsync(request, cancellationToken: cancellationToken).ConfigureAwait(false)
        ).Warnings;
    }

    private static SecretsStatus ToRecord(V1.SecretsStatus status) =>
        new(
            status.MasterKeys,
            [
                .. status.DataKeys.Select(key => new DataKeyStatus(
                    key.Id,
                    key.MasterKey,
                    DateTimeOffset.FromUnixTimeMilliseconds(key.CreatedUnixMs),
                    key.State,
                    key.Values
                )),
            ],
            [
                .. status.Members.Select(one => new MemberKeyStatus(
                    one.Name,
                    one.Ready,
                    one.Problem.Length > 0 ? one.Problem : null
                )),
            ],
            status.Unprotected
        );
}
