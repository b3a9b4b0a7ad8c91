using System.Net;
using Concord.Api;
using Concord.Tests.Etcd;
using Grpc.AspNetCore.Server;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace Concord.Tests.Auth;

/// <summary>What the access control allows, for all paths of the server.</summary>
public sealed class EndpointPolicyTests(EtcdServer shared) : IClassFixture<EtcdServer>
{
    private static readonly string[] Open =
    [
        "etcdserverpb.Auth/Authenticate",
        "etcdserverpb.Watch/Watch",
        "grpc.health.v1.Health/Check",
        "grpc.health.v1.Health/Watch",
        "grpc.reflection.v1.ServerReflection/ServerReflectionInfo",
        "grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo",
    ];

    /// <summary>
    /// Services that check permissions on keys themselves. A method that is in neither list needs the role root.
    /// </summary>
    private static readonly string[] Users =
    [
        "etcdserverpb.Auth/AuthStatus",
        "etcdserverpb.Auth/RoleGet",
        "etcdserverpb.Auth/UserGet",
        "etcdserverpb.Cluster/MemberList",
        "etcdserverpb.KV/DeleteRange",
        "etcdserverpb.KV/Put",
        "etcdserverpb.KV/Range",
        "etcdserverpb.KV/RangeStream",
        "etcdserverpb.KV/Txn",
        "etcdserverpb.Lease/LeaseGrant",
        "etcdserverpb.Lease/LeaseKeepAlive",
        "etcdserverpb.Lease/LeaseLeases",
        "etcdserverpb.Lease/LeaseRevoke",
        "etcdserverpb.Lease/LeaseTimeToLive",
        "etcdserverpb.Maintenance/Alarm",
        "etcdserverpb.Maintenance/Status",
    ];

    private static readonly string[] UserServices = ["v3electionpb.Election", "v3lockpb.Lock"];

    [Fact]
    public void Every_endpoint_declares_a_policy() =>
        Assert.Empty(
            from endpoint in Endpoints()
            let path = endpoint.RoutePattern.RawText!
            where
                endpoint.Metadata.GetMetadata<EndpointPolicy>() is null
                && !path.Contains("{unimplemented", StringComparison.Ordinal)
            select path
        );

    [Fact]
    public void A_joining_member_serves_only_methods_that_show_no_data() =>
        Assert.Equal(
            ["Alarm", "Authenticate", "ListGossipMembers", "ListMembers", "MemberList", "Status"],
            Methods()
                .Where(static method => !method.StartsWith("grpc.", StringComparison.Ordinal))
                .Where(method => PolicyOf("/" + method).IsServedWhileJoining)
                .Select(static method => method.Split('/')[1])
                .Order(StringComparer.Ordinal)
        );

    [Fact]
    public void Every_method_that_is_served_is_guarded_as_listed_here()
    {
        var methods = Methods();
        Assert.True(methods.Count > 50, $"only {methods.Count} methods were found");
        foreach (var method in methods)
        {
            var expected =
                method.StartsWith("concord.v1.", StringComparison.Ordinal) ? LevelInWaysIn(method)
                : Open.Contains(method) ? AccessLevel.Open
                : Users.Contains(method) || UserServices.Contains(method.Split('/')[0]) ? AccessLevel.User
                : AccessLevel.Root;
            Assert.Equal((method, expected), (method, PolicyOf("/" + method).Access));
        }

        Assert.Subset(methods, new HashSet<string>([.. Open, .. Users]));
    }

    [Theory]
    [InlineData("/v1/apps", "User")]
    [InlineData("/V1/apps", "User")]
    [InlineData("/v1x/apps", "Root")]
    [InlineData("/health", "Open")]
    [InlineData("/v3/kv/range", "Open")]
    [InlineData("/docs/index.html", "Open")]
    [InlineData("/etcdserverpb.kv/range", "Root")]
    [InlineData("/etcdserverpb.Maintenance/Snapshot", "Root")]
    [InlineData("/concord.v1.Cluster/SaveSnapshot", "Root")]
    [InlineData("/concord.v1.Configs/Newer", "User")]
    [InlineData("/etcdserverpb.KV/Newer", "Root")]
    [InlineData("/", "Root")]
    [InlineData("", "Root")]
    [InlineData("/healthy", "Root")]
    public void Paths_are_guarded_unless_they_are_known(string path, string guard) =>
        Assert.Equal(guard, PolicyOf(path).Access.ToString());

