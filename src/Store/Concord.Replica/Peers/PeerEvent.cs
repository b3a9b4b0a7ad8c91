namespace Concord.Replica.Peers;

/// <summary>An event on the connection to another member.</summary>
internal enum PeerEvent
{
    Connected,

    /// <summary>The connection broke. The last messages may be lost.</summary>
    ConnectionLost,

    /// <summary>The host refused the connection: the member's process does not run.</summary>
    ConnectionRefused,

    /// <summary>The other member answers but refuses this one.</summary>
    Unreachable,

    /// <summary>Messages were dropped, because there is no connection or it is too slow.</summary>
    MessagesLost,

    /// <summary>The other member says that this member was removed from the cluster.</summary>
    Removed,
}
