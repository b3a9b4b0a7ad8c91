using Concord.Protocol.V1;

namespace Concord.Tests.Production;

public sealed class ProductionChecksTests
{
    private const long Day = 86_400_000;
    private const long Now = 1_000 * Day;

    /// <summary>By a part of the finding: its check, and what provokes it.</summary>
    private static readonly Dictionary<string, (string Check, Action<ClusterFacts> Spoil)> Faults = new()
    {
        ["versions differ: n1 0.6.0, n2 0.6.1"] = ("versions", f => f.Versions.Members[1].Version = "0.6.1"),
        ["features of 0.6 wait for n2"] = ("versions", f => f.Versions.WaitsFor.Add("n2")),
        ["client port of n2 has no TLS"] = ("tls", f => f.Members[1].ClientTls = new()),
        ["peer port of n2 has no TLS"] = ("tls", f => f.Members[1].PeerTls = new()),
        ["nobody can verify"] = ("tls", f => f.Members[1].ClientTls.IsAutomatic = true),
        ["peer certificate of n2 expires in 29 days"] = ("tls", f => f.Members[1].PeerTls.ExpiresUnixMs -= Day),
        ["client certificate of n2 expired 3 days ago"] = ("tls", f =>
            f.Members[1].ClientTls.ExpiresUnixMs -= 33 * Day
        ),
        ["authority of the peer port of n2"] = ("tls", f => f.Members[1].PeerTls.AuthorityExpiresUnixMs = Now + Day),
        ["n2, --flag: is open."] = ("ports", f => f.Members[1].Exposures.Add("--flag: is open; close it")),
        ["Access control is off"] = ("access", f => f.HasAccessControl = false),
        ["n2 has no master key"] = ("master-key", f => f.Members[1].MasterKeys.Clear()),
        ["n2 cannot use secrets. Sealed."] = ("master-key", f => f.Members[1].MasterKeyProblem = "Sealed."),
        ["master keys differ"] = ("master-key", f => f.Members[1].MasterKeys.Insert(0, "new")),
        ["No backups are scheduled on n2"] = ("backups", f => f.Members[1].BackupTarget = ""),
        ["No backup has been taken"] = ("backups", f => f.LastBackupUnixMs = 0),
        ["last backup is 2 h old"] = ("backups", f => f.LastBackupUnixMs -= 60_000),
        ["attempt of n2 has failed: full"] = ("backups", f => f.Members[1].BackupProblem = "full"),
        ["A change of a/prod, b/prod needs"] = ("production", f => f.Unprotected.Add(["a/prod", "b/prod"])),
        ["token ci expires in 13 days"] = ("tokens", f => f.Tokens[0].ExpiresUnixMs -= Day),
        ["token ci expired"] = ("tokens", f => f.Tokens[0].ExpiresUnixMs = Now - 1),
        ["800 MiB of its quota of 999 MiB"] = ("room", f => f.Members[1].QuotaBytes -= 1 << 20),
        ["n2 has 2399 MiB of memory"] = ("room", f => f.Members[1].MemoryBytes -= 1 << 20),
        ["disk of n2 has 1855 MiB free"] = ("room", f => f.Members[1].DiskFreeBytes -= 1 << 20),
        ["n2 cannot tell the free space"] = ("room", f => f.Members[1].ClearDiskFreeBytes()),
        ["241 connections are open, and 300 fit if"] = ("room", f => f.Members[1].Connections++),
        ["shop/prod/application: It differs."] = ("documents", f =>
            f.OldDocuments.Add("shop/prod/application: It differs.")
        ),
        ["mirror m is failing"] = ("background", f =>
            f.Problems.Add(new ListProblemsResponse.Types.Problem { Summary = "mirror m is failing", Detail = "d" })
        ),
    };

    public static TheoryData<string> Messages => [.. Faults.Keys];

    [Fact]
    public void A_cluster_that_is_just_within_all_limits_is_ok() =>
        Assert.All(ProductionChecks.Of(Fit()), static one => Assert.Equal(ProductionFinding.Ok, one.State));

    [Theory]
    [MemberData(nameof(Messages))]
    public void A_fault_is_the_only_finding_of_its_check_and_has_a_remedy(string message)
    {
        var (facts, (check, spoil)) = (Fit(), Faults[message]);
        spoil(facts);

        var findings = ProductionChecks.Of(facts).ToList();

        var found = Assert.Single(findings, static one => one.State != ProductionFinding.Ok);
        Assert.Same(found, Assert.Single(findings, one => one.Check == check));
        Assert.Contains(message, found.Message, StringComparison.Ordinal);
        Assert.NotEmpty(found.Remedy!);
    }

    [Fact]
    public void What_depends_on_a_silent_member_is_unknown()
    {
        var facts = Fit();
        facts.Members.RemoveAt(2);
        facts.Silent.Add("n3");

        var unknown = ProductionChecks.Of(facts).Where(static one => one.State == ProductionFinding.Unknown);

        Assert.Equal(
            ["versions", "tls", "ports", "master-key", "backups", "room"],
            unknown.Select(static one => one.Check)
        );
    }

    [Theory]
    [InlineData("healthy healthy healthy", "ok", "1 may fail")]
    [InlineData("healthy", "problem", "Run three or five")]
    [InlineData("healthy healthy unreachable", "problem problem", "before you restart one")]
    [InlineData("healthy healthy healthy healthy new", "problem", "n4 is new")]
    [InlineData("unhealthy unreachable unreachable", "problem problem problem problem", "nothing can be written")]
    [InlineData("healthy healthy unknown", "unknown", "n2 could not be asked")]
    public void The_quorum_is_ok_if_all_are_healthy_and_one_may_fail(string members, string states, string shows)
    {
        var voters = members.Split(' ');

        var findings = ProductionChecks
            .OfQuorum(
                ClusterJudgement.Of(voters, hasEngine: false),
                [.. voters.Select(static (state, i) => new MemberCondition($"n{i}", state, []))]
            )
            .ToList();

        Assert.Equal(states.Split(' '), findings.Select(static one => one.State));
        Assert.Contains(shows, findings[0].Message + findings[0].Remedy, StringComparison.Ordinal);
    }

    private static ClusterFacts Fit()
    {
        var facts = new ClusterFacts
        {
            NowUnixMs = Now,
            Versions = new() { Version = "0.6.0", UpgradesTo = "0.6" },
            HasAccessControl = true,
            LastBackupUnixMs = Now - 7_200_000,
            Tokens =
            {
                new ClusterFacts.Types.Token { Name = "ci", ExpiresUnixMs = Now + (14 * Day) },
            },
        };
        foreach (var name in new[] { "n1", "n2", "n3" })
        {
            facts.Versions.Members.Add(new GetVersionsResponse.Types.Member { Name = name, Version = "0.6.0" });
            facts.Members.Add(
                new MemberFacts
                {
                    Name = name,
                    ClientTls = new() { IsOn = true, ExpiresUnixMs = Now + (30 * Day) },
                    PeerTls = new() { IsOn = true, ExpiresUnixMs = Now + (30 * Day) },
                    MasterKeys = { "key" },
                    BackupTarget = "backups",
                    BackupIntervalMs = 3_600_000,
                    SizeBytes = 800L << 20,
                    QuotaBytes = 1000L << 20,
                    MemoryBytes = 2400L << 20,
                    DiskFreeBytes = 1856L << 20,
                    Connections = 80,
                    ConnectionsMax = 150,
                }
            );
        }

        return facts;
    }
}
