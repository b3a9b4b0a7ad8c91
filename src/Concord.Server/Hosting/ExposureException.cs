using Concord.Settings;

namespace Concord.Server.Hosting;

/// <summary>The server does not start, because an address would not be protected.</summary>
internal sealed class ExposureException(IEnumerable<OptionProblem> problems, params string[] remedies)
    : Exception(
        string.Join('\n', ["not everything is protected.", .. problems.Select(static one => $"  {one}"), .. remedies])
    )
{
    public static ExposureException OfNewCluster(ServerOptions options) =>
        options.Dev
            ? new(Exposure.OfMissingUsers(options), "To let everybody use this --dev server, add --allow-anonymous.")
            : new(
                Exposure.OfMissingUsers(options),
                "To begin with access control, add --initial-root-password-file FILE or --generate-root-password.",
                "To serve everybody, add --allow-anonymous."
            );

    /// <summary>The server does not switch access control on by itself, because that would lock clients out.</summary>
    public static ExposureException OfOpenCluster(ServerOptions options, params string[] more) =>
        new(
            Exposure.OfMissingUsers(options),
            [
                "To keep serving the present clients, add --allow-anonymous (or set CONCORD_ALLOW_ANONYMOUS=true).",
                "To protect the data, give the clients credentials, run 'concord auth enable', and remove the flag.",
                .. more,
            ]
        );
}
