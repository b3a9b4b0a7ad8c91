using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using Concord.Admission;
using Concord.Api.Native.Rpc;
using Concord.Configuration.Delivery;
using Concord.Configuration.Resolution;
using Concord.Documents.Model;
using Concord.Http.Calls;
using Concord.Http.Grpc;
using Concord.Kernel;
using Concord.Protocol.V1;
using Concord.Store;
using Google.Protobuf;

namespace Concord.Api.Native.Configs.Rpc;

/// <summary>
/// One Watch call. It takes subscriptions and reports, and writes encoded events. These go directly into the pipe of
/// the response, because the writer of the stream would encode each message again.
/// </summary>
internal sealed class GrpcWatchConnection(
    ConfigHub hub,
    ConfigReader reader,
    RequestMemory? call,
    TimeProvider time,
    PipeWriter output
) : WatchConnection
{
    /// <summary>The objects of a refusal, without its texts.</summary>
    private const int RefusalBytes = 256;

    private readonly Queue<(int Subscription, WatchEvent.Refusal Event)> _refusals = new();
    private readonly Lock _refusalsLock = new();

    public override string Protocol => "grpc";

    public override bool CarriesReports => true;

    /// <summary>True if only a further request can lead to a message.</summary>
    public bool HasNothingToSend => Subscriptions.Count == 0 && WaitingBytes() == 0;

    public async ValueTask TakeAsync(WatchConfigRequest request, CancellationToken cancellation)
    {
        switch (request.RequestCase)
        {
            case WatchConfigRequest.RequestOneofCase.Subscribe:
                await SubscribeAsync(request.Subscribe, cancellation);
                break;
            case WatchConfigRequest.RequestOneofCase.Unsubscribe:
                if (Find(request.Unsubscribe.Subscription) is { } over)
                {
                    hub.Unsubscribe(over);
                }

                break;
            case WatchConfigRequest.RequestOneofCase.Report when request.Report.Pods is { } pods:
                Take(pods);
                break;
            case WatchConfigRequest.RequestOneofCase.Report:
                Take(request.Report);
                break;
            case WatchConfigRequest.RequestOneofCase.Answer:
                var answer = request.Answer;
                reader.Answer(answer.Id, answer.HasAccepted ? answer.Accepted : null, answer.Reason);
                break;
            default:
                throw RpcErrors.Of(
                    new ConfigError(
                        ConfigErrorCode.InvalidRequest,
                        "The request is empty.",
                        "request",
                        "Send subscribe, unsubscribe, report or answer."
                    )
                );
        }

        if (call?.TryHoldList(Subscriptions.Sum(static one => one.HeldBytes) + WaitingBytes()) == false)
        {
            throw RpcErrors.Of(new StoreException(StoreFailure.TooManyRequests, MemoryBudget.ExhaustedMessage));
        }
    }

    /// <summary>All instances confirm a release at once. A report without texts needs no further memory.</summary>
    public bool TryTakeShortReport(WatchConfigRequest request)
    {
        if (
            request.Report
            is not { Reason.Length: 0, Usage: null, Pods: null, ChangedKeys.Count: 0, RestartKeys.Count: 0 } report
        )
        {
            return false;
        }

        Take(report);
        return true;
    }

    protected override ValueTask WriteAsync(int subscription, WatchEvent next)
    {
        var message = next.Proto;
        SharedMessage.Hold(message, call);
        WatchFrame.Begin(output, subscription, message.Length);
        return SendAsync(message);
    }

    /// <summary>If the client is gone, the token of the call says so.</summary>
    private async ValueTask SendAsync(ReadOnlyMemory<byte> message) =>
        await SharedMessage.WriteAsync(output, message, call, CancellationToken.None);

    protected override (int Subscription, WatchEvent Event)? TakeExtra()
    {
        lock (_refusalsLock)
        {
            return _refusals.TryDequeue(out var refusal) ? refusal : null;
        }
    }

    private async ValueTask SubscribeAsync(WatchConfigRequest.Types.Subscribe subscribe, CancellationToken cancellation)
    {
        if (Find(subscribe.Subscription) is { } replaced)
        {
            hub.Unsubscribe(replaced, isGoodbye: !replaced.IsRefused);
        }

        try
        {
            if (Subscriptions.Count >= ConfigLimits.SubscriptionsPerStream)
            {
                throw new ConfigException(
                    new ConfigError(
                        ConfigErrorCode.TooLarge,
                        $"The stream has {Subscriptions.Count} subscriptions; more are not allowed.",
                        "subscribe",
                        "Stack configurations in one view by their names."
                    )
                );
            }

            var key = Requests.View(subscribe.View, "subscribe.view");
            await reader.SubscribeAsync(
                this,
                subscribe.Subscription,
                new(key, Identity(subscribe.Instance))
                {
                    QuestionFormat = Requests.OptionalFormat(subscribe.QuestionFormat, "subscribe.question_format"),
                },
                new(subscribe.KnownRevision, Cut(subscribe.KnownVersion, ConfigLimits.LabelCharacters)),
                cancellation
            );
        }
        catch (ConfigException e)
        {
            Refuse(subscribe.Subscription, e.Error);
        }
        catch (StoreException e)
        {
            throw RpcErrors.Of(e);
        }
    }

    private void Refuse(int subscription, ConfigError error)
    {
        lock (_refusalsLock)
        {
            if (_refusals.Count >= ConfigLimits.SubscriptionsPerStream)
            {
                throw RpcErrors.Of(
                    new ConfigError(
                        ConfigErrorCode.TooLarge,
                        "Too many refused subscriptions wait to be read.",
                        "subscribe",
                        "Read the stream, and correct the subscriptions."
                    )
                );
            }

            _refusals.Enqueue((subscription, new WatchEvent.Refusal(error)));
        }

        hub.Signal(this);
    }

    /// <summary>The refusals that wait for a slow client. Each may list the names that exist.</summary>
    private long WaitingBytes()
    {
        lock (_refusalsLock)
        {
            return _refusals.Sum(static one =>
                RefusalBytes + (sizeof(char) * (one.Event.Error.Message.Length + one.Event.Error.Remedy.Length))
            );
        }
    }

    private ViewSubscription? Find(int number) =>
        Subscriptions.FirstOrDefault(subscription => subscription.Number == number);

    /// <summary>A report for a subscription that has just ended is ignored.</summary>
    private void Take(WatchConfigRequest.Types.Report report)
    {
        if (Find(report.Subscription) is { } subscription)
        {
            // A rejection leaves the mark. Otherwise a census could find the release applied and no longer watched.
            if (report.Outcome == WatchConfigRequest.Types.Outcome.Applied)
            {
                subscription.IsWatched = report.IsWatched;
            }

            hub.Keys.Take(
                subscription,
                new(report.ChangedKeys, report.RestartKeys, KeyReport.Encode(report.Usage), report.Restart)
            );
            subscription.Take(Report(report));
        }
    }

    private void Take(WatchConfigRequest.Types.PodReport report)
    {
        if (Find(report.Subscription) is { } subscription)
        {
            var version = Cut(report.Version, ConfigLimits.LabelCharacters);
            hub.Keys.Take(subscription, version, WorkloadPods.From(report.Pods ?? new()));
        }
    }

    private ApplyReport Report(WatchConfigRequest.Types.Report report) =>
        new(
            Cut(report.Version, ConfigLimits.LabelCharacters),
            report.Release,
            report.Outcome == WatchConfigRequest.Types.Outcome.Applied,
            Cut(report.Reason, ConfigLimits.ReasonCharacters),
            time.GetUtcNow().ToUnixTimeMilliseconds()
        )
        {
            Retry = report.HasRetry ? report.Retry : null,
        };

    private static InstanceIdentity? Identity(Instance? instance) =>
        instance is null
            ? null
            : InstanceIdentity.From(instance.Id, instance.Host, instance.ProcessId, instance.Client) with
            {
                Workload = instance.Workload,
                Validator = instance.Validator,
                ProgramRestarts = instance.ProgramRestarts,
            };

    private static string Cut(string text, int charactersMax) =>
        text.Length <= charactersMax ? text : text[..charactersMax];
}

/// <summary>
/// Begins a WatchConfigResponse with its gRPC prefix. The number of the subscription belongs to the stream. The event
/// after it was encoded once for all streams.
/// </summary>
internal static class WatchFrame
{
    private const byte SubscriptionTag =
        (WatchConfigResponse.SubscriptionFieldNumber << 3) | (int)WireFormat.WireType.Varint;

    public static void Begin(IBufferWriter<byte> output, int subscription, int eventBytes)
    {
        var numberBytes = subscription == 0 ? 0 : 1 + CodedOutputStream.ComputeInt32Size(subscription);
        var head = output.GetSpan(LeanCall.PrefixBytes + numberBytes);
        head[0] = 0;
        BinaryPrimitives.WriteInt32BigEndian(head[1..], numberBytes + eventBytes);
        if (numberBytes > 0)
        {
            // Negative numbers take ten bytes in a varint: they are sign-extended to 64 bits.
            head[LeanCall.PrefixBytes] = SubscriptionTag;
            Varint.Write(head[(LeanCall.PrefixBytes + 1)..], unchecked((ulong)(long)subscription));
        }

        output.Advance(LeanCall.PrefixBytes + numberBytes);
    }
}
