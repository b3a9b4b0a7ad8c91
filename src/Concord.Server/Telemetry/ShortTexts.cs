using System.Diagnostics;
using OpenTelemetry;
using OpenTelemetry.Logs;

namespace Concord.Server.Telemetry;

/// <summary>
/// Cuts long texts before they wait for the collector. Some thousand spans and messages wait while it is slow, and
/// anybody can put 32 KiB into each of them with the headers of a request.
/// </summary>
internal static class ShortTexts
{
    private const int SpanCharactersMax = 256;
    private const int MessageCharactersMax = 2048;

    /// <summary>W3C Trace Context asks to keep at least this much.</summary>
    private const int StateCharactersMax = 512;

    private static string? Cut(string? text, int most) => text?.Length > most ? text[..most] : text;

    public sealed class OfSpans : BaseProcessor<Activity>
    {
        public override void OnEnd(Activity data)
        {
            // A span keeps its parent.
            for (var span = data; span is not null; span = span.Parent)
            {
                foreach (
                    var (name, text) in span.Tags.Where(static tag => tag.Value?.Length > SpanCharactersMax).ToList()
                )
                {
                    span.SetTag(name, Cut(text, SpanCharactersMax));
                }

                // A part of a state would not be valid.
                if (span.TraceStateString?.Length > StateCharactersMax)
                {
                    span.TraceStateString = null;
                }
            }
        }
    }

    /// <summary>
    /// Keeps baggage out of the web server's span. It is not exported, and OpenTelemetry may replace that span with
    /// another one, which keeps it where no processor can reach it.
    /// </summary>
    public sealed class WithoutBaggage(DistributedContextPropagator inner) : DistributedContextPropagator
    {
        public override IReadOnlyCollection<string> Fields => inner.Fields;

        public override void Inject(Activity? activity, object? carrier, PropagatorSetterCallback? setter) =>
            inner.Inject(activity, carrier, setter);

        public override void ExtractTraceIdAndState(
            object? carrier,
            PropagatorGetterCallback? getter,
            out string? traceId,
            out string? traceState
        ) => inner.ExtractTraceIdAndState(carrier, getter, out traceId, out traceState);

        public override IEnumerable<KeyValuePair<string, string?>>? ExtractBaggage(
            object? carrier,
            PropagatorGetterCallback? getter
        ) => null;
    }

    public sealed class OfMessages : BaseProcessor<LogRecord>
    {
        public override void OnEnd(LogRecord data)
        {
            data.FormattedMessage = Cut(data.FormattedMessage, MessageCharactersMax);
            data.Attributes = data
                .Attributes?.Select(static one =>
                    one.Value is string text
                        ? new KeyValuePair<string, object?>(one.Key, Cut(text, MessageCharactersMax))
                        : one
                )
                .ToList();
        }
    }
}
