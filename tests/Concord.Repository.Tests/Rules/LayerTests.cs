using System.Text.RegularExpressions;

namespace Concord.Tests.Rules;

/// <summary>The direction of references that ARCHITECTURE.md describes, between projects and between folders.</summary>
public sealed partial class LayerTests
{
    private static readonly string[] SharedWithClients = ["Concord.Protocol", "Concord.Shared"];

    [Theory]
    [InlineData("Core", "Core")]
    [InlineData("Store", "Core Store Platform")]
    [InlineData("Platform", "Core Store Platform")]
    [InlineData("Features", "Core Store Platform Features")]
    [InlineData("Apis", "Core Store Platform Features")]
    public void A_group_references_only_the_groups_below_it(string group, string below)
    {
        var allowed = below.Split(' ').SelectMany(ProjectsOf).Concat(group == "Core" ? [] : SharedWithClients);

        // The APIs share one project, and do not reference each other.
        allowed = group == "Apis" ? allowed.Append("Concord.Api") : allowed;

        Assert.All(ProjectsOf(group), project => Assert.Empty(Repository.ReferencesOf(project).Except(allowed)));
    }

    [Fact]
    public void No_feature_references_AspNet_even_indirectly()
    {
        Assert.DoesNotContain(ProjectsOf("Features"), NeedsAspNet);
        Assert.All(ProjectsOf("Apis"), static project => Assert.True(NeedsAspNet(project)));
    }

    /// <summary>The others use <c>Concord.Store</c>, so another store can order the changes.</summary>
    [Fact]
    public void Of_all_features_and_APIs_only_operations_knows_the_replica() =>
        Assert.Equal(
            ["Concord.Operations"],
            ProjectsOf("Features")
                .Concat(ProjectsOf("Apis"))
                .Where(static project =>
                    Repository
                        .ReferencesOf(project)
                        .Intersect(["Concord.Replica", "Concord.Node", "Concord.Raft"])
                        .Any()
                )
        );

    /// <summary>These types start the replica, change its voters, run in its turn or report its metrics.</summary>
    [Fact]
    public void Only_the_types_that_operate_the_replica_use_it() =>
        Assert.Equal(
            [
                "Concord.Operations.MemberEditor",
                "Concord.Server.Administration.EngineJoining",
                "Concord.Server.Administration.EngineKeeper",
                "Concord.Server.Bootstrap.InitialAccess",
                "Concord.Server.Hosting.AnonymousGate",
                "Concord.Server.Hosting.ConcordServer",
                "Concord.Server.Telemetry.ReplicaInstruments",
            ],
            TypeUses
                .Of("concord-server")
                .Concat(TypeUses.Of("Concord.Operations"))
                .Where(static use => use.Used == "Concord.Replica.LocalReplica" && use.User != "Program")
                .Select(static use => use.User)
                .Order(StringComparer.Ordinal)
        );

    [Theory]
    [InlineData(
        "Concord.Configuration",
        "Concord.Configuration",
        "Model Encryption Storage Resolution FeatureFlags Drafts Webhooks Approvals Releases Reviews Undo "
            + "Environments Bulk Delivery Sharing Secrets Retention Rollouts Overview"
    )]
    [InlineData(
        "Concord.Server",
        "concord-server",
        "Secrets Administration Members Health Telemetry WebConsole Demonstration CommandLine Bootstrap Hosting"
    )]
    public void A_folder_uses_only_the_folders_before_it(string project, string assembly, string order)
    {
        var folders = order.Split(' ');
        var directory = Path.GetDirectoryName(Repository.Projects[project])!;

        // The compiler copies the values of constants, so only the source shows such a use.
        var imports =
            from folder in folders
            from file in Repository.SourceFiles(Path.Combine(directory, folder))
            from import in Import().Matches(File.ReadAllText(file))
            select (User: $"{project}.{folder}.{Path.GetFileName(file)}", Used: import.Groups["name"].Value + ".");
        var uses = TypeUses.Of(assembly).Concat(imports).Where(use => Rank(use.User) >= 0).ToList();

        Assert.Equal(folders.Order(), FoldersOf(directory).Except(["Properties"]).Order());
        Assert.Contains(uses, use => Rank(use.Used) == 0 && Rank(use.User) > 0);
        var upwards = string.Join('\n', uses.Where(use => Rank(use.Used) > Rank(use.User)));
        Assert.True(upwards.Length == 0, upwards);

        int Rank(string name) =>
            Array.FindIndex(folders, folder => name.StartsWith($"{project}.{folder}.", StringComparison.Ordinal));
    }

    /// <summary>So another implementation than Raft can provide its commands.</summary>
    [Fact]
    public void The_state_machine_does_not_know_who_orders_its_commands()
    {
        var used = TypeUses
            .Of("Concord.Node")
            .Where(static use => use.User.StartsWith("Concord.Node.State.", StringComparison.Ordinal))
            .Select(static use => use.Used)
            .ToHashSet();

        Assert.Contains("Concord.Mvcc.KeySpace", used);
        Assert.DoesNotContain(used, static type => type.StartsWith("Concord.Raft.", StringComparison.Ordinal));
    }

    private static IEnumerable<string> ProjectsOf(string group) => FoldersOf(Repository.PathOf("src/" + group));

    private static IEnumerable<string> FoldersOf(string directory) =>
        new DirectoryInfo(directory).GetDirectories().Select(static folder => folder.Name);

    private static bool NeedsAspNet(string project) =>
        File.ReadLines(Repository.Projects[project])
            .Any(static line =>
                line.Contains("AspNet", StringComparison.Ordinal)
                && !line.Contains("InternalsVisibleTo", StringComparison.Ordinal)
            ) || Repository.ReferencesOf(project).Any(NeedsAspNet);

    [GeneratedRegex(@"^using (?<name>[\w.]+);", RegexOptions.Multiline)]
    private static partial Regex Import();
}
