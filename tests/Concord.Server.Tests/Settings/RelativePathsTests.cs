using Concord.Backups;
using Concord.Server.CommandLine;
using Concord.Tests.Cli;

namespace Concord.Tests.Settings;

public sealed class RelativePathsTests : IDisposable
{
    private readonly TemporaryDirectory _folder = new();

    [Theory]
    [InlineData("data-dir", "data", "/etc/n1/data")]
    [InlineData("data-dir", "/var/data", "/var/data")]
    [InlineData("backup-to", "backups", "/etc/n1/backups")]
    [InlineData("backup-to", "s3://bucket/prefix", "s3://bucket/prefix")]
    [InlineData("restore-from", "a.snapshot", "/etc/n1/a.snapshot")]
    [InlineData("mirror-tls", "cache:6379=redis, others", "cache:6379=/etc/n1/redis,/etc/n1/others")]
    [InlineData("auth-token", "jwt,priv-key=a.key,ttl=5m", "jwt,priv-key=/etc/n1/a.key,ttl=5m")]
    [InlineData("name", "n1", "n1")]
    public void A_path_is_relative_to_the_folder_of_the_file(string flag, string text, string expected) =>
        Assert.Equal(expected, RelativePaths.Resolve(Flag(flag), text, "/etc/n1"));

    [Fact]
    public void Every_flag_for_a_file_is_resolved() =>
        Assert.All(ServerFlags.All.Where(static one => one.Name.EndsWith("-file", StringComparison.Ordinal)), flag =>
            Assert.Equal("/etc/n1/a", RelativePaths.Resolve(flag, "a", "/etc/n1"))
        );

    [Fact]
    public void A_path_from_a_flag_stays_relative_to_the_working_directory()
    {
        var file = _folder.Write("concord.yaml", "data-dir: data\nbackup-to: backups\n");
        var flags = new Dictionary<string, string> { ["config-file"] = file, ["data-dir"] = "mine" };

        var (options, _) = ServerOptionsReader.Read(flags, static _ => null);

        Assert.Equal(("mine", Path.Join(_folder.Path, "backups")), (options.DataDir, options.Backups.Target));
    }

    [Theory]
    [InlineData("data-dir")]
    [InlineData("backup-to")]
    public void Data_that_is_only_in_the_working_directory_stops_the_start(string flag)
    {
        var name = flag == "data-dir" ? "member.json" : BackupName.New(CliRun.Now, 1, 1).ToString();
        var (beside, working) = (Path.Join(_folder.Path, "etc"), Path.Join(_folder.Path, "var"));
        Directory.CreateDirectory(Path.Join(beside, "data"));
        Directory.CreateDirectory(Path.Join(working, "data"));
        File.WriteAllText(Path.Join(working, "data", "unrelated"), "");
        Assert.Null(Find());

        File.WriteAllText(Path.Join(working, "data", name), "");
        Assert.Contains($"the data is in '{Path.Join(working, "data")}'", Find(), StringComparison.Ordinal);

        File.WriteAllText(Path.Join(beside, "data", name), "");
        Assert.Null(Find());

        string? Find() => RelativePaths.FindLeftBehind(Flag(flag), "data", beside, working);
    }

    public void Dispose() => _folder.Dispose();

    private static ServerFlag Flag(string name) => ServerFlags.All.Single(one => one.Name == name);
}
