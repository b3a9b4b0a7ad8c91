using Concord.Mvcc;
using Concord.Raft;
using Concord.Simulator.Clients;
using Concord.Simulator.Hosts;
using Concord.Simulator.Runs;
using static Concord.Simulator.Checks.RunCheck;

namespace Concord.Simulator.Checks;

/// <summary>
/// Compares the answers to clients with the committed log. Each answer has a revision, so each can be checked alone: it
/// must be equal to the answer of the model at that revision, and the revisions must agree with real time. Because the
/// log has one order, this proves strict serializability over all keys.
/// </summary>
internal sealed class AnswerChecks(Simulation world)
{
    /// <summary>
    /// The search through a history only confirms the checks of the revisions. A few histories would take longer than
    /// many whole runs, so they count as undecided.
    /// </summary>
    private const long SearchStepsMax = 2_000_000;

    private readonly List<ModelResult?> _results = [];
    private readonly List<long> _committedAt = [];
    private readonly Dictionary<long, (long Time, bool Expired)> _leaseEnds = [];
    private readonly Dictionary<string, RegisterHistory> _registers = new(StringComparer.Ordinal);
    private readonly List<ClientCall> _open = [];
    private readonly HashSet<long> _unseen = [];
    private long _acknowledged = 1;

    public ModelStore Store { get; } = new();

    /// <summary>The lowest revision that the answer to a new call may have.</summary>
    public long Acknowledged => _acknowledged;

    /// <summary>The time at which the end of the lease was committed. Null while the lease exists.</summary>
    public long? LeaseEnd(LeaseId lease) => _leaseEnds.TryGetValue(lease.Value, out var end) ? end.Time : null;

    /// <summary>Like <see cref="LeaseEnd"/>, but null if a client revoked the lease.</summary>
    public long? LeaseExpiry(LeaseId lease) =>
        _leaseEnds.TryGetValue(lease.Value, out var end) && end.Expired ? end.Time : null;

    public void Committed(in LogEntry entry)
    {
        _committedAt.Add(world.Events.Now);
        if (entry.Kind != EntryKind.Command)
        {
            _results.Add(null);
            return;
        }

        var command = Release.Parse(entry.Data);
        world.Figures.NewMeanings += ModelStore.PutThatDeletes(command) is null ? 0 : 1;
        if (command.Caller is { } caller)
        {
            world.Workload.Committed(caller.AuthRevision, entry.Index, entry.Term);
        }

        var result = Store.Apply(command);
        _results.Add(result);
        switch (command)
        {
            case LeaseGrantCommand grant when result.Error == StoreError.None:
                _leaseEnds.Remove(grant.Lease.Value);
                break;
            case LeaseExpireCommand expire:
                foreach (var lease in expire.Leases)
                {
                    End(lease, expired: true);
                }

                break;
            case LeaseRevokeCommand revoke when result.Error == StoreError.None:
                End(revoke.Lease, expired: false);
                break;
        }
    }

    /// <summary>
    /// A single member that waits for its snapshot answers reads without its committed entries. That is correct,
    /// because nobody has seen them. They may take effect at any later time.
    /// </summary>
    public void WaitsAlone(LogIndex applied)
    {
        for (var i = (int)applied.Value; i < _committedAt.Count; i++)
        {
            _unseen.Add(i + 1);
        }
    }

    public void Started(ClientCall operation)
    {
        operation.RevisionAtStart = _acknowledged;
        _open.Add(operation);
    }

    public void Answered(ClientCall operation, ClientAnswer answer)
    {
        operation.Ended = world.Events.Now;
        operation.Outcome = answer.Kind;
        if (answer.Kind == AnswerKind.Refused)
        {
            Require(!IsCommitted(operation), $"{operation} was refused, but entry {operation.Index} has it");
        }

        if (answer.Kind != AnswerKind.Done)
        {
            return;
        }

        if (operation.Command is not null)
        {
            Acknowledge(operation, answer);
        }
        else if (operation.Range is { } range)
        {
            CheckRead(operation, range, answer);
        }
    }

