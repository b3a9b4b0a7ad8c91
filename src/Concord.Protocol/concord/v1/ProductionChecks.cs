using static System.FormattableString;

namespace Concord.Protocol.V1;

/// <summary>One result of a check.</summary>
/// <param name="State"><see cref="Ok"/>, <see cref="Problem"/> or <see cref="Unknown"/>.</param>
/// <param name="Remedy">Null if it is ok.</param>
internal sealed record ProductionFinding(string Check, string State, string Message, string? Remedy = null)
{
    public const string Ok = "ok";
    public const string Problem = "problem";

    /// <summary>It could not be checked, which is no better than a problem.</summary>
    public const string Unknown = "unknown";
}

/// <param name="State">One of <see cref="MemberStates"/>.</param>
internal sealed record MemberCondition(string Name, string State, IReadOnlyList<string> Problems);

/// <summary>The production checklist, for the command line and the console. It is a pure function of facts.</summary>
internal static class ProductionChecks
{
    public const string QuorumCheck = "quorum";

    private const long DayMs = 86_400_000;

    /// <summary>A monthly run notices it in time.</summary>
    private const long CertificateNoticeMs = 30 * DayMs;

    /// <summary>Less than for certificates, because many tokens last only 30 days.</summary>
    private const long TokenNoticeMs = 14 * DayMs;

    /// <summary>Time for an election and an upload, if the interval is short.</summary>
    private const long BackupGraceMs = 10_000;

    /// <summary>The share of a limit from which there is too little room. The alert rules have the same.</summary>
    private const double FullShare = 0.8;

    /// <summary>The log, and what a backup leaves free for it.</summary>
    private const long DiskReserveBytes = 256 << 20;

    private const int NamedMax = 10;

    /// <summary>A check that asks each member is never ok while one of them is silent.</summary>
    private static readonly Check[] Checks =
    [
        new("versions", AsksMembers: true, Versions, static facts => $"All members run {facts.Versions.Version}."),
        new("tls", AsksMembers: true, Tls, FirstExpiry),
        new("ports", AsksMembers: true, Ports, static _ => "No unprotected port is open to other hosts."),
        new("access", AsksMembers: false, Access, static _ => "Access control is on."),
        new("master-key", AsksMembers: true, MasterKey, static _ => "All members have the master key."),
        new("backups", AsksMembers: true, Backups, BackupAge),
        new("production", AsksMembers: false, Production, static _ => "Changes need a rollout or an approval."),
        new("tokens", AsksMembers: false, Tokens, static _ => $"None expires within {Span(TokenNoticeMs)}."),
        new("room", AsksMembers: true, Room, static _ => "Quota, memory, disks and connections have room."),
        new("documents", AsksMembers: false, Documents, static _ => "None depends on the rules before 0.6."),
        new("background", AsksMembers: false, Background, static _ => "No mirror or region is failing."),
    ];

    private sealed record Fault(string Message, string Remedy, string State = ProductionFinding.Problem);

    private sealed record Check(
        string Name,
        bool AsksMembers,
        Func<ClusterFacts, IEnumerable<Fault>> Faults,
        Func<ClusterFacts, string> WhenOk
    );

    public static IEnumerable<ProductionFinding> OfQuorum(
        ClusterJudgement judgement,
        IReadOnlyList<MemberCondition> members
    ) => Findings(QuorumCheck, Quorum(judgement, members), () => judgement.Summary + ".");

    /// <summary>All checks but that of the quorum.</summary>
    public static IEnumerable<ProductionFinding> Of(ClusterFacts facts) =>
        Checks.SelectMany(check =>
            Findings(check.Name, check.Faults(facts).Concat(check.AsksMembers ? Silent(facts) : []), () =>
                check.WhenOk(facts)
            )
        );

    /// <summary>The result in place of <see cref="Of"/>, if the cluster did not give its facts.</summary>
    public static IEnumerable<ProductionFinding> WithoutFacts(string reason, string remedy) =>
        Checks.Select(check => new ProductionFinding(check.Name, ProductionFinding.Unknown, reason, remedy));

