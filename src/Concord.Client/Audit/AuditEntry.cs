namespace Concord.Client.Audit;

/// <summary>An entry of the audit log. Texts that do not apply are empty.</summary>
public sealed record AuditEntry
{
    /// <summary>Counts from 1 without gaps.</summary>
    public required long Sequence { get; init; }

    /// <summary>By the clock of <see cref="Member"/>.</summary>
    public required DateTimeOffset Time { get; init; }

    /// <summary>The authenticated user. Empty without access control, and for the server itself.</summary>
    public required string User { get; init; }

    /// <summary>The name that the client gave. It proves nothing.</summary>
    public required string Author { get; init; }

    /// <summary>The address of the client.</summary>
    public required string Address { get; init; }

    /// <summary>The member that took the request.</summary>
    public required string Member { get; init; }

    /// <summary>A noun and a verb, such as <c>release.publish</c>.</summary>
    public required string Action { get; init; }

    /// <summary>What was changed.</summary>
    public required string Target { get; init; }

    /// <summary>More about the change, for people.</summary>
    public required string Detail { get; init; }

    /// <summary>The message that the caller gave.</summary>
    public required string Reason { get; init; }

    /// <summary>The revision of the key space after the change.</summary>
    public required long Revision { get; init; }

    /// <summary>The oldest entry that retention kept when this one was written.</summary>
    public required long Oldest { get; init; }

    /// <summary>The hash of the entry before.</summary>
    public required string Previous { get; init; }

    /// <summary>SHA-256 of all other fields, in hex.</summary>
    public required string Hash { get; init; }
}

/// <summary>One page of the audit log.</summary>
public sealed record AuditPage
{
    /// <summary>In the order that the filter asks for.</summary>
    public required IReadOnlyList<AuditEntry> Entries { get; init; }

    /// <summary>More entries match.</summary>
    public required bool More { get; init; }
}
