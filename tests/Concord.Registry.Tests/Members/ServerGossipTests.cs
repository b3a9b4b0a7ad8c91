using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Concord.Agent;
using Concord.Agent.Gossip;
using Concord.Client;
using Concord.Gossip;
using Concord.Members;
using Concord.Members.Keys;
using Concord.Members.Wire;
using Concord.Server.CommandLine;
using Concord.Server.Hosting;
using Concord.Server.Members;
using Concord.Settings;
using Concord.Tests.Client;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using GossipMember = Concord.Members.GossipMember;
using V1 = Concord.Protocol.V1;

namespace Concord.Tests.Members;

/// <summary>What operators can ask a server, with and without gossip.</summary>
public sealed class ServerGossipTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("concord-gossip-");

    private static CancellationToken Patience => new CancellationTokenSource(TimeSpan.FromSeconds(60)).Token;

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task A_list_of_members_waits_for_its_turn()
    {
        await using var server = await ConcordServer.StartAsync(Options(), cancellation: Patience);
        await using var client = Client(server);
        var places = server.Services.GetRequiredService<GossipService>().OfLists;

        var list = await places.AssertQueuesAsync(async () =>
            await client.Gossip.ListGossipMembersAsync(new(), cancellationToken: Patience)
        );

        Assert.Single(list.Members);
    }

    [Fact]
    public async Task A_server_shows_itself_and_tells_events()
    {
        await using var server = await ConcordServer.StartAsync(
            Options() with
            {
                Zone = "eu-1",
            },
            cancellation: Patience
        );
        await using var client = Client(server);
        V1.GossipMember self;
        do
        {
            // A server tells its client addresses as soon as it knows them.
            self = Assert.Single(
                (await client.Gossip.ListGossipMembersAsync(new(), cancellationToken: Patience)).Members
            );
        } while (self.ClientUrls.Count == 0);
        Assert.Equal(
            ("default", V1.GossipStatus.Alive, "server", "eu-1"),
            (self.Name, self.Status, self.Role, self.Zone)
        );
        Assert.Equal(server.ClientUrls[0], new Uri(self.ClientUrls[0]));

        using var watch = client.Gossip.WatchEvents(new() { Names = { "deploy" } }, cancellationToken: Patience);
        var events = watch.ResponseStream;
        Assert.True(await events.MoveNext(Patience), "The first message confirms the watch.");
        await SendAsync("other", "");
        await SendAsync("deploy", "1.4.2");
        Assert.True(await events.MoveNext(Patience));
        Assert.Equal(
            ("deploy", "1.4.2", "default"),
            (events.Current.Name, events.Current.Payload.ToStringUtf8(), events.Current.Origin)
        );

        var tooLong = await Assert.ThrowsAsync<ConcordServerException>(() => SendAsync("deploy", new('x', 513)));
        Assert.Equal("bad_event", tooLong.Code);
        var noKey = await Assert.ThrowsAsync<ConcordServerException>(() =>
            client
                .Gossip.ChangeKeyringAsync(new() { Operation = V1.KeyringOperation.List }, cancellationToken: Patience)
                .ResponseAsync
        );
        Assert.Equal("keyring_refused", noKey.Code);

        Task SendAsync(string name, string payload) =>
            client
                .Gossip.SendEventAsync(
                    new() { Name = name, Payload = ByteString.CopyFromUtf8(payload) },
                    cancellationToken: Patience
                )
                .ResponseAsync;
    }

    [Fact]
    public async Task Keys_are_exchanged_through_a_server()
    {
        var (old, fresh) = (GossipKey.Generate(), GossipKey.Generate());
        var file = new KeyringFile(Path.Combine(_folder.FullName, "keys"));
        file.Write(GossipKeys.Of([old]));
        await using var server = await ConcordServer.StartAsync(
            Options() with
            {
                GossipKeyFile = file.Path,
            },
            cancellation: Patience
        );
        await using var client = Client(server);
        Assert.True((await client.Gossip.ListGossipMembersAsync(new(), cancellationToken: Patience)).Encrypted);

        await ChangeAsync(new() { Operation = V1.KeyringOperation.Add, Key = ByteString.FromBase64(fresh.Text) });
        await ChangeAsync(new() { Operation = V1.KeyringOperation.Use, Fingerprint = fresh.Fingerprint });
        var answer = Assert.Single(
            await ChangeAsync(new() { Operation = V1.KeyringOperation.Remove, Fingerprint = old.Fingerprint })
        );
        Assert.Equal(("", fresh.Fingerprint), (answer.Error, Assert.Single(answer.Fingerprints)));
        Assert.Equal(fresh.Fingerprint, Assert.Single(file.Read().All).Fingerprint);

        var inUse = await Assert.ThrowsAsync<ConcordServerException>(() =>
            ChangeAsync(new() { Operation = V1.KeyringOperation.Remove, Fingerprint = fresh.Fingerprint })
        );
        Assert.Equal("keyring_refused", inUse.Code);
        await Assert.ThrowsAsync<ConcordServerException>(() =>
            ChangeAsync(new() { Operation = V1.KeyringOperation.Add, Key = ByteString.CopyFrom(new byte[5]) })
        );

        async Task<IList<V1.ChangeKeyringResponse.Types.MemberKeyring>> ChangeAsync(V1.ChangeKeyringRequest request) =>
            (await client.Gossip.ChangeKeyringAsync(request, cancellationToken: Patience)).Members;
    }

    /// <summary>
    /// Two of three servers are lost permanently, and the cluster continues with the third. It hears no other server,
    /// but it is not cut off: instances on dead hosts must not stay as they are.
    /// </summary>
    [SystemTest]
    [Fact]
    public async Task A_server_without_others_believes_that_a_host_is_dead_until_its_gossip_fails()
    {
        await using var server = await ConcordServer.StartAsync(
            Options() with
            {
                GossipProfile = GossipProfile.Fast,
            },
            cancellation: Patience
        );
        var gossip = server.Services.GetRequiredService<ServerGossip>();
        foreach (var (name, role) in new[] { ("n2", MemberMetadata.Server), ("h1", MemberMetadata.Agent) })
        {
            var port = GossipPort.Bind(new(IPAddress.Loopback, 0));
            await using var member = GossipMember.Start(
                new()
                {
                    Name = name,
                    Address = port.Reached(null, 0)!.Value,
                    ClusterId = gossip.ClusterId,
                    Metadata = new(role),
                    Profile = GossipProfile.Fast,
                },
                port,
                NullLogger.Instance
            );
            Assert.Equal(
                1,
                await member.JoinAsync([gossip.Member!.Find(gossip.Member.Name)!.Value.Info.Address], Patience)
            );
        }

        await Wait.UntilAsync(() => gossip.Hosts().Dead.Contains("h1"), "the host is dead");
        Assert.False(gossip.Hosts().IsCutOff);

        await BreakAsync(gossip.Member!);
        Assert.Empty(gossip.Hosts().Dead);
        Assert.True(gossip.Hosts().IsCutOff);
    }

    [Fact]
    public async Task A_server_whose_gossip_has_failed_sends_its_callers_elsewhere()
    {
        await using var server = await ConcordServer.StartAsync(Options(), cancellation: Patience);
        using var channel = GrpcChannel.ForAddress(server.ClientUrls[0]);
        var gossip = new V1.Gossip.GossipClient(channel);
        using var events = gossip.WatchEvents(new(), cancellationToken: Patience);
        Assert.True(await events.ResponseStream.MoveNext(Patience));

        await BreakAsync(server.Services.GetRequiredService<ServerGossip>().Member!);

        Task[] calls =
        [
            gossip.ListGossipMembersAsync(new(), cancellationToken: Patience).ResponseAsync,
            gossip
                .ChangeKeyringAsync(new() { Operation = V1.KeyringOperation.List }, cancellationToken: Patience)
                .ResponseAsync,
            events.ResponseStream.MoveNext(Patience),
        ];
        foreach (var call in calls)
        {
            var refused = await Assert.ThrowsAsync<RpcException>(() => call);
            Assert.Equal(StatusCode.Unavailable, refused.StatusCode);
            Assert.Contains("gossip of this server has stopped", refused.Status.Detail, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task An_agent_that_gets_its_checks_while_its_gossip_starts_tells_the_servers()
    {
        await using var server = await ConcordServer.StartAsync(Options(), cancellation: Patience);
        await using var client = Client(server);
        using var logging = new HookedLogging();
        await using var agent = new AgentGossip(
            new()
            {
                Name = "h1",
                Endpoints = [server.ClientUrls[0]],
                Listen = new(IPAddress.Loopback, 0),
                GossipListen = new(IPAddress.Loopback, 0),
                DataDir = _folder.FullName,
            },
            GossipPort.Bind(new(IPAddress.Loopback, 0)),
            client,
            TimeProvider.System,
            new(NullLogger<AgentLog>.Instance),
            logging
        );

        // The agent asks for a logger after it has chosen the metadata, and before the member exists.
        var saying = Task.CompletedTask;
        logging.Creating = () => saying = agent.SayChecksAsync(true);
        await agent.StartAsync(Patience);
        await agent.Joined.WaitAsync(Patience);
        await saying;

        var gossip = server.Services.GetRequiredService<ServerGossip>();
        await Wait.UntilAsync(() => gossip.Hosts().Checking.Contains("h1"), "the server knows that the agent checks");
    }

    [Fact]
    public async Task An_agent_joins_again_after_its_gossip_has_failed()
    {
        await using var server = await ConcordServer.StartAsync(Options(), cancellation: Patience);
        var options = new AgentOptions
        {
            Name = "h1",
            Endpoints = [server.ClientUrls[0]],
            Listen = new(IPAddress.Loopback, 0),
            GossipListen = new(IPAddress.Loopback, 0),
            DataDir = _folder.FullName,
        };
        await using var agent = await AgentProcess.StartAsync(options, NullLoggerFactory.Instance, Patience);
        var gossip = agent.Services.GetRequiredService<AgentGossip>();
        await gossip.Joined.WaitAsync(Patience);

        await BreakAsync(gossip.Member!);

        await Wait.UntilAsync(
            () => gossip.Member is { Ended.IsCompleted: false, Members.Count: 2 },
            "a new member has found the server"
        );
    }

    [Theory]
    [InlineData(null, "certified")]
    [InlineData("named:secret", "named")]
    public async Task An_agent_that_runs_checks_tells_its_user(string? credentials, string user)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var certificate = new CertificateRequest("CN=certified", key, HashAlgorithmName.SHA256).CreateSelfSigned(
            DateTimeOffset.UnixEpoch,
            DateTimeOffset.UnixEpoch.AddYears(200)
        );
        var file = Path.Combine(_folder.FullName, "agent.pem");
        await File.WriteAllLinesAsync(file, [certificate.ExportCertificatePem(), key.ExportPkcs8PrivateKeyPem()]);
        await using var server = await ConcordServer.StartAsync(Options(), cancellation: Patience);
        await using var client = Client(server);
        var options = new AgentOptions
        {
            Name = "h1",
            Endpoints = [server.ClientUrls[0]],
            Listen = new(IPAddress.Loopback, 0),
            GossipListen = new(IPAddress.Loopback, 0),
            DataDir = _folder.FullName,
            Credentials = ConcordCredentials.Parse(credentials),
            Tls = new() { CertificateFile = file, KeyFile = file },
        };
        await using var agent = new AgentGossip(
            options,
            GossipPort.Bind(options.GossipListen),
            client,
            TimeProvider.System,
            new(NullLogger<AgentLog>.Instance),
            NullLoggerFactory.Instance
        );
        await agent.StartAsync(Patience);
        await agent.Joined.WaitAsync(Patience);
        var gossip = server.Services.GetRequiredService<ServerGossip>();

        await agent.SayChecksAsync(true);
        await Wait.UntilAsync(() => gossip.Hosts().Checking.Contains("h1"), "the server knows that the agent checks");
        var first = gossip.Hosts();
        Assert.Equal(user, first.Users["h1"]);

        // A later view shares the name.
        var port = GossipPort.Bind(new(IPAddress.Loopback, 0));
        await using var other = GossipMember.Start(
            new()
            {
                Name = "h2",
                Address = port.Reached(null, 0)!.Value,
                ClusterId = gossip.ClusterId,
                Metadata = new(MemberMetadata.Agent),
            },
            port,
            NullLogger.Instance
        );
        await other.JoinAsync([gossip.Member!.Address], Patience);
        await Wait.UntilAsync(() => gossip.Hosts().Alive.Contains("h2"), "the server knows the second agent");
        Assert.Same(first.Users["h1"], gossip.Hosts().Users["h1"]);

        await agent.SayChecksAsync(false);
        await Wait.UntilAsync(() => gossip.Hosts().Users.Count == 0, "the server has forgotten the user");
    }

    [Fact]
    public async Task A_server_that_does_not_gossip_says_so()
    {
        await using var server = await ConcordServer.StartAsync(
            new ServerOptions { ListenClientUrls = [new("http://127.0.0.1:0")] },
            cancellation: Patience
        );
        await using var client = Client(server);
        var refused = await Assert.ThrowsAsync<ConcordServerException>(() =>
            client.Gossip.ListGossipMembersAsync(new(), cancellationToken: Patience).ResponseAsync
        );
        Assert.Equal("no_gossip", refused.Code);
        Assert.Contains("--gossip-listen", refused.Remedy, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("gossip-listen", "host.example:1", "is not an address to listen on")]
    [InlineData("gossip-listen", "0.0.0.0:7946", "--gossip-advertise: is missing")]
    [InlineData("gossip-key-file", "keys", "add --gossip-listen")]
    [InlineData("gossip-profile", "fast", "add --gossip-listen")]
    [InlineData("gossip-profile", "wan", "write lan or fast")]
    [InlineData("gossip-join", "a:99/x", "write HOST:PORT")]
    [InlineData("gossip-advertise", "0.0.0.0", "not an address of one host")]
    [InlineData("zone", "a b", "cannot be used here")]
    public void Settings_that_cannot_work_name_the_remedy(string flag, string value, string said)
    {
        var (_, problems) = ServerOptionsReader.Read(new Dictionary<string, string> { [flag] = value }, static _ =>
            null
        );
        Assert.Contains(said, Assert.Single(problems).ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public void A_port_that_is_left_out_is_the_usual_one()
    {
        var (options, problems) = ServerOptionsReader.Read(
            new Dictionary<string, string> { ["gossip-listen"] = "localhost", ["gossip-join"] = "a,b:9" },
            static _ => null
        );
        Assert.Empty(problems);
        Assert.Equal(new IPEndPoint(IPAddress.Loopback, 7946), options.GossipListen);
        Assert.Equal(["a:7946", "b:9"], options.GossipJoin.Select(static seed => seed.ToString()));
    }

    [Theory]
    [InlineData("[::1]:8000", 8000, 8000)]
    [InlineData("[::1]", 7946, 0)]
    [InlineData("::1", 7946, 0)]
    public void An_IPv6_address_keeps_its_port(string text, int listen, int advertise)
    {
        var (options, problems) = ServerOptionsReader.Read(
            new Dictionary<string, string> { ["gossip-listen"] = text, ["gossip-advertise"] = text },
            static _ => null
        );
        Assert.Empty(problems);
        Assert.Equal((listen, advertise), (options.GossipListen!.Port, options.GossipAdvertise!.Port));
    }

    private static Task<GossipBusyException> BreakAsync(GossipMember member) =>
        Assert.ThrowsAsync<GossipBusyException>(() =>
            member.OnLoopAsync(static (_, _) => throw new InsufficientMemoryException())
        );

    private static ServerOptions Options() =>
        new() { ListenClientUrls = [new("http://127.0.0.1:0")], GossipListen = new(IPAddress.Loopback, 0) };

    private static ConcordClient Client(ConcordServer server) =>
        new(new ConcordClientOptions { Endpoints = [server.ClientUrls[0]] });

    private sealed class HookedLogging : ILoggerFactory
    {
        public Action? Creating { get; set; }

        public ILogger CreateLogger(string categoryName)
        {
            Creating?.Invoke();
            return NullLogger.Instance;
        }

        public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

        public void Dispose() { }
    }
}
