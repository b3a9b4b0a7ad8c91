using Concord.Cli.Access;
using Concord.Protocol.Etcd;
using Concord.Protocol.V1;
using Google.Protobuf;
using static Concord.Tests.Etcd.EtcdServer;
using V1 = Concord.Protocol.V1;

namespace Concord.Tests.Auth;

/// <summary>Users with different permissions, stored data, and a request for each method.</summary>
internal static class WaysInData
{
    /// <summary>
    /// This text is in all stored data and in no request. A user without permission must never see it.
    /// </summary>
    public const string Secret = "s3cret";

    /// <summary>From no permissions to all. The tables use the first letter of each.</summary>
    public static readonly string[] Callers = ["nobody", "guest", "reader", "editor", "publisher", "root"];

    /// <summary>
    /// The request for each method, and who may call it in addition to root. Only root may call methods that are not
    /// listed, and the gate must refuse the others. So the tests fail for a new method that others may call, until
    /// somebody adds it here.
    /// </summary>
    public static readonly Dictionary<string, (string Callers, Func<string, IMessage> Request)> Methods = new()
    {
        ["grpc.health.v1.Health/Check"] = ("ngrep", static _ => new V1.ListApplicationsRequest()),
        ["grpc.health.v1.Health/List"] = ("", static _ => new V1.ListApplicationsRequest()),
        ["grpc.health.v1.Health/Watch"] = ("ngrep", static _ => new V1.ListApplicationsRequest()),
        ["grpc.reflection.v1.ServerReflection/ServerReflectionInfo"] = (
            "ngrep",
            static _ => new Grpc.Reflection.V1Alpha.ServerReflectionRequest { ListServices = "" }
        ),
        ["grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo"] = (
            "ngrep",
            static _ => new Grpc.Reflection.V1Alpha.ServerReflectionRequest { ListServices = "" }
        ),

        ["etcdserverpb.Auth/AuthStatus"] = ("grep", static _ => new AuthStatusRequest()),
        ["etcdserverpb.Auth/Authenticate"] = ("ngrep", static caller => new AuthenticateRequest
        {
            Name = caller,
            Password = "wrong",
        }),
        ["etcdserverpb.Auth/UserAdd"] = ("", static _ => new AuthUserAddRequest { Name = "added", Password = "added" }),
        ["etcdserverpb.Auth/UserGet"] = ("grep", static caller => new AuthUserGetRequest { Name = caller }),
        ["etcdserverpb.Auth/RoleGet"] = ("rep", static caller => new AuthRoleGetRequest
        {
            Role = caller == "guest" ? "reader" : caller,
        }),
        ["etcdserverpb.KV/Range"] = ("rep", static _ => new RangeRequest { Key = Bytes("a") }),
        ["etcdserverpb.KV/RangeStream"] = ("rep", static _ => new RangeRequest { Key = Bytes("a") }),
        ["etcdserverpb.KV/Put"] = ("e", static _ => new PutRequest { Key = Bytes("a/put") }),
        ["etcdserverpb.KV/DeleteRange"] = ("e", static _ => new DeleteRangeRequest { Key = Bytes("a/none") }),
        ["etcdserverpb.KV/Txn"] = ("e", static _ => new TxnRequest
        {
            Success = { new RequestOp { RequestPut = new() { Key = Bytes("a/txn") } } },
        }),
        ["etcdserverpb.Watch/Watch"] = ("rep", static _ => new WatchRequest
        {
            CreateRequest = new() { Key = Bytes("a"), StartRevision = 1 },
        }),
        ["etcdserverpb.Lease/LeaseGrant"] = ("ep", static _ => new LeaseGrantRequest { TTL = 60 }),
        ["etcdserverpb.Lease/LeaseRevoke"] = ("", static _ => new LeaseRevokeRequest { ID = OtherLease }),
        ["etcdserverpb.Lease/LeaseKeepAlive"] = ("e", static _ => new LeaseKeepAliveRequest { ID = Lease }),
        ["etcdserverpb.Lease/LeaseTimeToLive"] = ("rep", static _ => new LeaseTimeToLiveRequest
        {
            ID = Lease,
            Keys = true,
        }),
        ["etcdserverpb.Lease/LeaseLeases"] = ("grep", static _ => new LeaseLeasesRequest()),
        ["etcdserverpb.Cluster/MemberList"] = ("grep", static _ => new MemberListRequest()),
        ["etcdserverpb.Maintenance/Status"] = ("grep", static _ => new StatusRequest()),
        ["etcdserverpb.Maintenance/Alarm"] = ("grep", static _ => new AlarmRequest()),
        ["v3lockpb.Lock/Lock"] = ("e", static caller => new LockRequest { Name = Bytes("a/lock/" + caller) }),
        ["v3lockpb.Lock/Unlock"] = ("e", static _ => new UnlockRequest { Key = Bytes("a/none") }),
        ["v3electionpb.Election/Campaign"] = ("e", static caller => new CampaignRequest
        {
            Name = Bytes("a/campaign/" + caller),
        }),
        ["v3electionpb.Election/Proclaim"] = ("e", static _ => new ProclaimRequest
        {
            Leader = new()
            {
                Key = Bytes("a/none"),
                Rev = 1,
                Lease = Lease,
            },
        }),
        ["v3electionpb.Election/Leader"] = ("rep", static _ => new LeaderRequest { Name = Bytes("a/lead") }),
        ["v3electionpb.Election/Observe"] = ("rep", static _ => new LeaderRequest { Name = Bytes("a/lead") }),
        ["v3electionpb.Election/Resign"] = ("e", static _ => new ResignRequest
        {
            Leader = new() { Key = Bytes("a/none"), Rev = 1 },
        }),

        ["concord.v1.Identities/WhoAmI"] = ("grep", static _ => new V1.WhoAmIRequest()),
        ["concord.v1.Identities/ChangeOwnPassword"] = ("grep", static _ => new V1.ChangeOwnPasswordRequest()),
        ["concord.v1.Identities/StartLogin"] = ("ngrep", static _ => new V1.StartLoginRequest { Machine = "desk" }),
        ["concord.v1.Identities/PollLogin"] = ("ngrep", static _ => new V1.PollLoginRequest()),
        ["concord.v1.Identities/Login"] = ("ngrep", static _ => new V1.LoginRequest
        {
            User = "root",
            Password = "root",
        }),
        ["concord.v1.Identities/ListSessions"] = ("grep", static _ => new V1.ListSessionsRequest()),
        ["concord.v1.Identities/RevokeSession"] = ("grep", static _ => new V1.RevokeSessionRequest()),
        ["concord.v1.Identities/ListRights"] = ("grep", static _ => new V1.ListRightsRequest()),
        ["concord.v1.Identities/GrantRight"] = ("", static _ => new V1.RoleRight
        {
            Role = "none",
            Right = "read",
            Target = "orders",
        }),
        ["concord.v1.Identities/RevokeRight"] = ("", static _ => new V1.RoleRight
        {
            Role = "none",
            Right = "read",
            Target = "orders",
        }),
        ["concord.v1.Cluster/ListMembers"] = ("grep", static _ => new ListMembersRequest()),
        ["concord.v1.Cluster/GetVersions"] = ("grep", static _ => new GetVersionsRequest()),
        ["concord.v1.Cluster/ListProblems"] = ("grep", static _ => new ListProblemsRequest()),
        ["concord.v1.Gossip/ListGossipMembers"] = ("grep", static _ => new ListGossipMembersRequest()),

        ["concord.v1.Audit/ListAudit"] = ("", static _ => new ListAuditRequest()),
        ["concord.v1.Audit/VerifyAudit"] = ("", static _ => new VerifyAuditRequest()),

        ["concord.v1.Approvals/ListPolicies"] = ("grep", static _ => new ListPoliciesRequest()),
        ["concord.v1.Approvals/GetRequirements"] = ("ep", static _ => new GetRequirementsRequest
        {
            Targets = { ShopTarget },
        }),
        ["concord.v1.Approvals/RequestReview"] = ("ep", static _ => new RequestReviewRequest
        {
            Targets = { ShopTarget },
        }),
        // A review that the caller may not see is reported as missing.
        ["concord.v1.Approvals/ListReviews"] = ("grep", static _ => new ListReviewsRequest()),
        ["concord.v1.Approvals/GetReview"] = ("grep", static _ => new GetReviewRequest { Number = 1 }),
        ["concord.v1.Approvals/ActOnReview"] = ("grep", static _ => new ActOnReviewRequest
        {
            Number = 1,
            Action = "comment",
        }),
        // Lists contain only what the caller may see.
        ["concord.v1.Configs/ListApplications"] = ("grep", static _ => new ListApplicationsRequest()),
        ["concord.v1.Configs/Search"] = ("grep", static _ => new SearchRequest { Text = "x" }),
        ["concord.v1.Configs/ListConfigurations"] = ("rep", static _ => new ListConfigurationsRequest
        {
            Application = "shop",
        }),
        ["concord.v1.Configs/GetConfiguration"] = ("rep", static _ => new GetConfigurationRequest { Id = Shop }),
        ["concord.v1.Configs/PutDraft"] = ("e", static _ => new PutDraftRequest
        {
            Id = Shop,
            Document = new() { Format = Format.Properties, Content = "a=1" },
        }),
        ["concord.v1.Configs/EditDraft"] = ("e", static _ => new EditDraftRequest { Id = Shop, Set = { ["a"] = "1" } }),
        ["concord.v1.Configs/PutSecretDraft"] = ("e", static _ => new PutDraftRequest
        {
            Id = Shop,
            Document = new() { Format = Format.Properties, Content = "a=1" },
        }),
        ["concord.v1.Configs/EditSecretDraft"] = ("e", static _ => new EditDraftRequest
        {
            Id = Shop,
            Secret = { "a" },
        }),
        ["concord.v1.Configs/EditTypedDraft"] = ("e", static _ => new EditDraftRequest
        {
            Id = Shop,
            Set = { ["a"] = "1" },
        }),
        ["concord.v1.SecretKeys/ProtectHistory"] = ("p", static _ => new ProtectHistoryRequest { Id = Shop }),
        ["concord.v1.Configs/DiscardDraft"] = ("e", static _ => new DiscardDraftRequest { Id = Shop }),
        ["concord.v1.Configs/Retry"] = ("p", static _ => new RetryRequest
        {
            Application = "shop",
            Environment = "prod",
        }),
        ["concord.v1.Configs/Diff"] = ("ep", static _ => new DiffRequest { Targets = { ShopTarget } }),
        ["concord.v1.Configs/Publish"] = ("p", static _ => new PublishRequest
        {
            Targets = { ShopTarget },
            Message = "m",
            DryRun = true,
        }),
        ["concord.v1.History/Undo"] = ("p", static _ => new UndoRequest
        {
            ToRelease = 1,
            Targets = { ShopTarget },
            DryRun = true,
        }),
        ["concord.v1.History/Prune"] = ("", static _ => new PruneRequest
        {
            Application = "shop",
            Keep = 1,
            DryRun = true,
        }),
        ["concord.v1.History/SetPin"] = ("p", static _ => new SetPinRequest
        {
            Application = "shop",
            Environment = "prod",
            Release = 1,
            Pinned = true,
        }),
        ["concord.v1.Sharing/ListShares"] = ("grep", static _ => new ListSharesRequest()),
        ["concord.v1.Sharing/SetShare"] = ("", static _ => new SetShareRequest
        {
            Application = "shop",
            With = "cart",
            Shared = true,
        }),
        ["concord.v1.History/ListPins"] = ("grep", static _ => new ListPinsRequest()),
        ["concord.v1.Rollouts/StartRollout"] = ("p", static _ => new StartRolloutRequest
        {
            Publish = new() { Targets = { ShopTarget }, DryRun = true },
        }),
        ["concord.v1.Rollouts/GetOutcome"] = ("rep", static _ => new GetOutcomeRequest { Release = 1 }),
        ["concord.v1.Rollouts/ListRollouts"] = ("grep", static _ => new ListRolloutsRequest()),

        // Every user may learn that there is no such rollout. RolloutRightsTests has one.
        ["concord.v1.Rollouts/GetRollout"] = ("grep", static _ => new GetRolloutRequest { Release = 1 }),
        ["concord.v1.Rollouts/RedraftRollout"] = ("grep", static _ => new RedraftRolloutRequest { Release = 1 }),
        ["concord.v1.Rollouts/ControlRollout"] = ("grep", static _ => new ControlRolloutRequest { Release = 1 }),
        ["concord.v1.Configs/Rollback"] = ("p", static _ => new RollbackRequest
        {
            ToRelease = 1,
            Targets = { ShopTarget },
            Message = "m",
            DryRun = true,
        }),
        ["concord.v1.Configs/ListReleases"] = ("grep", static _ => new ListReleasesRequest()),
        ["concord.v1.Configs/GetRelease"] = ("grep", static _ => new GetReleaseRequest { Number = 1 }),
        ["concord.v1.Configs/GetEffective"] = ("rep", static _ => new GetEffectiveRequest { View = ShopView }),
        ["concord.v1.Development/GetLocalView"] = ("rep", static _ => new GetLocalViewRequest { View = ShopView }),
        ["concord.v1.Configs/Explain"] = ("rep", static _ => new ExplainRequest { View = ShopView }),
        ["concord.v1.Configs/Watch"] = ("rep", static _ => new WatchConfigRequest
        {
            Subscribe = new() { Subscription = 1, View = ShopView },
        }),
        ["concord.v1.Configs/ListInstances"] = ("grep", static _ => new ListInstancesRequest()),
        ["concord.v1.ConfigEnvironments/CompareEnvironments"] = ("rep", static _ => new CompareEnvironmentsRequest
        {
            Columns =
            {
                new ScopeId { Application = "shop", Environment = "prod" },
            },
        }),
        ["concord.v1.ConfigEnvironments/PromoteSettings"] = ("rep", static _ => new PromoteSettingsRequest
        {
            Application = "shop",
            From = "prod",
            To = "prod",
        }),
        ["concord.v1.ConfigEnvironments/CloneScope"] = ("e", static _ => new CloneScopeRequest
        {
            From = new() { Application = "shop", Environment = "prod" },
            To = new() { Application = "shop", Environment = "copy" },
            DryRun = true,
        }),
        ["concord.v1.ConfigEnvironments/DeleteScope"] = ("e", static _ => new ChangeScopeRequest
        {
            Scope = new() { Application = "shop", Environment = "prod" },
            DryRun = true,
        }),
        ["concord.v1.ConfigEnvironments/RestoreScope"] = ("e", static _ => new ChangeScopeRequest
        {
            Scope = new() { Application = "shop", Environment = "prod" },
        }),
        ["concord.v1.ConfigEnvironments/GetEnvironmentKeys"] = ("rep", static _ => new GetEnvironmentKeysRequest
        {
            Application = "shop",
        }),
        ["concord.v1.ConfigEnvironments/EditEnvironmentKeys"] = ("e", static _ => new EditEnvironmentKeysRequest
        {
            Application = "shop",
        }),
        ["concord.v1.BulkConfigs/ExportConfigs"] = ("grep", static _ => new ExportConfigsRequest { WithDrafts = true }),
        ["concord.v1.BulkConfigs/ListOwnDrafts"] = ("grep", static _ => new ListOwnDraftsRequest()),
        ["concord.v1.BulkConfigs/PutDrafts"] = ("e", static _ => new PutDraftsRequest
        {
            Documents = { ShopFile },
            DryRun = true,
        }),
        ["concord.v1.BulkConfigs/ApplyConfigs"] = ("rep", static _ => new ApplyConfigsRequest
        {
            Applications =
            {
                new ApplicationBundle { Name = "shop", Documents = { ShopFile } },
            },
            DryRun = true,
        }),
        ["concord.v1.BulkConfigs/ApplyFiles"] = ("rep", static _ => new ApplyConfigsRequest
        {
            Applications =
            {
                new ApplicationBundle { Name = "shop", Documents = { ShopFile } },
            },
            DryRun = true,
        }),
        ["concord.v1.BulkConfigs/PullFiles"] = ("rep", static _ => new PullFilesRequest
        {
            Applications =
            {
                new ApplicationBundle { Name = "shop", Documents = { ShopFile } },
            },
        }),
        ["concord.v1.Schemas/GetSchema"] = ("rep", static _ => new GetSchemaRequest { Application = "shop" }),
        ["concord.v1.Schemas/CheckSchema"] = ("rep", static _ => new CheckSchemaRequest { Application = "shop" }),
        ["concord.v1.Schemas/CheckEnvironment"] = ("rep", static _ => new CheckEnvironmentRequest
        {
            Application = "shop",
            Environment = "prod",
        }),
        ["concord.v1.Schemas/DescribeKeys"] = ("rep", static _ => new DescribeKeysRequest { Application = "shop" }),
        ["concord.v1.Schemas/PutSchema"] = ("", static _ => new PutSchemaRequest { Application = "shop" }),
        ["concord.v1.Schemas/DeleteSchema"] = ("", static _ => new DeleteSchemaRequest { Application = "shop" }),

        ["concord.v1.Flags/ListFlags"] = ("rep", static _ => new ListFlagsRequest { Id = Shop }),
        ["concord.v1.Overview/GetActivity"] = ("grep", static _ => new GetActivityRequest()),
        ["concord.v1.Overview/ListChanges"] = ("grep", static _ => new ListChangesRequest()),
        ["concord.v1.Overview/ListFleet"] = ("rep", static _ => new ListFleetRequest { Application = "shop" }),
        ["concord.v1.Overview/ListMatrix"] = ("grep", static _ => new ListMatrixRequest()),
        ["concord.v1.Overview/GetUsage"] = ("rep", static _ => new GetUsageRequest
        {
            Application = "shop",
            Environment = "prod",
        }),
        ["concord.v1.Overview/FindUses"] = ("rep", static _ => new FindUsesRequest { Application = "shop" }),
        ["concord.v1.Overview/ListSecrets"] = ("grep", static _ => new ListSecretsRequest()),
        ["concord.v1.Overview/AcknowledgeAbort"] = ("grep", static _ => new AcknowledgeAbortRequest { Release = 1 }),
        ["concord.v1.Overview/SearchFlags"] = ("grep", static _ => new SearchFlagsRequest()),
        ["concord.v1.Flags/GetFlagRules"] = ("rep", static _ => new ListFlagsRequest { Id = Shop }),
        ["concord.v1.Flags/EvaluateFlags"] = ("rep", static _ => new EvaluateFlagsRequest { Id = Shop }),
        ["concord.v1.Flags/ChangeFlag"] = ("", static _ => new ChangeFlagRequest
        {
            Id = Shop,
            Flag = new() { Name = "f" },
            Fields = { "enabled" },
        }),

        ["concord.v1.Registry/Register"] = ("e", static caller => new RegisterRequest
        {
            Put = new()
            {
                Instance = new() { Service = "shop", Id = caller },
            },
        }),
        ["concord.v1.Registry/RegisterInstance"] = ("e", static caller => new RegisterInstanceRequest
        {
            Instance = new()
            {
                Service = "shop",
                Id = caller,
                Persistent = true,
            },
        }),
        ["concord.v1.Registry/Renew"] = ("e", static _ => new RenewRequest { Service = "shop", Id = "a" }),
        ["concord.v1.Registry/SetState"] = ("e", static _ => new SetStateRequest
        {
            Service = "shop",
            Id = "a",
            State = V1.InstanceState.Warning,
        }),
        ["concord.v1.Registry/SetDrain"] = ("e", static _ => new SetDrainRequest { Service = "shop", Id = "none" }),
        ["concord.v1.Registry/Deregister"] = ("e", static _ => new DeregisterRequest { Service = "shop", Id = "none" }),
        ["concord.v1.Registry/SetMaintenance"] = ("", static _ => new SetMaintenanceRequest { Zone = "z" }),
        ["concord.v1.Registry/AcknowledgeLoss"] = ("", static _ => new LostService { Service = "shop" }),
        ["concord.v1.Registry/ConfigureService"] = ("", static _ => new ConfigureServiceRequest { Service = "shop" }),
        ["concord.v1.Registry/ListServices"] = ("grep", static _ => new ListServicesRequest()),
        ["concord.v1.Registry/ListServiceInstances"] = ("rep", static _ => new ListServiceInstancesRequest
        {
            Filter = new() { Service = "shop" },
        }),
        ["concord.v1.Registry/Watch"] = ("rep", static _ => new WatchServicesRequest
        {
            Filter = new() { Service = "shop" },
        }),
        ["concord.v1.Registry/WatchChecks"] = ("grep", static _ => new WatchChecksRequest()),
        ["concord.v1.Registry/ReportCheck"] = ("e", static _ => new ReportCheckRequest
        {
            Service = "shop",
            Id = "a",
            Generation = 1,
            State = V1.InstanceState.Warning,
        }),
    };

