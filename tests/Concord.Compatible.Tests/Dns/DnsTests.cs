using Concord.Api.Compatible.Dns;
using Concord.Tests.Client;
using DNS.Protocol;
using DNS.Protocol.ResourceRecords;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Compatible.Dns;

public sealed class DnsTests(SecuredCluster cluster) : SecuredClusterTests(cluster, "consul")
{
    /// <summary>The response code, and the sorted records.</summary>
    internal static async Task<string> LookUpAsync(
        AdapterHost host,
        string name,
        RecordType type = RecordType.A,
        int member = 0
    )
    {
        var response = Response.FromArray(await AnswerAsync(host, Query(name, type), member));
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
    public async Task A_datagram_holds_as_many_instances_as_the_client_offers_room_for()
    {
        await Task.WhenAll(
            Enumerable
                .Range(1, 50)
                .Select(i =>
                    SendAsync(
                        "PUT /v1/agent/service/register",
                        $$"""{"Name": "a-big", "ID": "big{{i}}", "Address": "127.0.1.{{i}}", "Port": 80}"""
                    )
                )
        );
        (RecordType Type, int Offered, int Records, int Additional)[] cases =
        [
            (RecordType.A, 0, 28, 1),
            (RecordType.A, 1232, 50, 1),
            (RecordType.SRV, 1232, 29, 1),
            (RecordType.SRV, 8192, 50, 51),
        ];
        foreach (var (type, offered, records, additional) in cases)
        {
            var datagram = (await AnswerAsync(Host, WithEdns(Query("a-big.service.consul", type), offered)))!;

            // The library reads no records of a truncated response.
            var header = Header.FromArray(datagram);
            var response = Response.FromArray([.. datagram[..2], (byte)(datagram[2] & ~2), .. datagram[3..]]);
            Assert.InRange(datagram.Length, 0, Math.Max(512, offered));
            Assert.Equal((records, records < 50), (response.AnswerRecords.Count, header.Truncated));
            Assert.Equal(additional, response.AdditionalRecords.Count);
            Assert.All(response.AnswerRecords, static one => Assert.Equal("a-big.service.consul", $"{one.Name}"));
            Assert.All(response.AdditionalRecords.OfType<IPAddressResourceRecord>(), static one =>
                Assert.Equal($"{Convert.ToHexStringLower(one.Data)}.addr.consul", $"{one.Name}")
            );
        }
    }

    [Fact]
    public async Task An_unknown_version_of_EDNS_gets_BADVERS()
    {
        var response = Response.FromArray(
            await AnswerAsync(Host, WithEdns(Query("consul", RecordType.SOA), 1232, version: 1))
        );

        Assert.Equal((ResponseCode.NoError, 0), (response.ResponseCode, response.AnswerRecords.Count));
        Assert.Equal(0x01_00_0000, Assert.Single(response.AdditionalRecords).TimeToLive.TotalSeconds);
    }

    [Fact]
    public void An_address_gets_a_limited_amount_of_large_datagrams_in_a_second()
    {
        var time = new FakeTimeProvider();
        var large = new LargeDatagrams(time);
        Assert.True(large.TrySpend("127.0.0.1", LargeDatagrams.BytesPerSecond));
        Assert.False(large.TrySpend("127.0.0.1", 2000));
        Assert.Contains(Enumerable.Range(2, 9), i => large.TrySpend($"127.0.0.{i}", 2000));

        time.Advance(TimeSpan.FromSeconds(1));
        Assert.True(large.TrySpend("127.0.0.1", 2000));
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
            query = i % 3 == 0 ? WithEdns(query, 4096) : query;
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

    private static byte[] WithEdns(byte[] query, int offered, byte version = 0) =>
        [.. query[..11], 1, .. query[12..], 0, 0, 41, (byte)(offered >> 8), (byte)offered, 0, version, 0, 0, 0, 0];

    private static Task<byte[]?> AnswerAsync(AdapterHost host, byte[] query, int member = 0) =>
        host.Server(member)
            .Services.GetRequiredService<DnsResponder>()
            .AnswerAsync(query, isDatagram: true, "", default);
}
