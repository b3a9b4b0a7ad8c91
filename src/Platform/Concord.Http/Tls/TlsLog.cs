namespace Concord.Http.Tls;

/// <summary>The log messages about certificates, with ids from 1160 to 1169.</summary>
public sealed partial class TlsLog(ILogger logger)
{
    [LoggerMessage(
        1160,
        LogLevel.Information,
        "Using the certificate of {Subject} from '{File}', valid until {NotAfter:u}"
    )]
    public partial void Loaded(string subject, string file, DateTime notAfter);

    [LoggerMessage(1161, LogLevel.Warning, "Changed certificates cannot be used, so the old ones stay: {Problem}")]
    public partial void NotReloaded(string problem);

    [LoggerMessage(1162, LogLevel.Warning, "The certificate in '{File}' expires at {NotAfter:u}; replace it")]
    public partial void Expiring(string file, DateTime notAfter);

    [LoggerMessage(1163, LogLevel.Warning, "Refused the connection of {Address} (certificate: {Subject}): {Reason}")]
    public partial void Refused(string address, string subject, string reason);

    [LoggerMessage(
        1164,
        LogLevel.Warning,
        "The list of revoked certificates in '{File}' should have been replaced by {NextUpdate:u}; it is still used"
    )]
    public partial void OldRevocations(string file, DateTimeOffset nextUpdate);

    [LoggerMessage(1165, LogLevel.Information, "Made a certificate: '{File}'")]
    public partial void Made(string file);
}
