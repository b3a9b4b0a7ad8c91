using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Concord.AccessControl;
using Concord.Client;
using Concord.Connectors;
using Concord.Mvcc;
using Concord.Protocol.Etcd;
using Concord.Server.Hosting;
using Concord.Settings;
using Concord.Store;
using Concord.Tests.Auth;
using Concord.Tests.Cli;
using Concord.Tests.Client;
using Concord.Tests.Configs.Rest;
using Concord.Tests.Store;
using Concord.Tests.Tls;
using Concord.Tests.WebConsole;
using Concord.Transport;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using static Concord.Tests.Etcd.EtcdServer;

namespace Concord.Tests.Auditing;

public sealed class AuditTests
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Commands_leave_their_entries_without_values_and_passwords()
    {
        await using var server = await AuthServer.EnabledAsync();
        var port = Mirrors.ReservedPorts.Next();
        var mirror = new MirrorRecord($"redis://u:hunter2@127.0.0.1:{port}", "a", "b", "k", ":", Replaces: false);
        (string Command, string Entry)[] steps =
        [
            ("config put orders/prod a=hunter2", "draft.edit|orders/prod/application|1 key set|"),
            ("config publish orders/prod -m first", "release.publish|orders/prod/application|release 1|first"),
            ("config put orders/prod a=2", "draft.edit|orders/prod/application|1 key set|"),
            ("config publish orders/prod -m next", "release.publish|orders/prod/application|release 2|next"),
            (
                "config rollback orders/prod --to 1 -m oops",
                "release.rollback|orders/prod/application|release 3, back to 1|oops"
            ),
            ("config put orders/prod a=3", "draft.edit|orders/prod/application|1 key set|"),
            ("config discard orders/prod", "draft.discard|orders/prod/application||"),
            ("user add bob:hunter2", "user.add|bob||"),
            ("user grant bob r", "user.grant|bob|role r|"),
            ("role grant r read jobs/ --prefix", "role.grant|r|read prefix jobs/|"),
            ("kv put /concord/x hunter2", "kv.put|/concord/x||"),
            ("kv del /concord/x", "kv.delete|/concord/x||"),
            (
                $"kv put /concord/mirrors/m {Encoding.UTF8.GetString(MirrorRecords.Encode(mirror))}",
                "kv.put|/concord/mirrors/m||"
            ),
            ("mirror remove m", "mirror.remove|m||"),
        ];
        var before = Changes(server.Server).Count;
        foreach (var (command, entry) in steps)
        {
            await OkAsync(server, command);

            var found = Assert.Single(Changes(server.Server).Skip(before++));
            Assert.Equal(entry, $"{found.Action}|{found.Target}|{found.Detail}|{found.Reason}");
            Assert.Equal(("root", "127.0.0.1"), (found.User, found.Address));
        }

        Assert.DoesNotContain("hunter2", await OkAsync(server, "audit export"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_registry_records_operators_but_not_instances()
    {
        await using var server = await AuthServer.StartAsync();
        using var http = new HttpClient(new DescribedResponses())
        {
            BaseAddress = new($"{server.Url}/v1/services/orders/instances/"),
        };
        await SendAsync(HttpMethod.Put, "a", """{"endpoints": [{"scheme": "http", "host": "127.0.0.1", "port": 1}]}""");
        await SendAsync(HttpMethod.Put, "a/state", """{"state": "warning"}""");
        await SendAsync(HttpMethod.Put, "a/state", """{"state": "draining", "reason": "move"}""");
        await SendAsync(HttpMethod.Put, "a/maintenance", """{"reason": "disk"}""");
        await SendAsync(HttpMethod.Delete, "a", "");

        var page = JsonNode.Parse(
            await http.GetStringAsync(
                new Uri("/v1/audit?afterEntry=0&sinceTime=2020-01-01T00:00:00Z", UriKind.Relative),
                Stop
            )
        )!;
        Assert.Equal(
            ["instance.drain orders/a move", "instance.maintenance orders/a disk", "instance.deregister orders/a "],
            page["entries"]!.AsArray().Select(static one => $"{one!["action"]} {one["target"]} {one["reason"]}")
        );

        async Task SendAsync(HttpMethod method, string path, string body)
        {
            using var request = new HttpRequestMessage(method, path)
            {
                Content = new StringContent(body, null, "application/json"),
            };
            using var response = await http.SendAsync(request, Stop);
            Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync(Stop));
        }
    }

    [Fact]
    public async Task Only_writes_to_own_keys_are_recorded_also_when_a_connection_uses_the_fast_path()
    {
        await using var server = await AuthServer.StartAsync();
        var kv = server.Kv(server.Anonymous);
        foreach (var key in Enumerable.Repeat("plain", 20).Append("/concord/x"))
        {
            var put = new PutRequest { Key = Bytes(key) };
            await kv.PutAsync(put, cancellationToken: Stop);
            await kv.DeleteRangeAsync(new() { Key = put.Key }, cancellationToken: Stop);
            await kv.TxnAsync(new() { Success = { new RequestOp { RequestPut = put } } }, cancellationToken: Stop);
            await new Protocol.Etcd.Lock.LockClient(server.Anonymous).UnlockAsync(
                new() { Key = put.Key },
                cancellationToken: Stop
            );
            await kv.PutAsync(put, cancellationToken: Stop);
            await kv.DeleteRangeAsync(new() { Key = Bytes("\0"), RangeEnd = Bytes("\0") }, cancellationToken: Stop);
        }

        var entries = Changes(server.Server);
        Assert.Equal([.. Enumerable.Repeat("/concord/x", 5), "all keys"], entries.Select(static one => one.Target));
        Assert.All(entries, static one => Assert.Equal("127.0.0.1", one.Address));
    }

    [Fact]
    public async Task A_full_store_still_takes_audited_changes_that_add_no_key()
    {
        await using var server = await AuthServer.EnabledAsync();
        await OkAsync(server, "config put orders/prod a=1");
        server.Server.Replica.RefusesGrowth = true;

        await OkAsync(server, "config discard orders/prod");
        await OkAsync(server, "user revoke alice r");

        Assert.Equal(["draft.discard", "user.revoke"], Changes(server.Server)[^2..].Select(static one => one.Action));
    }

    [Fact]
    public async Task Reading_needs_a_permission_for_exactly_its_key()
    {
        await using var server = await AuthServer.EnabledAsync();
        await using var alice = server.Client("alice", "alice");
        await server.GrantAsync(Permission.Types.Type.Readwrite, "\0", "\0");
        var refusal = await Assert.ThrowsAsync<ConcordServerException>(() => alice.Audit.ListAsync(new(), 1, Stop));
        Assert.Equal(Grpc.Core.StatusCode.PermissionDenied, refusal.Status);
        using var visitor = await RightsTests.SignedInAsync(server, "alice");
        await visitor.OpenAsync("audit", HttpStatusCode.Forbidden);

        await OkAsync(server, "role grant r read /concord/audit");
        await OkAsync(server, "role add <b>bold</b>");

        var page = await visitor.OpenAsync("audit?q=BOLD&verify=1");
        Assert.Contains(
            "<b>bold</b>",
            Assert.Single(page.QuerySelectorAll("tbody tr")).TextContent,
            StringComparison.Ordinal
        );
        Assert.NotNull(page.QuerySelector(".note.good"));
    }

    [Theory]
    [InlineData("--action user", "5 3 2 1")]
    [InlineData("--action use", "")]
    [InlineData("--action user.add --target ali", "3")]
    [InlineData("--after 2 --before 6 --limit 2", "5 4")]
    [InlineData("--actor alice", "")]
    [InlineData("--search ENABLE --since 1h", "6")]
    [InlineData("--until 1h", "")]
    [InlineData("--since 2999-01-01T10:00Z", "")]
    public async Task Filters_select_entries(string filter, string expected)
    {
        await using var server = await AuthServer.EnabledAsync();

        var list = JsonNode.Parse(await OkAsync(server, $"audit list -o json {filter}"))!;

        Assert.Equal(expected, string.Join(' ', list["entries"]!.AsArray().Select(static one => one!["sequence"])));
    }

    [Fact]
    public async Task An_export_of_many_pages_verifies_until_somebody_edits_it()
    {
        await using var server = await AuthServer.EnabledAsync(static o => o with { AuditRetentionBytes = 300_000 });
        var audit = new AuditEvent("test.note", "ä\n\"😀\ud800") { Address = "20010DB800000001" };
        for (var i = 0; i < 25; i++)
        {
            await Task.WhenAll(Enumerable.Range(0, 100).Select(_ => server.Server.Replica.RecordAsync(audit, Stop)));
        }

        var checkpoint = JsonNode.Parse(await OkAsync(server, "audit verify -o json"))!["checkpoint"];
        var lines = (await OkAsync(server, "audit export")).Split('\n');
        Assert.InRange(lines.Length, 1100, 2000);
        Assert.Contains("2001:db8:0:1::/64", lines[0], StringComparison.Ordinal);

        Assert.Equal(0, await VerifyAsync(lines));
        Assert.Equal(1, await VerifyAsync(lines[10..]));
        Assert.Equal(1, await VerifyAsync(lines[..^10]));
        Assert.Equal(1, await VerifyAsync([lines[0].Replace("note", "nope", StringComparison.Ordinal), .. lines[1..]]));
        Assert.Equal(2, await VerifyAsync([lines[0].Insert(1, "\"user\":\"eve\","), .. lines[1..]]));
        Assert.Equal(2, await VerifyAsync([]));

        async Task<int> VerifyAsync(string[] file) =>
            (
                await RunAsync(server, $"audit verify --file - --checkpoint {checkpoint}", string.Join("\r\n", file))
            ).ExitCode;
    }

    [Fact]
    public async Task The_log_of_the_server_gets_each_entry_in_the_format_of_an_export()
    {
        var log = new RecordedLog();
        using var limited = new RateLimitedLoggerProvider(log, TimeProvider.System);
        using var logging = new LoggerFactory([limited]);
        var options = new ServerOptions { ListenClientUrls = [new("http://127.0.0.1:0")], LogsAudit = true };
        await using var server = await ConcordServer.StartAsync(options, logging, Stop);
        await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => server.Replica.RecordAsync(new("a.b", "ä\n"), Stop)));
        await Wait.UntilAsync(() => Lines().Count() == 20, "all entries are logged");

        var input = Encoding.UTF8.GetBytes(string.Join('\n', Lines()));
        var run = await new CliStart { Endpoint = $"{server.ClientUrls[0]}", Input = input }.RunAsync(
            "audit",
            "verify",
            "--file",
            "-"
        );

        Assert.StartsWith("intact  20 entries", run.Out, StringComparison.Ordinal);

        IEnumerable<string> Lines() => log.Lines.Where(static line => line.StartsWith('{'));
    }

    [Fact]
    public async Task Sign_ins_are_recorded_without_names_that_may_be_passwords()
    {
        await using var server = await AuthServer.EnabledAsync();
        await server.TokenAsync("alice", "alice");
        await Assert.ThrowsAsync<Grpc.Core.RpcException>(() => server.TokenAsync("alice", "wrong"));
        await Assert.ThrowsAsync<Grpc.Core.RpcException>(() => server.TokenAsync("hunter2", "alice"));
        await Wait.UntilAsync(() => server.Server.Replica.View.Audit.Count == 9, "the sign-ins are recorded");

        Assert.Equal(
            ["signin.success alice", "signin.failure alice", "signin.failure (unknown)"],
            server
                .Server.Replica.View.Audit.Entries(after: 6)
                .Select(static one => $"{one.Event.Action} {one.Event.Target}")
        );
    }

    [Theory]
    [InlineData(true, 1, 7)]
    [InlineData(true, 10_000, 206)]
    [InlineData(false, 10_000, 7)]
    public void Ten_thousand_sign_ins_cause_few_writes_a_day(bool isGood, int users, int entries)
    {
        var time = new FakeTimeProvider();
        using var store = new BareStore(time);
        var audit = new SignInAudit(store, NullLogger<SignInAudit>.Instance);
        Action<string, string, string> signIn = isGood ? audit.Succeeded : audit.Failed;
        for (var day = 1; day <= 2; day++, time.Advance(TimeSpan.FromDays(1)))
        {
            for (var i = 0; i < 10_000; i++)
            {
                signIn($"user{i % users}", $"10.0.{i / 256}.{i % 256}", "password");
            }

            Assert.Equal(day * entries, store.View.Audit.Count);
        }
    }

    internal static List<AuditEvent> Changes(ConcordServer server) =>
        [
            .. server
                .Replica.View.Audit.Entries()
                .Select(static one => one.Event)
                .Where(static one => one.Action != "signin.success"),
        ];

    private static Task<CliRun> RunAsync(AuthServer server, string command, string input) =>
        new CliStart
        {
            Endpoint = server.Url,
            Input = Encoding.UTF8.GetBytes(input),
            Time = TimeProvider.System,
        }.RunAsync([.. command.Split(' '), "--user", "root:root"]);

    private static async Task<string> OkAsync(AuthServer server, string command)
    {
        var run = await RunAsync(server, command, "");
        Assert.True(run.ExitCode == 0, $"{command}: {run.Error}");
        return run.Out;
    }
}
