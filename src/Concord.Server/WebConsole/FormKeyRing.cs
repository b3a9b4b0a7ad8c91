using System.Text;
using System.Xml.Linq;
using Concord.Api.Etcd;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Store;
using Microsoft.AspNetCore.DataProtection.Repositories;

namespace Concord.Server.WebConsole;

/// <summary>
/// The framework's keys that protect forms. They are in the replicated store, so all members accept each other's forms,
/// also after a restart. They are one value, so that two members cannot both make the first key.
/// </summary>
internal sealed class FormKeyRing(IStore store) : IXmlRepository
{
    private static readonly ReadOnlyMemory<byte> Key = Encoding.UTF8.GetBytes(StoredSecrets.FormKeys);

    /// <summary>
    /// A person waits for the page. An election is over within this time. Without a leader the page is shown without a
    /// key.
    /// </summary>
    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(5);

    private long _read;

    /// <summary>One page has waited for a leader without success. The next ones do not wait.</summary>
    private volatile bool _hasWaited;

    public IReadOnlyCollection<XElement> GetAllElements()
    {
        var ring = store.View.Get(Key.Span);
        Volatile.Write(ref _read, ring?.ModRevision ?? 0);
        return ring is null ? [] : [.. XElement.Parse(Encoding.UTF8.GetString(ring.Value.Span)).Elements()];
    }

    /// <summary>
    /// Adds a key to the ring that was read. The framework calls this some four times a year, and has no asynchronous
    /// version of it.
    /// </summary>
    /// <exception cref="StoreException">The server has stopped, or the call has timed out.</exception>
    /// <exception cref="InvalidOperationException">The store cannot take the key now.</exception>
    public void StoreElement(XElement element, string friendlyName)
    {
        if (_hasWaited && !store.Status.HasLeader)
        {
            throw NoLeader();
        }

        var ring = new XElement("keys", GetAllElements(), element);
        var write = new TransactionOperation(
            [
                new(KeyRange.Single(Key), ComparisonTarget.ModRevision, ComparisonResult.Equal)
                {
                    Number = Volatile.Read(ref _read),
                },
            ],
            [new PutOperation(Key, Encoding.UTF8.GetBytes(ring.ToString(SaveOptions.DisableFormatting)))],
            []
        );

        // If the comparison fails, another member was faster. The framework then reads the ring again and uses that
        // key.
        var result = Propose(new WriteCommand(write) { Caller = Caller.Server });
        _hasWaited = false;
        if (result.Error != StoreError.None)
        {
            throw new InvalidOperationException($"The key for forms could not be stored: {result.Error}.");
        }
    }

    private CommandResult Propose(WriteCommand write)
    {
        using var timeLimit = new CancellationTokenSource(TimeLimit, store.Time);
        try
        {
            // People must be able to sign in to a full store, to make room.
            return store.ProposeOverQuotaAsync(write, timeLimit.Token).AsTask().GetAwaiter().GetResult();
        }
        catch (OperationCanceledException)
        {
            _hasWaited = true;
            throw NoLeader();
        }
    }

    private static InvalidOperationException NoLeader() =>
        new("The key for forms cannot be stored while there is no leader.");
}
