using Concord.Mvcc;
using static Concord.Mvcc.FeatureLevel;

namespace Concord.Store;

/// <summary>
/// Declares each feature that an earlier release would misread. It waits until all members know its level
/// (<see cref="NewFeatures"/>).
/// </summary>
public sealed class Feature
{
    public static readonly Feature AdapterRegistration = new(Third, "Registration through this API");
    public static readonly Feature AppliedFiles = new(Third, "Applied files");
    public static readonly Feature AuditLog = new(Third, "The audit log");
    public static readonly Feature BulkWrites = new(Third, "Bulk writes");
    public static readonly Feature EnvironmentKeys = new(Third, "Environment keys");
    public static readonly Feature NewerRights = new(Third, "Patterns, owners and the newer rights");
    public static readonly Feature OwnPassword = new(Third, "Changing one's own password");
    public static readonly Feature PersistentEnvironments = new(Third, "Environments of persistent instances");
    public static readonly Feature Pinning = new(Third, "Pinning");
    public static readonly Feature Policies = new(Third, "Policies");
    public static readonly Feature Pruning = new(Third, "Pruning");
    public static readonly Feature RelayedReports = new(Third, "A report to another member than that of the stream");
    public static readonly Feature ReleaseOutcomes = new(Third, "Outcomes of releases");
    public static readonly Feature Reviews = new(Third, "Reviews");
    public static readonly Feature Rollouts = new(Third, "Rollouts");
    public static readonly Feature Schemas = new(Third, "Schemas");
    public static readonly Feature Secrets = new(Third, "Secrets");
    public static readonly Feature StoreConnections = new(
        Third,
        "Sentinels, several Redis hosts and client certificates"
    );
    public static readonly Feature Tokens = new(Third, "Tokens");
    public static readonly Feature TrustRules = new(Third, "Trust rules");
    public static readonly Feature Webhooks = new(Third, "Webhooks");

    public static readonly Feature CheckLists = new(Fourth, "Several checks, and checks with headers or a method,");
    public static readonly Feature ChatWebhooks = new(Fourth, "Webhooks in this format");
    public static readonly Feature DubboMetadata = new(Fourth, "Dubbo's metadata");
    public static readonly Feature EncryptedWebhooks = new(Fourth, "Encrypted webhooks");
    public static readonly Feature ForeignNames = new(Fourth, "Foreign names");
    public static readonly Feature GateHeaders = new(Fourth, "Headers of gates");
    public static readonly Feature JoinedQuotes = new(Fourth, "Apostrophes inside single quotes in .env");
    public static readonly Feature KeyReviews = new(Fourth, "Reviews of single keys");
    public static readonly Feature NacosTime = new(Fourth, "The time of lists for Nacos clients");
    public static readonly Feature PassingRollouts = new(Fourth, "Releases that pass a rollout");
    public static readonly Feature RegionalRollouts = new(Fourth, "Rollouts across regions");
    public static readonly Feature RestartRollouts = new(Fourth, "Rollouts with restarts");
    public static readonly Feature TranslatedSchemas = new(Fourth, "This '$schema'");

    public static readonly Feature PacedRestarts = new(Fifth, "Paced restarts");
    public static readonly Feature InstanceOverrides = new(Fifth, "An operator's weight and metadata");
    public static readonly Feature NacosClock = new(Fifth, "The clock of lists for Nacos clients");
    public static readonly Feature NacosNamespaces = new(Fifth, "Environments for the namespaces of Nacos");
    public static readonly Feature SpringImports = new(Fifth, "Imports among Spring's files");
    public static readonly Feature UnverifiedChecks = new(Fifth, "Checks that trust any certificate");
    public static readonly Feature LoginSessions = new(Fifth, "Sessions of the command line");
    public static readonly Feature AcknowledgedAborts = new(Fifth, "Acknowledgements of aborts");
    public static readonly Feature Sharing = new(Fifth, "Sharing");
    public static readonly Feature ManualSteps = new(Fifth, "Steps that wait for a person");
    public static readonly Feature Retries = new(Fifth, "Retries of rejected releases");
    public static readonly Feature LockOutPolicies = new(Fifth, "Policies that refuse lock-outs");
    public static readonly Feature RolloutSettings = new(Fifth, "Rollout settings in policies and schedules");

    public static readonly Feature MappedWorkloads = new(Sixth, "Trust rules with {app} and {env}");
    public static readonly Feature ReadingRules = new(Sixth, "The new rules for reading documents");
    public static readonly Feature ConfirmedReviews = new(Sixth, "Confirmations in reviews and schedules");
    public static readonly Feature NacosTokens = new(Sixth, "Tokens for Nacos clients");

    private Feature(FeatureLevel level, string subject)
    {
        Level = level;
        Subject = subject;
    }

    public FeatureLevel Level { get; }

    /// <summary>The subject of the sentence that refuses the feature.</summary>
    public string Subject { get; }
}
