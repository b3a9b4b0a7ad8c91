using System.Text.Json;
using Concord.Http.Calls;
using Google.Protobuf;
using Grpc.Core;

namespace Concord.Api.Etcd.Json;

/// <summary>
/// One POST request. A stream of requests is a sequence of JSON values, and a stream of answers has one line for each.
/// </summary>
/// <param name="hasRequestStream">The method takes a stream of requests.</param>
internal sealed class HttpExchange(HttpContext http, bool hasRequestStream = false) : IGatewayExchange
{
    private const string Json = "application/json";

    public async IAsyncEnumerable<JsonElement> RequestsAsync(
        [System.Runtime.CompilerServices.EnumeratorCancellation] CancellationToken cancellation
    )
    {
        var stream = hasRequestStream ? http.Request.Body as CountedStream : null;
        stream?.BeginStream(http);
        var values = JsonSerializer.DeserializeAsyncEnumerable(
            http.Request.Body,
            GatewayJson.Default.JsonElement,
            topLevelValues: true,
            cancellation
        );
        await foreach (var value in values.WithCancellation(cancellation))
        {
            yield return value;
            stream?.EndMessage();
        }
    }

    public bool TryReserve(long bytes) => http.Features.Get<RequestMemory>()?.TryReserveAnswer(bytes) != false;

    public async Task AnswerAsync(Action<TextWriter> write, bool isLast, CancellationToken cancellation)
    {
        SetHeaders(isOfStream: false);
        await http.Response.StartAsync(cancellation);
        JsonAnswers.Write(write, http.Response.BodyWriter);
        await http.Response.BodyWriter.FlushAsync(cancellation);
    }

    public async Task SendAsync(IMessage answer, bool isOfStream, CancellationToken cancellation)
    {
        SetHeaders(isOfStream);
        await http.Response.StartAsync(cancellation);
        var output = http.Response.BodyWriter;
        if (isOfStream)
        {
            JsonAnswers.WriteLine(answer, output);
        }
        else
        {
            JsonAnswers.Write(answer, isOfStream: false, output);
        }

        await output.FlushAsync(cancellation);
    }

    public Task FailAsync(Status status)
    {
        if (http.Response.HasStarted)
        {
            return http.Response.WriteAsync($"{{\"error\":{GatewayErrors.ToJson(status)}}}\n", http.RequestAborted);
        }

        http.Response.StatusCode = GatewayErrors.HttpStatus(status.StatusCode);
        http.Response.ContentType = Json;
        return http.Response.WriteAsync(GatewayErrors.ToJson(status), http.RequestAborted);
    }

    private void SetHeaders(bool isOfStream)
    {
        if (http.Response.HasStarted)
        {
            return;
        }

        http.Response.ContentType = Json;
        if (!isOfStream)
        {
            http.Response.Headers["Grpc-Metadata-Content-Type"] = "application/grpc";
        }
    }
}
