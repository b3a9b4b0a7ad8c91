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

    private static Fields? _fields;

    /// <summary>False for HTTP/1, or if this version of Kestrel has other fields. That only costs memory.</summary>
    public static bool TryShrink(HttpContext http)
    {
        if (
            http.Features.Get<IHttp2StreamIdFeature>() is not { } stream
            || (_fields ??= Find(stream.GetType())) is not { } fields
            || fields.Writer.GetValue(fields.Output.GetValue(stream)) is not { } writer
        )
        {
            return false;
        }

        lock ((Lock)fields.Gate.GetValue(writer)!)
        {
            if (fields.Buffer.GetValue(writer) is not byte[] { Length: Bytes })
            {
                fields.Buffer.SetValue(writer, new byte[Bytes]);
            }
        }

        return true;
    }

    private static Fields? Find(Type stream) =>
        stream.BaseType?.GetField("_http2Output", Any) is { } output
        && output.FieldType.GetField("_frameWriter", Any) is { } writer
        && writer.FieldType.GetField("_writeLock", Any) is { } gate
        && writer.FieldType.GetField("_headerEncodingBuffer", Any) is { } buffer
        && (gate.FieldType, buffer.FieldType) == (typeof(Lock), typeof(byte[]))
            ? new(output, writer, gate, buffer)
            : null;

    private sealed record Fields(FieldInfo Output, FieldInfo Writer, FieldInfo Gate, FieldInfo Buffer);
}
