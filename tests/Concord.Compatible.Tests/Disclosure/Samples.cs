using System.Text.RegularExpressions;
using Concord.Api.Native.Rest;
using Concord.Protocol.V1;
using Concord.Tests.Auth;
using Microsoft.AspNetCore.Routing;

namespace Concord.Tests.Compatible.Disclosure;

/// <summary>
/// The requests of <see cref="DisclosureTests"/>, in the form of <see cref="Sample.Parse"/>. A method or REST route
/// without a line here gets its request from <see cref="WaysInData"/>, or an empty one if only root may call it.
/// </summary>
internal static partial class Samples
{
    private const string Shop = """{"application":"shop","environment":"prod"}""";
    private const string Billing = """{"application":"billing","environment":"prod"}""";
    private const string Other = """{"application":"other","environment":"prod"}""";
    private const string Test = """{"application":"shop","environment":"test"}""";
    private const string Unused = """{"application":"shop","environment":"prod","name":"unused"}""";
    private const string Plain = """{"format":"FORMAT_PROPERTIES","content":"plain=1"}""";

    private const string Methods = $$"""
        RPC Approvals/ListReviews {"withClosed":true}
        RPC Approvals/GetReview {"number":1}
        RPC Approvals/GetReview {"number":2}
        RPC Approvals/ActOnReview {"number":1,"action":"comment","comment":"c"}
        RPC Approvals/RequestReview {"targets":[{{Shop}}],"rollbackTo":1,"message":"m"}
        - RPC Approvals/GetRequirements {"targets":[{{Shop}}]}
        RPC Audit/ListAudit
        RPC BulkConfigs/ApplyConfigs {"applications":[{"name":"shop","documents":[{"id":{{Shop}},"document":{{Plain}} }]}],"prune":true,"force":true,"dryRun":true}
        RPC BulkConfigs/ApplyFiles {"applications":[{"name":"shop","documents":[{"id":{{Shop}},"document":{{Plain}} }]}],"prune":true,"force":true,"dryRun":true}
        RPC BulkConfigs/PullFiles {"applications":[{"name":"shop"}]}
        - RPC BulkConfigs/PutDrafts {"documents":[{"id":{{Shop}},"document":{{Plain}} }],"dryRun":true}
        RPC Configs/ListConfigurations {"application":"shop"}
        RPC Configs/ListConfigurations {"application":"shop-xxap"}
        RPC Configs/GetConfiguration {"id":{{Shop}} }
        RPC Configs/GetConfiguration {"id":{{Shop}},"release":1}
        RPC Configs/GetConfiguration {"id":{{Test}} }
        RPC Configs/PutDraft {"id":{{Shop}},"document":{{Plain}},"ifMatch":"1","dryRun":true}
        RPC Configs/PutSecretDraft {"id":{{Shop}},"document":{{Plain}},"ifMatch":"1","dryRun":true}
        RPC Configs/EditSecretDraft {"id":{{Shop}},"set":{"pin":"1234"},"secret":["pin"]}
        - RPC Configs/DiscardDraft {"id":{{Unused}} }
        RPC Configs/Diff {"targets":[{{Shop}}]}
        RPC Configs/Diff {"targets":[{{Shop}}],"fromRelease":1,"toRelease":2}
        RPC Configs/Publish {"targets":[{{Shop}}],"dryRun":true,"withPreview":true}
        RPC Configs/Publish {"targets":[{{Other}}],"dryRun":true,"withPreview":true}
        RPC Configs/Rollback {"toRelease":1,"targets":[{{Shop}}],"dryRun":true,"withPreview":true}
        RPC Configs/Rollback {"toRelease":1,"dryRun":true,"withPreview":true}
        RPC Configs/GetRelease {"number":1}
        RPC Configs/GetRelease {"number":2}
        RPC Configs/GetEffective {"view":{{Shop}} }
        RPC Configs/GetEffective {"view":{{Shop}},"secrets":"SECRET_ACCESS_MASK","render":"FORMAT_JSON"}
        RPC Configs/GetEffective {"view":{{Shop}},"secrets":"SECRET_ACCESS_REVEAL"}
        RPC Configs/GetEffective {"view":{"application":"shop","environment":"prod","release":1} }
        RPC Configs/Explain {"view":{{Shop}},"withDetails":true}
        RPC Configs/Explain {"view":{{Billing}},"withDetails":true}
        RPC Configs/Retry {{Shop}}
        RPC Configs/Search {"text":"xx"}
        RPC ConfigEnvironments/CompareEnvironments {"columns":[{{Other}},{{Shop}},{{Test}}]}
        RPC ConfigEnvironments/PromoteSettings {"application":"shop","from":"test","to":"prod","dryRun":true}
        RPC ConfigEnvironments/CloneScope {"from":{{Shop}},"to":{"application":"other","environment":"copy"},"dryRun":true}
        RPC ConfigEnvironments/DeleteScope {"scope":{"application":"shop"},"force":true,"dryRun":true}
        - RPC ConfigEnvironments/RestoreScope {"scope":{{Test}},"dryRun":true}
        RPC Flags/ChangeFlag {"id":{{Shop}},"flag":{"name":"f"},"fields":["enabled"],"dryRun":true}
        - RPC Flags/GetFlagRules {"id":{{Shop}} }
        RPC History/Undo {"revert":2,"dryRun":true,"withPreview":true}
        RPC History/Undo {"targets":[{{Shop}}],"toRelease":1,"dryRun":true,"withPreview":true}
        RPC History/Prune {"keep":1,"dryRun":true}
        - RPC History/SetPin {"application":"shop","environment":"prod","release":1,"pinned":true}
        - RPC Identities/ChangeOwnPassword {"currentPassword":"wrong","newPassword":"new"}
        - RPC Identities/StartLogin {"machine":"desk"}
        - RPC Identities/PollLogin {"token":"guess"}
        - RPC Identities/Login {"user":"nobody","password":"wrong","machine":"desk"}
        - RPC Identities/RevokeSession {"id":"0"}
        - RPC Identities/GrantRight {"role":"r","right":"read","target":"shop/prod"}
        - RPC Identities/RevokeRight {"role":"r","right":"read","target":"shop/prod"}
        RPC Identities/ListTokens
        RPC Overview/ListFleet {"withRegistry":true}
        RPC Sharing/ListShares
        - RPC Sharing/SetShare {"application":"shop","with":"nobody","shared":true}
        RPC Overview/ListFleet {"application":"shop","withRegistry":true,"withImporters":true}
        - RPC Overview/AcknowledgeAbort {"release":3}
        RPC Overview/FindUses {"application":"shop","key":"plain"}
        - RPC Registry/Register {"put":{"instance":{"service":"shop","id":"new"} } }
        - RPC Registry/RegisterInstance {"instance":{"service":"shop","id":"a","persistent":true} }
        - RPC Registry/Renew {"service":"shop","id":"new"}
        - RPC Registry/SetState {"service":"shop","id":"a","state":"INSTANCE_STATE_WARNING"}
        - RPC Registry/SetDrain {"service":"shop","id":"a","enabled":true,"dryRun":true}
        - RPC Registry/Deregister {"service":"shop","id":"new"}
        - RPC Registry/SetMaintenance {"instance":{"service":"shop","id":"a"} }
        - RPC Registry/AcknowledgeLoss {"service":"shop"}
        - RPC Registry/ConfigureService {"service":"shop"}
        RPC Registry/ListServiceInstances {"filter":{"service":"shop"} }
        RPC Registry/ListServiceInstances {"filter":{"service":"shop","environment":"prod"} }
        RPC Registry/ListServiceInstances {"filter":{} }
        RPC Registry/Watch {"filter":{"service":"shop","environment":"prod"} }
        RPC Registry/Watch {"filter":{} }
        - RPC Registry/ReportCheck {"service":"shop","id":"a","generation":1,"state":"INSTANCE_STATE_WARNING"}
        RPC Rollouts/GetRollout {"release":3}
        RPC Rollouts/ControlRollout {"release":3,"command":"COMMAND_PAUSE"}
        - RPC Rollouts/RedraftRollout {"release":3}
        RPC Rollouts/GetOutcome {"release":2}
        - RPC Schemas/PutSchema {"application":"other","content":"{\"required\":[\"absent\"]}"}
        RPC Schemas/CheckSchema {"application":"shop","content":"{\"additionalProperties\":{\"enum\":[1]} }"}
        RPC Schemas/CheckEnvironment {"application":"shop","environment":"prod","content":"{\"additionalProperties\":{\"enum\":[1]} }"}
        RPC Schemas/DescribeKeys {"application":"shop","keys":["plain"]}
        - RPC Schemas/DeleteSchema {"application":"other"}
        - RPC SecretKeys/ProtectHistory {"id":{{Shop}},"keys":["password"]}
        RPC Webhooks/ListWebhooks
        RPC Webhooks/ListDeliveries {"name":"chat"}
        """;

