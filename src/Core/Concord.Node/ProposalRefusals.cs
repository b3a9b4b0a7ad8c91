using Concord.Raft;

namespace Concord.Node;

internal static class ProposalRefusals
{
    /// <summary>The outcome that a caller gets when its proposal was refused.</summary>
    public static RequestOutcome Outcome(this ProposalRefusal refusal) =>
        refusal switch
        {
            ProposalRefusal.NotLeader or ProposalRefusal.Transferring => RequestOutcome.NotLeader,
            ProposalRefusal.Overloaded => RequestOutcome.Overloaded,
            ProposalRefusal.TooLarge => RequestOutcome.TooLarge,
            ProposalRefusal.ChangePending => RequestOutcome.ChangePending,
            ProposalRefusal.InvalidChange => RequestOutcome.InvalidChange,
            _ => throw new InvariantViolationException($"a proposal was refused as {refusal}"),
        };
}
