using Google.Protobuf;

namespace Concord.Benchmarks.Http2;

/// <summary>
/// A call whose answer seldom changes. An answer with the same bytes as the last one gives the same object again, so
/// the caller need not check it again. Parsing a long answer costs more than a fast server needs to send it, and the
/// load generator would take that time from the server.
/// </summary>
internal sealed class RepeatedRead<TResponse>(Http2Connection connection, string path, MessageParser<TResponse> parser)
    : UnaryCall<TResponse>(connection, path, parser)
    where TResponse : class, IMessage<TResponse>
{
    private byte[] _bytes = [];
    private TResponse? _parsed;

    protected override TResponse Parse(ReadOnlySpan<byte> message)
    {
        if (_parsed is null || !message.SequenceEqual(_bytes))
        {
            _parsed = base.Parse(message);
            _bytes = message.ToArray();
        }

        return _parsed;
    }
}
