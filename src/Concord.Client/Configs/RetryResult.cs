namespace Concord.Client.Configs;

/// <summary>Whom a retry has asked. It has only the connected instances that the caller may see.</summary>
public sealed record RetryResult
{
    /// <summary>How many instances try their newest settings once more.</summary>
    public required int Asked { get; init; }

    /// <summary>How many keep their rejection: their client knows no retries, or they follow a fixed release.</summary>
    public required int Unable { get; init; }

    /// <summary>The first 100 of both kinds, as they were before the retry.</summary>
    public required IReadOnlyList<ConnectedInstance> Instances { get; init; }

    /// <summary>The members that did not answer. Their instances are asked too, but are not counted.</summary>
    public required IReadOnlyList<string> Silent { get; init; }
}