    private static IEnumerable<ProductionFinding> Findings(string check, IEnumerable<Fault> faults, Func<string> ok) =>
        faults.ToList() is [_, ..] found
            ? found.Select(one => new ProductionFinding(check, one.State, one.Message, one.Remedy))
            : [new(check, ProductionFinding.Ok, ok())];

    private static IEnumerable<Fault> Silent(ClusterFacts facts)
    {
        if (facts.Silent.Count > 0)
        {
            yield return new(
                $"Not checked on {Listed(facts.Silent)}.",
                "Start every member, and finish an upgrade. Then check again.",
                ProductionFinding.Unknown
            );
        }
    }

    private static IEnumerable<Fault> Quorum(ClusterJudgement judgement, IReadOnlyList<MemberCondition> members)
    {
        if (judgement.HasLostQuorum)
        {
            yield return new(
                judgement.Summary + ".",
                "Start the members. If they are lost for good, see docs/operate/recovery.md."
            );
        }
        else if (judgement is { UnknownVoters: 0, MoreMayFail: 0 })
        {
            yield return new(
                judgement.Summary + ".",
                judgement.HealthyVoters < judgement.Voters
                    ? "Repair the other members before you restart one."
                    : "Run three or five members: docs/operate/members.md."
            );
        }

        foreach (var member in members.Where(static one => one.State != MemberStates.Healthy))
        {
            var causes = member.Problems.Count > 0 ? ": " + string.Join("; ", member.Problems).TrimEnd('.') : "";
            yield return member.State == MemberStates.Unknown
                ? new(
                    $"{member.Name} could not be asked{causes}.",
                    "Sign in with the addresses of all members: 'concord login --endpoints URL,URL'.",
                    ProductionFinding.Unknown
                )
                : new(
                    $"{member.Name} is {member.State}{causes}.",
                    member.State == MemberStates.Unhealthy
                        ? "Read its log, and see docs/operate/troubleshooting.md."
                        : "Start it. If it is lost for good, replace it: docs/operate/members.md."
                );
        }
    }

    private static IEnumerable<Fault> Versions(ClusterFacts facts)
    {
        var known = facts.Versions.Members.Where(static one => one.Version.Length > 0).ToList();
        if (known.DistinctBy(static one => one.Version).Count() > 1)
        {
            yield return new(
                $"The versions differ: {Listed([.. known.Select(static one => $"{one.Name} {one.Version}")])}.",
                "Finish the upgrade: docs/operate/upgrade.md."
            );
        }
        else if (facts.Versions.WaitsFor.Count > 0)
        {
            yield return new(
                $"The features of {facts.Versions.UpgradesTo} wait for {Listed(facts.Versions.WaitsFor)}.",
                "Start all members with this version, and without --defer-new-features."
            );
        }
    }

    private static IEnumerable<Fault> Tls(ClusterFacts facts)
    {
        foreach (var (member, port, prefix, tls) in TlsPorts(facts))
        {
            if (!tls.IsOn || tls.IsAutomatic)
            {
                var flaw = tls.IsOn ? "a certificate that nobody can verify" : "no TLS";
                yield return new(
                    $"The {port} port of {member} has {flaw}.",
                    $"Set --{prefix}cert-file and --{prefix}key-file, with https addresses: docs/secure/tls.md."
                );
            }
            else if (tls.ExpiresUnixMs - facts.NowUnixMs < CertificateNoticeMs)
            {
                yield return new(
                    $"The {port} certificate of {member} {Expiry(tls.ExpiresUnixMs, facts)}.",
                    "Replace it; no restart is needed. For a cluster from init, run 'concord init DIRECTORY --renew'."
                );
            }

            if (tls.AuthorityExpiresUnixMs > 0 && tls.AuthorityExpiresUnixMs - facts.NowUnixMs < CertificateNoticeMs)
            {
                yield return new(
                    $"The authority of the {port} port of {member} {Expiry(tls.AuthorityExpiresUnixMs, facts)}.",
                    "Change the authority: docs/secure/tls.md."
                );
            }
        }
    }

