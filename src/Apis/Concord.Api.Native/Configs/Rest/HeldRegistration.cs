using Concord.Admission;
using Concord.Api.Native.Registry;
using Concord.Api.Native.Registry.Rest;
using Concord.Registry.Model;
using Concord.Store;

namespace Concord.Api.Native.Configs.Rest;

/// <summary>
/// Renews a registration while a poll of its instance waits, so that the instance needs no second connection. A space
/// before the answer confirms each renewal. A client that gets none renews by itself, and so learns the reason.
/// </summary>
internal sealed class HeldRegistration(HttpContext http, RegistryAccess access, TimeProvider time)
{
    private static readonly byte[] Confirmation = " "u8.ToArray();

    /// <summary>Renewals that are due within it wake the threads once, and reach the leader together.</summary>
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(100);

    public required string Service { get; init; }

    public required string Id { get; init; }

    public required long Generation { get; init; }

    /// <summary>The time until the first renewal.</summary>
    public required TimeSpan DueIn { get; init; }

    /// <summary>Null if the poll names no registration.</summary>
    public static HeldRegistration? Of(PollRequest request, HttpContext http, RegistryAccess access, TimeProvider time)
    {
        if (string.IsNullOrEmpty(request.Renew))
        {
            return null;
        }

        return (request.Renew.Split('/', 2), request.Generation) is ([var service, var id], { } generation)
            ? new(http, access, time)
            {
                Service = RegistryNames.Service(service, "renew"),
                Id = RegistryNames.Id(id, "renew"),
                Generation = generation,
                DueIn = RegistryRest.Duration(request.RenewIn, "renewIn", RegistryLimits.TtlSecondsMax),
            }
            : throw SubscriberEndpoints.Invalid(
                "'renew' does not name a registration.",
                "renew",
                "Write renew=SERVICE/ID, and add its 'generation'."
            );
    }

    /// <summary>
    /// Returns when the poll should end. Its start is the last sign of life, because a frozen process keeps its
    /// connection. So it renews only within half of the time to live, and ends when a later renewal is due.
    /// </summary>
    public async Task RenewWhileAsync(Task waiting, CancellationToken cancellation)
    {
        var began = time.GetTimestamp();
        for (var (due, latest) = (DueIn, DueIn); await IsDueAsync(waiting, due - time.GetElapsedTime(began)); )
        {
            if (due > latest)
            {
                return;
            }

            if (await TryRenewAsync(cancellation) is not { } timeToLive)
            {
                await waiting;
                return;
            }

            (due, latest) = (due + (timeToLive / 3), timeToLive / 2);
            await ConfirmAsync(cancellation);
        }
    }

    private async ValueTask<bool> IsDueAsync(Task waiting, TimeSpan delay)
    {
        if (delay > TimeSpan.Zero)
        {
            var aligned = (Tick * Math.Floor(delay / Tick)) + time.UntilTick(Tick);
            await Task.WhenAny(waiting, Task.Delay(aligned, time));
        }

        return !waiting.IsCompleted;
    }

    /// <summary>A registration that cannot be renewed must not keep settings from its instance.</summary>
    private async ValueTask<TimeSpan?> TryRenewAsync(CancellationToken cancellation)
    {
        try
        {
            var seconds = await access.Writer(http).ExtendAsync(Service, Id, Generation, cancellation);
            return seconds > 0 ? TimeSpan.FromSeconds(seconds) : null;
        }
        catch (Exception refusal) when (refusal is RegistryException or StoreException)
        {
            return null;
        }
    }

    private async ValueTask ConfirmAsync(CancellationToken cancellation)
    {
        if (!http.Response.HasStarted)
        {
            PollAnswer.Begin(http.Response);
            http.Response.Headers["X-Accel-Buffering"] = "no";
        }

        await http.Response.BodyWriter.WriteAsync(Confirmation, cancellation);
    }
}
