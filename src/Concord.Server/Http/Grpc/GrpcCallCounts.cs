using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Globalization;
using Grpc.AspNetCore.Server;
using Grpc.Core;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Primitives;

namespace Concord.Server.Http.Grpc;

/// <summary>
/// Counts gRPC calls by service, method, type and code, with the names and labels of Go's servers. The code is read
/// from the trailers after the answer, so a call only increases two counters and allocates nothing.
/// </summary>
/// <remarks>
/// As in etcd, each method has a series for each code from the start. If a series began with its first failure, a rate
/// over it would miss that failure.
/// </remarks>
internal sealed class GrpcCallCounts
{
    /// <summary>The names of the codes by number, in Go's spelling.</summary>
    private static readonly string[] Codes =
    [
        "OK",
        "Canceled",
        "Unknown",
        "InvalidArgument",
        "DeadlineExceeded",
        "NotFound",
        "AlreadyExists",
        "PermissionDenied",
        "ResourceExhausted",
        "FailedPrecondition",
        "Aborted",
        "OutOfRange",
        "Unimplemented",
        "Internal",
        "Unavailable",
        "DataLoss",
        "Unauthenticated",
    ];

    private const string StatusTrailer = "grpc-status";

    private readonly (string Service, string Method, string Type)[] _methods;
    private readonly Dictionary<IMethod, int> _indexes = [];
    private readonly StripedCounters _started;
    private readonly StripedCounters _handled;
    private readonly Histogram<double>? _handling;
    private readonly Func<object, Task> _ended;

    /// <param name="withTimes">Measure the duration of each call too (<c>--metrics extensive</c>). This allocates a few
    /// labels for each call.</param>
    public GrpcCallCounts(Meter meter, MappedMethods methods, bool withTimes)
    {
        _methods = new (string, string, string)[methods.Count];
        foreach (var method in methods)
        {
            _methods[_indexes.Count] = (method.ServiceName, method.Name, TypeOf(method.Type));
            _indexes.Add(method, _indexes.Count);
        }

        _started = new(_methods.Length);
        _handled = new(_methods.Length * Codes.Length);
        _ended = Ended;
        meter.CreateObservableCounter("grpc_server_started_total", Started, description: "gRPC calls that began.");
        meter.CreateObservableCounter(
            "grpc_server_handled_total",
            Handled,
            description: "gRPC calls that ended, by their code."
        );
        _handling = !withTimes
            ? null
            : meter.CreateHistogram(
                "grpc_server_handling_seconds",
                "s",
                "How long gRPC calls took.",
                tags: null,
                new InstrumentAdvice<double>
                {
                    HistogramBucketBoundaries = [.005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5, 10],
                }
            );
    }

    /// <summary>A middleware after routing.</summary>
    public RequestDelegate Count(RequestDelegate next)
    {
        if (_handling is { } handling)
        {
            return context =>
                IndexOf(context) is var index and >= 0 ? TimeAsync(next, context, index, handling) : next(context);
        }

        return context =>
        {
            if (IndexOf(context) is var index and >= 0)
            {
                _started.Add(index);
                context.Response.OnCompleted(_ended, context);
            }

            return next(context);
        };
    }

    /// <summary>The counts of a method whose handler runs before this middleware.</summary>
    public GrpcCallCount Of(string service, string method) =>
        new(
            _started,
            _handled,
            Array.FindIndex(_methods, one => one.Service == service && one.Method == method),
            Codes.Length
        );

    private static string TypeOf(MethodType type) =>
        type switch
        {
            MethodType.Unary => "unary",
            MethodType.ClientStreaming => "client_stream",
            MethodType.ServerStreaming => "server_stream",
            _ => "bidi_stream",
        };

    private static int CodeOf(HttpContext context)
    {
        // An answer without a message has the status in its headers.
        StringValues status = default;
        if (
            context.Features.Get<IHttpResponseTrailersFeature>()?.Trailers.TryGetValue(StatusTrailer, out status)
                != true
            && !context.Response.Headers.TryGetValue(StatusTrailer, out status)
        )
        {
            status = StringValues.Empty;
        }

        if (
            int.TryParse(status.ToString(), CultureInfo.InvariantCulture, out var code)
            && code >= 0
            && code < Codes.Length
            && code != (int)StatusCode.Unknown
        )
        {
            return code;
        }

        // The client has disconnected and gets no answer. The exception of the handler would look like a fault.
        return context.RequestAborted.IsCancellationRequested ? (int)StatusCode.Cancelled : (int)StatusCode.Unknown;
    }

    private async Task TimeAsync(RequestDelegate next, HttpContext context, int index, Histogram<double> handling)
    {
        _started.Add(index);
        context.Response.OnCompleted(_ended, context);
        var began = Stopwatch.GetTimestamp();
        try
        {
            await next(context);
        }
        finally
        {
            var (service, method, type) = _methods[index];
            handling.Record(
                Stopwatch.GetElapsedTime(began).TotalSeconds,
                new("grpc_type", type),
                new("grpc_service", service),
                new("grpc_method", method)
            );
        }
    }

    private int IndexOf(HttpContext context) =>
        context.GetEndpoint()?.Metadata.GetMetadata<GrpcMethodMetadata>() is { } metadata
        && _indexes.TryGetValue(metadata.Method, out var index)
            ? index
            : -1;

    private Task Ended(object state)
    {
        var context = (HttpContext)state;
        _handled.Add((IndexOf(context) * Codes.Length) + CodeOf(context));
        return Task.CompletedTask;
    }

    private IEnumerable<Measurement<long>> Started()
    {
        for (var i = 0; i < _methods.Length; i++)
        {
            var (service, method, type) = _methods[i];
            yield return new(
                _started[i],
                new("grpc_type", type),
                new("grpc_service", service),
                new("grpc_method", method)
            );
        }
    }

    private IEnumerable<Measurement<long>> Handled()
    {
        for (var i = 0; i < _methods.Length * Codes.Length; i++)
        {
            var (service, method, type) = _methods[i / Codes.Length];
            yield return new(
                _handled[i],
                new("grpc_type", type),
                new("grpc_service", service),
                new("grpc_method", method),
                new("grpc_code", Codes[i % Codes.Length])
            );
        }
    }
}

/// <summary>The counts of one method, for a handler that counts its calls itself.</summary>
internal sealed class GrpcCallCount(StripedCounters started, StripedCounters handled, int index, int codes)
{
    public void Started() => started.Add(index);

    public void Handled(StatusCode code) => handled.Add((index * codes) + (int)code);
}