    private static string FirstExpiry(ClusterFacts facts) =>
        $"The first certificate {Expiry(TlsPorts(facts).Min(static one => one.Tls.ExpiresUnixMs), facts)}.";

    private static IEnumerable<(string Member, string Port, string Prefix, MemberFacts.Types.Tls Tls)> TlsPorts(
        ClusterFacts facts
    )
    {
        foreach (var member in facts.Members)
        {
            yield return (member.Name, "client", "", member.ClientTls);
            if (member.PeerTls is { } peers)
            {
                yield return (member.Name, "peer", "peer-", peers);
            }
        }
    }

    private static IEnumerable<Fault> Ports(ClusterFacts facts) =>
        from member in facts.Members
        from exposure in member.Exposures
        let parts = exposure.Split("; ", 2)
        select new Fault(
            $"{member.Name}, {parts[0]}.",
            parts is [_, [var first, .. var rest]]
                ? $"{char.ToUpperInvariant(first)}{rest}."
                : "Protect this address, or close it."
        );

    private static IEnumerable<Fault> Access(ClusterFacts facts) =>
        facts.HasAccessControl
            ? []
            :
            [
                new(
                    "Access control is off, so every client may do everything.",
                    "Give your services tokens, and run 'concord auth enable': docs/secure/security.md."
                ),
            ];

    private static IEnumerable<Fault> MasterKey(ClusterFacts facts)
    {
        const string Remedy = "Give all members the same --secrets-key-file: docs/secure/master-key.md.";
        foreach (var member in facts.Members)
        {
            if (member.MasterKeyProblem.Length > 0)
            {
                yield return new($"{member.Name} cannot use secrets. {member.MasterKeyProblem}", Remedy);
            }
            else if (member.MasterKeys.Count == 0)
            {
                yield return new($"{member.Name} has no master key, so it cannot store or serve secrets.", Remedy);
            }
        }

        // The member that stores the first secret encrypts it with its first key.
        var keyed = facts.Members.Where(static one => one.MasterKeys.Count > 0).ToList();
        if (keyed.Exists(one => keyed.Exists(other => !other.MasterKeys.Contains(one.MasterKeys[0]))))
        {
            var firsts = keyed.ConvertAll(static one => $"{one.Name} {one.MasterKeys[0]}");
            yield return new($"The master keys differ: {Listed(firsts)}.", Remedy);
        }
    }

    private static IEnumerable<Fault> Backups(ClusterFacts facts)
    {
        const string Remedy = "Check the target's credentials and free space. The leader's log has each attempt.";
        var without = facts.Members.Where(static one => one.BackupTarget.Length == 0).ToList();
        if (without.Count > 0)
        {
            yield return new(
                $"No backups are scheduled on {Listed(without.ConvertAll(static one => one.Name))}.",
                "Set --backup-to on all members: docs/operate/backup.md."
            );
        }
        else if (facts.LastBackupUnixMs == 0)
        {
            yield return new("No backup has been taken yet.", Remedy);
        }
        else if (
            facts.NowUnixMs - facts.LastBackupUnixMs
            > (2 * facts.Members.Max(static one => one.BackupIntervalMs)) + BackupGraceMs
        )
        {
            yield return new($"{BackupAge(facts)} That is more than two intervals.", Remedy);
        }

        foreach (var member in facts.Members.Where(static one => one.BackupProblem.Length > 0))
        {
            yield return new($"The last attempt of {member.Name} has failed: {member.BackupProblem}", Remedy);
        }
    }

    private static string BackupAge(ClusterFacts facts) =>
        $"The last backup is {Span(facts.NowUnixMs - facts.LastBackupUnixMs)} old.";

    private static IEnumerable<Fault> Production(ClusterFacts facts) =>
        from environment in facts.Unprotected.Select(static one => one.Split('/')[1]).Distinct()
        let names = facts.Unprotected.Where(one => one.Split('/')[1] == environment).ToList()
        select new Fault(
            $"A change of {Listed(names)} needs neither a rollout nor an approval.",
            $"Run: concord policy set '*/{environment}' --strategy canary --allow-flag-off"
        );

