using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Globalization;
using Grpc.AspNetCore.Server;
using Grpc.Core;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Primitives;

namespace Concord.Http.Grpc;

/// <summary>
/// Counts gRPC calls by service, method, type and code, with the names and labels of Go's servers. The code is read
/// from the trailers after the answer, so a call only increases two counters and allocates nothing.
/// </summary>
/// <remarks>
/// As in etcd, each method has a series for each code from the start. If a series began with its first failure, a rate
/// over it would miss that failure.
/// </remarks>
public sealed class GrpcCallCounts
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

    private readonly IEnumerable<IMethod> _methods;
    private readonly ConcurrentDictionary<string, GrpcCallCount> _byPath = [];
    private readonly Histogram<double>? _handling;
    private readonly Func<object, Task> _ended;

    /// <param name="methods">All methods. They are read only for a report of the counts.</param>
    /// <param name="withTimes">Measure the duration of each call too (<c>--metrics extensive</c>). This allocates a few
    /// labels for each call.</param>
    public GrpcCallCounts(Meter meter, IEnumerable<IMethod> methods, bool withTimes)
    {
        _methods = methods;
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
                MethodOf(context) is { } method ? TimeAsync(next, context, method, handling) : next(context);
        }

        return context =>
        {
            if (MethodOf(context) is { } method)
            {
                Begin(context, method);
            }

            return next(context);
        };
    }

    /// <summary>The counts of a method. A handler that runs before this middleware increases them itself.</summary>
    public GrpcCallCount Of(string path) => _byPath.GetOrAdd(path, static _ => new());

    private static IMethod? MethodOf(HttpContext context) =>
        context.GetEndpoint()?.Metadata.GetMetadata<GrpcMethodMetadata>()?.Method;

    private static TagList LabelsOf(IMethod method) =>
        new()
        {
            { "grpc_type", TypeOf(method.Type) },
            { "grpc_service", method.ServiceName },
            { "grpc_method", method.Name },
        };

    private static string TypeOf(MethodType type) =>
        type switch
        {
            MethodType.Unary => "unary",
            MethodType.ClientStreaming => "client_stream",
            MethodType.ServerStreaming => "server_stream",
            _ => "bidi_stream",
        };

    private static StatusCode CodeOf(HttpContext context)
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
            return (StatusCode)code;
        }

        // The client has disconnected and gets no answer. The exception of the handler would look like a fault.
        return context.RequestAborted.IsCancellationRequested ? StatusCode.Cancelled : StatusCode.Unknown;
    }

    private async Task TimeAsync(RequestDelegate next, HttpContext context, IMethod method, Histogram<double> handling)
    {
        Begin(context, method);
        var began = Stopwatch.GetTimestamp();
        try
        {
            await next(context);
        }
        finally
        {
            handling.Record(Stopwatch.GetElapsedTime(began).TotalSeconds, LabelsOf(method));
        }
    }

    private void Begin(HttpContext context, IMethod method)
    {
        Of(method.FullName).Started();
        context.Response.OnCompleted(_ended, context);
    }

    private Task Ended(object state)
    {
        var context = (HttpContext)state;
        Of(MethodOf(context)!.FullName).Handled(CodeOf(context));
        return Task.CompletedTask;
    }

    private IEnumerable<Measurement<long>> Started() =>
        _methods.Select(method => new Measurement<long>(Of(method.FullName).CountStarted(), LabelsOf(method)));

    private IEnumerable<Measurement<long>> Handled()
    {
        foreach (var method in _methods)
        {
            var count = Of(method.FullName);
            for (var code = 0; code < Codes.Length; code++)
            {
                var labels = LabelsOf(method);
                labels.Add("grpc_code", Codes[code]);
                yield return new(count.CountHandled((StatusCode)code), labels);
            }
        }
    }
}

/// <summary>The counts of one method.</summary>
public sealed class GrpcCallCount
{
    /// <summary>The index of the started calls. Each lower index is a status code.</summary>
    private const int StartedIndex = (int)StatusCode.Unauthenticated + 1;

    private readonly StripedCounters _counts = new(StartedIndex + 1);

    public void Started() => _counts.Add(StartedIndex);

    public void Handled(StatusCode code) => _counts.Add((int)code);

    public long CountStarted() => _counts[StartedIndex];

    public long CountHandled(StatusCode code) => _counts[(int)code];
}
