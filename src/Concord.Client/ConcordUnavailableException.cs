namespace Concord.Client;

/// <summary>
/// No endpoint answered in time. If the call was a write, it is unknown whether it took effect, unless
/// <see cref="NothingSent"/> is true.
/// </summary>
public sealed class ConcordUnavailableException : ConcordException
{
    public ConcordUnavailableException(string message, Exception? inner = null)
        : base(message, inner) { }

    /// <summary>There was no connection, so no server has seen the request.</summary>
    public bool NothingSent { get; init; }

    /// <summary>
    /// The time for the call (<see cref="ConcordClientOptions.CallTimeout"/>) ended before an answer came.
    /// </summary>
    public bool TimedOut { get; init; }

    /// <summary>The endpoint answered, but it is not a server of Concord or etcd. The port is probably wrong.</summary>
    internal bool IsForeign { get; init; }

    /// <inheritdoc/>
    public override bool IsTransient => true;
}
