using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;
using Concord.Documents.Model;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.AspNetCore.Mvc;

namespace Concord.Api.Native.Rest;

/// <summary>
/// A write refuses what its route would ignore, or <c>?dryRun=true</c> would publish. A read names unknown query
/// parameters in a header. <see cref="JsonBody"/> refuses the unknown members of a declared body.
/// </summary>
internal static class UnknownParameters
{
    public const string Header = "Concord-Warning";

    private const int NamedMax = 5;

    private static readonly ConditionalWeakTable<RouteEndpoint, string[]> Known = [];

    /// <summary>Metadata of a route that changes no stored data, although its method is not GET.</summary>
    public static object Tolerated { get; } = new ToleratedMark();

    public static async ValueTask<object?> FilterAsync(
        EndpointFilterInvocationContext context,
        EndpointFilterDelegate next
    )
    {
        var http = context.HttpContext;
        var metadata = http.GetEndpoint()!.Metadata;
        if (
            HttpMethods.IsGet(http.Request.Method)
            || http.Policy().IsReadOnly
            || metadata.GetMetadata<ToleratedMark>() is not null
        )
        {
            if (UnknownIn(http) is [_, ..] unknown)
            {
                var names = string.Join(", ", unknown.Select(Uri.EscapeDataString));
                http.Response.Headers[Header] = $"Unknown query parameters are ignored: {names}";
            }

            return await next(context);
        }

        RefuseInQuery(http);
        if (
            metadata.GetMetadata<IAcceptsMetadata>() is null
            && http.Features.Get<IHttpRequestBodyDetectionFeature>()?.CanHaveBody != false
        )
        {
            await RestRequests.JsonAsync(http.Request, NoBodyJson.Default.NoBody, http.RequestAborted, new());
        }

        return await next(context);
    }

    /// <exception cref="ConfigException">The query has a parameter that the route does not take.</exception>
    public static void RefuseInQuery(HttpContext http)
    {
        if (UnknownIn(http) is [var first, ..] unknown)
        {
            var known = KnownOf(http) is [_, ..] names
                ? $"This route has these query parameters: {string.Join(", ", names)}."
                : "This route has no query parameters.";
            throw new ConfigException(
                new ConfigError(
                    ConfigErrorCode.InvalidRequest,
                    $"There is no query parameter '{string.Join("' or '", unknown)}'.",
                    first,
                    $"{known} See /docs for the members of its body."
                )
            );
        }
    }

    private static string[] UnknownIn(HttpContext http) =>
        http.Request.QueryString.HasValue && KnownOf(http) is var known
            ?
            [
                .. http
                    .Request.Query.Keys.Where(name => !known.Contains(name, StringComparer.OrdinalIgnoreCase))
                    .Take(NamedMax)
                    .Select(static name => ConfigNames.Shorten(name)),
            ]
            : [];

    private static string[] KnownOf(HttpContext http) => Known.GetValue((RouteEndpoint)http.GetEndpoint()!, NamesOf);

    /// <summary>Handlers also take services, a cancellation token and parts of the path.</summary>
    private static string[] NamesOf(RouteEndpoint endpoint) =>
        [
            .. from parameter in endpoint.Metadata.GetOrderedMetadata<IParameterBindingMetadata>()
            let type = parameter.ParameterInfo.ParameterType
            where type.IsValueType || type == typeof(string) || type == typeof(string[])
            where type != typeof(CancellationToken) && endpoint.RoutePattern.GetParameter(parameter.Name) is null
            select parameter.ParameterInfo.GetCustomAttribute<FromQueryAttribute>()?.Name ?? parameter.Name,
        ];

    private sealed class ToleratedMark;
}

/// <summary>The body of a route that declares none. Some clients send an empty object with each write.</summary>
internal sealed record NoBody;

[JsonSourceGenerationOptions(UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow)]
[JsonSerializable(typeof(NoBody))]
internal sealed partial class NoBodyJson : JsonSerializerContext;
