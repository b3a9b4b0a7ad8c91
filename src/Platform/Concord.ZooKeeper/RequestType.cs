namespace Concord.ZooKeeper;

/// <summary>ZooKeeper's numbers of its requests (ZooDefs.OpCode).</summary>
internal enum RequestType
{
    /// <summary>The end of a transaction's parts, and the mark of a refused one.</summary>
    None = -1,
    CloseSession = -11,
    Create = 1,
    Delete = 2,
    Exists = 3,
    GetData = 4,
    SetData = 5,
    GetAcl = 6,
    Sync = 9,
    Ping = 11,
    GetChildren2 = 12,
    Check = 13,
    Multi = 14,
    Auth = 100,
}
