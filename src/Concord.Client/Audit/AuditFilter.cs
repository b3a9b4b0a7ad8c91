namespace Concord.Client.Audit;

/// <summary>Selects the entries that match everything that is set.</summary>
public sealed record AuditFilter
{
    /// <summary>The user, or the author of an entry without a user.</summary>
    public string? Actor { get; init; }

    /// <summary>An action, or its part before the dot.</summary>
    public string? Action { get; init; }

    /// <summary>A part of the target.</summary>
    public string? Target { get; init; }

    /// <summary>A part of any text, in any case.</summary>
    public string? Search { get; init; }

    /// <summary>Entries at or after this time.</summary>
    public DateTimeOffset? Since { get; init; }

    /// <summary>Entries before this time.</summary>
    public DateTimeOffset? Until { get; init; }

    /// <summary>Entries with a higher sequence number.</summary>
    public long? After { get; init; }

    /// <summary>Entries with a lower sequence number.</summary>
    public long? Before { get; init; }

    /// <summary>By default, the newest entry comes first.</summary>
    public bool OldestFirst { get; init; }
}
