using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Concord.Cli.Access;
using Concord.Cli.Approvals;
using Concord.Cli.Cluster;
using Concord.Cli.Config;
using Concord.Cli.Environments;
using Concord.Cli.Errors;
using Concord.Cli.FeatureFlags;
using Concord.Cli.Files;
using Concord.Cli.Kv;
using Concord.Cli.Members;
using Concord.Cli.Mirrors;
using Concord.Cli.Regions;
using Concord.Cli.Rollouts;
using Concord.Cli.Schemas;
using Concord.Cli.Secrets;
using Concord.Cli.Services;
using Concord.Cli.Snapshot;
using Concord.Cli.Status;
using Concord.Cli.Webhooks;
using Concord.Client.Approvals;
using Concord.Client.Configs;
using Concord.Client.Schemas;
using Concord.Connectors;

namespace Concord.Cli.Output;

/// <summary>
/// Every document that -o json prints. The field names are the names of the properties in camel case. So renaming a
/// property breaks scripts; tests with the expected output notice it.
/// </summary>
[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(ErrorDocument))]
[JsonSerializable(typeof(Production.DoctorReport))]
[JsonSerializable(typeof(Production.InitReport))]
[JsonSerializable(typeof(ApplicationList))]
[JsonSerializable(typeof(Audit.AuditList))]
[JsonSerializable(typeof(Mvcc.Audit.AuditVerdict))]
[JsonSerializable(typeof(ConfigurationList))]
[JsonSerializable(typeof(Contexts.ContextJson))]
[JsonSerializable(typeof(Contexts.ContextListJson))]
[JsonSerializable(typeof(Contexts.SessionListJson))]
[JsonSerializable(typeof(PublishPolicy))]
[JsonSerializable(typeof(PolicyListJson))]
[JsonSerializable(typeof(ReviewDetails))]
[JsonSerializable(typeof(ReviewPage))]
[JsonSerializable(typeof(WebhookListJson))]
[JsonSerializable(typeof(DeliveryListJson))]
[JsonSerializable(typeof(AddedWebhookJson))]
[JsonSerializable(typeof(DraftList))]
[JsonSerializable(typeof(DiscardedDrafts))]
[JsonSerializable(typeof(ImportResult))]
[JsonSerializable(typeof(Migrate.MigrationReport))]
[JsonSerializable(typeof(MarkedSecrets))]
[JsonSerializable(typeof(SecretsStatus))]
[JsonSerializable(typeof(ExportedConfigurations))]
[JsonSerializable(typeof(EnvironmentDifferences))]
[JsonSerializable(typeof(DraftedChanges))]
[JsonSerializable(typeof(ApplyResult))]
[JsonSerializable(typeof(JsonNode))]
[JsonSerializable(typeof(AccessFiles.AccessPlan))]
[JsonSerializable(typeof(EnvironmentKeysJson))]
[JsonSerializable(typeof(ValidationJson))]
[JsonSerializable(typeof(ExportedDirectory))]
[JsonSerializable(typeof(PullResult))]
[JsonSerializable(typeof(ShareList))]
[JsonSerializable(typeof(ShareResult))]
[JsonSerializable(typeof(InstanceList))]
[JsonSerializable(typeof(RetryJson))]
[JsonSerializable(typeof(ConfigurationDraft))]
[JsonSerializable(typeof(ConfigurationDiff))]
[JsonSerializable(typeof(PublishedRelease))]
[JsonSerializable(typeof(ReleasePage))]
[JsonSerializable(typeof(PruneResult))]
[JsonSerializable(typeof(PinList))]
[JsonSerializable(typeof(SearchResult))]
[JsonSerializable(typeof(ChangeFeed))]
[JsonSerializable(typeof(ActivityJson))]
[JsonSerializable(typeof(UseList))]
[JsonSerializable(typeof(UsageList))]
[JsonSerializable(typeof(FoundFlags))]
[JsonSerializable(typeof(Secrets.FoundSecrets))]
[JsonSerializable(typeof(Redrafted))]
[JsonSerializable(typeof(RolloutPage))]
[JsonSerializable(typeof(JsonObject))]
[JsonSerializable(typeof(Explanation))]
[JsonSerializable(typeof(ConfigEvent))]
[JsonSerializable(typeof(FlagList))]
[JsonSerializable(typeof(FlagChangedJson))]
[JsonSerializable(typeof(FlagResultsJson))]
[JsonSerializable(typeof(ServiceListJson))]
[JsonSerializable(typeof(ServiceInstancesJson))]
[JsonSerializable(typeof(ServiceChangedJson))]
[JsonSerializable(typeof(ServiceEventJson))]
[JsonSerializable(typeof(ServiceRouteJson))]
[JsonSerializable(typeof(ServiceSettingsJson))]
[JsonSerializable(typeof(KvPairs))]
[JsonSerializable(typeof(KvCount))]
[JsonSerializable(typeof(KvPutDone))]
[JsonSerializable(typeof(KvDeleted))]
[JsonSerializable(typeof(KvEvent))]
[JsonSerializable(typeof(ClusterStatus))]
[JsonSerializable(typeof(Versions))]
[JsonSerializable(typeof(ClusterHealth))]
[JsonSerializable(typeof(MemberList))]
[JsonSerializable(typeof(MembersChanged))]
[JsonSerializable(typeof(GossipGroupJson))]
[JsonSerializable(typeof(ApplicationSchema))]
[JsonSerializable(typeof(SchemaReport))]
[JsonSerializable(typeof(SchemaDeleted))]
[JsonSerializable(typeof(EngineProgress))]
[JsonSerializable(typeof(GlobalJson))]
[JsonSerializable(typeof(RegionListJson))]
[JsonSerializable(typeof(MirrorListJson))]
[JsonSerializable(typeof(MemberEventJson))]
[JsonSerializable(typeof(KeyringJson))]
[JsonSerializable(typeof(LeaderMoved))]
[JsonSerializable(typeof(SnapshotSummary))]
[JsonSerializable(typeof(SnapshotRestored))]
[JsonSerializable(typeof(SnapshotList))]
[JsonSerializable(typeof(AccessJson))]
[JsonSerializable(typeof(AccessChanged))]
[JsonSerializable(typeof(MachineChanged))]
[JsonSerializable(typeof(TokenList))]
[JsonSerializable(typeof(TrustRuleList))]
[JsonSerializable(typeof(GrantList))]
[JsonSerializable(typeof(CallerIdentity))]
[JsonSerializable(typeof(Access.UserDeleted))]
[JsonSerializable(typeof(UserList))]
[JsonSerializable(typeof(UserJson))]
[JsonSerializable(typeof(RoleList))]
[JsonSerializable(typeof(RoleJson))]
internal sealed partial class OutputJson : JsonSerializerContext
{
    /// <summary>Whole documents.</summary>
    public static OutputJson Pretty { get; } = new(Settings(indented: true));

    /// <summary>One event per line.</summary>
    public static OutputJson Lines { get; } = new(Settings(indented: false));

    private static JsonSerializerOptions Settings(bool indented) =>
        new()
        {
            PropertyNamingPolicy = JsonNamingPolicy.CamelCase,
            DictionaryKeyPolicy = null,
            DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
            WriteIndented = indented,
            // The output goes to programs and terminals, not into HTML, so letters need no escapes.
            Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
            Converters =
            {
                new ConfigurationPathConverter(),
                new UtcTimeConverter(),
                new JsonStringEnumConverter<RolloutPhase>(JsonNamingPolicy.CamelCase),
                new JsonStringEnumConverter<GateResult>(JsonNamingPolicy.CamelCase),
                new JsonStringEnumConverter<DocumentFormat>(JsonNamingPolicy.CamelCase),
                new JsonStringEnumConverter<ChangeKind>(JsonNamingPolicy.CamelCase),
                new JsonStringEnumConverter<SettingType>(JsonNamingPolicy.CamelCase),
                new JsonStringEnumConverter<Protocol.V1.StayReason>(JsonNamingPolicy.CamelCase),
                new JsonStringEnumConverter<ReleaseStatus>(JsonNamingPolicy.CamelCase),
            },
        };
}
