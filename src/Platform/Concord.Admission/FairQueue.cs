namespace Concord.Admission;

/// <summary>Round robin between clients, and first in, first out for each client. Not thread-safe.</summary>
internal sealed class FairQueue
{
    private readonly Dictionary<string, LinkedListNode<LinkedList<Waiter>>> _clients = new(StringComparer.Ordinal);

    /// <summary>The waiters of each client that has any. The first client is served next.</summary>
    private readonly LinkedList<LinkedList<Waiter>> _rotation = [];

    public int Count { get; private set; }

    public bool HasBesides(string client) => _clients.Count > (_clients.ContainsKey(client) ? 1 : 0);

    public Waiter? OldestOf(string client) => _clients.GetValueOrDefault(client)?.Value.First!.Value;

    /// <param name="atFront">The waiter overtakes those of its client, and a new client overtakes all others.</param>
    public void Enqueue(Waiter waiter, bool atFront)
    {
        if (!_clients.TryGetValue(waiter.Client, out var own))
        {
            LinkedList<Waiter> waiters = [];
            _clients.Add(waiter.Client, own = atFront ? _rotation.AddFirst(waiters) : _rotation.AddLast(waiters));
        }

        waiter.Node = atFront ? own.Value.AddFirst(waiter) : own.Value.AddLast(waiter);
        Count++;
    }

    /// <summary>Takes the first waiter of the next eligible client. Null if there is none.</summary>
    public Waiter? Dequeue(Func<string, bool> isEligible)
    {
        for (var own = _rotation.First; own is not null; own = own.Next)
        {
            var waiter = own.Value.First!.Value;
            if (isEligible(waiter.Client))
            {
                _rotation.Remove(own);
                _rotation.AddLast(own);
                Remove(waiter);
                return waiter;
            }
        }

        return null;
    }

    /// <summary>False if the waiter has left the queue already.</summary>
    public bool Remove(Waiter waiter)
    {
        if (waiter.Node?.List is not { } waiters)
        {
            return false;
        }

        waiters.Remove(waiter.Node);
        Count--;
        if (waiters.Count == 0 && _clients.Remove(waiter.Client, out var own))
        {
            _rotation.Remove(own);
        }

        return true;
    }
}
