using static System.FormattableString;

namespace Concord.Protocol.V1;

/// <summary>The states of a member, as the command line and the console show them.</summary>
internal static class MemberStates
{
    public const string Healthy = "healthy";

    /// <summary>It answers, but has no leader or reports errors.</summary>
    public const string Unhealthy = "unhealthy";

    public const string Unreachable = "unreachable";

    /// <summary>It has never been started.</summary>
    public const string New = "new";

    /// <summary>It could not be asked.</summary>
    public const string Unknown = "unknown";

    /// <param name="answers">An open connection is not enough, because a frozen member keeps it.</param>
    public static string Of(bool isStarted, bool answers, bool hasLeader, bool hasErrors) =>
        !isStarted ? New
        : !answers ? Unreachable
        : hasLeader && !hasErrors ? Healthy
        : Unhealthy;
}

/// <summary>How many failures a cluster tolerates. The command line and the console both show this judgement.</summary>
/// <param name="UnknownVoters">While there are any, <see cref="MoreMayFail"/> is a lower bound.</param>
/// <param name="Majority">The voters that are needed to write.</param>
internal sealed record ClusterJudgement(int Voters, int HealthyVoters, int UnknownVoters, int Majority)
{
    /// <summary>Negative if writes have stopped already.</summary>
    public int MoreMayFail => HealthyVoters - Majority;

    public bool HasLostQuorum => MoreMayFail + UnknownVoters < 0;

    public string Summary =>
        Invariant($"{HealthyVoters} of {Voters} voters are healthy")
        + MoreMayFail switch
        {
            _ when UnknownVoters > 0 => Invariant($"; {UnknownVoters} could not be asked"),
            < 0 => Invariant($", {Majority} {(Majority == 1 ? "is" : "are")} needed: nothing can be written"),
            0 => "; none may fail",
            _ => Invariant($"; {MoreMayFail} may fail"),
        };

    /// <param name="voters">One of <see cref="MemberStates"/> for each voter.</param>
    /// <param name="hasEngine">An engine orders the changes, so one member is enough.</param>
    public static ClusterJudgement Of(IReadOnlyCollection<string> voters, bool hasEngine) =>
        new(
            voters.Count,
            voters.Count(static state => state == MemberStates.Healthy),
            voters.Count(static state => state == MemberStates.Unknown),
            hasEngine ? 1 : (voters.Count / 2) + 1
        );
}
