using Concord.AccessControl;
using Concord.Server.Administration;
using Concord.Server.Bootstrap;
using Concord.Server.CommandLine;
using Concord.Server.Hosting;
using Concord.Settings;
using Concord.Storage;
using Concord.Tests.Cli;
using Concord.Tests.Client;
using Concord.Tests.Mirrors;
using Concord.Tests.Tls;
using Microsoft.Extensions.Logging;

namespace Concord.Tests.Administration;

/// <summary>Founding and refusals. ChartTests has the journeys with lost volumes.</summary>
public sealed class AutoBootstrapTests : IAsyncDisposable
{
    private readonly TemporaryDirectory _folder = new();
    private readonly TestAuthority _authority = new();
    private readonly CancellationTokenSource _ended = new();
    private readonly RecordedLog _log = new();
    private readonly ILoggerFactory _logging;
    private readonly List<Task<ConcordServer>> _servers = [];
    private readonly InitialMember[] _members =
    [
        .. Enumerable
            .Range(0, 3)
            .Select(i => new InitialMember($"n{i}", [new($"https://127.0.0.1:{ReservedPorts.Next()}")])),
    ];

    public AutoBootstrapTests() => _logging = LoggerFactory.Create(builder => builder.AddProvider(_log));

    [Fact]
    public async Task A_cluster_is_founded_when_all_are_empty_and_begins_with_all_voters_and_root()
    {
        var founder = StartAsync(Options(0, 3) with { InitialRootPasswordFile = _folder.Write("root", "pä ss\r\n") });
        var second = StartAsync(Options(1, 3));
        await LoggedAsync("n1: empty");
        Assert.False(founder.IsCompleted);

        var third = StartAsync(Options(2, 3));

        var first = (await founder).Replica;
        Assert.True(first.View.Auth.IsEnabled);
        Assert.True(PasswordHashes.Verify("pä ss", first.View.Auth.User("root")!.PasswordHash));
        Assert.Equal(3, first.Membership.Voters.Count);
        foreach (var server in await Task.WhenAll(second, third))
        {
            await Wait.UntilAsync(() => server.Replica.View.Auth.IsEnabled, "the first state has arrived");
            Assert.True(server.Replica.HasDefaultRetention);
            Assert.False(File.Exists(Path.Combine(server.DataDirectory, "member.id")));
        }
    }

    [Fact]
    public async Task An_empty_server_with_a_longer_list_keeps_the_founder_waiting()
    {
        var founder = StartAsync(Options(0, 2));
        _ = StartAsync(Options(1, 3));

        await LoggedAsync("n1: this is 'n1' of");

        Assert.False(founder.IsCompleted);
    }

    [Fact]
    public async Task A_server_with_the_address_of_a_running_member_does_not_evict_it()
    {
        var first = (await StartAsync(Options(0, 1))).Replica;
        var second = (await StartAsync(Options(1, 2))).Replica;
        await Wait.UntilAsync(() => first.Membership.Voters.Count == 2, "the second server has its vote");

        _ = StartAsync(Options(1, 2) with { DataDir = Options(2, 3).DataDir, ListenPeerUrls = _members[2].PeerUrls });

        await LoggedAsync("the server that asks does not answer at");
        Assert.Contains(first.Members, member => member.Id == second.Status.MemberId);
    }

    [Fact]
    public async Task A_certificate_of_another_authority_does_not_join()
    {
        var first = await StartAsync(Options(0, 1));
        using var other = new TestAuthority("other");

        _ = StartAsync(Options(1, 2, other));

        await LoggedAsync("it is not trusted");
        Assert.Single(first.Replica.Members);
    }

    [Fact]
    public async Task A_cluster_without_the_flag_adds_nobody()
    {
        var first = await StartAsync(Options(0, 1) with { InitialClusterState = "new" });

        _ = StartAsync(Options(1, 2));

        await LoggedAsync("does not have --initial-cluster-state auto");
        Assert.Single(first.Replica.Members);
    }

    [Fact]
    public async Task A_member_is_not_forced_to_continue_alone_while_a_silent_one_may_have_data()
    {
        var options = Options(0, 3) with { ForceNewCluster = true };
        ReplicaStorage.Open(new FileDisk(options.DataDir), new(1, 1, "n0"), new(), out _).Dispose();
        _ = StartAsync(Options(1, 3));
        await LoggedAsync("Waiting for the cluster");

        var error = await Assert.ThrowsAsync<FoundingException>(() => StartAsync(options));

        Assert.Contains("may still have a quorum", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false, "new")]
    [InlineData(true, "old")]
    public async Task A_restored_cluster_has_the_root_of_its_backup_or_else_gets_one(bool hadRoot, string password)
    {
        var before = Options(0, 1) with { HasPeerPort = false };
        await StartAsync(before with { InitialRootPasswordFile = hadRoot ? _folder.Write("old", "old") : "" });
        var backup = Directory.GetFiles(Path.Combine(before.DataDir, "snapshots")).Single();

        var restored = await StartAsync(
            before with
            {
                DataDir = Path.Combine(_folder.Path, "restored"),
                InitialRootPasswordFile = _folder.Write("new", "new"),
                Backups = new() { RestoreFrom = backup },
            }
        );

        var view = restored.Replica.View;
        Assert.True(view is { Auth.IsEnabled: true, Revision: > 1_000_000_000 });
        Assert.True(PasswordHashes.Verify(password, view.Auth.User("root")!.PasswordHash));
    }

