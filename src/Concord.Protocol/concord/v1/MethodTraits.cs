namespace Concord.Protocol.V1;

/// <summary>What servers, agents and clients know of a method. Without traits, it is a write for any user.</summary>
[Flags]
internal enum MethodTraits
{
    None = 0,

    /// <summary>Only root may call it. Other methods check the rights on their data.</summary>
    Root = 1 << 0,

    /// <summary>It changes nothing. Clients repeat it, and a server may refuse a response that does not fit.</summary>
    Read = 1 << 1,

    /// <summary>An agent passes it on, which lends the agent's rights to every local process.</summary>
    Forwarded = 1 << 2,

    /// <summary>It has a stream, and therefore no JSON route.</summary>
    Streams = 1 << 3,

    /// <summary>It shows no data, so a new member serves it before it knows the users.</summary>
    WhileJoining = 1 << 4,

    /// <summary>It follows changes of rights itself, or must report that it has removed its own caller.</summary>
    HandlesRevocation = 1 << 5,

    /// <summary>Its stream delivers no data, and ending it with its JWT would interrupt a service.</summary>
    OutlivesJwt = 1 << 6,

    /// <summary>It waits in the queue of searches.</summary>
    Searches = 1 << 7,

    /// <summary>It waits in the queue of long ranges.</summary>
    Scans = 1 << 8,

    /// <summary>It waits in the queue of edits of configurations.</summary>
    ConfigEdit = 1 << 9,

    /// <summary>A read that waits in the queue of reads of configurations.</summary>
    ConfigRead = (1 << 10) | Read,

    /// <summary>A stream that services keep open.</summary>
    Subscription = (1 << 11) | Streams | HandlesRevocation,

    /// <summary>It needs no user, because it is a step of signing in.</summary>
    Open = 1 << 12,
}
