using System.Security.Cryptography;
using Concord.Tests.Client;

namespace Concord.IntegrationTests;

/// <summary>
/// Servers with addresses for other hosts. Each test has a network namespace with only a loopback interface, where the
/// member nN has the address 10.0.0.N.
/// </summary>
[SystemTest]
public sealed class SafeStartTests : IAsyncLifetime
{
    private const string Network =
        "ip link set lo up && for n in 1 2 3; do ip address add 10.0.0.$n/32 dev lo || exit; done";

    private const string Three = "n1=http://10.0.0.1:2380,n2=http://10.0.0.2:2380,n3=http://10.0.0.3:2380";
    private const string Root = "--user root:secret";

    private readonly TemporaryFolder _folder = new();
    private readonly List<TestProcess> _processes = [];

    private string PasswordFlag => $"--initial-root-password-file {_folder["password"]} --bcrypt-cost 4";

    public async ValueTask InitializeAsync()
    {
        Assert.SkipUnless(
            File.Exists("/usr/bin/unshare")
                && (await TestProcess.RunAsync("unshare", ["--net", "sh", "-c", Network])).ExitCode == 0,
            "no network namespaces"
        );
        _processes.Add(TestProcess.Start("unshare", ["--net", "sh", "-c", $"{Network} && echo up && exec cat"]));
        await _processes[0].WaitForLineAsync(static line => line == "up");
        await File.WriteAllTextAsync(_folder["password"], "secret\n");
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var process in _processes)
        {
            await process.DisposeAsync();
        }

