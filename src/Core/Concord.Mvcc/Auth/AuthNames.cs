namespace Concord.Mvcc.Auth;

/// <summary>Names and keys with a special meaning.</summary>
public static class AuthNames
{
    /// <summary>
    /// The user that must exist before access control is switched on, and the role that may do everything.
    /// </summary>
    public const string Root = "root";

    private static readonly byte[] ReservedStart = "/concord/"u8.ToArray();

    /// <summary>
    /// The keys in which the features of the server store their data. The features check access to it themselves. A
    /// plain write would bypass these checks, so only the root role may make one.
    /// </summary>
    public static KeyRange Reserved { get; } = KeyRange.Prefix(ReservedStart);
}
