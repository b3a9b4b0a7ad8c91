using Concord.Documents.Model;
using Concord.Mvcc;
using Concord.Mvcc.Auth;

namespace Concord.Configuration.Storage;

/// <summary>One attempt of <see cref="ConfigStore.UpdateAsync"/>.</summary>
/// <param name="Result">What the caller gets if the transaction commits.</param>
/// <param name="Transaction">It must compare what the attempt has read. Null if there is nothing to write.</param>
/// <param name="Rights">They are checked again when the transaction is applied.</param>
public sealed record Update<T>(T Result, TransactionOperation? Transaction, IReadOnlyList<RequiredRight> Rights);

/// <param name="Subject">Names what is written, for the error after the last attempt.</param>
/// <param name="IsExclusive">Updates of this kind always conflict, so a member makes one at a time.</param>
/// <param name="IsDryRun">The update is planned but not committed.</param>
public sealed record UpdateOptions(string Subject, int Attempts, bool IsExclusive, bool IsDryRun)
{
    public static UpdateOptions Draft(ConfigPath path, bool isDryRun = false) =>
        new(path.Text, ConfigLimits.EditAttempts, IsExclusive: false, isDryRun);

    public static UpdateOptions Release(bool isDryRun) =>
        new("The configurations", ConfigLimits.PublishAttempts, IsExclusive: !isDryRun, isDryRun);
}
