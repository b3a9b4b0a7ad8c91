using Concord.Mvcc;
using Concord.Server.Registry.Model;
using Concord.Server.Registry.Records;

namespace Concord.Server.Registry.Planning;

/// <summary>
/// Decides which stream may change an instance. A client that moves to another stream keeps its generation, and its
/// record may stay the same. So only the lease shows that a late request comes from a stream that the client has left.
/// </summary>
internal static class StreamOwnership
{
    public static bool HasMoved(RegistryInstance known, LeaseId lease) =>
        known.BeatRevision > 0 && known.Lease != lease.Value;

    public static Comparison SameLease(RegistryInstance known) =>
        RegistryPlan.At(RegistryKeys.Beat(known.Service, known.Id), known.BeatRevision);

    /// <summary>The result does nothing if the instance moves to another stream before it is applied.</summary>
    /// <param name="lease">The lease of the stream. Without a lease, the plan stays as it is.</param>
    /// <exception cref="RegistryException">The instance has moved already.</exception>
    public static RegistryPlan? Guard(RegistryPlan? plan, RegistryInstance? known, LeaseId lease)
    {
        if (lease.IsNone || known is null)
        {
            return plan;
        }

        if (HasMoved(known, lease))
        {
            throw NotKept(known);
        }

        return plan is null
            ? null
            : plan with
            {
                Transaction = plan.Transaction with
                {
                    Comparisons = [.. plan.Transaction.Comparisons, SameLease(known)],
                },
            };
    }

    /// <summary>A client that still uses the stream answers this error by continuing its registration there.</summary>
    public static RegistryException NotKept(RegistryInstance known) =>
        new(
            RegistryErrorCode.Expired,
            $"This stream no longer keeps {known.Service}/{known.Id} alive.",
            "generation",
            "Register it again. Pass the same generation to continue the registration."
        );
}
