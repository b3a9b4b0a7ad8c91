using System.Security.Cryptography.X509Certificates;

namespace Concord.Http.Tls;

public static class CertificateNames
{
    private const string CommonNameOid = "2.5.4.3";

    /// <summary>
    /// The common name, empty if there is none. <see cref="X509Certificate2.GetNameInfo"/> would return another part of
    /// the subject in that case, which an authority may not have checked.
    /// </summary>
    public static string CommonName(this X509Certificate2 certificate) =>
        certificate
            .SubjectName.EnumerateRelativeDistinguishedNames()
            .Where(static part => !part.HasMultipleElements && part.GetSingleElementType().Value == CommonNameOid)
            .Select(static part => part.GetSingleElementValue() ?? "")
            .FirstOrDefault("");
}