    private const string Rest = $$"""
        GET /v1/apps/shop/prod/effective
        GET /v1/apps/shop/prod/effective?secrets=mask&format=yaml
        GET /v1/apps/shop/prod/effective?secrets=reveal&values=typed
        - POST /v1/apps/shop/prod/effective/report?instance=a {"applied":{"version":"1","release":1} }
        - POST /v1/apps/shop/prod/effective/goodbye?instance=a
        - PUT /v1/apps/shop/prod/configurations/unused/draft?format=json {}
        - DELETE /v1/apps/shop/prod/configurations/unused/draft
        - DELETE /v1/apps/shop/prod/configurations/unused
        - POST /v1/apps/shop/prod/configurations/application/protect-history {"keys":["password"]}
        POST /ofrep/v1/evaluate/flags {"context":{"targetingKey":"u"} }
        POST /ofrep/v1/evaluate/flags/f {"context":{"targetingKey":"u"} }
        GET /v1/audit
        - GET /v1/audit/verification
        - PATCH /v1/policies/shop/prod {}
        - DELETE /v1/policies/shop/prod
        POST /v1/reviews/1/comment {"comment":"c"}
        POST /v1/reviews {"targets":[{{Shop}}],"rollbackTo":1,"message":"m"}
        POST /v1/releases/prune {"keep":1,"dryRun":true}
        GET /v1/releases/2/outcome
        - PUT /v1/apps/shop/prod/pins/1
        - DELETE /v1/apps/shop/prod/pins/1
        GET /v1/rollouts/3
        POST /v1/rollouts/3/resume
        POST /v1/rollouts/3/pause
        - POST /v1/rollouts/3/continue
        - POST /v1/rollouts/3/promote
        - POST /v1/rollouts/3/complete
        - POST /v1/rollouts/3/abort
        POST /v1/schemas/shop/check {"additionalProperties":{"enum":[1]} }
        - PUT /v1/schemas/other {"required":["absent"]}
        - DELETE /v1/schemas/other
        - GET /v1/secrets/status
        - POST /v1/secrets/rotate {}
        - PUT /v1/services/shop/instances/new {"persistent":true}
        - POST /v1/services/shop/instances/b/renew?generation=1
        - PUT /v1/services/shop/instances/b/state {"state":"warning"}
        - PUT /v1/services/shop/instances/b/drain {}
        - DELETE /v1/services/shop/instances/b/drain
        - PUT /v1/services/shop/instances/b/maintenance {}
        - DELETE /v1/services/shop/instances/b/maintenance
        - DELETE /v1/services/shop/instances/new
        - PUT /v1/services/shop/settings {"panicPercent":50}
        - PUT /v1/zones/z/maintenance {}
        - DELETE /v1/zones/z/maintenance
        GET /v1/webhooks
        GET /v1/webhooks/chat/deliveries
        - POST /v1/webhooks {}
        - POST /v1/webhooks/chat/test
        - POST /v1/webhooks/chat/deliveries/1/redeliver
        - DELETE /v1/webhooks/chat
        """;

