using Concord.Tests.Rules;

namespace Concord.IntegrationTests.Installing;

/// <summary>Makes the third-party notices from the packages that the build has restored.</summary>
[SystemTest]
public sealed class NoticesTests
{
    private static readonly string Script = Repository.PathOf("eng/notices.py");

    [Theory]
    [InlineData("Concord.Server", "Monaco Editor")]
    [InlineData("Concord.Cli", "Scriban.Signed")]
    [InlineData("Concord.Gateway", "Yarp.ReverseProxy")]
    [InlineData("Concord.Agent", "prometheus-net")]
    public async Task Each_package_of_a_program_has_its_licence(string project, string component)
    {
        Assert.SkipUnless(File.Exists("/usr/bin/python3"), "no Python");
        using var folder = new TemporaryFolder();

        var (exitCode, output) = await TestProcess.RunAsync("python3", [Script, folder["notices"], project]);

        Assert.True(exitCode == 0, output);
        var notices = await File.ReadAllTextAsync(folder["notices"], TestContext.Current.CancellationToken);
        Assert.Contains($"\n{component}", notices, StringComparison.Ordinal);
        Assert.Contains("Permission is hereby granted", notices, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_server_has_the_notices_of_what_its_packages_contain()
    {
        Assert.SkipUnless(File.Exists("/usr/bin/python3"), "no Python");
        using var folder = new TemporaryFolder();

        var (exitCode, output) = await TestProcess.RunAsync("python3", [Script, folder["notices"], "Concord.Server"]);

        Assert.True(exitCode == 0, output);
        var notices = await File.ReadAllTextAsync(folder["notices"], TestContext.Current.CancellationToken);
        Assert.All(
            [
                "\nvue ",
                "\nhighlight.js ",
                "\n@codemirror/view ",
                "John Gruber",
                "This product includes software developed by vbAccelerator",
            ],
            notice => Assert.Contains(notice, notices, StringComparison.Ordinal)
        );
    }

    [Theory]
    [InlineData("Scalar.AspNetCore")]
    [InlineData("BlazorMonaco")]
    public async Task Another_version_of_a_bundled_script_stops_the_release(string package)
    {
        Assert.SkipUnless(File.Exists("/usr/bin/python3"), "no Python");
        using var folder = new TemporaryFolder();

        var (exitCode, output) = await WithPackageAsync(folder, package, "<license type='expression'>MIT</license>");

        Assert.Equal(1, exitCode);
        Assert.Contains($"The libraries inside {package} 1.0.0 are not listed", output, StringComparison.Ordinal);
        Assert.False(File.Exists(folder["notices"]));
    }

    [Theory]
    [InlineData("", "Odd 1.0.0 declares no licence")]
    [InlineData("<license type='expression'>MIT AND GPL-3.0-only</license>", "Odd 1.0.0 is under GPL-3.0-only")]
    public async Task A_package_without_a_known_licence_stops_the_release(string licence, string message)
    {
        Assert.SkipUnless(File.Exists("/usr/bin/python3"), "no Python");
        using var folder = new TemporaryFolder();

        var (exitCode, output) = await WithPackageAsync(folder, "Odd", licence);

        Assert.Equal(1, exitCode);
        Assert.Contains(message, output, StringComparison.Ordinal);
        Assert.False(File.Exists(folder["notices"]));
    }

    /// <summary>Makes the agent's notices, with version 1.0.0 of one more package.</summary>
    private static async Task<(int ExitCode, string Output)> WithPackageAsync(
        TemporaryFolder folder,
        string package,
        string licence
    )
    {
        var name = package.ToLowerInvariant();
        Directory.CreateDirectory(folder[$"{name}/1.0.0"]);
        await File.WriteAllTextAsync(
            folder[$"{name}/1.0.0/{name}.nuspec"],
            $"<package><metadata>{licence}</metadata></package>",
            TestContext.Current.CancellationToken
        );
        string[] arguments = [Script, folder["notices"], "Concord.Agent", "--runtime", $"{package}/1.0.0"];
        var environment = new Dictionary<string, string> { ["NUGET_PACKAGES"] = folder.Path };
        return await TestProcess.RunAsync("python3", arguments, environment);
    }
}