    /// <summary>
    /// The final checks: refused calls were never committed, and the history of each key is linearizable.
    /// </summary>
    public void CheckAll()
    {
        foreach (var operation in _open)
        {
            if (operation.Outcome == AnswerKind.Refused)
            {
                Require(!IsCommitted(operation), $"{operation} was refused, but entry {operation.Index} has it");
            }
            else if (operation.Outcome != AnswerKind.Done && IsCommitted(operation))
            {
                Add(operation, ResultOf(operation), CommittedAt(operation));
            }
        }

        foreach (var (key, history) in _registers.OrderBy(pair => pair.Key, StringComparer.Ordinal))
        {
            var verdict = history.Check(SearchStepsMax);
            world.Figures.UndecidedHistories += verdict == Verdict.Undecided ? 1 : 0;
            Require(
                verdict != Verdict.NotLinearizable,
                $"the history of key {key} with {history.Count} calls is not linearizable"
            );
        }
    }

    private bool IsCommitted(ClientCall operation) =>
        operation.Index > LogIndex.Zero
        && operation.Index <= world.RaftChecks.MaxCommit
        && world.RaftChecks.CommittedAt(operation.Index).Term == operation.Term;

    /// <summary>
    /// The time by which a call without an answer had taken effect. Later reads get a read index that covers its entry.
    /// The exception is a single member: it needs no read index, and it may be suspended before it publishes a
    /// committed entry. This time also keeps the search short, because the call need not be tried at all later
    /// positions.
    /// </summary>
    private long CommittedAt(ClientCall operation) =>
        _unseen.Contains(operation.Index.Value)
            ? long.MaxValue
            : Math.Max(operation.Started, _committedAt[(int)operation.Index.Value - 1]) + world.RunSettings.HeldUpMax;

    private ModelResult ResultOf(ClientCall operation) => _results[(int)operation.Index.Value - 1]!;

    private void Acknowledge(ClientCall operation, ClientAnswer answer)
    {
        Require(
            IsCommitted(operation),
            $"{operation} was acknowledged, but is not committed (entry {operation.Index}, term {operation.Term})"
        );
        var expected = ResultOf(operation);
        var result = ModelResult.Of(answer.Result!);
        Require(result == expected, $"{operation} was answered {result}, the log says {expected}");
        CheckTime(operation, result.Revision);
        Add(operation, result, operation.Ended);
    }

    private void CheckRead(ClientCall operation, RangeOperation range, ClientAnswer answer)
    {
        Require(answer.Error == StoreError.None, $"{operation} was answered {answer.Error}");
        Require(
            answer.Revision <= Store.Revision,
            $"{operation} was answered from revision {answer.Revision}, committed is {Store.Revision}"
        );
        var values = ModelResult.ValuesOf(answer.Range!).ToList();
        var expected = Store.Read(range.Range, answer.Revision).ToList();
        Require(
            values.SequenceEqual(expected),
            $"{operation} read [{string.Join(' ', values)}] at revision {answer.Revision}, "
                + $"the log says [{string.Join(' ', expected)}]"
        );
        if (!operation.IsLinearizable)
        {
            return;
        }

        CheckTime(operation, answer.Revision);
        Add(operation, new(StoreError.None, answer.Revision, Values: values), operation.Ended);
    }

    private void CheckTime(ClientCall operation, long revision)
    {
        Require(
            revision >= operation.RevisionAtStart,
            $"{operation} was answered from revision {revision}, "
                + $"but {operation.RevisionAtStart} had been acknowledged before it was made"
        );
        _acknowledged = Math.Max(_acknowledged, revision);
    }

    private void Add(ClientCall operation, ModelResult result, long end)
    {
        foreach (var (key, call) in operation.Calls?.Invoke(result) ?? [])
        {
            if (!_registers.TryGetValue(key, out var history))
            {
                _registers.Add(key, history = new());
            }

            history.Add(new(operation.Started, end, call));
        }
    }

    private void End(LeaseId lease, bool expired)
    {
        if (_leaseEnds.TryAdd(lease.Value, (world.Events.Now, expired)))
        {
            world.Workload.LeaseEnded(lease, expired);
        }
    }
}
