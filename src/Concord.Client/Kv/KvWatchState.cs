namespace Concord.Client.Kv;

/// <summary>The state of a watch at the server.</summary>
internal enum KvWatchState
{
    /// <summary>It must be created, from the revision that it has reached.</summary>
    Due,

    /// <summary>The server was asked to create it, on the present stream.</summary>
    Opening,

    Open,

    /// <summary>
    /// It was cancelled because its buffer is full. It is created again when its consumer has read half of the buffer.
    /// </summary>
    Full,

    /// <summary>
    /// The revision that it had reached is compacted. It is created again when its consumer has the new list.
    /// </summary>
    Compacted,

    /// <summary>It has ended permanently.</summary>
    Refused,
}
