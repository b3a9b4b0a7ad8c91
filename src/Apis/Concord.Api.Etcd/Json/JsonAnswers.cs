using System.Buffers;
using System.Globalization;
using System.Text;
using Google.Protobuf;

namespace Concord.Api.Etcd.Json;

/// <summary>Writes messages as JSON in UTF-8. As a string, a long answer would be in memory ten times.</summary>
internal static class JsonAnswers
{
    /// <summary>A longer message is not copied into one buffer, so it is split over HTTP chunks.</summary>
    private const int SingleChunkBytesMax = 256 << 10;

    public static readonly JsonFormatter Formatter = new(
        JsonFormatter.Settings.Default.WithPreserveProtoFieldNames(true)
    );

    /// <summary>
    /// Writes a message of a stream with its newline, and empties it. Kestrel sends each buffer as an HTTP chunk, and
    /// clients such as etcd3gw parse each chunk as a whole message.
    /// </summary>
    public static void WriteLine(IMessage message, IBufferWriter<byte> output)
    {
        var line = message.CalculateSize() <= SingleChunkBytesMax ? new ArrayBufferWriter<byte>() : null;
        var target = line ?? output;
        Write(message, isOfStream: true, target);
        target.Write("\n"u8);
        if (line is not null)
        {
            line.WrittenSpan.CopyTo(output.GetSpan(line.WrittenCount));
            output.Advance(line.WrittenCount);
        }
    }

    /// <summary>Writes a message and empties it.</summary>
    /// <param name="isOfStream">The messages of a stream are wrapped, to distinguish them from errors.</param>
    public static void Write(IMessage answer, bool isOfStream, IBufferWriter<byte> output)
    {
        using var text = new Utf8Writer(output);
        text.Write(isOfStream ? "{\"result\":" : "");
        Formatter.Format(answer, text);
        text.Write(isOfStream ? "}" : "");
        text.Flush();

        // The call keeps the message while its client reads, and only the text counts. Small events take three times
        // as much memory as their text.
        foreach (var field in answer.Descriptor.Fields.InDeclarationOrder())
        {
            field.Accessor.Clear(answer);
        }
    }

    /// <summary>Writes a part of a response.</summary>
    public static void Write(Action<TextWriter> write, IBufferWriter<byte> output)
    {
        using var text = new Utf8Writer(output);
        write(text);
        text.Flush();
    }

    /// <summary>Collects some characters, because the formatter writes names one character at a time.</summary>
    private sealed class Utf8Writer(IBufferWriter<byte> output) : TextWriter(CultureInfo.InvariantCulture)
    {
        private readonly Encoder _encoder = Encoding.UTF8.GetEncoder();
        private readonly char[] _collected = new char[512];
        private int _count;

        public override Encoding Encoding => Encoding.UTF8;

        public override void Write(char value) => Write(new ReadOnlySpan<char>(in value));

        public override void Write(string? value) => Write(value.AsSpan());

        public override void Write(ReadOnlySpan<char> buffer)
        {
            while (!buffer.IsEmpty)
            {
                if (_count == _collected.Length)
                {
                    Flush();
                }

                var length = Math.Min(buffer.Length, _collected.Length - _count);
                buffer[..length].CopyTo(_collected.AsSpan(_count));
                _count += length;
                buffer = buffer[length..];
            }
        }

        public override void Flush()
        {
            _encoder.Convert(_collected.AsSpan(0, _count), output, flush: false, out _, out _);
            _count = 0;
        }
    }
}
