using System.Text.RegularExpressions;

namespace Concord.Tests.Rules;

/// <summary>Overload control stays in one layer (design 0028).</summary>
public sealed partial class AdmissionRulesTests
{
    /// <summary>The replication between regions has flow control by bytes, which no client's share decides.</summary>
    private static readonly string[] Replication = ["RegionGroup.cs", "RegionRequests.cs"];

    [Fact]
    public void Features_and_APIs_construct_no_limiter() =>
        Assert.Equal(Replication, FilesWith(Limiter(), "src/Features", "src/Apis"));

    [Fact]
    public void Features_charge_no_bytes_for_their_requests() => Assert.Empty(FilesWith(Charge(), "src/Features"));

    [Theory]
    [InlineData("private readonly SemaphoreSlim _calls = new(16);", true)]
    [InlineData("var calls = new SemaphoreSlim(count);", true)]
    [InlineData("public MemoryBudget Views { get; } = new(1 << 20);", true)]
    [InlineData("admission.Scheduler(new(\"own\", 1, Fairness.User));", true)]
    [InlineData("private readonly SemaphoreSlim _mutex = new(1, 1);", false)]
    [InlineData("private readonly SemaphoreSlim _signal = new(0, 1);", false)]
    [InlineData("FairScheduler _reads = admission.Scheduler(WorkClass.ConfigRead);", false)]
    public void A_limiter_is_told_from_a_mutex(string code, bool isLimiter) =>
        Assert.Equal(isLimiter, Limiter().IsMatch(code));

    [Theory]
    [InlineData("WorkClass.Table.cs")]
    [InlineData("MemoryPool.cs")]
    public void The_design_lists_each_name_that_metrics_show(string table)
    {
        var source = Repository.SourceFiles("src/Platform").Single(file => Path.GetFileName(file) == table);
        var design = Repository.Read("docs/design/0028-admission.md");
        var names = ExportedName().Matches(File.ReadAllText(source));

        Assert.NotEmpty(names);
        Assert.All(names, name => Assert.Contains($"`{name.Groups[1]}`", design, StringComparison.Ordinal));
    }

    private static IEnumerable<string> FilesWith(Regex code, params string[] folders) =>
        folders
            .SelectMany(Repository.SourceFiles)
            .Where(file => code.IsMatch(File.ReadAllText(file)))
            .Select(static file => Path.GetFileName(file))
            .Order(StringComparer.Ordinal);

    [GeneratedRegex(
        """
            Threading\.RateLimiting | \.(Scheduler|Budget)\(new\b | admission\.Partition\(
            | new\ (AdmissionControl|MemoryBudget|MemoryPool|WorkClass)\(
            | \b(AdmissionControl|MemoryBudget|MemoryPool|WorkClass)\ \w+(\ \{[^}]*\})?\ =>?\s+new\(
            | (new\ SemaphoreSlim | SemaphoreSlim\ \w+(\ \{[^}]*\})?\ =\s+new) \((?!([01],\ )?1\))
            """,
        RegexOptions.IgnorePatternWhitespace
    )]
    private static partial Regex Limiter();

    [GeneratedRegex(@"\b(RequestMemory|MemoryPool\.Requests)\b")]
    private static partial Regex Charge();

    /// <summary>The agent's names share one row.</summary>
    [GeneratedRegex("\"(?!agent_)([a-z_]+)\"")]
    private static partial Regex ExportedName();
}
