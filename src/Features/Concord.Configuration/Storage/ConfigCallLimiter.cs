using Concord.Admission;
using Concord.Documents.Model;
using Concord.Http;
using Concord.Http.InProcess;
using Concord.Store;
using Grpc.Core;
using Grpc.Core.Interceptors;

namespace Concord.Configuration.Storage;

/// <summary>
/// Limits how many calls work on configurations at the same time. A short request can need tens of megabytes until its
/// answer is made. The other calls wait, and their users take turns.
/// </summary>
/// <remarks>
/// A call takes its place after it has read the store, so it holds none while it waits for its client or for a leader.
/// Edits keep their place while they write. They have places of their own, so a slow disk does not delay services.
/// </remarks>
public sealed class ConfigCallLimiter : Interceptor
{
    /// <summary>If the store does not answer, an edit must not wait for the timeout of each earlier one.</summary>
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(30);

    /// <summary>
    /// After this time, a call is ended if another user waits for its place. Clients wait about twice as long for an
    /// answer, and usual calls take milliseconds.
    /// </summary>
    internal static readonly TimeSpan WorkMax = TimeSpan.FromSeconds(5);

    private readonly TimeProvider _time;
    private readonly HeapGuard? _heap;

    public int Places { get; } = ResourceLimits.ConfigCalls(ProcessLimits.MemoryBytes);

    public FairPlaces Reading { get; }

    public FairPlaces Editing { get; }

    public ConfigCallLimiter(TimeProvider time, HeapGuard? heap = null) =>
        (Reading, Editing, _time, _heap) = (new(Places), new(Places), time, heap);

    public static StoreException TookTooLong() =>
        new(
            StoreFailure.TooManyRequests,
            "This call took too long while other users were waiting, so it was ended and changed nothing."
        );

    /// <summary>The call may take a place until the result is disposed.</summary>
    public Turn Begin(HttpContext http)
    {
        var turn = new Turn(this, http.Caller()?.User ?? ForwardedClient.AddressOf(http));
        http.Features.Set(turn);
        LongWork.Begin(turn.GiveWay);
        return turn;
    }

    public override async Task<TResponse> UnaryServerHandler<TRequest, TResponse>(
        TRequest request,
        ServerCallContext context,
        UnaryServerMethod<TRequest, TResponse> continuation
    )
    {
        using var turn = Begin(context.GetHttpContext());
        return await continuation(request, context);
    }

    public sealed class Turn(ConfigCallLimiter turns, string user) : ICallTurn, IDisposable
    {
        private FairPlaces? _held;
        private long _began;
        private int? _shortages;

        public async ValueTask TakeAsync(bool isToServe, CancellationToken cancellation)
        {
            if (_held is not null)
            {
                return;
            }

            var places = isToServe ? turns.Reading : turns.Editing;
            using var timeLimit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            timeLimit.CancelAfter(WaitMax);
            try
            {
                await places.EnterToWorkAsync(user, timeLimit.Token);
            }
            catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
            {
                throw new StoreException(
                    StoreFailure.TooManyRequests,
                    "Too many calls for configurations are waiting, so this server did not start this one."
                );
            }

            (_began, _shortages, _held) = (turns._time.GetTimestamp(), turns._heap?.Shortages, places);
        }

        public void GiveWay()
        {
            if (_held is { } places && turns._time.GetElapsedTime(_began) > WorkMax && places.HasWaitingBesides(user))
            {
                throw TookTooLong();
            }

            // No limit knows all that a call collects over its steps.
            if (_held is not null && _shortages != turns._heap?.Shortages)
            {
                throw new StoreException(
                    StoreFailure.TooManyRequests,
                    "The memory of this server was nearly used up, so this call was ended and changed nothing."
                );
            }
        }

        public void Dispose()
        {
            _held?.Leave();
            _held = null;
        }
    }
}
