using Concord.Mvcc;
using static Concord.Mvcc.FeatureLevel;

namespace Concord.Store;

/// <summary>
/// Declares each feature that the previous release would misread. It waits until all members know its level
/// (<see cref="NewFeatures"/>).
/// </summary>
public sealed class Feature
{
    public static readonly Feature MappedWorkloads = new(Sixth, "Trust rules with {app} and {env}");
    public static readonly Feature ReadingRules = new(Sixth, "The new rules for reading documents");
    public static readonly Feature ConfirmedReviews = new(Sixth, "Confirmations in reviews and schedules");
    public static readonly Feature NarrowApprovals = new(Sixth, "Approvals that outlast unrelated releases");
    public static readonly Feature NacosTokens = new(Sixth, "Tokens for Nacos clients");
    public static readonly Feature Questions = new(Sixth, "Questions to running services");

    private Feature(FeatureLevel level, string subject)
    {
        Level = level;
        Subject = subject;
    }

    public FeatureLevel Level { get; }

    /// <summary>The subject of the sentence that refuses the feature.</summary>
    public string Subject { get; }
}
