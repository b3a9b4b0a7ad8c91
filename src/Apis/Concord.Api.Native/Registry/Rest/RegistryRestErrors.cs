using Concord.Api.Native.Configs.Rest;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Http.Errors;
using Concord.Registry.Model;
using Microsoft.AspNetCore.Http.HttpResults;

namespace Concord.Api.Native.Registry.Rest;

/// <summary>Returns errors as problem details (RFC 9457), like all routes under /v1.</summary>
public static class RegistryRestErrors
{
    public static async ValueTask<object?> Filter(EndpointFilterInvocationContext context, EndpointFilterDelegate next)
    {
        try
        {
            // This is inside the try block, because it throws if there is no room for a long list.
            var memory = context.HttpContext.RequestServices.GetRequiredService<RestMemory>();
            return await memory.FilterAsync(context, next);
        }
        catch (RegistryException e)
        {
            return Of(e.Error);
        }
    }

    public static ProblemHttpResult Of(RegistryError error) =>
        Problems.Of(StatusOf(error.Code), error.Code.Word(), error.Message, error.Field, error.Remedy);

    private static int StatusOf(RegistryErrorCode code) =>
        code switch
        {
            RegistryErrorCode.UnknownService or RegistryErrorCode.UnknownInstance => StatusCodes.Status404NotFound,
            RegistryErrorCode.Superseded or RegistryErrorCode.Expired or RegistryErrorCode.Contention =>
                StatusCodes.Status409Conflict,
            RegistryErrorCode.TooLarge => StatusCodes.Status413PayloadTooLarge,
            RegistryErrorCode.TooMany => StatusCodes.Status422UnprocessableEntity,
            RegistryErrorCode.Unauthenticated => StatusCodes.Status401Unauthorized,
            RegistryErrorCode.PermissionDenied => StatusCodes.Status403Forbidden,
            _ => StatusCodes.Status400BadRequest,
        };
}
