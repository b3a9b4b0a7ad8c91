namespace Concord.Mvcc;

/// <summary>What a command adds to the audit log if it succeeds. No text may contain a value or a password.</summary>
/// <param name="Action">A noun and a verb, such as <c>user.add</c>. Collectors rely on it, so it never changes.</param>
/// <param name="Target">What was changed, as people name it.</param>
public sealed record AuditEvent(string Action, string Target)
{
    public string Detail { get; init; } = "";

    /// <summary>The message that the caller gave.</summary>
    public string Reason { get; init; } = "";

    /// <summary>The authenticated user. Empty without access control, and for the server itself.</summary>
    public string User { get; init; } = "";

    /// <summary>The name that the client gave. It proves nothing.</summary>
    public string Author { get; init; } = "";

    /// <summary>The address of the client. Empty for the server itself.</summary>
    public string Address { get; init; } = "";

    /// <summary>The member that proposed the command. The store sets it.</summary>
    public string Member { get; init; } = "";

    /// <summary>By the clock of that member. The store sets it.</summary>
    public long TimeUnixMs { get; init; }

    /// <summary>How to append the event. It is not a part of the entry.</summary>
    public AuditOptions Options { get; init; }
}

/// <summary>These travel in the command, because the members may have different flags and clocks.</summary>
/// <param name="KeepBytes">The oldest entries beyond this size are dropped first. 0 drops none.</param>
/// <param name="KeepSinceUnixMs">So are the entries from before this time.</param>
/// <param name="IsRawWrite">The event is appended exactly if the command changes a reserved key.</param>
/// <param name="Level">See <see cref="Audit.AuditLog.Level"/>.</param>
public readonly record struct AuditOptions(
    long KeepBytes = 0,
    long KeepSinceUnixMs = 0,
    bool IsRawWrite = false,
    FeatureLevel Level = FeatureLevel.Third
);
