using Concord.Raft;

namespace Concord.Node;

/// <summary>What another server has said about its data directory.</summary>
/// <param name="Id">The random id of that directory. A lost directory takes its id with it.</param>
/// <param name="ClusterId">Zero if the directory is empty.</param>
/// <param name="ListsAsker">The cluster has a member with the id of the server that asked.</param>
public readonly record struct BootstrapAnswer(MemberId Id, ulong ClusterId, bool ListsAsker);

public enum BootstrapStep
{
    Wait,

    /// <summary>Create a cluster whose voters are this server and those that answered.</summary>
    Found,

    /// <summary>Ask the cluster to add this server, instead of any member at its address.</summary>
    Join,

    /// <summary>Start as a member of the cluster that lists this server.</summary>
    Start,
}

/// <summary>Decides what a server with an empty data directory does. docs/design/0059-bootstrap.md.</summary>
public static class BootstrapRule
{
    /// <param name="isFirst">The server is the first of the list. Only one may found, so two cannot race.</param>
    /// <param name="answers">One for each other server of the list; null if it did not answer.</param>
    /// <param name="previous">The answers of the round before.</param>
    public static BootstrapStep Decide(
        bool isFirst,
        IReadOnlyList<BootstrapAnswer?> answers,
        IReadOnlyList<BootstrapAnswer?> previous
    )
    {
        if (answers.Any(static one => one is { ListsAsker: true }))
        {
            return BootstrapStep.Start;
        }

        var clusters = answers.Select(static one => one?.ClusterId).Distinct().Count(static id => id > 0);
        if (clusters > 0)
        {
            return clusters == 1 ? BootstrapStep.Join : BootstrapStep.Wait;
        }

        // A silent server may have the data. And data can move between the answers of one round, so only two equal
        // rounds prove that all directories were empty at the same moment.
        return isFirst && !answers.Contains(null) && answers.SequenceEqual(previous)
            ? BootstrapStep.Found
            : BootstrapStep.Wait;
    }

    /// <summary>
    /// Whether a member with data may be forced to continue alone: so many others are empty that no quorum can exist.
    /// </summary>
    public static bool MayContinueAlone(IReadOnlyList<BootstrapAnswer?> answers) =>
        answers.Count == 0 || 2 * answers.Count(static one => one is { ClusterId: 0 }) > answers.Count;
}
