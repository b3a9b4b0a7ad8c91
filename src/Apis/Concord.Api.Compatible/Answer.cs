using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;

namespace Concord.Api.Compatible;

/// <summary>A text for many clients. Each encoding of it is made when the first one needs it.</summary>
internal sealed class Answer(string text)
{
    public string Text => text;

    public byte[] Utf8 => field ??= Encoding.UTF8.GetBytes(text);

    [SuppressMessage("Security", "CA5351", Justification = "Nacos' clients detect changes by MD5.")]
    public string Md5 => field ??= Convert.ToHexStringLower(MD5.HashData(Utf8));

    /// <summary>With quotes and escapes.</summary>
    public byte[] AsJsonString => field ??= JsonValue.Create(text).ToUtf8().ToArray();

    /// <summary>The text and both encodings.</summary>
    public long HeldBytes => (sizeof(char) * (long)text.Length) + (2L * Encoding.UTF8.GetByteCount(text));

    public static Answer Of(JsonNode json) => new(Encoding.UTF8.GetString(json.ToUtf8().Span));
}
