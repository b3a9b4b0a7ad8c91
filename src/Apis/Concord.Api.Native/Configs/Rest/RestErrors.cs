using Concord.Configuration.Drafts;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Http.Calls;
using Concord.Http.Errors;
using Concord.Store;
using Microsoft.AspNetCore.Http.HttpResults;

namespace Concord.Api.Native.Configs.Rest;

/// <summary>
/// Errors as problem details (RFC 9457), with everything that the gRPC trailer carries as extensions.
/// </summary>
public static class RestErrors
{
    /// <summary>Turns the slice's refusals into problems, for every endpoint of the group.</summary>
    public static async ValueTask<object?> Filter(EndpointFilterInvocationContext context, EndpointFilterDelegate next)
    {
        try
        {
            return await next(context);
        }
        catch (ConfigException e)
        {
            // The values of a conflict may have megabytes, and they stay in memory until the client has read them.
            var characters = e.Error.Collisions.Take(ConfigLimits.ProblemsListed).Sum(static one => one.Characters);
            return
                characters > 0
                && context.HttpContext.Features.Get<RequestMemory>()?.TryHoldList(sizeof(char) * characters) == false
                ? Of(new StoreException(StoreFailure.TooManyRequests, CallGate.Message))
                : Of(e.Error);
        }
        catch (StoreException e)
        {
            return Of(e);
        }
    }

    public static ProblemHttpResult Of(ConfigError error) => Of(error, Status(error));

    /// <param name="status">The status, if it is not the usual one for such an error.</param>
    public static ProblemHttpResult Of(ConfigError error, int status)
    {
        var extensions = new Dictionary<string, object?>
        {
            ["code"] = error.Code.Word(),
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

        if (error.Path is { } path)
        {
            extensions["configuration"] = path.Text;
        }

        return Problems.Of(status, error.Code.Word(), error.Message, extensions);
    }

    public static ProblemHttpResult Of(StoreException error)
    {
        var status = error.Failure switch
        {
            StoreFailure.TooManyRequests => StatusCodes.Status429TooManyRequests,
            StoreFailure.DiskFull or StoreFailure.NoSpace => StatusCodes.Status507InsufficientStorage,
            StoreFailure.RequestTooLarge => StatusCodes.Status413PayloadTooLarge,
            _ => StatusCodes.Status503ServiceUnavailable,
        };
        var code = StoreErrorCode.Of(error.Failure);
        return Problems.Of(status, code, error.Message, "", StoreErrorCode.Remedy(error.Failure));
    }

    /// <summary>A fault of the server. The log has the cause, under the trace id in the problem.</summary>
    public static ProblemHttpResult Internal() =>
        Problems.Of(
            StatusCodes.Status500InternalServerError,
            "internal",
            "The server failed to answer.",
            "",
            "Find the trace id of this error in the server's log, and report the error."
        );

    private static int Status(ConfigError error) =>
        error.Code switch
        {
            ConfigErrorCode.UnknownFormat when error.Field == RestRequests.ContentTypeField =>
                StatusCodes.Status415UnsupportedMediaType,
            ConfigErrorCode.UnknownApplication
            or ConfigErrorCode.UnknownEnvironment
            or ConfigErrorCode.UnknownConfiguration
            or ConfigErrorCode.UnknownRelease
            or ConfigErrorCode.UnknownKey => StatusCodes.Status404NotFound,
            ConfigErrorCode.Conflict when error.Field == DraftWriter.MatchField =>
                StatusCodes.Status412PreconditionFailed,
            ConfigErrorCode.Conflict or ConfigErrorCode.Contention or ConfigErrorCode.NothingToPublish =>
                StatusCodes.Status409Conflict,
            ConfigErrorCode.TooLarge => StatusCodes.Status413PayloadTooLarge,
            ConfigErrorCode.UnresolvedReference or ConfigErrorCode.UnknownImport or ConfigErrorCode.CannotEdit =>
                StatusCodes.Status422UnprocessableEntity,
            ConfigErrorCode.Unauthenticated => StatusCodes.Status401Unauthorized,
            ConfigErrorCode.PermissionDenied => StatusCodes.Status403Forbidden,
            ConfigErrorCode.Unreadable => StatusCodes.Status500InternalServerError,
            ConfigErrorCode.NoLeader => StatusCodes.Status503ServiceUnavailable,
            _ => StatusCodes.Status400BadRequest,
        };
}