    /// <summary>One route takes all paths, so each form of a path has its own line.</summary>
    private const string Spring = """
        GET /shop/prod
        GET /other,shop/test
        GET /shop/prod/main
        GET /shop-prod.yml
        GET /main/shop-prod.properties
        GET /shop/prod/main/application.json
        GET /shop/prod/application.json?useDefaultLabel
        GET /orders/prod
        GET /orders/prod,cloud,eu
        GET /orders-prod,cloud,eu.yml
        GET /orders/prod/main/orders.yml
        - GET /actuator/health
        """;

    private const string Consul = """
        GET /v1/kv/config/shop,prod/?recurse
        GET /v1/kv/config/shop,test/?recurse
        GET /v1/kv/config/shop,prod/?keys
        GET /v1/kv/config/shop,prod/password?raw
        GET /v1/kv/invoices.properties
        GET /v1/kv/?recurse
        GET /v1/catalog/services
        GET /v1/catalog/service/shop
        GET /v1/catalog/service/shop?dc=test
        - GET /v1/catalog/nodes
        GET /v1/catalog/node/127.0.0.1
        GET /v1/health/service/shop
        GET /v1/health/checks/shop
        GET /v1/health/state/any
        GET /v1/agent/service/consul81
        GET /v1/agent/service/consul83
        GET /v1/agent/services
        GET /v1/agent/checks
        GET /v1/agent/health/service/id/consul83
        GET /v1/agent/health/service/name/shop
        - GET /v1/agent/self
        - GET /v1/catalog/datacenters
        - GET /v1/status/leader
        - PUT /v1/agent/service/register {"Name":"other","ID":"consul83"}
        - PUT /v1/agent/service/maintenance/consul83?enable=true
        - PUT /v1/agent/check/register {"Name":"c","ServiceID":"consul83","TTL":"1h"}
        - PUT /v1/agent/check/update/service:consul83 {"Status":"passing"}
        - PUT /v1/agent/check/pass/service:consul83
        - PUT /v1/agent/check/warn/service:consul83
        - PUT /v1/agent/check/fail/service:consul83
        - PUT /v1/agent/check/deregister/service:consul83
        - PUT /v1/agent/service/deregister/consul83
        - PUT /v1/kv/a 1
        - DELETE /v1/kv/a
        - GET /unknown
        """;

