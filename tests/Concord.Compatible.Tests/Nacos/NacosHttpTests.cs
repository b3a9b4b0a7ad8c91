using System.Net;
using System.Net.Sockets;
using Concord.AccessControl;
using Concord.AccessControl.Machines;
using Concord.Admission;
using Concord.Api.Compatible;
using Concord.Api.Compatible.Nacos;
using Concord.Registry;
using Concord.Tests.Client;
using Microsoft.Extensions.DependencyInjection;

namespace Concord.Tests.Compatible;

/// <summary>Replays what the clients of the v1 API send.</summary>
public sealed class NacosHttpTests(SecuredCluster cluster) : SecuredClusterTests(cluster, "nacos")
{
    [Fact]
    public async Task A_poll_waits_for_a_change_and_skips_a_refused_name()
    {
        await Host.PublishAsync("legacy/prod", """{"v":1}""");
        await Host.PublishAsync("legacy-private/prod", """{"v":1}""");
        await Host.CliAsync("role", "grant-config", "r", "read", "legacy/prod");
        const string Get = "GET cs/configs?dataId=legacy.properties&group=DEFAULT_GROUP&tenant=prod";
        var read = (await AskAsync(Get)).Is(200, "v=1");
        var held =
            "legacy-private.yaml\u0002DEFAULT_GROUP\u0002\u0002prod\u0001"
            + $"legacy.properties\u0002DEFAULT_GROUP\u0002{new Answer(read.Text).Md5}\u0002prod\u0001";

        Assert.Empty(await PollAsync(held, mayWait: false));
        var poll = PollAsync(held, mayWait: true);
        await Host.PublishAsync("legacy/prod", """{"v":2}""");

        Assert.Equal("legacy.properties%02DEFAULT_GROUP%02prod%01", await poll);
        (await AskAsync(Get)).Is(200, "v=2");
    }

    [Theory]
    [InlineData("GET cs/configs?dataId=none.yaml", SecuredCluster.Alice, 404)]
    [InlineData("GET cs/configs?dataId=none.yaml", "", 403)]
    [InlineData("GET cs/configs?dataId=", SecuredCluster.Alice, 403)]
    [InlineData("GET cs/history?dataId=none.yaml", SecuredCluster.Alice, 403)]
    [InlineData("POST cs/configs?dataId=a.yaml&content=a", SecuredCluster.Root, 403)]
    [InlineData("POST cs/configs?dataId=demo.Old&group=mapping&content=a1", SecuredCluster.Alice, 200)]
    [InlineData("POST cs/configs/listener?Listening-Configs=a", SecuredCluster.Alice, 400)]
    [InlineData("POST ns/instance?serviceName=foreign&ip=127.0.0.1&port=80", SecuredCluster.Alice, 403)]
    [InlineData("POST ns/instance?serviceName=a&ip=127.0.0.1&port=http", SecuredCluster.Alice, 400)]
    [InlineData("GET ns/instance/list?serviceName=foreign", SecuredCluster.Alice, 403)]
    [InlineData("GET ns/instance?serviceName=foreign&ip=127.0.0.1&port=80", SecuredCluster.Alice, 403)]
    [InlineData("GET ns/instance?serviceName=a&ip=127.0.0.1&port=1", SecuredCluster.Alice, 404)]
    [InlineData("GET ns/instance?serviceName=a", SecuredCluster.Alice, 400)]
    [InlineData("GET console/health/readiness?a", "", 200)]
    [InlineData("GET ns/instance/list?serviceName=a&username=alice&password=alice", "", 200)]
    [InlineData("GET ns/instance/list?serviceName=a&username=alice&password=wrong", "", 403)]
    [InlineData("GET ns/instance/list?serviceName=foreign&username=alice&password=alice", "", 403)]
    [InlineData("GET ns/operator/metrics?namespaceId=public", "", 200)]
    public async Task A_refusal_has_the_status_on_which_clients_raise_an_error(
        string request,
        string user,
        int status
    ) => (await AskAsync(request, user)).Is(status);

