using System.Security.Cryptography.X509Certificates;
using Concord.Server.CommandLine;
using Concord.Settings;
using Concord.Tests.Cli;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Production;

public sealed class InitCommandTests : IDisposable
{
    private readonly TemporaryDirectory _folder = new();
    private readonly FakeTimeProvider _time = new(CliRun.Now);

    private string Root => Path.Join(_folder.Path, "cluster");

    [Fact]
    public async Task Secrets_are_private_and_the_key_of_the_authority_is_on_no_member()
    {
        await InitAsync(0, "--members", "10.0.0.1,10.0.0.2");

        var files = Files();
        string[] secrets = [.. files.Keys.Where(static one => Path.GetExtension(one) is ".key" or "")];
        Assert.Equal(
            "admin/ca.key admin/master.key admin/root-password n1/master.key n1/member.key n1/root-password "
                + "n2/master.key n2/member.key",
            string.Join(' ', secrets)
        );
        Assert.Single(files.Values, files["admin/ca.key"]);
        if (!OperatingSystem.IsWindows())
        {
            foreach (var path in secrets.Concat(["", "admin", "n1"]))
            {
                var mode = File.GetUnixFileMode(Path.Join(Root, path)) & ~UnixFileMode.UserExecute;
                Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, mode);
            }
        }
    }

    [Fact]
    [LinuxOnly("file modes")]
    public async Task Added_and_renewed_keys_are_private()
    {
        await InitAsync(0, "--members", "a");
        await InitAsync(0, "--add", "b");
        await InitAsync(0, "--renew");

        var keys = Directory.GetFiles(Root, "*.key", SearchOption.AllDirectories);
        Assert.Equal(8, keys.Length);
        Assert.All(keys, static key =>
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, new FileInfo(key).UnixFileMode)
        );
    }

    [Theory]
    [InlineData("10.0.0.1", "10.0.0.1", "https://10.0.0.1:2379", "https://10.0.0.1:2380")]
    [InlineData("A.Example:4000", "a.example", "https://a.example:4000", "https://a.example:4001")]
    [InlineData("fd00:0::1", "fd00::1", "https://[fd00::1]:2379", "https://[fd00::1]:2380")]
    [InlineData("[fd00::1]:4000", "fd00::1", "https://[fd00::1]:4000", "https://[fd00::1]:4001")]
    public async Task A_member_is_a_name_or_an_address(string given, string host, string clients, string peers)
    {
        await InitAsync(0, "--members", $"{given},10.0.0.2", "--aliases", "lb.example", "--backup-to", "it's: #here");

        var options = OptionsOf("n1");
        Assert.Equal([new(clients)], options.AdvertiseClientUrls);
        Assert.Equal([new(peers)], options.InitialAdvertisePeerUrls);
        Assert.Equal(Path.Join(Root, "n1", "it's: #here"), options.Backups.Target);
        using var certificate = X509CertificateLoader.LoadCertificateFromFile(options.ClientTls.CertFile);
        Assert.True(certificate.MatchesHostname(host) && certificate.MatchesHostname("lb.example"));
    }

    [Theory]
    [InlineData("--members 10.0.0.1,", "is not a host")]
    [InlineData("--members 10.0.0.300", "is not a host")]
    [InlineData("--members 10.0.1", "is not the address of a host")]
    [InlineData("--members 0.0.0.0", "is not the address of a host")]
    [InlineData("--members https://a", "without a scheme")]
    [InlineData("--members a:65535", "no valid port")]
    [InlineData("--members a,A", "would share a port")]
    [InlineData("--members a,a:2380", "would share a port")]
    [InlineData("--members a --aliases b/c", "is not a host")]
    [InlineData("--members a --backup-to ftp://b", "not a target")]
    [InlineData("--members a --renew", "exactly one of")]
    [InlineData("--renew --aliases a", "takes no --aliases")]
    public async Task Bad_input_writes_nothing(string arguments, string shows)
    {
        var run = await InitAsync(2, arguments.Split(' '));

        Assert.Contains(shows, run.Error, StringComparison.Ordinal);
        Assert.False(Path.Exists(Root));
    }

    [Fact]
    public async Task Nothing_is_overwritten()
    {
        await InitAsync(4, "--renew");
        await InitAsync(0, "--members", "a,b", "--backup-to", "/mnt/backups");
        var before = Files();

        await InitAsync(3, "--members", "c");
        await InitAsync(2, "--add", "b");
        Assert.Equal(before, Files());

        await InitAsync(0, "--add", "c");
        await InitAsync(0, "--renew");
        Assert.Empty(before.Except(Files()));
        Assert.Equal((3, "/mnt/backups"), (OptionsOf("n3").InitialCluster.Count, OptionsOf("n3").Backups.Target));
    }

    [Fact]
    public async Task A_write_that_fails_leaves_nothing_behind()
    {
        await InitAsync(0, "--members", "a");
        Directory.CreateDirectory(Path.Join(Root, "admin/members/n3.json"));
        var before = Files();

        await InitAsync(1, "--add", "b,c");

        Assert.Equal(before, Files());
        Assert.False(Path.Exists(Path.Join(Root, "n2")));
    }

    [Theory]
    [InlineData("admin/ca.key", "not an authority")]
    [InlineData("admin/members/n1.json", "n1.json cannot be used")]
    public async Task A_damaged_file_is_named(string file, string shows)
    {
        await InitAsync(0, "--members", "a");
        await File.WriteAllTextAsync(Path.Join(Root, file), "{}");

        Assert.Contains(shows, (await InitAsync(1, "--renew")).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task No_certificate_outlives_its_authority()
    {
        await InitAsync(0, "--members", "a");
        _time.Advance(TimeSpan.FromDays(9 * 365));
        await InitAsync(0, "--renew");

        var files = Files();
        using var authority = X509Certificate2.CreateFromPem(files["admin/ca.crt"]);
        using var renewed = X509Certificate2.CreateFromPem(
            files[$"renewed-{_time.GetUtcNow():yyyyMMdd}-120000/n1/member.crt"]
        );
        Assert.Equal(authority.NotAfter, renewed.NotAfter);

        _time.Advance(TimeSpan.FromDays(2 * 365));
        Assert.Contains("has expired", (await InitAsync(1, "--renew")).Error, StringComparison.Ordinal);
    }

    public void Dispose() => _folder.Dispose();

    private async Task<CliRun> InitAsync(int exitCode, params string[] arguments)
    {
        var run = await new CliStart { Endpoint = "", Time = _time }.RunAsync(["init", Root, .. arguments]);
        Assert.True(run.ExitCode == exitCode, run.ToString());
        return run;
    }

    private SortedDictionary<string, string> Files() =>
        new(
            Directory
                .GetFiles(Root, "*", SearchOption.AllDirectories)
                .ToDictionary(path => Path.GetRelativePath(Root, path), File.ReadAllText),
            StringComparer.Ordinal
        );

    private ServerOptions OptionsOf(string member)
    {
        var flags = new Dictionary<string, string> { ["config-file"] = Path.Join(Root, member, "concord.yaml") };
        var (options, problems) = ServerOptionsReader.Read(flags, static _ => null);
        Assert.Empty(problems);
        return options;
    }
}
