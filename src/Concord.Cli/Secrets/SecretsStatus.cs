using Concord.Cli.Output;
using V1 = Concord.Protocol.V1;

namespace Concord.Cli.Secrets;

internal sealed record DataKeyStatus(string Id, string MasterKey, DateTimeOffset Created, string State, long Values);

/// <param name="Problem">Why the member cannot use all data keys. Null if it is ready or has not reported yet.</param>
internal sealed record MemberKeyStatus(string Name, bool Ready, string? Problem);

/// <summary>The JSON form of <c>concord secrets status</c> and <c>rotate</c>.</summary>
/// <param name="DataKeys">Empty before the first secret. There are several during a rotation, the newest last.</param>
internal sealed record SecretsStatus(
    IReadOnlyList<string> MasterKeys,
    IReadOnlyList<DataKeyStatus> DataKeys,
    IReadOnlyList<MemberKeyStatus> Members,
    IReadOnlyList<string> Unprotected
)
{
    public static SecretsStatus Of(V1.SecretsStatus status) =>
        new(status.MasterKeys, [.. status.DataKeys.Select(Of)], [.. status.Members.Select(Of)], status.Unprotected);

    private static DataKeyStatus Of(V1.SecretsStatus.Types.DataKey key) =>
        new(key.Id, key.MasterKey, DateTimeOffset.FromUnixTimeMilliseconds(key.CreatedUnixMs), key.State, key.Values);

    private static MemberKeyStatus Of(V1.SecretsStatus.Types.Member member) =>
        new(member.Name, member.Ready, Json.Optional(member.Problem));
}
