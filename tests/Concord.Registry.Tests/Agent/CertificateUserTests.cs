using System.Net;
using Concord.Agent;
using Concord.Client;
using Concord.Client.Kv;
using Concord.Client.Registry;
using Concord.Tests.Client;
using Concord.Tests.Tls;
using Microsoft.Extensions.Logging.Abstractions;

namespace Concord.Tests.Agent;

/// <summary>Agents and clients with a certificate, while access control is switched on.</summary>
public sealed class CertificateUserTests : IAsyncLifetime
{
    private readonly AgentFolder _folder = new();
    private readonly TestAuthority _authority = new();
    private TlsServer _server = null!;
    private ConcordClient _root = null!;

    private static CancellationToken Patience => new CancellationTokenSource(Wait.Bound).Token;

    private static InstanceRegistration Shop =>
        new()
        {
            Service = "shop",
            Id = "a",
            Endpoints = [new("http", "10.0.0.1", 80)],
        };

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await _root.DisposeAsync();
        await _server.DisposeAsync();
        _authority.Dispose();
        _folder.Dispose();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Streams_continue_as_the_user_of_the_certificate(bool usesAgent)
    {
        await StartServerAsync(namesUsers: true);
        await PublishAsync("one");
        await using var agent = usesAgent ? await StartAgentAsync() : null;
        await using var process = agent is null ? Client("ada") : new($"http://{agent.Address}");
        await using var instance = await process.Registry.RegisterAsync(Shop, cancellationToken: Patience);
        await using var configuration = process.Subscribe(new("shop", "prod"));
        await configuration.WaitForServerAsync(Patience);

        await _root.Auth.AuthEnableAsync(new(), cancellationToken: Patience);
        await PublishAsync("two");

        await Wait.UntilAsync(() => configuration.Current!.Settings["key"] == "two", "the new release is there");
        await instance.SetStateAsync(InstanceState.Warning, "checked", Patience);
        Assert.False(instance.Completion.IsCompleted);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_registration_ends_if_the_certificate_names_no_user(bool usesAgent)
    {
        await StartServerAsync(namesUsers: false);
        await using var agent = usesAgent ? await StartAgentAsync() : null;
        await using var process = agent is null ? Client("ada") : new($"http://{agent.Address}");
        await using var instance = await process.Registry.RegisterAsync(Shop, cancellationToken: Patience);

        await _root.Auth.AuthEnableAsync(new(), cancellationToken: Patience);

        await Assert.ThrowsAsync<ConcordServerException>(() => instance.Completion.WaitAsync(Patience));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_watch_of_keys_continues_only_if_the_certificate_names_a_user(bool namesUsers)
    {
        await StartServerAsync(namesUsers);
        await using var client = Client("ada");
        await _root.Kv.PutAsync("a", "1", cancellationToken: Patience);
        var patience = Patience;
        await using var watch = client
            .Kv.WatchAsync(KeyRange.Single("a"), new() { StartRevision = 1 }, patience)
            .GetAsyncEnumerator(patience);
        await NextChangeAsync();

        await _root.Auth.AuthEnableAsync(new(), cancellationToken: Patience);
        await _root.Kv.PutAsync("a", "2", cancellationToken: Patience);

        await (namesUsers ? NextChangeAsync() : Assert.ThrowsAsync<ConcordServerException>(NextChangeAsync));

        async Task NextChangeAsync()
        {
            do
            {
                Assert.True(await watch.MoveNextAsync());
            } while (watch.Current is not KvWatchEvent.Changed);
        }
    }

    [Fact]
    public async Task A_client_with_a_password_signs_in_when_the_user_of_its_certificate_is_refused()
    {
        await StartServerAsync(namesUsers: true);
        await using var client = Client("stranger", new("root", "root"));
        await client.Kv.PutAsync("a", "1", cancellationToken: Patience);

        await _root.Auth.AuthEnableAsync(new(), cancellationToken: Patience);

        await client.Kv.PutAsync("a", "2", cancellationToken: Patience);
    }

    private async Task StartServerAsync(bool namesUsers)
    {
        var issued = _authority.Issue("server");
        _server = await TlsServer.StartAsync(
            new()
            {
                CertFile = issued.File,
                KeyFile = issued.KeyFile,
                TrustedCaFile = _authority.File,
                ClientCertAuth = namesUsers,
            },
            static options => options with { BcryptCost = 4 }
        );
        _root = Client("root", new("root", "root"));
        foreach (var user in (string[])["root", "ada"])
        {
            await _root.Auth.UserAddAsync(new() { Name = user, Password = user }, cancellationToken: Patience);
            await _root.Auth.UserGrantRoleAsync(new() { User = user, Role = "root" }, cancellationToken: Patience);
        }
    }

    private Task<AgentProcess> StartAgentAsync() =>
        AgentProcess.StartAsync(
            new()
            {
                Name = "a",
                Endpoints = [_server.Url],
                Listen = new(IPAddress.Loopback, 0),
                GossipListen = new(IPAddress.Loopback, 0),
                DataDir = _folder.FullName,
                Tls = Tls("ada"),
            },
            NullLoggerFactory.Instance,
            Patience
        );

    private ConcordClient Client(string name, ConcordCredentials? credentials = null) =>
        new(
            new ConcordClientOptions
            {
                Endpoints = [_server.Url],
                Tls = Tls(name),
                Credentials = credentials,
            }
        );

    private ConcordTlsOptions Tls(string name)
    {
        var issued = _authority.Issue(name);
        return new()
        {
            CaFile = _authority.File,
            CertificateFile = issued.File,
            KeyFile = issued.KeyFile,
        };
    }

    private async Task PublishAsync(string value)
    {
        await _root.Configs.EditDraftAsync(
            Concord.Client.Configs.ConfigurationPath.Parse("shop/prod"),
            new() { Set = new Dictionary<string, string> { ["key"] = value } },
            "test",
            cancellationToken: Patience
        );
        await _root.Configs.PublishAsync([new("shop", "prod")], new() { Author = "test" }, Patience);
    }
}
