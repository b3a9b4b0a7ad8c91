using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Concord.Client;
using Concord.Server.Hosting;
using Concord.Settings;
using Concord.Tests.Administration;
using Concord.Tests.Cli;
using Concord.Tests.Client;
using Concord.Tests.Engines;
using Concord.Tests.Mirrors;
using Concord.Tests.Tls;
using Concord.Tests.WebConsole;
using Microsoft.Extensions.Configuration;

namespace Concord.Tests.Auditing;

/// <summary>
/// The steps of docs/secure/walkthrough.md with a .NET service. Each command goes to the next member.
/// </summary>
[SystemTest]
public sealed class SecureJourneyTests : EngineServers, IDisposable
{
    private const string Root = "root:root-password";
    private const string Owner = "ada:ada-password";

    private readonly TestAuthority _authority = new();
    private readonly TemporaryDirectory _folder = new();
    private ConcordServer[] _members = [];
    private int _calls;
    private string _masterKey = "";
    private string _ci = "";
    private string _app = "";

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    private string Backup => Path.Combine(_folder.Path, "backup");

    [Fact]
    public async Task On_three_members_and_after_a_restore()
    {
        await MakeKeyAsync();
        string checkpoint;
        await using (var cluster = await TestCluster.StartAsync(3, Protect))
        {
            checkpoint = await SecureAsync(cluster.Server(0), cluster.Server(1), cluster.Server(2));
        }

        await RestoreAsync(checkpoint);
    }

    [Fact]
    public async Task On_an_engine_and_after_a_restore()
    {
        await MakeKeyAsync();
        await using var redis = await RealStore.StartAsync("redis");
        string checkpoint;
        await using (var first = await StartAsync(Options(redis.Url, 1)))
        await using (var second = await StartAsync(Options(redis.Url, 2)))
        {
            await GetAsync(second, "joined");
            checkpoint = await SecureAsync(first, second);
        }

        // This server has only what the engine has kept.
        await using (var fresh = await StartAsync(Options(redis.Url, 3)))
        {
            await ContinueAsync(fresh, checkpoint);
        }

        await RestoreAsync(checkpoint);
    }

    public void Dispose()
    {
        _authority.Dispose();
        _folder.Dispose();
    }

    /// <returns>A checkpoint of the audit log that the backup contains.</returns>
    private async Task<string> SecureAsync(params ConcordServer[] members)
    {
        _members = members;
        await OkAsync("", "auth enable --root-password -", "root-password");
        await OkAsync(Root, "role add orders-owners");
        await OkAsync(Root, "role add orders-ci");
        await OkAsync(Root, "role add orders-app");
        await OkAsync(Root, "role grant-config orders-owners owner orders");
        await OkAsync(Root, $"user add {Owner} --role orders-owners");
        _ci = await OkAsync(Root, "token create ci --role orders-ci --expires 90d");
        _app = await OkAsync(Root, "token create app --role orders-app");
        await OkAsync(Owner, "role grant-config orders-ci edit orders/prod");
        await OkAsync(Owner, "role grant-config orders-ci publish orders/prod");
        await OkAsync(Owner, "role grant-config orders-app read-secrets orders/prod");
        await OkAsync(_ci, "config put orders/prod Db:Password=- --secret", "horse-1");
        await OkAsync(_ci, "config publish orders/prod -m Database");
        await RotateAsync("horse-1", "horse-2");
        Assert.Equal("horse-2", await OkAsync(Root, "config get orders/prod Db:Password --reveal -o value"));
        await AssertPageAsync();

        var verdict = JsonNode.Parse(await OkAsync(Root, "audit verify -o json"))!;
        await OkAsync(Root, $"snapshot save {Backup}");
        var written = await OkAsync(Root, "audit export") + await File.ReadAllTextAsync(Backup, Encoding.Latin1, Stop);
        Assert.All(["horse-", "root-password", "ada-password", _ci, _app], secret =>
            Assert.DoesNotContain(secret, written, StringComparison.Ordinal)
        );
        return $"{verdict["checkpoint"]}";
    }

