using System.Globalization;
using System.Text;
using Concord.Mvcc;
using Concord.Registry.Model;
using Concord.Registry.Records;
using Concord.Registry.Views;

namespace Concord.Registry.Planning;

/// <summary>
/// Decides which stream may change an instance. A client that moves to another stream keeps its generation, and its
/// record may stay the same. So only the lease shows that a late request comes from a stream that the client has left.
/// </summary>
public static class StreamOwnership
{
    public static bool HasMoved(RegistryInstance known, LeaseId lease) =>
        known.BeatRevision > 0 && known.Lease != lease.Value;

    public static Comparison SameLease(RegistryInstance known) =>
        RegistryPlan.At(RegistryKeys.Beat(known.Service, known.Id), known.BeatRevision);

    /// <summary>The attempt is not part of the record, because all followers would hear of each new stream.</summary>
    public static PutOperation Take(Registration registration, LeaseId lease)
    {
        var attempt = registration.Attempt > 0 ? registration.Attempt.ToString(CultureInfo.InvariantCulture) : "";
        return new(RegistryKeys.Beat(registration.Service, registration.Id), Encoding.ASCII.GetBytes(attempt))
        {
            Lease = lease,
        };
    }

    /// <exception cref="RegistryException">A later stream of the same client keeps the instance.</exception>
    public static void RequireNewest(RegistryState state, RegistryInstance known, long attempt)
    {
        if (
            attempt > 0
            && state.Get(RegistryKeys.Beat(known.Service, known.Id)) is { } beat
            && long.TryParse(beat.ValueSpan, CultureInfo.InvariantCulture, out var newest)
            && newest > attempt
        )
        {
            throw NotKept(known);
        }
    }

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
