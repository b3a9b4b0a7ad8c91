using Concord.Mvcc;

namespace Concord.Configuration.Storage;

/// <summary>The one way to change stored versions outside a release.</summary>
internal static class HistoryEdit
{
    /// <summary>
    /// It conflicts with releases and with other edits. The new <see cref="ConfigState.HistoryRevision"/> invalidates
    /// what members have cached of earlier releases.
    /// </summary>
    public static TransactionOperation Transaction(
        ConfigState state,
        IEnumerable<Operation> writes,
        params IEnumerable<Comparison> comparisons
    ) =>
        new(
            [Unchanged.Key(ConfigKeys.Counter, state.LastRelease().Revision), Unchanged.History(state), .. comparisons],
            [new PutOperation(ConfigKeys.HistoryEdited, default), .. writes],
            []
        );
}