    /// <summary>
    /// The methods whose response to that request has no stored data, even for root. DisclosureTests requires of the
    /// others that root sees some, because the request would otherwise prove nothing.
    /// </summary>
    public static readonly HashSet<string> WithoutStoredData =
    [
        "concord.v1.Audit/VerifyAudit",
        "concord.v1.Cluster/GetVersions",
        "concord.v1.Cluster/ListMembers",
        "concord.v1.Cluster/ListProblems",
        "concord.v1.Gossip/ListGossipMembers",
        "concord.v1.Identities/ListSessions",
        "concord.v1.Identities/WhoAmI",
        "concord.v1.Registry/WatchChecks",
    ];

    /// <summary>The same for the REST API, by the names of the operations in its description.</summary>
    public static readonly Dictionary<string, (string Callers, string Query, string? Body)> Operations = new()
    {
        ["ListApplications"] = ("grep", "", null),
        ["ListConfigurations"] = ("rep", "", null),
        ["GetConfiguration"] = ("rep", "", null),
        ["RemoveConfiguration"] = ("e", "", null),
        ["PutDraft"] = ("e", "?format=properties", "a=1"),
        ["EditDraft"] = ("e", "", """{"set":{"a":"1"}}"""),
        ["ProtectHistory"] = ("p", "", """{"keys":["a"]}"""),
        ["GetSecretsStatus"] = ("", "", null),
        ["RotateSecrets"] = ("", "", "{}"),
        ["DiscardDraft"] = ("e", "", null),
        ["GetEffective"] = ("rep", "", null),
        ["WatchEffective"] = ("rep", "", null),
        ["PollEffective"] = ("rep", "", null),
        ["ReportEffective"] = ("rep", "?instance=a", """{"applied":{"version":"1","release":1}}"""),
        ["LeaveEffective"] = ("rep", "?instance=a", null),
        ["ExplainEffective"] = ("rep", "", null),
        ["ListInstances"] = ("rep", "", null),
        ["Diff"] = ("ep", "", null),
        ["Publish"] = (
            "p",
            "",
            """{"targets":[{"application":"shop","environment":"prod"}],"message":"m","dryRun":true}"""
        ),
        ["GetSchema"] = ("rep", "", null),
        ["CheckSchema"] = ("rep", "", null),
        ["StartRollout"] = (
            "p",
            "",
            """{"publish":{"targets":[{"application":"shop","environment":"prod"}],"dryRun":true}}"""
        ),
        ["GetOutcome"] = ("rep", "", null),
        ["ListRollouts"] = ("grep", "", null),
        ["GetRollout"] = ("grep", "", null),
        ["PauseRollout"] = ("grep", "", null),
        ["ResumeRollout"] = ("grep", "", null),
        ["ContinueRollout"] = ("grep", "", null),
        ["PromoteRollout"] = ("grep", "", null),
        ["CompleteRollout"] = ("grep", "", null),
        ["AbortRollout"] = ("grep", "", null),
        ["ListPolicies"] = ("grep", "", null),
        ["ListReviews"] = ("grep", "", null),
        ["GetReview"] = ("grep", "", null),
        ["ActOnReview"] = ("grep", "", null),
        ["RequestReview"] = ("ep", "", """{"targets":[{"application":"shop","environment":"prod"}]}"""),
        ["ListReleases"] = ("grep", "", null),
        ["GetRelease"] = ("grep", "", null),
        ["Undo"] = (
            "p",
            "",
            """{"toRelease":1,"targets":[{"application":"shop","environment":"prod"}],"dryRun":true}"""
        ),
        ["Prune"] = ("", "", """{"application":"shop","keep":1,"dryRun":true}"""),
        ["ListPins"] = ("grep", "", null),
        ["Pin"] = ("p", "", null),
        ["Unpin"] = ("p", "", null),
        ["Rollback"] = (
            "p",
            "",
            """{"targets":[{"application":"shop","environment":"prod"}],"message":"m","dryRun":true}"""
        ),
        ["ListServices"] = ("grep", "", null),
        ["ListServiceInstances"] = ("rep", "", null),
        ["GetServiceInstance"] = ("rep", "", null),
        ["RegisterServiceInstance"] = ("e", "", """{"persistent":true}"""),
        ["DeregisterServiceInstance"] = ("e", "", null),
        ["RenewServiceInstance"] = ("e", "?generation=1", null),
        ["BeginDrain"] = ("e", "", "{}"),
        ["EndDrain"] = ("e", "", null),
        ["EvaluateFlags"] = ("rep", "", "{}"),
        ["EvaluateFlag"] = ("rep", "", "{}"),
        ["SetServiceInstanceState"] = ("e", "", """{"state":"warning"}"""),
        ["ConfigureService"] = ("", "", """{"panicPercent":50}"""),
        ["PrometheusTargets"] = ("grep", "", null),
    };

