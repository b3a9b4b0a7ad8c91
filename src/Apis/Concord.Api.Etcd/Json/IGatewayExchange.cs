using System.Text.Json;
using Google.Protobuf;
using Grpc.Core;

namespace Concord.Api.Etcd.Json;

/// <summary>The JSON side of a call: the requests of the client and the answers to it.</summary>
internal interface IGatewayExchange
{
    /// <summary>Reads the requests as they arrive.</summary>
    /// <exception cref="JsonException">The text is not JSON.</exception>
    IAsyncEnumerable<JsonElement> RequestsAsync(CancellationToken cancellation);

    /// <summary>Reserves memory for the longest part of the response. False if it does not fit.</summary>
    bool TryReserve(long bytes);

    /// <summary>Writes the next part of the only answer of a call.</summary>
    Task AnswerAsync(Action<TextWriter> write, bool isLast, CancellationToken cancellation);

    /// <summary>Writes a whole message: the only answer of a call, or the next one of a stream.</summary>
    Task SendAsync(IMessage answer, bool isOfStream, CancellationToken cancellation);

    /// <summary>Ends the exchange with an error.</summary>
    Task FailAsync(Status status);
}
