namespace Concord.Store;

/// <summary>The place of one call among those that may work at the same time.</summary>
public interface ICallTurn
{
    /// <summary>Waits until the call may work.</summary>
    /// <param name="isToServe">True if the call only reads, and also works without a leader.</param>
    /// <exception cref="StoreException">The call has waited too long.</exception>
    ValueTask TakeAsync(bool isToServe, CancellationToken cancellation);
}
