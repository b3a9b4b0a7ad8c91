using System.Security.Cryptography;
using Concord.Protocol.V1;
using Google.Protobuf;

namespace Concord.Agent.Cache;

/// <summary>
/// The bytes of a saved answer. A view with secrets is encrypted with a key that exists only in this process. So it
/// outlasts an outage of the servers, but not a restart of the agent.
/// </summary>
/// <param name="savesSecrets">Such views are saved in clear text, like all others.</param>
internal sealed class AnswerEncoding(bool savesSecrets)
{
    /// <summary>No protobuf message begins with it. Nonce, tag and ciphertext follow.</summary>
    private const byte Encrypted = 0;

    private const int TagStart = 1 + 12;

    private const int TextStart = TagStart + 16;

    private readonly byte[] _key = RandomNumberGenerator.GetBytes(32);
    private readonly byte[] _nonceKey = RandomNumberGenerator.GetBytes(32);

    public byte[] Encode(IMessage answer)
    {
        var plain = answer.ToByteArray();
        if (
            savesSecrets
            || answer is not EffectiveConfiguration view
            || view.Settings.All(static one => one.Mask.Length == 0)
        )
        {
            return plain;
        }

        // The nonce follows from the content, so that an unchanged view is not written again.
        var bytes = new byte[TextStart + plain.Length];
        var nonce = bytes.AsSpan(1..TagStart);
        HMACSHA256.HashData(_nonceKey, plain).AsSpan(0, nonce.Length).CopyTo(nonce);
        using var cipher = new AesGcm(_key, TextStart - TagStart);
        cipher.Encrypt(nonce, plain, bytes.AsSpan(TextStart), bytes.AsSpan(TagStart..TextStart));
        return bytes;
    }

    /// <exception cref="CryptographicException">An earlier run has encrypted it.</exception>
    public T Decode<T>(ReadOnlySpan<byte> bytes, MessageParser<T> parser)
        where T : IMessage<T>
    {
        if (bytes.Length < TextStart || bytes[0] != Encrypted)
        {
            return parser.ParseFrom(bytes);
        }

        var plain = new byte[bytes.Length - TextStart];
        using var cipher = new AesGcm(_key, TextStart - TagStart);
        cipher.Decrypt(bytes[1..TagStart], bytes[TextStart..], bytes[TagStart..TextStart], plain);
        return parser.ParseFrom(plain);
    }
}