    private const string Nacos = """
        GET /nacos/v1/cs/configs?tenant=prod&group=DEFAULT_GROUP&dataId=shop.yaml
        GET /nacos/v1/cs/configs?tenant=prod&group=DEFAULT_GROUP&dataId=invoices.properties
        GET /nacos/v1/cs/configs?tenant=test&group=dubbo&dataId=demo:::provider:shop
        - POST /nacos/v1/cs/configs/listener?Listening-Configs=shop.yaml%02DEFAULT_GROUP%02%02prod%01
        - POST /nacos/v1/cs/configs?tenant=prod&group=dubbo&dataId=demo:::provider:shop&content={}&casMd5=0
        - DELETE /nacos/v1/cs/configs?tenant=test&group=dubbo&dataId=demo:::provider:shop
        GET /nacos/v1/ns/instance/list?namespaceId=prod&serviceName=shop
        GET /nacos/v1/ns/instance/list?namespaceId=test&serviceName=shop
        GET /nacos/v1/ns/service/list?namespaceId=prod&pageNo=1&pageSize=100
        - POST /nacos/v1/ns/instance?namespaceId=prod&serviceName=shop&ip=127.0.0.1&port=81
        - PUT /nacos/v1/ns/instance?namespaceId=prod&serviceName=shop&ip=127.0.0.1&port=81
        - PUT /nacos/v1/ns/instance/beat?namespaceId=prod&serviceName=shop&ip=127.0.0.1&port=81
        - DELETE /nacos/v1/ns/instance?namespaceId=prod&serviceName=shop&ip=127.0.0.1&port=81
        - GET /nacos/v1/ns/instance?namespaceId=prod&serviceName=shop&ip=127.0.0.1&port=80
        - GET /nacos/v1/ns/operator/metrics
        - GET /nacos/v1/console/health/liveness
        - GET /nacos/v1/console/health/readiness
        - GET /nacos/v2/console/health/liveness
        - GET /nacos/v2/console/health/readiness
        - GET /nacos/v3/admin/core/state/liveness
        - GET /nacos/v3/admin/core/state/readiness
        - GET /nacos/actuator/health
        - POST /nacos/v1/auth/login?username=guest&password=guest
        - POST /nacos/v1/auth/users/login?username=guest&password=guest
        - POST /nacos/v3/auth/user/login?username=guest&password=guest
        - GET /nacos/unknown
        CALL ConfigQueryRequest {"tenant":"prod","group":"DEFAULT_GROUP","dataId":"shop.yaml"}
        CALL ConfigQueryRequest {"tenant":"prod","group":"DEFAULT_GROUP","dataId":"invoices.properties"}
        CALL ConfigQueryRequest {"tenant":"prod","group":"dubbo","dataId":"demo:::provider:shop"}
        CALL ServiceQueryRequest {"namespace":"prod","serviceName":"shop"}
        CALL SubscribeServiceRequest {"namespace":"test","serviceName":"shop","subscribe":true}
        CALL ServiceListRequest {"namespace":"prod","pageNo":1,"pageSize":100}
        - CALL ConfigBatchListenRequest {"configListenContexts":[{"tenant":"prod","group":"DEFAULT_GROUP","dataId":"shop.yaml"}]}
        - CALL ConfigPublishRequest {"tenant":"prod","group":"dubbo","dataId":"demo:::provider:shop","content":"{}","casMd5":"0"}
        - CALL ConfigRemoveRequest {"tenant":"prod","group":"dubbo","dataId":"demo:::provider:shop"}
        - CALL InstanceRequest {"type":"registerInstance","serviceName":"shop","instance":{"ip":"127.0.0.1","port":81}}
        - CALL PersistentInstanceRequest {"type":"registerInstance","serviceName":"shop","instance":{"ip":"127.0.0.1","port":81}}
        - CALL BatchInstanceRequest {"serviceName":"shop","instances":[{"ip":"127.0.0.1","port":81}]}
        """;

