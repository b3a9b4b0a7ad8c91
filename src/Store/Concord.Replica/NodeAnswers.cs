using Concord.Node;

namespace Concord.Replica;

/// <summary>
/// Passes the answers of the node to the callers in this process, or to the members that have forwarded the calls.
/// </summary>
/// <param name="peers">Null in a cluster of one member.</param>
internal sealed class NodeAnswers(
    NodeCore node,
    ReplicaCalls calls,
    LeaderCalls leader,
    PeerMessageHandler? peers,
    ReplicaMetrics metrics
)
{
    public void Deliver(NodeEffects effects)
    {
        foreach (var answer in effects.Commands)
        {
            if (answer.Outcome == RequestOutcome.Done)
            {
                calls.Finish(answer.Token.Value, answer.Result!);
            }
            else if (peers is null || !peers.TryAnswer(answer.Token, answer.Outcome, null))
            {
                leader.Refused(answer.Token.Value, answer.Outcome);
            }
        }

        foreach (var answer in effects.Leases)
        {
            if (peers is not null && peers.TryAnswer(answer))
            {
                continue;
            }

            if (answer.Outcome == RequestOutcome.Done)
            {
                metrics.LeasesRenewed.Add(
                    calls.Find(answer.Token.Value) is { Kind: RequestKind.KeepAlive } && answer.Seconds > 0 ? 1 : 0
                );
                calls.Finish(answer.Token.Value, answer.Seconds);
            }
            else
            {
                leader.Refused(answer.Token.Value, answer.Outcome);
            }
        }

        foreach (var answer in effects.Changes)
        {
            if (peers is null || !peers.TryAnswer(answer.Token, answer.Outcome, answer.Reason))
            {
                leader.Settle(answer.Token.Value, answer.Outcome, answer.Reason);
            }
        }

        foreach (var answer in effects.Reads)
        {
            if (answer.Outcome == RequestOutcome.Done)
            {
                calls.Finish(answer.Token.Value, node.View);
            }
            else
            {
                leader.Refused(answer.Token.Value, answer.Outcome);
            }
        }
    }
}
