using System.Globalization;
using System.Text;
using Concord.Mvcc;
using Concord.Registry.Model;
using Concord.Registry.Records;
using Concord.Registry.Views;

namespace Concord.Registry.Planning;

/// <summary>What a stream knows about an instance that it holds.</summary>
/// <param name="BeatRevision">The revision of the heartbeat key when the stream last wrote or resumed it.</param>
public sealed record StreamClaim(long Generation, LeaseId Lease, long BeatRevision, long Attempt = 0);

/// <summary>
/// Decides which stream may change an instance (design 0041). A stream holds it while the heartbeat key is unchanged,
/// and each write of a stream changes that key. So the first write fences all other streams.
/// </summary>
public static class StreamOwnership
{
    /// <summary>
    /// Begins the value of a heartbeat key that may be resumed without a write.
    /// </summary>
    private const char Resumable = '+';

    public static bool HasMoved(RegistryInstance known, StreamClaim claim) =>
        known.BeatRevision > 0 && known.BeatRevision != claim.BeatRevision;

    /// <summary>True if the lease of the instance is that of a stream.</summary>
    public static bool IsOnStream(RegistryState state, RegistryInstance known) =>
        state.Get(RegistryKeys.Beat(known.Service, known.Id)) is { ValueSpan: [(byte)Resumable, ..] };

    /// <summary>A lease with further instances would keep those alive too, whether they return or not.</summary>
    public static bool IsResumable(RegistryState state, RegistryInstance known, int ttlSeconds) =>
        state.Get(RegistryKeys.Beat(known.Service, known.Id)) is { ValueSpan: [(byte)Resumable, ..] } beat
        && beat.ModRevision == known.BeatRevision
        && state.Store.LeaseTtl(beat.Lease) == ttlSeconds
        && state.Store.CountLeaseKeys(beat.Lease) == 1;

    public static Comparison SameLease(RegistryInstance known) =>
        RegistryPlan.At(RegistryKeys.Beat(known.Service, known.Id), known.BeatRevision);

    /// <summary>The attempt is not part of the record, because all followers would hear of each new stream.</summary>
    public static PutOperation Take(Registration registration, LeaseId lease) =>
        Beat(registration.Service, registration.Id, lease, registration.Attempt, registration.IsOnStream);

    /// <summary>Forces a write of any other stream that has resumed the instance or will do so.</summary>
    public static RegistryPlan? Challenge(RegistryInstance? known, StreamClaim claim) =>
        known?.BeatRevision == claim.BeatRevision
            ? RegistryPlan.Of(
                [SameLease(known)],
                [Beat(known.Service, known.Id, claim.Lease, claim.Attempt, isResumable: false)],
                []
            ) with
            {
                IsAboutKnown = true,
            }
            : null;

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
    /// <param name="claim">Without one, the plan stays as it is.</param>
    /// <exception cref="RegistryException">The instance has moved already.</exception>
    public static RegistryPlan? Guard(RegistryPlan? plan, RegistryInstance? known, StreamClaim? claim)
    {
        if (claim is null || known is null)
        {
            return plan;
        }

        if (HasMoved(known, claim))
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

    /// <summary>As <see cref="Guard"/>, for a change of the record. Other streams lose their claim with it.</summary>
    public static RegistryPlan? Fence(RegistryPlan? plan, RegistryInstance? known, StreamClaim? claim)
    {
        plan = Guard(plan, known, claim);
        if (plan is null || claim is null || known is not { BeatRevision: > 0 })
        {
            return plan;
        }

        var beat = Beat(known.Service, known.Id, claim.Lease, claim.Attempt, isResumable: true);
        return plan with { Transaction = plan.Transaction with { Success = [.. plan.Transaction.Success, beat] } };
    }

    /// <summary>A client that still uses the stream answers this error by continuing its registration there.</summary>
    public static RegistryException NotKept(RegistryInstance known) =>
        new(
            RegistryErrorCode.Expired,
            $"This stream no longer keeps {known.Service}/{known.Id} alive.",
            "generation",
            "Register it again. Pass the same generation to continue the registration."
        );

    private static PutOperation Beat(string service, string id, LeaseId lease, long attempt, bool isResumable)
    {
        var number = attempt > 0 ? attempt.ToString(CultureInfo.InvariantCulture) : "";
        var value = Encoding.ASCII.GetBytes(isResumable ? Resumable + number : number);
        return new(RegistryKeys.Beat(service, id), value) { Lease = lease };
    }
}
