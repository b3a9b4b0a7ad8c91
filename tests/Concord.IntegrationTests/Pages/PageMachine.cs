using Concord.Tests.Rules;

namespace Concord.IntegrationTests.Pages;

/// <summary>
/// An isolated environment for one page, made of Linux namespaces. All ports and addresses in the page are free there,
/// whatever else runs on the computer. When its first process ends, all its other processes end too.
/// </summary>
internal sealed class PageMachine : IDisposable
{
    /// <summary>Several times the time that the longest page needs on a busy computer.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(10);

    private static readonly string[] Unshare =
    [
        "--net",
        "--pid",
        "--mount",
        "--fork",
        "--mount-proc",
        "--kill-child",
        .. Environment.IsPrivilegedProcess ? Array.Empty<string>() : ["--map-root-user"],
    ];

    private readonly TemporaryFolder _folder = new();

    public static bool Has(string program) =>
        Environment
            .GetEnvironmentVariable("PATH")!
            .Split(Path.PathSeparator)
            .Any(folder => File.Exists(Path.Combine(folder, program)));

    public static async Task<bool> IsPossibleAsync() =>
        OperatingSystem.IsLinux()
        && Has("unshare")
        && (await TestProcess.RunAsync("unshare", [.. Unshare, "ip", "link", "set", "lo", "up"])).ExitCode == 0;

    /// <summary>Runs a script of this folder on a new machine. It must succeed.</summary>
    public static async Task RunScriptAsync(string name, params string[] programs)
    {
        Assert.SkipUnless(programs.All(Has), $"needs {string.Join(", ", programs)}");
        Assert.SkipUnless(await IsPossibleAsync(), "this system lets nobody make namespaces");
        var script = Repository.Read($"tests/Concord.IntegrationTests/Pages/{name}");
        using var machine = new PageMachine();

        var (exitCode, output) = await machine.RunAsync([new(name, 1, "sh", [script], [])]);

        Assert.True(exitCode == 0, output);
        TestContext.Current.TestOutputHelper!.WriteLine(output);
    }

    /// <summary>Runs the blocks in order and stops at the first failure.</summary>
    public async Task<(int ExitCode, string Output)> RunAsync(IReadOnlyList<PageBlock> blocks)
    {
        foreach (var name in new[] { "home", "tmp", "var", "bin", "checkout/artifacts/bin" })
        {
            Directory.CreateDirectory(_folder[name]);
        }

        foreach (var script in new[] { "boot.sh", "machine.sh", "kubernetes.sh", "kubelet.py" })
        {
            File.Copy(Repository.PathOf($"tests/Concord.IntegrationTests/Pages/{script}"), _folder[script]);
        }

        await File.WriteAllTextAsync(
            _folder["hosts"],
            "127.0.0.1 localhost\n10.0.0.1 n1.example\n10.0.0.5 etcd.example\n"
        );
        LinkPrograms(isCheckout: blocks.Any(block => block.Text.Contains("dotnet build", StringComparison.Ordinal)));
        PageScript.Write(blocks, _folder.Path);

        var path = $"{_folder["bin"]}{Path.PathSeparator}{Environment.GetEnvironmentVariable("PATH")}";
        await using var process = TestProcess.Start(
            "unshare",
            // A background command of a shell ignores Ctrl-C, and all processes that it starts would ignore it too.
            [.. Unshare, "env", "--default-signal=INT", "bash", _folder["boot.sh"], _folder.Path],
            new Dictionary<string, string> { ["PATH"] = path }
        );
        await process.WaitForExitAsync(Patience);
        return (process.ExitCode, process.Output);
    }

    public void Dispose() => _folder.Dispose();

    /// <summary>
    /// If a page builds Concord, it finds the programs in the build output. Otherwise they are in PATH, as if
    /// installed.
    /// </summary>
    private void LinkPrograms(bool isCheckout)
    {
        Directory.CreateSymbolicLink(_folder["checkout/samples"], Repository.PathOf("samples"));
        Directory.CreateSymbolicLink(_folder["checkout/clients"], Repository.PathOf("clients"));
        Directory.CreateSymbolicLink(_folder["checkout/deploy"], Repository.PathOf("deploy"));
        foreach (var project in Directory.EnumerateDirectories(Built.Programs))
        {
            var links = Directory
                .CreateDirectory(Path.Combine(_folder["checkout/artifacts/bin"], Path.GetFileName(project)))
                .FullName;
            foreach (var configuration in new[] { "debug", "release" })
            {
                Directory.CreateSymbolicLink(
                    Path.Combine(links, configuration),
                    Path.Combine(project, Built.Configuration)
                );
            }
        }

        foreach (var program in isCheckout ? [] : new[] { Built.Server, Built.CommandLine, Built.Agent, Built.Gateway })
        {
            File.CreateSymbolicLink(Path.Combine(_folder["bin"], Path.GetFileName(program)), program);
        }
    }
}
