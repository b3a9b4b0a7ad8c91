using Microsoft.IdentityModel.Tokens;
using Org.BouncyCastle.Math.EC.Rfc8032;

namespace Concord.AccessControl;

/// <summary>Makes <see cref="Ed25519Key"/> usable by the token library.</summary>
internal sealed class Ed25519Provider : ICryptoProvider
{
    /// <summary>The name in a token's header (RFC 8037 section 3.1) and in <c>--auth-token</c>.</summary>
    public const string Method = "EdDSA";

    public bool IsSupportedAlgorithm(string algorithm, params object[] args) =>
        algorithm == Method && args is [Ed25519Key, ..];

    public object Create(string algorithm, params object[] args) => new Signatures((Ed25519Key)args[0]);

    public void Release(object cryptoInstance) => (cryptoInstance as IDisposable)?.Dispose();

    private sealed class Signatures(Ed25519Key key) : SignatureProvider(key, Method)
    {
        public override byte[] Sign(byte[] input) => Sign(input, 0, input.Length);

        public override byte[] Sign(byte[] input, int offset, int count)
        {
            var signature = new byte[Ed25519.SignatureSize];
            Sign(input.AsSpan(offset, count), signature, out _);
            return signature;
        }

        public override bool Sign(ReadOnlySpan<byte> data, Span<byte> destination, out int bytesWritten)
        {
            var signer = key.Private ?? throw new InvalidOperationException("a public key cannot sign");
            signer.Sign(Ed25519.Algorithm.Ed25519, null, data, destination[..Ed25519.SignatureSize]);
            bytesWritten = Ed25519.SignatureSize;
            return true;
        }

        public override bool Verify(byte[] input, byte[] signature) =>
            Verify(input, 0, input.Length, signature, 0, signature.Length);

        public override bool Verify(
            byte[] input,
            int inputOffset,
            int inputLength,
            byte[] signature,
            int signatureOffset,
            int signatureLength
        ) =>
            signatureLength == Ed25519.SignatureSize
            && key.Public.Verify(
                Ed25519.Algorithm.Ed25519,
                null,
                input.AsSpan(inputOffset, inputLength),
                signature.AsSpan(signatureOffset, signatureLength)
            );

        protected override void Dispose(bool disposing)
        {
            // The key lives longer than its signatures.
        }
    }
}
