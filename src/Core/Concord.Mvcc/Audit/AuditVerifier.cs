namespace Concord.Mvcc.Audit;

/// <summary>The result of a verification.</summary>
/// <param name="Entries">The intact entries before the problem, or all.</param>
/// <param name="Checkpoint"><c>SEQUENCE:HASH</c> of the last of them; empty if there is none.</param>
/// <param name="Problem">Null if the chain is intact.</param>
public sealed record AuditVerdict(long Entries, string Checkpoint, string? Problem);

/// <summary>Checks a hash chain, oldest entry first.</summary>
/// <param name="checkpoint">From an earlier verification. The chain must contain it, or begin right after it.</param>
public sealed class AuditVerifier((long Sequence, string Hash)? checkpoint = null)
{
    private AuditEntry? _first;
    private AuditEntry? _last;
    private string? _problem;

    public static AuditVerdict Verify(IEnumerable<AuditEntry> entries, (long Sequence, string Hash)? checkpoint = null)
    {
        var verifier = new AuditVerifier(checkpoint);
        foreach (var entry in entries)
        {
            verifier.Add(entry);
        }

        return verifier.Complete();
    }

    public void Add(AuditEntry entry)
    {
        _problem ??= ProblemOf(entry);
        if (_problem is null)
        {
            _first ??= entry;
            _last = entry;
        }
    }

    public AuditVerdict Complete() =>
        new(
            (_last?.Sequence - _first?.Sequence + 1) ?? 0,
            _last is null ? "" : $"{_last.Sequence}:{_last.Hash}",
            _problem ?? ProblemAtEnds()
        );

    private string? ProblemOf(AuditEntry entry)
    {
        if (entry.Hash != entry.ComputeHash())
        {
            return $"Entry {entry.Sequence} was changed: it does not match its hash.";
        }

        if (_last is not null && entry.Sequence != _last.Sequence + 1)
        {
            return $"Entry {_last.Sequence + 1} is missing: entry {entry.Sequence} follows entry {_last.Sequence}.";
        }

        if (_last is not null && entry.Previous != _last.Hash)
        {
            return $"Entry {_last.Sequence} was replaced: entry {entry.Sequence} names another hash for it.";
        }

        var found =
            entry.Sequence == checkpoint?.Sequence ? entry.Hash
            : entry.Sequence - 1 == checkpoint?.Sequence ? entry.Previous
            : null;
        return found is not null && found != checkpoint?.Hash
            ? $"Entry {checkpoint?.Sequence} differs from the checkpoint: the log was rewritten or restored, "
                + "or it belongs to another cluster."
            : null;
    }

    private string? ProblemAtEnds()
    {
        var (before, last) = ((_first?.Sequence ?? 1) - 1, _last?.Sequence ?? 0);
        if (checkpoint?.Sequence > last)
        {
            return $"The log ends before entry {checkpoint?.Sequence} of the checkpoint: "
                + "entries were removed, or an older backup was restored.";
        }

        if (before >= _last?.Oldest && checkpoint?.Sequence != before)
        {
            return $"The entries before {before + 1} are missing: retention kept those from {_last?.Oldest} on.";
        }

        return checkpoint?.Sequence < before
            ? $"The checkpoint cannot be checked: the log now begins with entry {before + 1}. Use a newer one."
            : null;
    }
}
