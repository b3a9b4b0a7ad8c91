using System.Text.Json.Nodes;
using Concord.Tests.Rules;

namespace Concord.IntegrationTests.Upgrades;

/// <summary>
/// What the tests know of an earlier version: its folder, which has the name of its tag or commit, and its programs.
/// </summary>
internal static class EarlierVersion
{
    /// <summary>The last release. Its programs must keep working, and a rolling upgrade starts from it.</summary>
    public const string Previous = "f3f2147c";

    /// <summary>The name of the member whose data was recorded.</summary>
    public const string Member = "kept";

    public const string Archive = "stored.tar.xz";

    /// <summary>The file in the archive with the key of its secrets, which was made for the recording.</summary>
    public const string MasterKey = "master.key";

    /// <summary>The `artifacts/bin` of a checkout of an earlier version that was built for release.</summary>
    private static readonly string? ProgramsFolder = Environment.GetEnvironmentVariable("CONCORD_REMEMBER_FROM");

    private static string Folder => Repository.PathOf("tests/Concord.IntegrationTests/Upgrades");

    /// <summary>The recorded versions.</summary>
    public static IEnumerable<TheoryDataRow<string>> All() =>
        Directory
            .GetDirectories(Folder)
            .Select(folder => new TheoryDataRow<string>(Path.GetFileName(folder)))
            .DefaultIfEmpty(new TheoryDataRow<string>("") { Skip = "no version is recorded" });

    public static string PathOf(string version, string file) => Path.Combine(Folder, version, file);

    /// <summary>Empty for a version without secrets.</summary>
    public static string[] KeyFlags(TemporaryFolder folder) =>
        File.Exists(folder[MasterKey]) ? ["--secrets-key-file", folder[MasterKey]] : [];

    public static async Task<JsonObject> AnswersAsync(string version) =>
        JsonNode
            .Parse(await File.ReadAllTextAsync(PathOf(version, "answers.json"), TestContext.Current.CancellationToken))!
            .AsObject();

    public static async Task<TemporaryFolder> UnpackAsync(string version)
    {
        var folder = new TemporaryFolder();
        await RunAsync("tar", "--extract", "--xz", "--file", PathOf(version, Archive), "--directory", folder.Path);
        return folder;
    }

    /// <summary>The same program in the earlier version, if CONCORD_REMEMBER_FROM names such a version.</summary>
    public static string Of(string program) => ProgramsFolder is null ? program : In(ProgramsFolder, program);

    /// <summary>
    /// Returns the server of an earlier version. If CONCORD_REMEMBER_FROM does not name one, it is built in the folder.
    /// </summary>
    public static async Task<string> ServerAsync(string version, string folder)
    {
        if (ProgramsFolder is null)
        {
            var (known, _) = await TestProcess.RunAsync("git", ["-C", Repository.Root, "cat-file", "-e", version]);
            Assert.SkipWhen(known != 0, $"git does not know {version} here: fetch the whole history");
            await RunAsync("git", "clone", "--quiet", "--shared", "--no-checkout", Repository.Root, folder);
            await RunAsync("git", "-C", folder, "checkout", "--quiet", version);
            // Newer compilers may find more to warn about.
            string[] quiet = ["-nologo", "-v:quiet", "-p:RunAnalyzers=false", "-p:TreatWarningsAsErrors=false"];
            await RunAsync("dotnet", ["build", Path.Combine(folder, "src/Concord.Server"), "-c", "Release", .. quiet]);
        }

        return In(ProgramsFolder ?? Path.Combine(folder, "artifacts/bin"), Built.Server);
    }

    private static string In(string programs, string program) =>
        program
            .Replace(Built.Programs, programs, StringComparison.Ordinal)
            .Replace($"/{Built.Configuration}/", "/release/", StringComparison.Ordinal);

    private static async Task RunAsync(string program, params string[] arguments)
    {
        await using var process = TestProcess.Start(program, arguments);
        await process.WaitForExitAsync(TimeSpan.FromMinutes(10));
        Assert.True(process.ExitCode == 0, $"{program} {string.Join(' ', arguments)}:\n{process.Output}");
    }
}