    /// <summary>Values for the parameters in the paths of the REST API.</summary>
    public static readonly Dictionary<string, string> PathValues = new()
    {
        ["app"] = "shop",
        ["review"] = "1",
        ["step"] = "comment",
        ["webhook"] = "chat",
        ["delivery"] = "1",
        ["env"] = "prod",
        ["name"] = "application",
        ["service"] = "shop",
        ["id"] = "b",
        ["zone"] = "z",
        ["flag"] = "f",
        ["number"] = "1",
    };

    private const long Lease = 77;
    private const long OtherLease = 78;

    private static ConfigurationId Shop => new() { Application = "shop", Environment = "prod" };

    private static BundledDocument ShopFile =>
        new()
        {
            Id = Shop,
            Document = new() { Format = Format.Properties, Content = "a=1" },
        };

    private static Target ShopTarget => new() { Application = "shop", Environment = "prod" };

    private static ViewId ShopView => new() { Application = "shop", Environment = "prod" };

    public static async Task<AuthServer> StartAsync()
    {
        var server = await AuthServer.EnabledAsync(static o =>
            o with
            {
                GossipListen = new(System.Net.IPAddress.Loopback, 0),
            }
        );
        await using var client = server.Client("root", "root");
        var root = client.Invoker;
        await new Protocol.Etcd.Lease.LeaseClient(root).LeaseGrantAsync(new() { ID = Lease, TTL = 3600 });
        await server
            .Kv(root)
            .PutAsync(
                new()
                {
                    Key = Bytes("a"),
                    Value = Bytes(Secret),
                    Lease = Lease,
                }
            );
        await new Protocol.Etcd.Lease.LeaseClient(root).LeaseGrantAsync(new() { ID = OtherLease, TTL = 3600 });
        await server
            .Kv(root)
            .PutAsync(
                new()
                {
                    Key = Bytes("z"),
                    Value = Bytes(Secret),
                    Lease = OtherLease,
                }
            );
        await new Election.ElectionClient(root).CampaignAsync(new() { Name = Bytes("a/lead"), Value = Bytes(Secret) });
        var configs = new V1.Configs.ConfigsClient(root);
        await configs.PutDraftAsync(
            new()
            {
                Id = Shop,
                Document = new() { Format = Format.Properties, Content = $"password={Secret}" },
                Author = Secret,
            }
        );
        await configs.PublishAsync(
            new()
            {
                Targets = { ShopTarget },
                Author = Secret,
                Message = Secret,
            }
        );
        await configs.PutDraftAsync(
            new()
            {
                Id = Shop,
                Document = new() { Format = Format.Properties, Content = $"password={Secret}2" },
                Author = Secret,
            }
        );
        foreach (var id in new[] { "a", "b" })
        {
            await new V1.Registry.RegistryClient(root).RegisterInstanceAsync(
                new()
                {
                    Instance = new()
                    {
                        Service = "shop",
                        Id = id,
                        Persistent = true,
                        Metadata = { ["m"] = Secret },
                    },
                }
            );
        }

        foreach (var user in Callers[1..^1])
        {
            await client.Auth.UserAddAsync(new() { Name = user, Password = user });
            await client.Auth.RoleAddAsync(new() { Name = user });
            await client.Auth.UserGrantRoleAsync(new() { User = user, Role = user });
            foreach (var (access, prefix) in Rights(user))
            {
                await client.GrantPermissionAsync(user, new(access, Concord.Client.Kv.KeyRange.Prefix(prefix)));
            }
        }

        return server;
    }

    private static IEnumerable<(KeyAccess, string)> Rights(string user)
    {
        const string Configs = "/concord/config/",
            Instances = "/concord/registry/instances/shop/";
        var (read, all) = (KeyAccess.Read, KeyAccess.ReadWrite);
        return user switch
        {
            "reader" => [(read, "a"), (read, Configs + "heads/shop/"), (read, Instances)],
            "editor" =>
            [
                (all, "a"),
                (read, Configs + "heads/shop/"),
                (all, Configs + "drafts/shop/"),
                (all, Instances),
            ],
            "publisher" =>
            [
                (read, "a"),
                (all, Configs + "heads/shop/"),
                (read, Configs + "drafts/shop/"),
                (read, Instances),
            ],
            _ => [],
        };
    }
}
