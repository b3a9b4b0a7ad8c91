using System.Security.Cryptography.X509Certificates;

namespace Concord.Shared.Certificates;

/// <summary>
/// Trusts every certificate in a file of authorities, also an intermediate one whose own authority is missing. By
/// itself, .NET accepts a chain only if it ends at a self-signed authority.
/// </summary>
internal static class TrustedAuthorities
{
    /// <summary>Whether the chain contains an authority of the file, and is valid up to that authority.</summary>
    public static bool VouchFor(X509Chain? chain, X509Certificate2Collection? authorities)
    {
        if (chain is null || authorities is null)
        {
            return false;
        }

        foreach (var element in chain.ChainElements)
        {
            if (
                Array.Exists(element.ChainElementStatus, static one =>
                    one.Status
                        is not (
                            X509ChainStatusFlags.NoError
                            or X509ChainStatusFlags.PartialChain
                            or X509ChainStatusFlags.UntrustedRoot
                        )
                )
            )
            {
                return false;
            }

            // Equals would compare only the issuer and the serial number.
            if (authorities.Any(one => one.RawDataMemory.Span.SequenceEqual(element.Certificate.RawDataMemory.Span)))
            {
                // OpenSSL does not check the dates of the last certificate if its issuer is missing.
                var now = DateTime.UtcNow;
                return element.Certificate.NotBefore.ToUniversalTime() <= now
                    && now <= element.Certificate.NotAfter.ToUniversalTime();
            }
        }

        return false;
    }

    /// <summary>
    /// The authority has issued its own certificate, so chains can end there without <see cref="VouchFor"/>.
    /// </summary>
    public static bool IsRoot(X509Certificate2 authority) =>
        authority.SubjectName.RawData.AsSpan().SequenceEqual(authority.IssuerName.RawData);
}
