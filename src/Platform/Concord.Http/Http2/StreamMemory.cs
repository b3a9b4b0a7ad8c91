using Concord.Http.Calls;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace Concord.Http.Http2;

/// <summary>Tells <see cref="HeldStreams"/> how much memory the stream of a request keeps.</summary>
public static class StreamMemory
{
    /// <summary>The first middleware.</summary>
    public static RequestDelegate Weigh(RequestDelegate next) =>
        http => http.Features.Get<Bypass>() is { } bypass ? WeighAsync(http, next, bypass.Streams) : next(http);

    /// <summary>The size of the headers in memory: two bytes for each character.</summary>
    public static long HeaderBytes(IHeaderDictionary headers)
    {
        var characters = 0L;
        foreach (var (name, values) in headers)
        {
            characters += name.Length;
            foreach (var value in values)
            {
                characters += value?.Length ?? 0;
            }
        }

        return sizeof(char) * characters;
    }

    private static async Task WeighAsync(HttpContext http, RequestDelegate next, HeldStreams streams)
    {
        // The target is also kept as path and query.
        var stream = http.Features.GetRequiredFeature<IHttp2StreamIdFeature>().StreamId;
        var target = http.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget;
        streams.Weigh(stream, HeaderBytes(http.Request.Headers) + (2L * sizeof(char) * target.Length));
        try
        {
            await next(http).ConfigureAwait(false);
        }
        finally
        {
            // The stream keeps its features while the end of the answer waits, but these counted only with the call.
            Drop<IFormFeature>(http);
            Drop<IQueryFeature>(http);
            Drop<IRequestCookiesFeature>(http);
        }

        var headerBytes = HeaderBytes(http.Response.Headers);
        streams.WeighAnswerHeaders(stream, headerBytes);
        switch (http.Response.BodyWriter)
        {
            // An error of gRPC has only headers. They wait like a body if the client does not read.
            case CountedAnswer { WrittenBytes: 0 }:
                streams.WeighAnswer(stream, headerBytes, headerBytes);
                break;
            case CountedAnswer answer:
                streams.WeighAnswer(stream, answer.WrittenBytes, answer.LastPartBytes);
                break;
            case { CanGetUnflushedBytes: true, UnflushedBytes: var bytes }:
                streams.WeighAnswer(stream, bytes, bytes);
                break;
        }
    }

    private static void Drop<TFeature>(HttpContext http)
        where TFeature : class
    {
        if (http.Features.Get<TFeature>() is not null)
        {
            http.Features.Set<TFeature>(null);
        }
    }
}
