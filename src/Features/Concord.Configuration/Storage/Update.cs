using Concord.Admission;
using Concord.Documents.Model;
using Concord.Mvcc;
using Concord.Mvcc.Auth;

namespace Concord.Configuration.Storage;

/// <summary>One attempt of <see cref="ConfigStore.UpdateAsync"/>.</summary>
/// <param name="Result">What the caller gets if the transaction commits.</param>
/// <param name="Transaction">It must compare what the attempt has read. Null if there is nothing to write.</param>
/// <param name="Rights">They are checked again when the transaction is applied.</param>
public sealed record Update<T>(T Result, TransactionOperation? Transaction, IReadOnlyList<RequiredRight> Rights)
{
    /// <summary>Is committed with the transaction, in the name of the request.</summary>
    public AuditEvent? Audit { get; init; }

    public QuotaRule Quota { get; init; }

    /// <summary>
    /// A wait between the plan and its commit, during which no permit is held. It returns the update to commit.
    /// </summary>
    public Func<Task<Update<T>>>? Deferred { get; init; }
}

/// <param name="Subject">Names what is written, for the error after the last attempt.</param>
/// <param name="IsDryRun">The update is planned but not committed.</param>
public sealed record UpdateOptions(string Subject, int Attempts, WorkClass Work, bool IsDryRun)
{
    public static UpdateOptions Draft(ConfigPath path, bool isDryRun = false) =>
        new(path.Text, ConfigLimits.EditAttempts, WorkClass.ConfigEdit, isDryRun);

    /// <summary>A preview conflicts with nothing, so it does not queue with the releases.</summary>
    public static UpdateOptions Release(bool isDryRun) =>
        new(
            "The configurations",
            ConfigLimits.PublishAttempts,
            isDryRun ? WorkClass.ConfigEdit : WorkClass.ConfigRelease,
            isDryRun
        );
}
