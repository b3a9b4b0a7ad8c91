namespace Concord.Client.Configs;

/// <summary>An application and the environments that it has configurations in.</summary>
internal sealed record ApplicationSummary(string Name, IReadOnlyList<EnvironmentSummary> Environments);

/// <summary>An environment of an application; release 0 means that nothing is published there yet.</summary>
internal sealed record EnvironmentSummary(string Name, long Release, int Configurations, int Drafts);

/// <summary>A configuration without its content.</summary>
internal sealed record ConfigurationSummary
{
    public required ConfigurationPath Path { get; init; }

    public required DocumentFormat Format { get; init; }

    /// <summary>0 if the configuration was never published.</summary>
    public required long Release { get; init; }

    public required bool HasDraft { get; init; }

    public required long SizeBytes { get; init; }
}
