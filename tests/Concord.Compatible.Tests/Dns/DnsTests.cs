using Concord.Api.Compatible.Dns;
using Concord.Tests.Client;
using DNS.Protocol;
using DNS.Protocol.ResourceRecords;
using Microsoft.Extensions.DependencyInjection;

namespace Concord.Tests.Compatible.Dns;

public sealed class DnsTests(SecuredCluster cluster) : SecuredClusterTests(cluster, "consul")
{
    /// <summary>The response code, and the sorted records.</summary>
    internal static async Task<string> LookUpAsync(AdapterHost host, string name, RecordType type = RecordType.A)
    {
        var response = Response.FromArray(await AnswerAsync(host, Query(name, type)));
        var records = response.AnswerRecords.Select(static record =>
            record switch
            {
                IPAddressResourceRecord one => $"{one.IPAddress}",
                CanonicalNameResourceRecord one => $"{one.CanonicalDomainName}",
                ServiceResourceRecord one => $"{one.Target}:{one.Port}",
                _ => $"{record.Type}",
            }
        );
        return string.Join(' ', records.Order(StringComparer.Ordinal).Prepend($"{response.ResponseCode}"));
    }

    [Fact]
    public async Task Names_select_healthy_instances_that_the_user_may_see()
    {
        foreach (
            var fields in (string[])
                [
                    """ "Name": "api", "ID": "1", "Address": "127.0.0.2", "Tags": ["Blue", "v1.2"] """,
                    """ "Name": "api", "ID": "2", "Address": "127.0.0.3", "Meta": {"concord-environment": "prod"} """,
                    """ "Name": "api", "ID": "3", "Address": "127.0.0.4", "Meta": {"concord-environment": "test"} """,
                    """ "Name": "api", "ID": "4", "Address": "127.0.0.5", "Check": {"TTL": "1h"} """,
                    """ "Name": "a.api", "Address": "db.test" """,
                    """ "Name": "unseen" """,
                ]
        )
        {
            (await SendAsync("PUT /v1/agent/service/register", $$"""{"Port": 80, {{fields}}}""")).Is(200);
        }

        Assert.Equal("NoError 127.0.0.2 127.0.0.3 127.0.0.4", await LookUpAsync(Host, "API.service.dc1.consul"));
        Assert.Equal("NoError 127.0.0.2 127.0.0.3", await LookUpAsync(Host, "api.service.prod.concord"));
        Assert.Equal("NoError 127.0.0.2", await LookUpAsync(Host, "v1.2.api.service.consul"));
        Assert.Equal(
            "NoError 7f000002.addr.consul:80",
            await LookUpAsync(Host, "_api._blue.service.consul", RecordType.SRV)
        );
        Assert.Equal("NoError db.test", await LookUpAsync(Host, "a.api.service.consul"));
        Assert.Equal("NoError", await LookUpAsync(Host, "api.service.consul", RecordType.AAAA));
        Assert.Equal("NoError", await LookUpAsync(Host, "service.consul"));
        Assert.Equal("NameError", await LookUpAsync(Host, "green.api.service.consul"));
        Assert.Equal("NameError", await LookUpAsync(Host, "a*.service.consul"));
        Assert.Equal("Refused", await LookUpAsync(Host, "unseen.service.consul"));
        Assert.Equal("Refused", await LookUpAsync(Host, "example.test"));
    }

    [Fact]
    public async Task With_access_control_queries_need_a_user()
    {
        await using var host = await AdapterHost.StartAsync(secure: true, configure: static options =>
            options with
            {
                Compatible = options.Compatible with { DnsUser = "" },
            }
        );

        Assert.Equal("Refused", await LookUpAsync(host, "api.service.consul"));
    }

    [Fact]
    public async Task A_member_without_a_quorum_answers_from_its_own_state()
    {
        await using var host = await AdapterHost.StartAsync(2);
        await host.CliAsync("service", "register", "api", "--id", "1", "--address", "http://127.0.0.2:80");
        await host.Cluster.StopAsync(1);
        await Wait.UntilAsync(() => !host.Cluster.HasLeader(0), "the quorum is lost");

        Assert.Equal("NoError 127.0.0.2", await LookUpAsync(host, "api.service.consul"));
    }

    [Fact]
    public async Task A_loop_of_pointers_is_a_format_error()
    {
        byte[] query = [.. Query("a", RecordType.A)[..Header.SIZE], 1, (byte)'a', 0xc0, Header.SIZE, 0, 1, 0, 1];

        Assert.Equal(ResponseCode.FormatError, Header.FromArray(await AnswerAsync(Host, query)).ResponseCode);
    }

    [Theory]
    [InlineData(1)]
    public async Task A_damaged_query_gets_a_response_with_its_id_or_none(int seed)
    {
        var random = new Random(seed);
        for (var i = 0; i < 2000; i++)
        {
            var query = Query("_a._tcp.service.consul", RecordType.SRV);
            for (var bytes = random.Next(1, 4); bytes > 0; bytes--)
            {
                query[random.Next(query.Length)] = (byte)random.Next(256);
            }

            query = i % 4 == 0 ? query[..random.Next(query.Length)] : query;
            var isQuery = query.Length >= Header.SIZE && !Header.FromArray(query).Response;
            Assert.Equal(isQuery ? query[..2] : null, (await AnswerAsync(Host, query))?[..2]);
        }
    }

    private static byte[] Query(string name, RecordType type) =>
        new Request { Id = 7, Questions = { new(new(name), type) } }.ToArray();

    private static Task<byte[]?> AnswerAsync(AdapterHost host, byte[] query) =>
        host.Server().Services.GetRequiredService<DnsResponder>().AnswerAsync(query, isDatagram: true, "", default);
}
