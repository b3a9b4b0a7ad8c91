using System.Collections;
using Concord.Admission;
using Concord.Http.Calls;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Core.Interceptors;

namespace Concord.Server.WebConsole;

/// <summary>
/// Counts the answers that a page gets from the API. The page keeps them while it waits for its other calls, for its
/// turn and for its client. Short answers count too, because a page may have many of them.
/// </summary>
internal sealed class PageMemory(HttpContext http) : Interceptor
{
    /// <summary>A message and what a page makes of it take about this many times its size.</summary>
    private const int Copies = 6;

    /// <summary>The memory of a message or list without its content, and of a text without its characters.</summary>
    private const int ObjectBytes = 40;

    /// <summary>The same for a map, and for each of its entries.</summary>
    private const int MapBytes = 120;

    private readonly RequestMemory? _share = http.Features.Get<RequestMemory>();

    /// <summary>A form may have been carried out already, so its page must not say that nothing was saved.</summary>
    private readonly StatusCode _refusal = HttpMethods.IsGet(http.Request.Method)
        ? StatusCode.ResourceExhausted
        : StatusCode.Unavailable;

    private long _held;

    public static PageMemory Of(HttpContext http)
    {
        var memory = http.Features.Get<PageMemory>() ?? new(http);
        http.Features.Set(memory);
        return memory;
    }

    /// <summary>The objects of many short fields take far more than <see cref="Copies"/> provides for.</summary>
    public static long BytesOf(IMessage answer) => Math.Max((long)Copies * answer.CalculateSize(), Objects(answer));

    /// <exception cref="RpcException">There is no room for so many more bytes.</exception>
    public void Count(long bytes)
    {
        if (_share?.TryHoldList(Interlocked.Add(ref _held, bytes)) == false)
        {
            // The page may continue without this part.
            Interlocked.Add(ref _held, -bytes);
            throw NoRoom();
        }
    }

    private RpcException NoRoom() => new(new(_refusal, MemoryBudget.ExhaustedMessage + " Try again after a pause."));

    public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
        TRequest request,
        ClientInterceptorContext<TRequest, TResponse> context,
        AsyncUnaryCallContinuation<TRequest, TResponse> continuation
    )
    {
        var call = continuation(request, context);
        var counted = CountAsync(call.ResponseAsync);

        // A page shows its first error and leaves its other calls. Their errors must not be logged as the server's own.
        _ = counted.ContinueWith(
            static failed => failed.Exception,
            CancellationToken.None,
            TaskContinuationOptions.OnlyOnFaulted | TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default
        );
        return new(counted, call.ResponseHeadersAsync, call.GetStatus, call.GetTrailers, call.Dispose);
    }

    private async Task<TResponse> CountAsync<TResponse>(Task<TResponse> answering)
    {
        TResponse answer;
        try
        {
            answer = await answering;
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.Internal && IsReset(e.Status.DebugException))
        {
            // An answer without room has begun already, so the server can only reset its stream.
            throw NoRoom();
        }
        catch (RpcException e)
        {
            // The details of a conflict have the values that collide.
            Count(Copies * e.Trailers.Where(static one => one.IsBinary).Sum(static one => one.ValueBytes.LongLength));
            throw;
        }

        Count(answer is IMessage message ? BytesOf(message) : 0);
        return answer;
    }

    private static bool IsReset(Exception? error) =>
        error is HttpProtocolException || (error is not null && IsReset(error.InnerException));

    private static long Objects(object? value) =>
        value switch
        {
            string { Length: > 0 } text => ObjectBytes + ((long)sizeof(char) * text.Length),
            ByteString { Length: > 0 } bytes => ObjectBytes + bytes.Length,
            IDictionary map => (MapBytes * (map.Count + 1L)) + Elements(map.Keys) + Elements(map.Values),
            IList list => ObjectBytes + Elements(list),
            IMessage message => Fields(message),
            _ => 0,
        };

    private static long Fields(IMessage message)
    {
        var bytes = (long)ObjectBytes;
        foreach (var field in message.Descriptor.Fields.InDeclarationOrder())
        {
            bytes += sizeof(long) + Objects(field.Accessor.GetValue(message));
        }

        return bytes;
    }

    private static long Elements(ICollection elements) =>
        elements.Count == 0 ? 0 : elements.Cast<object>().Sum(Objects);
}
