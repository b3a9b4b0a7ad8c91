using System.Runtime.InteropServices;
using System.Text;
using Concord.Cli.Output;
using Concord.Server.Demonstration;
using Concord.Tests.Auth;
using Concord.Tests.Cli;
using Concord.Tests.Redis;

namespace Concord.Tests.Demonstration;

/// <summary>The first steps of Windows users, as far as Linux can run them.</summary>
public sealed class PowerShellTests : IDisposable
{
    private readonly TemporaryDirectory _home = new();

    public void Dispose() => _home.Dispose();

    [Fact]
    public void A_console_decodes_UTF8_during_a_command_and_gets_its_code_page_back()
    {
        var console = CodePagesEncodingProvider.Instance.GetEncoding(437)!;
        using (new Utf8Console(console, encoding => console = encoding))
        {
            Assert.Equal("→", console.GetString("→"u8));
        }

        Assert.Equal("ΓåÆ", console.GetString("→"u8));
    }

    [Fact]
    [SystemTest]
    public async Task The_printed_commands_publish_a_release()
    {
        await using var server = await AuthServer.StartAsync();
        await DemonstrationApplication.SeedAsync(server.Server.Services, TestContext.Current.CancellationToken);
        var text = QuickStartText.For(new(server.Url), _home.Path, null);
        var built = new DirectoryInfo(AppContext.BaseDirectory);

        var output = await RunAsync("concord", $"{built.Parent!.Parent}/Concord.Cli/{built.Name}/concord", text);

        Assert.Matches("(?s)is published.*→ 0.25", output);

        // The PowerShell that comes with Windows lacks this operator.
        Assert.DoesNotContain("&&", text, StringComparison.Ordinal);
    }

    [Theory]
    [SystemTest]
    [InlineData(2379, "run|")]
    [InlineData(4001, "run|-e|CONCORD_ENDPOINTS=http://localhost:4001|")]
    public async Task In_a_clone_dotnet_gets_the_right_arguments(int port, string expected)
    {
        var clone = Path.Combine(_home.Path, "My Projects");
        Directory.CreateDirectory(Path.Combine(clone, "src/Concord.Cli"));
        var echo = _home.Write("echo.ps1", "$args -join '|'");

        var output = await RunAsync("dotnet", echo, QuickStartText.For(new($"http://localhost:{port}"), clone, null));

        Assert.EndsWith($"{expected}--project|{clone}/samples/Orders", output, StringComparison.Ordinal);
    }

    /// <summary>Runs the lines of the text that use a command, with a program in its place.</summary>
    private async Task<string> RunAsync(string command, string program, string text)
    {
        Assert.SkipUnless(Programs.Has("pwsh"), "pwsh not found on the path; .ci/run installs it");
        string[] script =
        [
            "$ErrorActionPreference = 'Stop'; $PSNativeCommandUseErrorActionPreference = $true",
            $"Set-Alias {command} '{program}'",
            .. text.Split('\n')
                .Where(line => line.Contains($" {command} ", StringComparison.Ordinal))
                .Select(static line => line.Split(":  ")[^1]),
        ];
        await using var shell = new OutsideProgram(
            "env",
            $"HOME={_home.Path}",
            $"DOTNET_ROOT={Path.GetFullPath("../../..", RuntimeEnvironment.GetRuntimeDirectory())}",
            "POWERSHELL_TELEMETRY_OPTOUT=1",
            "POWERSHELL_UPDATECHECK=Off",
            "pwsh",
            "-NoProfile",
            "-NonInteractive",
            _home.Write("steps.ps1", string.Join('\n', script))
        );
        return await shell.FinishAsync();
    }
}
