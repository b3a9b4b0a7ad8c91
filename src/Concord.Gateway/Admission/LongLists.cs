using Concord.Admission;
using Concord.Transport.Calls;

namespace Concord.Gateway.Admission;

/// <summary>Lets the gateway receive only a few long lists of instances at the same time. Thread-safe.</summary>
/// <param name="messageBytes">See <see cref="Capacity.MessageBytes"/>.</param>
internal sealed class LongLists(AdmissionControl admission, int messageBytes, TimeProvider time) : AnswerThrottle(time)
{
    private readonly FairScheduler _usual = admission.Scheduler(WorkClass.GatewayList(messageBytes));
    private readonly FairScheduler _long = admission.Scheduler(WorkClass.GatewayLongList(messageBytes));

    /// <summary>A service has one message at a time, so the order of arrival is fair.</summary>
    protected override async ValueTask<Permit?> AcquireAsync(
        long bytes,
        long earlierBytes,
        CancellationToken cancellation
    ) =>
        bytes > ShortBytes
            ? await (bytes > UsualBytes ? _long : _usual).AcquireAsync("", cancellation).ConfigureAwait(false)
            : null;
}
