namespace Concord.Protocol.Etcd;

/// <summary>The names of the gRPC headers that etcd's API defines.</summary>
public static class EtcdHeaders
{
    /// <summary>With the value "true", a member without a leader refuses the call, or ends the stream.</summary>
    public const string RequireLeader = "hasleader";

    /// <summary>The token that <c>Authenticate</c> has returned.</summary>
    public const string Token = "token";
}
