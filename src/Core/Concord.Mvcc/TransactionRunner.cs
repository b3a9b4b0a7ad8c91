namespace Concord.Mvcc;

/// <summary>
/// Runs one operation, including nested transactions. First it evaluates all comparisons on the state before the
/// operation, which chooses the branches. Then it checks all chosen operations. Last it executes them. All errors are
/// found before the first change, so nothing must be undone.
/// </summary>
internal readonly struct TransactionRunner
{
    /// <summary>
    /// For each transaction, in the order in which they are visited: true if its comparisons were true.
    /// </summary>
    private readonly Queue<bool> _branches;

    /// <summary>The chosen operations in the order of execution. Transactions themselves are not in it.</summary>
    private readonly List<Operation> _chosen;

    private readonly ReadState _before;
    private readonly KeySpaceEditor? _editor;

    private TransactionRunner(ReadState before, KeySpaceEditor? editor)
    {
        _branches = new();
        _chosen = [];
        _before = before;
        _editor = editor;
    }

    /// <summary>Runs an operation that may write. After an error, nothing has changed.</summary>
    public static StoreError Run(KeySpaceEditor editor, Operation operation, out OperationResult? result)
    {
        // A plain put is by far the most frequent command, and it needs none of the lists.
        if (operation is PutOperation { IgnoreValue: false, IgnoreLease: false } put)
        {
            var known = put.Lease.IsNone || editor.Leases.Contains(put.Lease);
            result = known ? Put(editor, put) : null;
            return known ? StoreError.None : StoreError.LeaseNotFound;
        }

        return new TransactionRunner(editor.Current, editor).Run(operation, out result);
    }

    /// <summary>Runs an operation that only reads.</summary>
    /// <exception cref="ArgumentException">It has a put or a delete.</exception>
    public static StoreError Run(ReadState state, Operation operation, out OperationResult? result) =>
        new TransactionRunner(state, editor: null).Run(operation, out result);

    private StoreError Run(Operation operation, out OperationResult? result)
    {
        Choose(operation);
        result = null;
        var withoutKey = FirstWithoutKey();
        var error = Check(static one => one is not RangeOperation, withoutKey);
        if (error == StoreError.None)
        {
            error = Check(static one => one is RangeOperation, withoutKey);
        }

        return error == StoreError.None ? Execute(operation, out result) : error;
    }

    private void Choose(Operation operation)
    {
        if (operation is not TransactionOperation transaction)
        {
            _chosen.Add(operation);
            return;
        }

        var succeeded = _before.Holds(transaction.Comparisons);
        _branches.Enqueue(succeeded);
        var branch = succeeded ? transaction.Success : transaction.Failure;
        for (var i = 0; i < branch.Count; i++)
        {
            Choose(branch[i]);
        }
    }

    /// <summary>
    /// If several operations fail, etcd reports the error of a put before that of a range, regardless of their order.
    /// </summary>
    private StoreError Check(Func<Operation, bool> which, int withoutKey)
    {
        for (var i = 0; i < _chosen.Count; i++)
        {
            if (which(_chosen[i]) && Check(_chosen[i], lacksKey: i == withoutKey) is var error and not StoreError.None)
            {
                return error;
            }
        }

        return StoreError.None;
    }

    private StoreError Check(Operation operation, bool lacksKey)
    {
        if (operation is RangeOperation range)
        {
            return _before.Check(range.Revision);
        }

        if (_editor is null)
        {
            throw new ArgumentException("A transaction that only reads has a put or a delete.", nameof(operation));
        }

        if (operation is not PutOperation put)
        {
            return StoreError.None;
        }

        var lacksLease = !put.IgnoreLease && !put.Lease.IsNone && !_editor.Leases.Contains(put.Lease);

        // If both the key and the lease are missing, etcd reports the key within a transaction and the lease for a
        // single put.
        var isAlone = _branches.Count == 0;
        return lacksKey && !(lacksLease && isAlone) ? StoreError.KeyNotFound
            : lacksLease ? StoreError.LeaseNotFound
            : StoreError.None;
    }

    /// <summary>The first chosen put that needs a key which will not exist when it runs, or -1.</summary>
    private int FirstWithoutKey()
    {
        DisjointRanges? existing = null;
        foreach (var operation in _chosen)
        {
            if (operation is PutOperation put && NeedsKey(put))
            {
                existing ??= new();
                if (_before.Get(put.Key.Span) is not null)
                {
                    existing.Add(KeyRange.Single(put.Key));
                }
            }
        }

        for (var i = 0; existing is not null && i < _chosen.Count; i++)
        {
            switch (_chosen[i])
            {
                case PutOperation put when !NeedsKey(put):
                    existing.Add(KeyRange.Single(put.Key));
                    break;
                case PutOperation put when !existing.Contains(put.Key):
                    return i;
                case DeleteOperation delete:
                    existing.RemoveOverlapping(delete.Range);
                    break;
            }
        }

        return -1;
    }

    private static bool NeedsKey(PutOperation put) => put.IgnoreValue || put.IgnoreLease;

    /// <summary>
    /// The only possible error is <see cref="StoreError.Compacted"/>, for a reader on another thread whose history was
    /// trimmed meanwhile. It cannot happen to a command.
    /// </summary>
    private StoreError Execute(Operation operation, out OperationResult? result)
    {
        var error = StoreError.None;
        switch (operation)
        {
            case PutOperation put:
                result = Put(_editor!, put);
                break;
            case DeleteOperation delete:
                var deleted = _editor!.Delete(delete.Range);
                result = new DeleteResult(deleted.Count, delete.ReturnPrevious ? deleted : []);
                break;
            case RangeOperation range:
                error = (_editor?.Current ?? _before).Range(range, out var pairs);
                result = pairs;
                break;
            case TransactionOperation transaction:
                error = Execute(transaction, out result);
                break;
            default:
                throw new InvalidOperationException(
                    $"{operation.GetType().Name} is not an operation of the key space."
                );
        }

        return error;
    }

    private StoreError Execute(TransactionOperation transaction, out OperationResult? result)
    {
        result = null;
        var succeeded = _branches.Dequeue();
        var branch = succeeded ? transaction.Success : transaction.Failure;
        var results = new OperationResult[branch.Count];
        for (var i = 0; i < results.Length; i++)
        {
            var error = Execute(branch[i], out var one);
            if (error != StoreError.None)
            {
                return error;
            }

            results[i] = one!;
        }

        result = new TransactionResult(succeeded, results);
        return StoreError.None;
    }

    private static PutResult Put(KeySpaceEditor editor, PutOperation put)
    {
        var previous = editor.Put(put);
        return put.ReturnPrevious && previous is not null ? new PutResult(previous) : PutResult.WithoutPrevious;
    }
}
