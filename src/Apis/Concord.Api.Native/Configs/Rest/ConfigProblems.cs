using Concord.Api.Errors;
using Concord.Configuration.Drafts;
using Concord.Documents.Model;
using Microsoft.AspNetCore.Http.HttpResults;

namespace Concord.Api.Native.Configs.Rest;

/// <summary>
/// Errors as problem details (RFC 9457), with everything that the gRPC trailer carries as extensions.
/// </summary>
internal static class ConfigProblems
{
    public static ProblemHttpResult Of(ConfigError error) => Of(error, Status(error));

    /// <param name="status">The status, if it is not the usual one for such an error.</param>
    public static ProblemHttpResult Of(ConfigError error, int status)
    {
        var extensions = new Dictionary<string, object?>
        {
            ["code"] = error.Word,
            ["field"] = error.Field,
            ["remedy"] = error.Remedy,
        };
        if (error.Line > 0)
        {
            extensions["line"] = error.Line;
            extensions["column"] = error.Column;
        }

        if (error.Code == ConfigErrorCode.Conflict)
        {
            extensions["expectedRelease"] = error.ExpectedRelease;
            extensions["actualRelease"] = error.ActualRelease;
        }

        if (error.Collisions.Count > 0)
        {
            extensions["collisions"] = error
                .Collisions.Take(ConfigLimits.ProblemsListed)
                .Select(static one => new Dictionary<string, string?>
                {
                    ["key"] = one.Key,
                    ["before"] = one.Before,
                    ["theirs"] = one.Theirs,
                    ["yours"] = one.Yours,
                })
                .ToList();
        }

        if (error.Confirm.Count > 0)
        {
            extensions["confirm"] = error.Confirm.ToArray();
        }

        if (error.Path is { } path)
        {
            extensions["configuration"] = path.Text;
        }

        return Problems.Of(status, error.Word, error.Message, extensions);
    }

    /// <summary>HTTP has statuses of its own for errors about two headers.</summary>
    private static int Status(ConfigError error) =>
        error.Code switch
        {
            ConfigErrorCode.UnknownFormat when error.Field == ConfigRequests.ContentTypeField =>
                StatusCodes.Status415UnsupportedMediaType,

            ConfigErrorCode.Conflict when error.Field == DraftWriter.MatchField =>
                StatusCodes.Status412PreconditionFailed,
            _ => ErrorStatus.Of(error.Kind).Http,
        };
}
