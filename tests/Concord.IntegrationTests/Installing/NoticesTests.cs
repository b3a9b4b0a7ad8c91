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

    [Theory]
    [InlineData("", "Odd 1.0.0 declares no licence")]
    [InlineData("<license type='expression'>MIT AND GPL-3.0-only</license>", "Odd 1.0.0 is under GPL-3.0-only")]
    public async Task A_package_without_a_known_licence_stops_the_release(string licence, string message)
    {
        Assert.SkipUnless(File.Exists("/usr/bin/python3"), "no Python");
        using var folder = new TemporaryFolder();
        Directory.CreateDirectory(folder["odd/1.0.0"]);
        var nuspec = $"<package><metadata>{licence}</metadata></package>";
        await File.WriteAllTextAsync(folder["odd/1.0.0/odd.nuspec"], nuspec, TestContext.Current.CancellationToken);
        string[] arguments = [Script, folder["notices"], "Concord.Agent", "--runtime", "Odd/1.0.0"];
        var environment = new Dictionary<string, string> { ["NUGET_PACKAGES"] = folder.Path };

        var (exitCode, output) = await TestProcess.RunAsync("python3", arguments, environment);

        Assert.Equal(1, exitCode);
        Assert.Contains(message, output, StringComparison.Ordinal);
        Assert.False(File.Exists(folder["notices"]));
    }
}
