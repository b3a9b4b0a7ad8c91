using Concord.Mvcc;

namespace Concord.Node.State;

/// <summary>
/// How many operations a replica has applied since it started. Operations in a transaction count one by one. Replayed
/// entries count, because they are applied again. Refused operations do not count.
/// </summary>
/// <param name="Ranges">Only ranges in transactions that went through the log. Other reads are not applied.</param>
/// <param name="LeasesRevoked">Leases that a client revoked. <paramref name="LeasesExpired"/> are those whose time ran
/// out.</param>
public readonly record struct AppliedOperations(
    long Puts,
    long Deletes,
    long Ranges,
    long Transactions,
    long LeasesGranted,
    long LeasesRevoked,
    long LeasesExpired
)
{
    internal AppliedOperations With(Command command, CommandResult result) =>
        !result.IsOk
            ? this
            : command switch
            {
                WriteCommand => With(result.Result!),
                LeaseGrantCommand => this with { LeasesGranted = LeasesGranted + 1 },
                LeaseRevokeCommand => this with { LeasesRevoked = LeasesRevoked + 1 },
                LeaseExpireCommand expire => this with { LeasesExpired = LeasesExpired + expire.Leases.Count },
                _ => this,
            };

    private AppliedOperations With(OperationResult result)
    {
        switch (result)
        {
            case PutResult:
                return this with { Puts = Puts + 1 };
            case DeleteResult:
                return this with { Deletes = Deletes + 1 };
            case RangeResult:
                return this with { Ranges = Ranges + 1 };
            default:
                var counts = this with { Transactions = Transactions + 1 };
                foreach (var inner in ((TransactionResult)result).Results)
                {
                    counts = counts.With(inner);
                }

                return counts;
        }
    }
}
