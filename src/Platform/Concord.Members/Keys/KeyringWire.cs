using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Serialization;
using Concord.Gossip;

namespace Concord.Members.Keys;

public enum KeyringOperation
{
    List,
    Add,
    Use,
    Remove,
}

/// <param name="Key">The new key as base64, for an addition only. The stream is encrypted with the present key.</param>
/// <param name="Fingerprint">The fingerprint of a known key, for the other operations.</param>
/// <param name="Challenge">The challenge of the receiver. It prevents that a recorded request can be sent
/// again.</param>
internal sealed record KeyringRequest(KeyringOperation Operation, string Key, string Fingerprint, string Challenge);

/// <param name="Error">Null if the request succeeded.</param>
/// <param name="Fingerprints">The keys of the member. The first one encrypts.</param>
internal sealed record KeyringAnswer(string? Error, IReadOnlyList<string> Fingerprints);

/// <summary>Encodes the messages between members about keys.</summary>
internal static class KeyringWire
{
    private const int ChallengeBytes = 16;

    /// <summary>A call keeps the answers of all members, and there may be tens of thousands.</summary>
    private const int ErrorCharactersMax = 512;

    private const int FingerprintCharacters = 16;

    public static byte[] Challenge() => RandomNumberGenerator.GetBytes(ChallengeBytes);

    public static byte[] Encode(KeyringRequest request) =>
        JsonSerializer.SerializeToUtf8Bytes(request, KeyringWireJson.Default.KeyringRequest);

    public static byte[] Encode(KeyringAnswer answer) =>
        JsonSerializer.SerializeToUtf8Bytes(answer, KeyringWireJson.Default.KeyringAnswer);

    /// <exception cref="KeyringException">The bytes are not a request.</exception>
    public static KeyringRequest DecodeRequest(ReadOnlySpan<byte> bytes) =>
        Decode(bytes, KeyringWireJson.Default.KeyringRequest);

    /// <exception cref="KeyringException">The bytes are not an answer.</exception>
    public static KeyringAnswer DecodeAnswer(ReadOnlySpan<byte> bytes)
    {
        var (error, fingerprints) = Decode(bytes, KeyringWireJson.Default.KeyringAnswer);
        if (
            fingerprints.Count > PacketKeyring.KeysMax
            || fingerprints.Any(static one => one is not { Length: FingerprintCharacters })
        )
        {
            throw new KeyringException("the list of keys in the answer is malformed");
        }

        return new(error is null ? null : Shorten(error), fingerprints);
    }

    private static string Shorten(string error) =>
        error.Length <= ErrorCharactersMax
            ? error
            : error[..(char.IsLowSurrogate(error[ErrorCharactersMax]) ? ErrorCharactersMax - 1 : ErrorCharactersMax)];

    private static T Decode<T>(ReadOnlySpan<byte> bytes, System.Text.Json.Serialization.Metadata.JsonTypeInfo<T> type)
    {
        try
        {
            return JsonSerializer.Deserialize(bytes, type)
                ?? throw new KeyringException("a message about keys is empty");
        }
        catch (JsonException error)
        {
            throw new KeyringException($"a message about keys is malformed: {Shorten(error.Message)}");
        }
    }
}

[JsonSourceGenerationOptions(
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true,
    UseStringEnumConverter = true
)]
[JsonSerializable(typeof(KeyringRequest))]
[JsonSerializable(typeof(KeyringAnswer))]
internal sealed partial class KeyringWireJson : JsonSerializerContext;
