namespace Concord.Configuration.Storage;

/// <summary>Whether a write is accepted while the store is full.</summary>
public enum QuotaRule
{
    Enforced,

    /// <summary>
    /// It may use the margin beyond the quota. For small writes that repair something, such as a rollback.
    /// </summary>
    Overdraft,

    /// <summary>It is accepted at any size of the store, because it frees space.</summary>
    Exempt,
}
