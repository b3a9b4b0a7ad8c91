using Concord.Tests.Rules;

namespace Concord.IntegrationTests.Installing;

/// <summary>
/// Installs the Debian package on an overlay of this machine. The package contains the programs from the build output,
/// where a release has single files.
/// </summary>
[SystemTest]
public sealed class DebianPackageTests
{
    private const string Unit = "/lib/systemd/system/concord-server.service";
    private const string Enabled = "/etc/systemd/system/multi-user.target.wants/concord-server.service";
    private const string Settings = "/etc/concord/server.yaml";
    private const string Data = "/var/lib/concord-server";

    [Fact]
    public async Task It_is_installed_started_upgraded_and_removed_and_the_data_stays()
    {
        Assert.SkipUnless(File.Exists("/usr/bin/dpkg-deb"), "no Debian");
        var (made, reason) = await SpareMachine.TryMakeAsync();
        Assert.SkipWhen(made is null, reason ?? "");
        await using var machine = made!;
        using var folder = new TemporaryFolder();
        await machine.CopyAsync(await PackAsync("1.0.0-rc.1", folder), "/tmp/first.deb");
        await machine.CopyAsync(await PackAsync("1.0.0", folder), "/tmp/second.deb");

        await machine.RunAsync("dpkg", "--install", "/tmp/first.deb");
        Assert.Equal("concord:concord 750\n", await machine.RunAsync("stat", "--format", "%U:%G %a", Data));
        Assert.Equal("root:concord 640\n", await machine.RunAsync("stat", "--format", "%U:%G %a", Settings));
        await machine.RunAsync("test", "-e", Enabled);
        Assert.Equal("", await machine.RunAsync("systemd-analyze", "verify", Unit));
        await using (var server = await ServeAsync(machine))
        {
            Assert.NotEqual(0, (await machine.TryRunAsync("concord", "kv", "put", "greeting", "hello")).ExitCode);
            await machine.RunAsync("sh", "-c", $"concord login --user root --password-stdin <{Data}/root-password");
            await machine.RunAsync("concord", "kv", "put", "greeting", "hello");
            await server.TerminateAsync();
            Assert.Equal(0, server.ExitCode);
        }

        await machine.RunAsync("sed", "--in-place", "$ a snapshot-count: 4711", Settings);
        var upgrade = await machine.RunAsync("dpkg", "--install", "/tmp/second.deb");
        Assert.Contains("(1.0.0) over (1.0.0~rc.1)", upgrade, StringComparison.Ordinal);
        Assert.DoesNotContain("downgrading", upgrade, StringComparison.Ordinal);
        Assert.Contains("4711", await machine.RunAsync("cat", Settings), StringComparison.Ordinal);
        await using (var server = await ServeAsync(machine))
        {
            Assert.Equal("hello\n", await machine.RunAsync("concord", "kv", "get", "greeting", "-o", "value"));
            await server.TerminateAsync();
        }

        await machine.RunAsync("dpkg", "--remove", "concord");
        Assert.False(await ExistsAsync("/usr/bin/concord-server"));
        Assert.True(await ExistsAsync(Settings));
        var purged = await machine.RunAsync("dpkg", "--purge", "concord");
        Assert.Contains($"The data stays in {Data}", purged, StringComparison.Ordinal);
        Assert.False(await ExistsAsync(Settings));
        Assert.True(await ExistsAsync($"{Data}/member.json"));

        async Task<bool> ExistsAsync(string file) => (await machine.TryRunAsync("test", "-e", file)).ExitCode == 0;
    }

    /// <summary>Otherwise the package could be installed on systems where its programs cannot start.</summary>
    [Theory]
    [InlineData("", "2.27")]
    [InlineData("\0GLIBC_2.4\0GLIBC_2.38\0GLIBC_2.2.5\0", "2.38")]
    public async Task It_depends_on_OpenSSL_and_on_the_C_library_that_its_programs_name(string symbols, string version)
    {
        Assert.SkipUnless(File.Exists("/usr/bin/dpkg-deb"), "no Debian");
        using var folder = new TemporaryFolder();

        var package = await PackAsync("1.0.0", folder, symbols);

        var (_, depends) = await TestProcess.RunAsync("dpkg-deb", ["--field", package, "Depends"]);
        Assert.Contains($"libc6 (>= {version})", depends, StringComparison.Ordinal);
        Assert.Contains("libssl3", depends, StringComparison.Ordinal);
    }

    [Fact]
    public async Task It_carries_the_third_party_notices()
    {
        Assert.SkipUnless(File.Exists("/usr/bin/dpkg-deb"), "no Debian");
        using var folder = new TemporaryFolder();

        var (_, contents) = await TestProcess.RunAsync("dpkg-deb", ["--contents", await PackAsync("1.0.0", folder)]);

        Assert.Contains("/usr/share/doc/concord/THIRD-PARTY-NOTICES.txt", contents, StringComparison.Ordinal);
    }

    private static async Task<string> PackAsync(string version, TemporaryFolder folder, string symbols = "")
    {
        var (_, architecture) = await TestProcess.RunAsync("dpkg", ["--print-architecture"]);
        await File.WriteAllTextAsync(folder["server"], SpareMachine.Call(Built.Server));
        await File.WriteAllTextAsync(folder["command"], SpareMachine.Call(Built.CommandLine) + symbols);
        await File.WriteAllTextAsync(folder["notices"], "Third-party notices");
        var (exitCode, output) = await TestProcess.RunAsync(
            Repository.PathOf("eng/debian.sh"),
            [version, architecture.Trim(), folder["server"], folder["command"], folder[version]],
            new Dictionary<string, string> { ["NOTICES"] = folder["notices"] }
        );
        Assert.True(exitCode == 0, output);
        return Directory.GetFiles(folder[version], "*.deb").Single();
    }

    /// <summary>Starts the server as systemd would: with the unit's user and command.</summary>
    private static async Task<TestProcess> ServeAsync(SpareMachine machine)
    {
        var unit = (await machine.RunAsync("cat", Unit))
            .Split('\n')
            .Select(line => line.Split('=', 2))
            .Where(line => line.Length == 2)
            .ToLookup(line => line[0], line => line[1]);
        string[] user = ["--reuid", unit["User"].Single(), "--regid", unit["Group"].Single(), "--init-groups"];
        var server = machine.Start(["setpriv", .. user, "--reset-env", .. unit["ExecStart"].Single().Split(' ')]);
        await server.WaitForLineAsync(line =>
            line.Contains("Serving clients on http://127.0.0.1:2379", StringComparison.Ordinal)
        );
        return server;
    }
}
