using Concord.Client.Configs;

namespace Concord.Client.FeatureFlags;

/// <summary>A published feature flag.</summary>
public sealed record FlagDetails
{
    public required string Name { get; init; }

    public required bool Enabled { get; init; }

    public required string Description { get; init; }

    /// <summary>The person or team that looks after the flag. Empty if there is none.</summary>
    public string Owner { get; init; } = "";

    /// <summary>Who gets the flag while it is enabled, as text for people.</summary>
    public required string Audience { get; init; }

    /// <summary>The share of all users, 0 to 100.</summary>
    public required double Percent { get; init; }

    public required IReadOnlyList<string> Users { get; init; }

    public required IReadOnlyList<FlagGroup> Groups { get; init; }

    public required IReadOnlyList<string> ExcludedUsers { get; init; }

    public required IReadOnlyList<FlagVariant> Variants { get; init; }

    /// <summary>The variant of users who do not get the flag.</summary>
    public required string? DefaultVariant { get; init; }

    /// <summary>Why the flag cannot be evaluated. Null if it is valid.</summary>
    public required string? Problem { get; init; }

    /// <summary>The highest layer that sets a part of the flag.</summary>
    public required ConfigurationPath Source { get; init; }
}

/// <param name="Percent">The share of its members that get the flag.</param>
public sealed record FlagGroup(string Name, double Percent);

/// <param name="Percent">Its share of the users who get the flag.</param>
/// <param name="Value">JSON; anything else is a string. Empty keeps the value, which at first is the name.</param>
public sealed record FlagVariant(string Name, double Percent, string Value);

/// <param name="Ignored">The entries of the configuration that are not flags.</param>
public sealed record FlagList(IReadOnlyList<FlagDetails> Flags, IReadOnlyList<string> Ignored, long Release);

/// <summary>What a user gets, and why.</summary>
/// <param name="Value">JSON. Null if the flag could not be evaluated.</param>
public sealed record FlagEvaluation(string Name, bool Enabled, string? Variant, string? Value, string Explanation);

/// <summary>A change of one flag. What is null stays as it is, and a list replaces the present one.</summary>
public sealed record FlagChange(string Name)
{
    public required string Author { get; init; }

    /// <summary>For the history. Default: a description of the change.</summary>
    public string Message { get; init; } = "";

    public bool? Enabled { get; init; }

    public string? Description { get; init; }

    public string? Owner { get; init; }

    public double? Percent { get; init; }

    public IReadOnlyList<string>? Users { get; init; }

    public IReadOnlyList<FlagGroup>? Groups { get; init; }

    public IReadOnlyList<string>? ExcludedUsers { get; init; }

    public IReadOnlyList<FlagVariant>? Variants { get; init; }

    public string? DefaultVariant { get; init; }

    /// <summary>An unknown flag is created instead of refused.</summary>
    public bool Create { get; init; }

    public bool Remove { get; init; }

    /// <summary>Writes the change into the draft, for a review or a rollout.</summary>
    public bool AsDraft { get; init; }

    /// <inheritdoc cref="PublishOptions.DryRun"/>
    public bool DryRun { get; init; }

    /// <inheritdoc cref="PublishOptions.Emergency"/>
    public string Emergency { get; init; } = "";

    /// <inheritdoc cref="PublishOptions.Confirm"/>
    public IReadOnlyList<string> Confirm { get; init; } = [];
}

/// <summary>It has neither a release nor a draft if nothing had to change.</summary>
/// <param name="Flag">Null if the flag no longer exists.</param>
public sealed record FlagChangeResult(
    FlagDetails? Flag,
    bool Created,
    PublishResult? Release,
    ConfigurationDraft? Draft
)
{
    /// <summary>The rollouts that had to end, so that the flag is off for their canaries too.</summary>
    public IReadOnlyList<long> AbortedRollouts { get; init; } = [];

    /// <summary>The overlays in which the flag is turned off too, by the release or by drafts of their own.</summary>
    public IReadOnlyList<ConfigurationPath> Overlays { get; init; } = [];

    /// <summary>Only a server older than 0.6 sets it. Later ones refuse an environment that is not published.</summary>
    public string? NameWarning { get; init; }
}
