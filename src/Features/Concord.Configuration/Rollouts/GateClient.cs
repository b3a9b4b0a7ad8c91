using System.Net;
using System.Text.Json;
using Concord.Configuration.Model;
using Concord.Configuration.Storage;
using Concord.Documents.Model;

namespace Concord.Configuration.Rollouts;

/// <summary>Asks the sources of remote gates. Their failures become readings. Thread-safe.</summary>
/// <param name="handler">Decides which addresses may be reached. It is called at the first use.</param>
public sealed class GateClient(ConfigStore store, Func<HttpMessageHandler> handler) : IDisposable
{
    /// <summary>A series for each of ten thousand instances fits.</summary>
    private const int AnswerBytesMax = 4 << 20;

    private readonly Lazy<HttpClient> _http = new(() =>
        new(handler()) { Timeout = TimeSpan.FromSeconds(10), MaxResponseContentBufferSize = AnswerBytesMax }
    );

    public void Dispose()
    {
        if (_http.IsValueCreated)
        {
            _http.Value.Dispose();
        }
    }

    internal static GateReading[] Unmeasured(RolloutPlan plan) =>
        [
            .. plan.Gates.Select(
                (gate, index) =>
                    new GateReading(
                        (gate.Query is null ? "webhook" : "prometheus") + (plan.Gates.Count > 1 ? $"-{index + 1}" : ""),
                        GateVerdict.NoData,
                        null,
                        gate.Max ?? gate.Min ?? 0,
                        "not measured in this step yet"
                    )
            ),
        ];

    internal Task<GateReading[]> MeasureAsync(Rollout rollout, Fleet fleet, CancellationToken cancellation) =>
        Task.WhenAll(rollout.Plan.Gates.Zip(Unmeasured(rollout.Plan), async (gate, reading) =>
            {
                var (verdict, value, summary) = await AskAsync(gate, rollout, fleet, cancellation);
                return reading with { Verdict = verdict, Value = value, Summary = summary };
            }));

    private async Task<(GateVerdict, double?, string)> AskAsync(
        RemoteGate gate,
        Rollout rollout,
        Fleet fleet,
        CancellationToken cancellation
    )
    {
        var compares = gate.Query?.Contains(PrometheusGate.Stable, StringComparison.Ordinal) == true;
        if (compares && rollout.Steps.Count > 1 && fleet.Rest.All(static one => one.Uptake == Uptake.Unreported))
        {
            return (GateVerdict.Skipped, null, "no stable instance is left to compare with");
        }

        try
        {
            using var request = gate.Query is null
                ? WebhookGate.Request(gate, rollout, fleet)
                : PrometheusGate.Request(gate, fleet, isTrial: rollout.Steps.Count == 0);
            foreach (var header in gate.Headers ?? [])
            {
                request.Headers.TryAddWithoutValidation(header.Name, GateSecrets.Open(store.State(), header));
            }

            using var response = await _http.Value.SendAsync(request, cancellation);

            // Prometheus explains these two in its body.
            var isExplained = response.StatusCode is HttpStatusCode.BadRequest or HttpStatusCode.UnprocessableEntity;
            if (!response.IsSuccessStatusCode && (gate.Query is null || !isExplained))
            {
                return (GateVerdict.Error, null, $"the answer has the status {(int)response.StatusCode}");
            }

            using var answer = JsonDocument.Parse(await response.Content.ReadAsByteArrayAsync(cancellation));
            return gate.Query is null
                ? WebhookGate.Judge(gate, answer.RootElement)
                : PrometheusGate.Judge(gate, answer.RootElement);
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            return (GateVerdict.Error, null, "the answer is not JSON");
        }
        catch (HttpRequestException error)
        {
            // The message for a malformed answer quotes it.
            var message = error.GetBaseException().Message.TrimEnd('.');
            var isUnsent =
                error.HttpRequestError
                is HttpRequestError.NameResolutionError
                    or HttpRequestError.ConnectionError
                    or HttpRequestError.SecureConnectionError;
            return (GateVerdict.Error, null, isUnsent ? message : gate.Quote(message));
        }
        catch (ConfigException error)
        {
            return (GateVerdict.Error, null, $"the secret of a header cannot be read ({error.Error.Word})");
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return (GateVerdict.Error, null, "no answer came in time");
        }
    }
}