    [Fact]
    public async Task An_instance_registers_beats_drains_and_leaves()
    {
        const string Name = "serviceName=Shop@@a-Legacy&namespaceId=v1&ip=127.0.0.1&port=80";
        const string List = "GET ns/instance/list?serviceName=a-Legacy&groupName=Shop&namespaceId=v1";
        (await AskAsync($"PUT ns/instance/beat?{Name}")).Is(200, "20404");

        (await AskAsync($$"""POST ns/instance?{{Name}}&clusterName=BJ&enable=True&metadata={"v":1}""")).Is(200, "ok");
        (await AskAsync($"PUT ns/instance/beat?{Name}")).Is(200, "10200");
        (await AskAsync(List)).Is(200, "\"name\":\"Shop@@a-Legacy\"").Is(200, """{"v":"1"}""");
        (await AskAsync("GET ns/service/list?groupName=Shop&namespaceId=v1")).Is(200, """["a-Legacy"]""");

        (await AskAsync($"PUT ns/instance?{Name}&weight=-2")).Is(400, "weight");
        (await AskAsync($"PUT ns/instance?{Name}&enabled=false&weight=1.0")).Is(200);
        (await AskAsync(List)).Is(200, "\"hosts\":[]");
        (await AskAsync($"PUT ns/instance?{Name}&enabled=true")).Is(200);
        (await AskAsync(List)).Is(200, "\"port\":80");

        (await AskAsync($"DELETE ns/instance?{Name}")).Is(200);
        (await AskAsync(List)).Is(200, "\"hosts\":[]");
        (await AskAsync($$"""PUT ns/instance/beat?{{Name}}&beat={"ip":"127.0.0.1","port":80,"cluster":"SH"}""")).Is(
            200,
            "10200"
        );
        (await AskAsync(List)).Is(200, "\"clusterName\":\"SH\"");
    }

    [Fact]
    public async Task An_instance_that_starts_disabled_with_a_small_weight_can_be_enabled_and_stays_so()
    {
        const string Name = "serviceName=a-warm&ip=127.0.0.1&port=80";
        (await AskAsync($"POST ns/instance?{Name}&enabled=false&weight=0.001")).Is(200);

        (await AskAsync($"PUT ns/instance?{Name}&enabled=true")).Is(200);
        (await AskAsync($"POST ns/instance?{Name}&enabled=false&weight=0.001")).Is(200);

        (await Host.SendAsync("consul", "GET /v1/health/service/a-warm?passing", user: SecuredCluster.Alice)).Is(
            200,
            "\"Passing\":1,"
        );
    }

    [Fact]
    public async Task An_update_outlasts_a_registration_and_ends_with_the_next_update()
    {
        const string Name = "serviceName=a-tuned&ip=127.0.0.1&port=80";
        (await AskAsync($"POST ns/instance?{Name}&weight=2&metadata=a=1,b=1")).Is(200);

        (await AskAsync($"PUT ns/instance?{Name}&weight=0&metadata=a=1,b=op")).Is(200);
        (await AskAsync($"POST ns/instance?{Name}&weight=3&metadata=a=2,b=2")).Is(200);

        (await AskAsync($"GET ns/instance?{Name}")).Is(200, "\"weight\":0,").Is(200, """{"b":"op","a":"2"}""");
        (await InConsulAsync()).Is(200, "\"Passing\":0,").Is(200, "\"b\":\"op\"");

        (await AskAsync($"PUT ns/instance?{Name}&enabled=true")).Is(200);
        (await AskAsync($"GET ns/instance?{Name}")).Is(200, "\"weight\":3,").Is(200, """{"a":"2","b":"2"}""");
        (await InConsulAsync()).Is(200, "\"Passing\":3,").Is(200, "\"b\":\"2\"");

        Task<Reply> InConsulAsync() =>
            Host.SendAsync("consul", "GET /v1/health/service/a-tuned", user: SecuredCluster.Alice);
    }

    [Fact]
    public async Task An_update_needs_the_right_to_register()
    {
        const string Name = "serviceName=seen&ip=127.0.0.1&port=80";
        await Host.CliAsync("role", "grant", "r", "read", "/concord/registry/instances/seen/", "--prefix");
        (await AskAsync($"POST ns/instance?{Name}", SecuredCluster.Root)).Is(200);

        (await AskAsync($"PUT ns/instance?{Name}&weight=0")).Is(403);

        (await AskAsync($"GET ns/instance?{Name}")).Is(200, "\"weight\":1,");
    }

