using Concord.Api.Errors;
using Concord.Documents.Model;
using Concord.Kernel;

namespace Concord.Api.Compatible;

/// <summary>The refusals that all adapters have. Each protocol writes them in its own format.</summary>
internal static class AdapterErrors
{
    private const string UnsupportedWord = "unsupported";
    private const string NoDatacenterWord = "no_datacenter";

    public static AdapterException Invalid(string message, string field, string remedy) =>
        new(new ApiError(ErrorKind.Invalid, "invalid_request", message, remedy) { Field = field });

    public static AdapterException NotFound(string message, string remedy) =>
        new(new ApiError(ErrorKind.NotFound, "not_found", message, remedy));

    /// <summary>With Consul's status and words, which its clients know.</summary>
    public static AdapterException UnknownDatacenter(string name) =>
        new(
            new ApiError(
                ErrorKind.NotFound,
                NoDatacenterWord,
                $"No path to datacenter '{ConfigNames.Shorten(name)}'.",
                "Migrate its export with this name as --environment, or make it the --compatible-environment."
            )
        );

    public static AdapterException ReadOnly() =>
        new(
            new ApiError(
                ErrorKind.PermissionDenied,
                "read_only",
                "Settings are read-only in this API of Concord.",
                "Change them with 'concord config put' and 'concord config publish'."
            )
        );

    public static AdapterException Unsupported(HttpContext http, string remedy) =>
        new(
            new ApiError(
                ErrorKind.Invalid,
                UnsupportedWord,
                $"Concord does not support {http.Request.Method} {ConfigNames.Shorten(http.Request.Path.ToString())}.",
                remedy
            )
        );

    public static string Text(this RequestError error) => $"{error.Message} {error.Remedy}";

    public static int Status(this RequestError error) =>
        error.Word switch
        {
            UnsupportedWord => StatusCodes.Status501NotImplemented,
            NoDatacenterWord => StatusCodes.Status500InternalServerError,
            _ => ErrorStatus.Of(error.Kind).Http,
        };
}

internal sealed class AdapterException(RequestError error) : RequestException(error.Message)
{
    public override RequestError Error { get; } = error;
}
