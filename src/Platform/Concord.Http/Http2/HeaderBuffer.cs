using System.Reflection;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace Concord.Http.Http2;

/// <summary>
/// Kestrel keeps 16 KiB for encoding response headers on each connection, a quarter of the memory of a subscriber. It
/// borrows a larger buffer for headers that do not fit, so a small one is enough. There is no setting for it.
/// </summary>
public static class HeaderBuffer
{
    private const int Bytes = 512;
    private const BindingFlags Any = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    /// <summary>False for HTTP/1, or if this version of Kestrel has other fields. That only costs memory.</summary>
    public static bool TryShrink(HttpContext http)
    {
        var stream = http.Features.Get<IHttp2StreamIdFeature>();
        var output = stream?.GetType().BaseType?.GetField("_http2Output", Any)?.GetValue(stream);
        var writer = output?.GetType().GetField("_frameWriter", Any)?.GetValue(output);
        if (
            writer?.GetType().GetField("_writeLock", Any)?.GetValue(writer) is not Lock writing
            || writer.GetType().GetField("_headerEncodingBuffer", Any) is not { } buffer
            || buffer.FieldType != typeof(byte[])
        )
        {
            return false;
        }

        lock (writing)
        {
            buffer.SetValue(writer, new byte[Bytes]);
        }

        return true;
    }
}
