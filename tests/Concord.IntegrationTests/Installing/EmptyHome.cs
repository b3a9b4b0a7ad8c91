namespace Concord.IntegrationTests.Installing;

/// <summary>
/// Simulates a user who has only the .NET SDK: no settings, no packages, and none of this process's environment.
/// </summary>
/// <param name="packages">A folder of packages to share instead.</param>
internal sealed class EmptyHome(string? packages = null) : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    /// <summary>
    /// The package folder of this machine. The build of these tests has put Concord's dependencies there.
    /// </summary>
    public static string MachinePackages =>
        Environment.GetEnvironmentVariable("NUGET_PACKAGES")
        ?? Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".nuget", "packages");

    public string this[string name] => _folder[name];

    /// <summary>The environment for a command, so that it uses only this home directory.</summary>
    public string[] Surroundings =>
        [
            "/usr/bin/env",
            "-i",
            $"PATH={Environment.GetEnvironmentVariable("PATH")}",
            $"DOTNET_ROOT={Environment.GetEnvironmentVariable("DOTNET_ROOT")}",
            $"HOME={_folder.Path}",
            $"DOTNET_CLI_HOME={_folder.Path}",
            $"NUGET_PACKAGES={packages ?? _folder["packages"]}",
            // No command may use the network or leave a process running.
            "DOTNET_CLI_TELEMETRY_OPTOUT=1",
            "DOTNET_NOLOGO=1",
            "DOTNET_NUGET_SIGNATURE_VERIFICATION=false",
            "DOTNET_GENERATE_ASPNET_CERTIFICATE=false",
            "MSBUILDDISABLENODEREUSE=1",
            "UseSharedCompilation=false",
            .. Variables,
        ];

    /// <summary>Additional environment variables, as NAME=VALUE.</summary>
    public IList<string> Variables { get; } = [];

    public TestProcess Start(string program, params string[] arguments) =>
        TestProcess.Start(Surroundings[0], [.. Surroundings[1..], program, .. arguments]);

    /// <summary>Runs a command and returns its output. The test fails if the command fails.</summary>
    public async Task<string> RunAsync(string program, params string[] arguments)
    {
        await using var process = Start(program, arguments);
        await process.WaitForExitAsync(TimeSpan.FromMinutes(10));
        var command = $"{program} {string.Join(' ', arguments)}";
        Assert.True(process.ExitCode == 0, $"{command} ended with {process.ExitCode}:\n{process.Output}");
        return process.Output;
    }

    public void Dispose() => _folder.Dispose();
}