    private static IEnumerable<Fault> Tokens(ClusterFacts facts) =>
        from token in facts.Tokens
        where token.ExpiresUnixMs - facts.NowUnixMs < TokenNoticeMs
        orderby token.ExpiresUnixMs
        select new Fault(
            $"The token {token.Name} {Expiry(token.ExpiresUnixMs, facts)}.",
            $"Give its users a new one from 'concord token create'. Then run 'concord token revoke {token.Name}'."
        );

    private static IEnumerable<Fault> Room(ClusterFacts facts)
    {
        foreach (var fault in facts.Members.SelectMany(RoomForData))
        {
            yield return fault;
        }

        // The clients of a member that fails move to the others.
        var limits = facts.Members.Select(static one => (long)one.ConnectionsMax).Order().ToList();
        var losesOne = limits.Count > 1 && facts.Silent.Count == 0;
        var most = limits.SkipLast(losesOne ? 1 : 0).Sum();
        var open = facts.Members.Sum(static one => (long)one.Connections);
        if (open > FullShare * most)
        {
            yield return new(
                Invariant($"{open} connections are open, and {most} fit{(losesOne ? " if a member fails" : "")}."),
                "Add memory, file descriptors or members: docs/operate/sizing.md."
            );
        }
    }

    /// <summary>A member holds two states while it receives one. Its disk holds two snapshots and a backup.</summary>
    private static IEnumerable<Fault> RoomForData(MemberFacts member)
    {
        var (name, size) = (member.Name, member.SizeBytes);
        if (size > FullShare * member.QuotaBytes)
        {
            yield return new(
                $"The data of {name} takes {Size(size)} of its quota of {Size(member.QuotaBytes)}.",
                "Prune releases with 'concord config prune', or raise --quota-backend-bytes."
            );
        }

        if (member.MemoryBytes < 3 * size)
        {
            yield return new(
                $"{name} has {Size(member.MemoryBytes)} of memory for {Size(size)} of data.",
                "Give it three times as much memory as data, or prune releases."
            );
        }

        var diskBytes = (2 * size) + DiskReserveBytes;
        if (!member.HasDiskFreeBytes)
        {
            yield return new(
                $"{name} cannot tell the free space of its disk.",
                "Check that its data directory exists and is readable.",
                ProductionFinding.Unknown
            );
        }
        else if (member.DiskFreeBytes < diskBytes)
        {
            yield return new(
                $"The disk of {name} has {Size(member.DiskFreeBytes)} free.",
                $"Keep at least {Size(diskBytes)} free, for a snapshot, a backup and the log."
            );
        }
    }

    private static IEnumerable<Fault> Documents(ClusterFacts facts) =>
        facts.OldDocuments.Select(static one => new Fault(
            one,
            "Correct the document, or publish any change of it: docs/reference/formats.md#documents-from-before-06."
        ));

    private static IEnumerable<Fault> Background(ClusterFacts facts) =>
        facts.Problems.Select(static one => new Fault(one.Summary + ".", one.Detail));

    private static string Expiry(long unixMs, ClusterFacts facts) =>
        unixMs > facts.NowUnixMs
            ? $"expires in {Span(unixMs - facts.NowUnixMs)}"
            : $"expired {Span(facts.NowUnixMs - unixMs)} ago";

    private static string Span(long ms) =>
        ms switch
        {
            < 120_000 => Invariant($"{Math.Max(0, ms) / 1000} s"),
            < 7_200_000 => Invariant($"{ms / 60_000} min"),
            < 2 * DayMs => Invariant($"{ms / 3_600_000} h"),
            _ => Invariant($"{ms / DayMs} days"),
        };

    private static string Size(long bytes) => Invariant($"{bytes / (double)(1 << 20):0.#} MiB");

    private static string Listed(IReadOnlyList<string> names) =>
        string.Join(", ", names.Take(NamedMax)) + (names.Count > NamedMax ? " and more" : "");
}