    [Fact]
    public async Task A_call_without_permission_is_refused_before_it_reaches_a_service()
    {
        await using var server = await AuthServer.EnabledAsync();
        var alice = await server.AsAsync("alice");
        foreach (
            var (invoker, code) in new[]
            {
                (server.Anonymous, StatusCode.InvalidArgument),
                (alice, StatusCode.PermissionDenied),
            }
        )
        {
            var cluster = new Protocol.Etcd.Cluster.ClusterClient(invoker);
            var maintenance = new Protocol.Etcd.Maintenance.MaintenanceClient(invoker);
            var own = new Protocol.V1.Cluster.ClusterClient(invoker);
            await Refused(code, () => cluster.MemberAddAsync(new()).ResponseAsync);
            await Refused(code, () => cluster.MemberRemoveAsync(new()).ResponseAsync);
            await Refused(code, () => cluster.MemberUpdateAsync(new()).ResponseAsync);
            await Refused(code, () => cluster.MemberPromoteAsync(new()).ResponseAsync);
            await Refused(code, () => maintenance.DefragmentAsync(new()).ResponseAsync);
            await Refused(code, () => maintenance.HashAsync(new()).ResponseAsync);
            await Refused(code, () => maintenance.HashKVAsync(new()).ResponseAsync);
            await Refused(code, () => maintenance.MoveLeaderAsync(new()).ResponseAsync);
            await Refused(code, () =>
                maintenance
                    .AlarmAsync(new() { Action = Protocol.Etcd.AlarmRequest.Types.AlarmAction.Deactivate })
                    .ResponseAsync
            );
            await Refused(code, () => maintenance.Snapshot(new()).ResponseStream.MoveNext(default));
            await Refused(code, () => own.ReconfigureAsync(new()).ResponseAsync);
            await Refused(code, () => own.SaveSnapshot(new()).ResponseStream.MoveNext(default));
        }

        await new Protocol.Etcd.Maintenance.MaintenanceClient(alice).StatusAsync(new());
        await new Protocol.Etcd.Maintenance.MaintenanceClient(alice).AlarmAsync(new());
        Assert.Single((await new Protocol.Etcd.Cluster.ClusterClient(alice).MemberListAsync(new())).Members);
        await Refused(StatusCode.InvalidArgument, () =>
            new Protocol.Etcd.Maintenance.MaintenanceClient(server.Anonymous).StatusAsync(new()).ResponseAsync
        );
    }

    [Fact]
    public async Task The_port_for_metrics_does_not_tell_a_right_password_from_a_wrong_one()
    {
        await using var server = await AuthServer.EnabledAsync(static o =>
            o with
            {
                ListenMetricsUrls = [new("http://127.0.0.1:0")],
            }
        );
        using var http = new HttpClient { BaseAddress = server.Server.MetricsUrls[0] };
        foreach (var password in new[] { "root", "wrong" })
        {
            http.DefaultRequestHeaders.Authorization = new(
                "Basic",
                Convert.ToBase64String(System.Text.Encoding.UTF8.GetBytes($"root:{password}"))
            );
            foreach (
                var path in new[]
                {
                    "/v1/apps",
                    "/v3/kv/range",
                    "/etcdserverpb.KV/Range",
                    "/nothing",
                    "/docs/",
                    "/version",
                }
            )
            {
                Assert.Equal(
                    (path, HttpStatusCode.NotFound),
                    (path, (await http.GetAsync(new Uri(path, UriKind.Relative))).StatusCode)
                );
            }

            Assert.Equal(HttpStatusCode.OK, (await http.GetAsync(new Uri("/metrics", UriKind.Relative))).StatusCode);
        }
    }

    /// <summary>
    /// Some clients recognise errors by the text, and do not decode characters that need no encoding.
    /// </summary>
    [Fact]
    public async Task The_text_of_a_refusal_is_on_the_wire_as_it_is()
    {
        await using var server = await AuthServer.EnabledAsync();
        using var http = new HttpClient();
        using var request = new HttpRequestMessage(HttpMethod.Post, server.Url + "/etcdserverpb.KV/Range")
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
        request.Content = new ByteArrayContent(new byte[5]);
        request.Content.Headers.ContentType = new("application/grpc");
        using var answer = await http.SendAsync(request);
        Assert.Equal(
            ("3", "etcdserver: user name is empty"),
            (answer.Headers.GetValues("grpc-status").Single(), answer.Headers.GetValues("grpc-message").Single())
        );
    }

    /// <summary>The own API has its expectations in one table, which WaysInTests compares with real calls.</summary>
    private static AccessLevel LevelInWaysIn(string method) =>
        !WaysInData.Methods.TryGetValue(method, out var listed) ? AccessLevel.Root
        : listed.Callers.Contains('n', StringComparison.Ordinal) ? AccessLevel.Open
        : AccessLevel.User;

    private IEnumerable<RouteEndpoint> Endpoints() =>
        shared.Services.GetRequiredService<EndpointDataSource>().Endpoints.Cast<RouteEndpoint>();

    private HashSet<string> Methods() =>
        [
            .. Endpoints()
                .Select(static endpoint => endpoint.Metadata.GetMetadata<GrpcMethodMetadata>())
                .OfType<GrpcMethodMetadata>()
                .Select(static grpc => grpc.Method.FullName.TrimStart('/')),
        ];

    private EndpointPolicy PolicyOf(string path)
    {
        var http = new DefaultHttpContext { Request = { Path = path } };
        var select = shared.Services.GetRequiredService<LazyRoutes>().SelectPolicy(static _ => Task.CompletedTask);
        Assert.True(select(http).IsCompletedSuccessfully);
        return http.Policy();
    }

    private static async Task Refused(StatusCode code, Func<Task> call) =>
        Assert.Equal(code, (await Assert.ThrowsAsync<RpcException>(call)).StatusCode);
}