    private static readonly string[] EurekaRoots = ["/eureka", "/eureka/v2", "/env/prod/eureka", "/env/prod/eureka/v2"];

    private static readonly string[] ApolloRoots = ["", "/env/prod", "/dotnet/env/prod"];

    public static List<Sample> For(ServedRoutes routes)
    {
        List<Sample> samples =
        [
            .. Sample.Parse("concord", $"{Methods}\n{Rest}"),
            .. Sample.Parse("spring", Spring),
            .. Sample.Parse("consul", Consul),
            .. Sample.Parse("nacos", Nacos),
            .. Sample.Parse("eureka", string.Join('\n', [.. EurekaRoots.Select(Eureka), "- GET /unknown"])),
            .. Sample.Parse("apollo", string.Join('\n', [.. ApolloRoots.Select(Apollo), "- GET /unknown"])),
        ];
        samples.InsertRange(0, [.. routes.All.Except(samples.Select(routes.Find)).Select(Derived).OfType<Sample>()]);
        return [.. samples.SelectMany(WithJsonRoute)];
    }

    private static string Eureka(string root) =>
        $$"""
            GET {{root}}/apps
            GET {{root}}/apps/delta
            GET {{root}}/apps/shop
            GET {{root}}/apps/shop/eureka81
            GET {{root}}/instances/eureka83
            GET {{root}}/vips/vip
            GET {{root}}/svips/vip
            - POST {{root}}/apps/other {"instance":{"app":"other","instanceId":"eureka83","hostName":"127.0.0.1"} }
            - PUT {{root}}/apps/shop/eureka81
            - PUT {{root}}/apps/shop/eureka81/status?value=DOWN
            - DELETE {{root}}/apps/shop/eureka81/status
            - DELETE {{root}}/apps/other/eureka83
            """;

    private static string Apollo(string root) =>
        $$"""
            GET {{root}}/configs/shop/default/application
            GET {{root}}/configs/invoices/default/application
            GET {{root}}/configfiles/shop/default/application
            GET {{root}}/configfiles/json/shop/default/application
            GET {{root}}/configfiles/raw/invoices/default/application
            - GET {{root}}/notifications/v2?appId=shop&notifications=[{"namespaceName":"application","notificationId":-1}]
            - GET {{root}}/services/config
            """;

    private static Sample? Derived(ServedRoute route)
    {
        if (route.Api != "concord")
        {
            return null;
        }

        if (WaysInData.Methods.TryGetValue(route.Pattern[1..], out var method))
        {
            var name = route.Pattern[(1 + MethodTable.Package.Length)..];
            return new(route.Api, Sample.Rpc, name, $"{method.Request("guest")}")
            {
                IsBlank = WaysInData.WithoutStoredData.Contains(route.Pattern[1..]),
            };
        }

        // The gate refuses other users before it reads the request, so an empty one is enough.
        if (MethodTable.Has(route.Pattern, MethodTraits.Root))
        {
            return new(route.Api, Sample.Rpc, route.Pattern[(1 + MethodTable.Package.Length)..], null)
            {
                IsBlank = true,
            };
        }

        var operation = route.Endpoint.Metadata.GetMetadata<IEndpointNameMetadata>()?.EndpointName ?? "";
        if (!WaysInData.Operations.TryGetValue(operation, out var known))
        {
            return null;
        }

        var path = Parameter().Replace(route.Pattern, static one => WaysInData.PathValues[one.Groups["name"].Value]);
        return new(route.Api, route.Method!, path + known.Query, known.Body);
    }

    private static Sample[] WithJsonRoute(Sample sample) =>
        sample.Verb == Sample.Rpc && JsonMethod.Names.Contains(sample.Target)
            ? [sample, sample with { Verb = "POST", Target = JsonMethod.Path + sample.Target }]
            : [sample];

    [GeneratedRegex(@"\{(?<name>\w+)[^}]*\}")]
    private static partial Regex Parameter();
}
