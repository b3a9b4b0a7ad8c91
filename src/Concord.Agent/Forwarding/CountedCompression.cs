using System.IO.Compression;
using Grpc.Net.Compression;

namespace Concord.Agent.Forwarding;

/// <summary>Counts a compressed request with its real size, which can be a thousand times as large.</summary>
internal sealed class CountedCompression(ICompressionProvider inner) : ICompressionProvider
{
    public string EncodingName => inner.EncodingName;

    public Stream CreateCompressionStream(Stream stream, CompressionLevel? compressionLevel) =>
        inner.CreateCompressionStream(stream, compressionLevel);

    public Stream CreateDecompressionStream(Stream stream)
    {
        var call = CallBudget.Current!;
        using var source = inner.CreateDecompressionStream(stream);
        var request = new MemoryStream();
        Span<byte> part = stackalloc byte[4 << 10];
        while (request.Length <= AgentProcess.MessageBytesMax && source.Read(part) is > 0 and var read)
        {
            if (!call.TryHoldRequest(CallBudget.RequestCopies * (request.Length + read)))
            {
                throw call.Reset();
            }

            request.Write(part[..read]);
        }

        if (!call.TryHoldMessage(new(request.GetBuffer(), 0, (int)request.Length)))
        {
            throw call.Reset();
        }

        request.Position = 0;
        return request;
    }
}
