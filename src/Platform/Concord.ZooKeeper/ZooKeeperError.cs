namespace Concord.ZooKeeper;

/// <summary>
/// The reason why a server refuses a request. The numbers are those of ZooKeeper's KeeperException.Code.
/// </summary>
public enum ZooKeeperError
{
    None = 0,

    /// <summary>The change was valid, but another change has failed the transaction.</summary>
    RuntimeInconsistency = -2,
    Unimplemented = -6,
    BadArguments = -8,
    NoNode = -101,
    NoAuth = -102,
    BadVersion = -103,
    NoChildrenForEphemerals = -108,
    NodeExists = -110,
    NotEmpty = -111,
    SessionExpired = -112,
    InvalidAcl = -114,
    AuthFailed = -115,
    SessionMoved = -118,
    NotReadOnly = -119,
    AuthSchemeRequired = -124,
    QuotaExceeded = -125,
    Throttled = -127,
}
