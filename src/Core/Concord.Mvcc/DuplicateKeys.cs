namespace Concord.Mvcc;

/// <summary>
/// Finds keys that one transaction could change twice. The rules are etcd's. No key may be put twice. A key that is put
/// must not be in a range that the same branch or an enclosing transaction deletes. The two branches of a nested
/// transaction may change the same keys, because only one of them runs. Deletes may overlap.
/// </summary>
internal sealed class DuplicateKeys
{
    private readonly DisjointRanges _puts = new();
    private readonly DisjointRanges _deletes = new();

    private DuplicateKeys() { }

    public static OperationError Check(TransactionOperation transaction) =>
        new DuplicateKeys().AddBranch(transaction.Success) && new DuplicateKeys().AddBranch(transaction.Failure)
            ? OperationError.None
            : OperationError.DuplicateKey;

    /// <summary>False if there are duplicates.</summary>
    private bool AddBranch(IReadOnlyList<Operation> branch)
    {
        // The deletes of a branch come first, because they also count for the transactions before them.
        foreach (var operation in branch)
        {
            if (operation is DeleteOperation delete)
            {
                _deletes.Add(delete.Range);
            }
        }

        foreach (var operation in branch)
        {
            if (operation is TransactionOperation nested && !AddNested(nested))
            {
                return false;
            }
        }

        foreach (var operation in branch)
        {
            if (operation is PutOperation put)
            {
                if (_deletes.Contains(put.Key) || _puts.Contains(put.Key))
                {
                    return false;
                }

                _puts.Add(KeyRange.Single(put.Key));
            }
        }

        return true;
    }

    private bool AddNested(TransactionOperation nested)
    {
        var success = new DuplicateKeys();
        var failure = new DuplicateKeys();
        if (!success.AddBranch(nested.Success) || !failure.AddBranch(nested.Failure))
        {
            return false;
        }

        var puts = success._puts;
        puts.Take(failure._puts);
        if (puts.Overlaps(_deletes) || puts.Overlaps(_puts))
        {
            return false;
        }

        _puts.Take(puts);
        _deletes.Take(success._deletes);
        _deletes.Take(failure._deletes);
        return true;
    }
}
