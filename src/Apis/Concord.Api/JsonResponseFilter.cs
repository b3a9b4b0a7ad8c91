using System.Buffers;
using System.Text.Json;
using Concord.Admission;
using Concord.Http.Calls;
using Concord.Http.Grpc;
using Concord.Store;
using Microsoft.AspNetCore.Http.Json;
using Microsoft.Extensions.Options;

namespace Concord.Api;

/// <summary>The response to a write that may have been only a preview.</summary>
public interface IDryRunBody
{
    bool DryRun { get; }
}

/// <summary>
/// An endpoint filter that charges the value of a typed result. JSON is written in small parts, but the objects that it
/// is written from stay in memory until the client has read the last part.
/// </summary>
public sealed class JsonResponseFilter(IOptions<JsonOptions> json)
{
    /// <summary>The objects take about this many times the size of their JSON.</summary>
    private const int Copies = 2;

    public async ValueTask<object?> FilterAsync(EndpointFilterInvocationContext context, EndpointFilterDelegate next)
    {
        var http = context.HttpContext;
        var result = await next(context);
        var answer = (result as INestedHttpResult)?.Result ?? result;
        if (
            answer is not IValueHttpResult { Value: { } body }
            || answer.GetType().GenericTypeArguments is not [var declared]
            || JsonBytes(body, declared) is not (> LeanCall.SmallBytes and var bytes)
            || http.Features.Get<RequestMemory>()?.TryGrowList(Copies * bytes) != false
        )
        {
            return result;
        }

        if (HttpMethods.IsGet(http.Request.Method) || http.Policy().IsReadOnly || body is IDryRunBody { DryRun: true })
        {
            throw new StoreException(StoreFailure.TooManyRequests, MemoryBudget.ExhaustedMessage);
        }

        // The write was made, and a refusal would say that it was not.
        http.Abort();
        return TypedResults.Empty;
    }

    private long JsonBytes(object body, Type declared)
    {
        using var writer = new Utf8JsonWriter(new Nowhere());
        JsonSerializer.Serialize(writer, body, json.Value.SerializerOptions.GetTypeInfo(declared));
        return writer.BytesCommitted + writer.BytesPending;
    }

    /// <summary>Writes each part over the previous one.</summary>
    private sealed class Nowhere : IBufferWriter<byte>
    {
        private byte[] _part = new byte[1024];

        public void Advance(int count)
        {
            // Nothing is kept.
        }

        public Memory<byte> GetMemory(int sizeHint = 0) =>
            sizeHint <= _part.Length ? _part : _part = new byte[sizeHint];

        public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;
    }
}
