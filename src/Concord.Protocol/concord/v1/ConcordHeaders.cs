namespace Concord.Protocol.V1;

/// <summary>The names of the headers and trailers that Concord adds to gRPC.</summary>
public static class ConcordHeaders
{
    /// <summary>
    /// A trailer of a refused call: an <see cref="ErrorDetail"/>, which says what is wrong and what to do.
    /// </summary>
    public const string Error = "concord-error-bin";

    /// <summary>A header of the calls that an agent forwards: the name of the agent.</summary>
    public const string Node = "Concord-Node";

    /// <summary>
    /// A header of a response, also over REST. The member has no leader and answers from its own state. Clients ask the
    /// other members, and use this answer only if none has a better one.
    /// </summary>
    public const string Stale = "Concord-Stale";

    /// <summary>
    /// A trailer of etcd's <c>Status</c>: the version of Concord. The answer has the version of etcd's API.
    /// </summary>
    public const string Version = "concord-version";
}