    [Fact]
    public async Task A_beat_heals_an_instance_but_does_not_end_its_drain()
    {
        const string Name = "serviceName=a-go&ip=127.0.0.1&port=80";
        (await AskAsync($"POST ns/instance?{Name}&healthy=false")).Is(200);
        (await AskAsync($"PUT ns/instance?{Name}&enabled=false")).Is(200);

        (await AskAsync($"PUT ns/instance/beat?{Name}")).Is(200);
        (await AskAsync($"GET ns/instance?{Name}")).Is(200, "\"enabled\":false");

        (await AskAsync($"PUT ns/instance?{Name}&enabled=true")).Is(200);
        (await AskAsync($"GET ns/instance?{Name}")).Is(200, "\"healthy\":false");
        (await AskAsync($"PUT ns/instance/beat?{Name}")).Is(200);
        (await AskAsync($"GET ns/instance?{Name}")).Is(200, "\"healthy\":true");
    }

    [Theory]
    [InlineData("tcp", "ip=127.0.0.1&ephemeral=false", "127.0.0.1")]
    [InlineData("tcp", "ip=localhost&ephemeral=false", "localhost")]
    [InlineData("tcp", "ip=127.0.0.2&ephemeral=false", "refused")]
    [InlineData("none", "ip=127.0.0.2&ephemeral=false", null)]
    [InlineData("tcp", "ip=127.0.0.2&ephemeral=false&metadata=concord.check=none", null)]
    [InlineData("tcp", "ip=127.0.0.2", null)]
    public async Task A_persistent_instance_gets_a_check_or_is_refused(string kind, string instance, string? target)
    {
        await using var host = await AdapterHost.StartAsync(configure: options =>
            options with
            {
                CheckPrivateTargets = [IPNetwork.Parse("127.0.0.1/32")],
                Compatible = options.Compatible with { NacosHealthCheck = kind },
            }
        );
        var port = host.Url("nacos").Port;

        var answer = await host.SendAsync("nacos", $"POST /nacos/v1/ns/instance?serviceName=a&port={port}&{instance}");

        var stored = host.Server().Services.GetRequiredService<RegistryStore>().State().Instances("a");
        if (target == "refused")
        {
            answer.Is(400, "--check-private-targets");
            Assert.Empty(stored);
        }
        else
        {
            answer.Is(200);
            Assert.Equal(target is null ? null : $"{target}:{port}", Assert.Single(stored).Record.Check?.Target);
        }
    }

    [Fact]
    public async Task A_password_in_each_request_is_hashed_once_and_may_be_a_token()
    {
        const string List = "GET ns/instance/list?serviceName=a&username=alice&password=";
        var passwords = Host.Server().Services.GetRequiredService<PasswordVerifier>();
        var created = await Host.CliAsync("token", "create", "node", "--role", "r");
        var token = created.Split().First(MachineTokens.HasShape);
        (await AskAsync($"{List}alice", "")).Is(200);
        var computed = passwords.Computed;

        (await AskAsync($"{List}alice", "")).Is(200);
        (await AskAsync(List + token, "")).Is(200);

        Assert.Equal(computed, passwords.Computed);
    }

    [Fact]
    public async Task Times_of_lists_grow_between_members_and_from_a_former_cluster_to_a_new_one()
    {
        // The lists of 0.4 have this time plus their revision.
        var held = 10_000_000_000_000 + int.MaxValue;
        foreach (var member in (int[])[0, 1, 0, 1])
        {
            (await AskAsync($"POST ns/instance?serviceName=a-time&ip=127.0.0.1&port={80 + member}")).Is(200);
            var time = await TimeAsync(Host, member);
            Assert.True(time > held, $"{time} follows {held}");
            held = time;
        }

        await using var next = await AdapterHost.StartAsync();
        Assert.True(await TimeAsync(next, 0) > held);

        static async Task<long> TimeAsync(AdapterHost host, int member)
        {
            const string List = $"GET /nacos/v1/ns/instance/list?serviceName=a-time&accessToken={SecuredCluster.Alice}";
            var reply = await host.SendAsync("nacos", List, member: member);
            return reply.Is(200).Json.GetProperty("lastRefTime").GetInt64();
        }
    }

