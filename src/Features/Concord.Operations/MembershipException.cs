namespace Concord.Operations;

public enum MembershipProblem
{
    /// <summary>The new member has no valid address.</summary>
    BadUrls,

    /// <summary>Another member has one of the addresses.</summary>
    UrlTaken,

    NotFound,

    /// <summary>Only a learner can be promoted.</summary>
    NotALearner,

    /// <summary>There would be more learners than allowed.</summary>
    TooManyLearners,

    /// <summary>The changes contradict each other, or there are none.</summary>
    BadChange,
}

/// <summary>
/// The requested change of the members is never possible. Nothing was tried. The message gives the reason and the
/// remedy.
/// </summary>
public sealed class MembershipException(MembershipProblem problem, string message) : Exception(message)
{
    public MembershipProblem Problem { get; } = problem;
}