        _folder.Dispose();
    }

    [Fact]
    public async Task A_new_server_starts_only_with_a_password_and_then_keeps_access_control()
    {
        await RefusedAsync(Start(1, ""), "--initial-root-password-file");
        Assert.False(Directory.Exists(_folder["n1/log"]));

        await ServingAsync(Start(1, PasswordFlag));
        await OkAsync(1, "ready");
        await OkAsync(1, $"kv put greeting hello {Root}");
        Assert.NotEqual(0, (await RunAsync(1, "kv get greeting")).ExitCode);

        var (exitCode, output) = await RunAsync(1, $"auth disable {Root}");
        Assert.NotEqual(0, exitCode);
        Assert.Contains("--allow-anonymous", output, StringComparison.Ordinal);
        Assert.NotEqual(0, (await RunAsync(1, "kv get greeting")).ExitCode);
    }

    [Fact]
    public async Task A_server_whose_root_is_only_in_its_log_starts_again_after_a_crash()
    {
        var first = await ServingAsync(Start(1, PasswordFlag));
        await UntilAsync(1, $"cluster status {Root}");
        await first.KillAsync();

        await ServingAsync(Start(1, ""));
        await OkAsync(1, $"kv put greeting hello {Root}");
    }

    [Fact]
    public async Task Open_data_and_its_backup_are_not_served_by_mistake()
    {
        var open = await ServingAsync(Start(1, "--allow-anonymous"));
        await OkAsync(1, "kv put greeting hello");
        await OkAsync(1, $"snapshot save {_folder["open.snapshot"]}");
        await open.TerminateAsync();

        // The image and the manifests have such a flag, which must not lock the present clients out.
        var before = Contents(1);
        await RefusedAsync(Start(1, PasswordFlag), "concord auth enable");
        Assert.Equal(before, Contents(1));

        var restore = $"--restore-from {_folder["open.snapshot"]}";
        await RefusedAsync(Start(2, restore), "--initial-root-password-file");
        await ServingAsync(Start(2, $"{restore} {PasswordFlag}"));
        Assert.Contains("hello", await OkAsync(2, $"kv get greeting {Root}"), StringComparison.Ordinal);
        Assert.NotEqual(0, (await RunAsync(2, "kv get greeting")).ExitCode);
    }

    [Fact]
    [LongTest("it restarts a cluster several times")]
    public async Task The_first_member_of_an_open_cluster_stops_unchanged_until_the_others_have_access_control()
    {
        TestProcess[] members = [.. Enumerable.Range(1, 3).Select(n => StartMember(n, "--allow-anonymous"))];
        await Task.WhenAll(members.Select(ServingAsync));
        await UntilAsync(3, "cluster status");
        await members[2].TerminateAsync();
        await UntilAsync(1, "kv put greeting hello");

        var before = Contents(3);
        await RefusedAsync(StartMember(3, "--allow-anonymous-peers"), "concord auth enable");
        Assert.Equal(before, Contents(3));
        await OkAsync(1, "kv get greeting");

        await OkAsync(1, "auth enable --root-password secret");
        await ServingAsync(StartMember(3, "--allow-anonymous-peers"));
        Assert.Contains("hello", await OkAsync(3, $"kv get greeting {Root}"), StringComparison.Ordinal);
        Assert.NotEqual(0, (await RunAsync(3, "kv get greeting")).ExitCode);
    }

    [Fact]
    public async Task A_member_that_joins_asks_its_cluster_and_closes_its_ports_when_access_control_ends()
    {
        const string First = "--initial-cluster n1=http://10.0.0.1:2380 --listen-peer-urls http://10.0.0.1:2380";
        const string Second =
            "--initial-cluster n1=http://10.0.0.1:2380,n2=http://10.0.0.2:2380 --initial-cluster-state existing "
            + "--listen-peer-urls http://10.0.0.2:2380 --allow-anonymous-peers --listen-dns-urls dns://10.0.0.2:8600";
        await ServingAsync(Start(1, $"{First} --allow-anonymous"));
        await UntilAsync(1, "cluster add n2=http://10.0.0.2:2380 --learner");
        await RefusedAsync(Start(2, Second), "concord auth enable");

        await OkAsync(1, "auth enable --root-password secret");
        var second = await ServingAsync(Start(2, Second));
        Assert.True(await AnswersDnsAsync());
        var connection = Enter("bash", "-c", "exec 3</dev/tcp/10.0.0.2/2379 && echo open && cat <&3");
        await connection.WaitForLineAsync(static line => line == "open");

        await OkAsync(1, $"auth disable {Root}");
        await second.WaitForLineAsync(static line => line.Contains("accepts no connections", StringComparison.Ordinal));
        await connection.WaitForExitAsync();
        Assert.NotEqual(0, (await RunAsync(2, "ready --timeout 2s")).ExitCode);
        Assert.False(await AnswersDnsAsync());

        await OkAsync(1, "auth enable");
        await UntilAsync(2, "ready");
    }

    private static async Task<TestProcess> ServingAsync(TestProcess server)
    {
        await server.WaitForLineAsync(static line => line.Contains("Serving clients on", StringComparison.Ordinal));
        return server;
    }

    private static async Task RefusedAsync(TestProcess server, string remedy)
    {
        await server.WaitForExitAsync();
        Assert.Contains("access control is off", server.Output, StringComparison.Ordinal);
        Assert.Contains(remedy, server.Output, StringComparison.Ordinal);
        Assert.Equal(1, server.ExitCode);
    }

    private static string[] Words(string line) => line.Split(' ', StringSplitOptions.RemoveEmptyEntries);

    /// <summary>The smallest message that gets an answer is a header without a question.</summary>
    private async Task<bool> AnswersDnsAsync()
    {
        var query = Enter(
            "bash",
            "-c",
            "exec 3<>/dev/udp/10.0.0.2/8600; head -c 12 /dev/zero >&3; timeout 3 head -c 1 <&3 >/dev/null"
        );
        await query.WaitForExitAsync();
        return query.ExitCode == 0;
    }

    private string[] Contents(int n) =>
        [
            .. Directory
                .GetFiles(_folder[$"n{n}"], "*", SearchOption.AllDirectories)
                .Order(StringComparer.Ordinal)
                .Select(static file => $"{file} {Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(file)))}"),
        ];

    private TestProcess StartMember(int n, string flags) =>
        Start(n, $"--initial-cluster {Three} --listen-peer-urls http://10.0.0.{n}:2380 {flags}");

    private TestProcess Start(int n, string flags) =>
        Enter([
            Built.Server,
            .. Words($"--name n{n} --data-dir {_folder[$"n{n}"]} --listen-client-urls http://10.0.0.{n}:2379 {flags}"),
        ]);

    private TestProcess Enter(params string[] command)
    {
        _processes.Add(TestProcess.Start("nsenter", [$"--target={_processes[0].Id}", "--net", .. command]));
        return _processes[^1];
    }

    private async Task<(int ExitCode, string Output)> RunAsync(int n, string line)
    {
        var command = Enter([Built.CommandLine, .. Words($"{line} --endpoints http://10.0.0.{n}:2379")]);
        await command.WaitForExitAsync();
        return (command.ExitCode, command.Output);
    }

    private async Task<string> OkAsync(int n, string line)
    {
        var (exitCode, output) = await RunAsync(n, line);
        Assert.True(exitCode == 0, output);
        return output;
    }

    private Task UntilAsync(int n, string line) =>
        Wait.UntilAsync(async () => (await RunAsync(n, line)).ExitCode == 0, $"'{line}' succeeds");
}