    [Theory]
    [InlineData("auto")]
    [InlineData("new")]
    public async Task A_backup_is_not_restored_again_once_the_restored_cluster_has_backups(string state)
    {
        var before = Options(0, 1) with { HasPeerPort = false };
        await StartAsync(before);
        var backup = Directory.GetFiles(Path.Combine(before.DataDir, "snapshots")).Single();
        var options = before with
        {
            DataDir = Path.Combine(_folder.Path, "restored"),
            InitialClusterState = state,
            Backups = new() { RestoreFrom = backup, Target = _folder.Path },
        };
        _folder.Write("20270101T000000Z-a-r900-000001.snapshot", "");
        var newer = _folder.Write("20270102T000000Z-b-r1000000160-000002.snapshot", "");

        var error = await Assert.ThrowsAsync<FoundingException>(() => StartAsync(options));
        File.Delete(newer);
        var restored = await StartAsync(options);

        Assert.Contains($"--restore-from {newer}", error.Message, StringComparison.Ordinal);
        Assert.InRange(restored.Replica.View.Revision, 1_000_000_000, 1_000_000_100);
    }

    [Theory]
    [InlineData("\n", 1)]
    [InlineData("line\n", 2)]
    [InlineData("x", 73)]
    [InlineData("x \n", 1)]
    public async Task A_bad_password_founds_nothing(string text, int times)
    {
        var file = _folder.Write("root", string.Concat(Enumerable.Repeat(text, times)));
        var options = Options(0, 1) with { InitialRootPasswordFile = file };

        var error = await Assert.ThrowsAsync<FoundingException>(() => StartAsync(options));

        Assert.StartsWith("--initial-root-password-file", error.Message, StringComparison.Ordinal);
        Assert.Null(MemberFile.TryRead(new FileDisk(options.DataDir)));
    }

    [Fact]
    public void A_pending_id_survives_a_restart_but_a_directory_with_a_log_gets_none()
    {
        var disk = new FileDisk(_folder.Path);
        _folder.Write("member.id", "");
        var id = PendingMemberId.Of(disk);
        Assert.Equal(id, PendingMemberId.Of(disk));

        ReplicaStorage.Open(disk, new(1, id, "n0"), new(), out _).Dispose();
        PendingMemberId.Remove(disk);

        Assert.Throws<FoundingException>(() => PendingMemberId.Of(disk));
    }

    [Theory]
    [InlineData("auto", "listen-peer-urls", "http://127.0.0.1:2380", "--peer-trusted-ca-file")]
    [InlineData("auto", "engine", "redis://127.0.0.1:6379", "join through --engine")]
    public void Flags_that_do_not_fit_are_refused(string state, string flag, string value, string expected)
    {
        var flags = new Dictionary<string, string> { ["initial-cluster-state"] = state, [flag] = value };

        var problem = Assert.Single(ServerOptionsReader.Read(flags, static _ => null).Problems);

        Assert.Contains(expected, problem.ToString(), StringComparison.Ordinal);
    }

    public async ValueTask DisposeAsync()
    {
        await _ended.CancelAsync();
        await Task.WhenAny(Task.WhenAll(_servers));
        foreach (var started in _servers.Where(one => one.IsCompletedSuccessfully))
        {
            await (await started).DisposeAsync();
        }

        _ended.Dispose();
        _logging.Dispose();
        _log.Dispose();
        _authority.Dispose();
        _folder.Dispose();
    }

    private ServerOptions Options(int index, int count, TestAuthority? issuer = null)
    {
        var (name, urls) = _members[index];
        var certificate = (issuer ?? _authority).Issue(name);
        return new()
        {
            Name = name,
            DataDir = Path.Combine(_folder.Path, name),
            ListenClientUrls = [new("http://127.0.0.1:0")],
            HasPeerPort = true,
            ListenPeerUrls = urls,
            InitialAdvertisePeerUrls = urls,
            InitialCluster = _members[..count],
            InitialClusterState = "auto",
            PeerTls = new()
            {
                CertFile = certificate.File,
                KeyFile = certificate.KeyFile,
                TrustedCaFile = _authority.File,
            },
        };
    }

    private Task<ConcordServer> StartAsync(ServerOptions options)
    {
        _servers.Add(Task.Run(() => ConcordServer.StartAsync(options, _logging, _ended.Token), _ended.Token));
        return _servers[^1];
    }

    private Task LoggedAsync(string text) =>
        Wait.UntilAsync(() => _log.Lines.Any(line => line.Contains(text, StringComparison.Ordinal)), text);
}