    [Fact]
    public async Task A_poll_counts_as_anonymous_until_its_form_has_a_token()
    {
        await using var host = await AdapterHost.StartAsync(secure: true);
        var anonymous = host.Server()
            .Services.GetRequiredService<AdmissionControl>()
            .Budget(MemoryPool.AnonymousStreams);
        using var socket = new TcpClient("127.0.0.1", host.Url("nacos").Port);

        socket.Client.Send(
            "POST /nacos/v1/cs/configs/listener HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Length: 23\r\n"u8
                + "Content-Type: application/x-www-form-urlencoded\r\n\r\n"u8
        );
        await Wait.UntilAsync(() => anonymous.Used > 0, "it counts");

        socket.Client.Send("accessToken=alice:alice"u8);
        await Wait.UntilAsync(() => anonymous.Used == 0, "it is identified");
    }

    [SystemTest]
    [Fact]
    public async Task A_silent_instance_leaves_the_list_and_its_next_beat_brings_it_back()
    {
        const string Name = "serviceName=a-silent&ip=127.0.0.1&port=";
        const string List = "GET ns/instance/list?serviceName=a-silent";
        (await AskAsync($"POST ns/instance?{Name}80&metadata=preserved.heart.beat.timeout=2000")).Is(200);
        (await AskAsync($"POST ns/instance?{Name}81&ephemeral=false&healthy=false&metadata=concord.check=none")).Is(
            200
        );

        await Wait.UntilAsync(
            async () =>
                !(await AskAsync(List)).Is(200, "\"port\":81").Text.Contains("\"port\":80", StringComparison.Ordinal),
            "it has expired"
        );

        (await AskAsync($"PUT ns/instance/beat?{Name}80")).Is(200, "10200");
        (await AskAsync(List)).Is(200, "\"port\":80");
    }

    [Fact]
    public void Damaged_parameters_are_read_or_refused()
    {
        var random = new Random(80);
        (string Sample, Action<string> Read)[] parsers =
        [
            ("a\u0002G\u0002md5\u0001b\u0002G\u0002\u0002prod\u0001", static text => NacosHttpConfigs.Parse(text)),
            ("""{"ip":"a","port":80,"metadata":{"a":[1],"b":null}}""", static text =>
                NacosHttpNaming.InstanceOfBeat(text)
            ),
            ("""{"a":"\ud83d\ude00","a":1}""", static text => NacosHttpNaming.MetadataOf(text)),
            ("a=1,b=2", static text => NacosHttpNaming.MetadataOf(text)),
        ];
        foreach (var (sample, read) in parsers)
        {
            read(sample);
            for (var i = 0; i < 500; i++)
            {
                var at = random.Next(sample.Length);
                var text =
                    sample[..at]
                    + random.GetString("{}[]\",:=\u0001\u00021", random.Next(3))
                    + sample[random.Next(at, sample.Length)..];
                Assert.True(Record.Exception(() => read(text)) is null or AdapterException, text);
            }
        }
    }

    private Task<Reply> AskAsync(string request, string user = SecuredCluster.Alice) =>
        SendAsync($"{request.Replace(" ", " /nacos/v1/", StringComparison.Ordinal)}&accessToken={user}", user: null);

    /// <summary>The Java client has its token in the form.</summary>
    private async Task<string> PollAsync(string held, bool mayWait)
    {
        using var http = new HttpClient();
        http.DefaultRequestHeaders.Add("Long-Pulling-Timeout", "50000");
        http.DefaultRequestHeaders.Add("Long-Pulling-Timeout-No-Hangup", mayWait ? "false" : "true");
        using var form = new FormUrlEncodedContent([
            new("Listening-Configs", held),
            new("accessToken", SecuredCluster.Alice),
        ]);
        using var answer = await http.PostAsync(new Uri(Host.Url("nacos", 1), "/nacos/v1/cs/configs/listener"), form);
        return await answer.EnsureSuccessStatusCode().Content.ReadAsStringAsync();
    }
}