    private async Task RestoreAsync(string checkpoint)
    {
        var data = Path.Combine(_folder.Path, "restored");
        _members = [];
        await OkAsync("", $"snapshot restore {Backup} --data-dir {data} --initial-cluster-token restored");
        await using var restored = await StartAsync(Options(null, 1) with { Name = "default", DataDir = data });
        await ContinueAsync(restored, checkpoint);
        Assert.Contains("backup.restore", await OkAsync(Root, "audit list"), StringComparison.Ordinal);
    }

    private async Task ContinueAsync(ConcordServer server, string checkpoint)
    {
        _members = [server];
        await GetAsync(server, "joined");
        await RotateAsync("horse-2", "horse-3");
        await OkAsync(Root, $"audit verify --checkpoint {checkpoint}");
        await AssertPageAsync();
    }

    private async Task RotateAsync(string present, string next)
    {
        using var service = new ConfigurationManager();
        service.AddConcord(NextEndpoint(), options =>
        {
            (options.Application, options.Environment) = ("orders", "prod");
            options.Credentials = ConcordCredentials.FromToken(_app);
            options.Tls = new() { CaFile = _authority.File };
            options.Cache.Enabled = false;
            options.StartupBudget = Wait.Bound;
        });
        Assert.Equal(present, service["Db:Password"]);

        await OkAsync(_ci, "config put orders/prod Db:Password=- --secret", next);
        await OkAsync(_ci, "config publish orders/prod -m Rotation");

        await Wait.UntilAsync(() => service["Db:Password"] == next, "the running service has the new password");
        Assert.Equal(6, (await RunAsync(_ci, "config get orders/prod --reveal", "")).ExitCode);
    }

    private async Task AssertPageAsync()
    {
        using var visitor = new Visitor(new Uri(NextEndpoint()), TlsServer.Trust(_authority));
        var signIn = await visitor.OpenAsync("");
        await visitor.SubmitAsync(
            signIn.Form("signin"),
            "Sign in",
            HttpStatusCode.OK,
            ("user", "root"),
            ("password", "root-password")
        );
        (string Filter, string Text)[] steps =
        [
            ("auth.enable", "127.0.0.1"),
            ("orders-owners", "owner orders"),
            ("user.add", "ada"),
            ("token.create", "orders-ci"),
            ("read-secrets", "ada"),
            ("Database", "token:ci"),
            ("Rotation", "token:ci"),
            ("secret.reveal", "root"),
        ];
        foreach (var (filter, text) in steps)
        {
            var page = await visitor.OpenAsync($"audit?q={filter}");
            Assert.Contains(text, page.QuerySelector("#results")!.TextContent, StringComparison.Ordinal);
        }
    }

    private async Task MakeKeyAsync() => _masterKey = _folder.Write("master.key", await OkAsync("", "secrets keygen"));

    private Task<ConcordServer> StartAsync(ServerOptions options) =>
        ConcordServer.StartAsync(Protect(options), cancellation: Stop);

    private ServerOptions Protect(ServerOptions options)
    {
        var certificate = _authority.Issue(options.Name);
        return options with
        {
            ListenClientUrls = [new("https://127.0.0.1:0")],
            ClientTls = new() { CertFile = certificate.File, KeyFile = certificate.KeyFile },
            Secrets = new() { KeyFile = _masterKey },
            BcryptCost = 4,
            ElectionTimeout = TimeSpan.FromSeconds(2),
        };
    }

    private string NextEndpoint() =>
        _members.Length == 0 ? "" : $"{_members[_calls++ % _members.Length].ClientUrls[0]}";

    private Task<CliRun> RunAsync(string caller, string command, string input) =>
        new CliStart
        {
            Endpoint = NextEndpoint(),
            Input = Encoding.UTF8.GetBytes(input),
            Time = TimeProvider.System,
            Variables = new Dictionary<string, string>
            {
                ["CONCORD_CACERT"] = _authority.File,
                [caller is Root or Owner ? "CONCORD_USER" : "CONCORD_TOKEN"] = caller,
            },
        }.RunAsync(command.Split(' '));

    private async Task<string> OkAsync(string caller, string command, string input = "")
    {
        var run = await RunAsync(caller, command, input);
        Assert.True(run.ExitCode == 0, $"{command}: {run.Error}");
        return run.Out.Trim();
    }
}
