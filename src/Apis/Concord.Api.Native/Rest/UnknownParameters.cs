using System.Reflection;
using System.Runtime.CompilerServices;
using Concord.Documents.Model;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.AspNetCore.Mvc;

namespace Concord.Api.Native.Rest;

/// <summary>Warns of query parameters that a route ignores. Refusing them would break released scripts.</summary>
internal static class UnknownParameters
{
    public const string Header = "Concord-Warning";

    private const int NamedMax = 5;

    private static readonly ConditionalWeakTable<RouteEndpoint, HashSet<string>> Known = [];

    public static ValueTask<object?> WarnAsync(EndpointFilterInvocationContext context, EndpointFilterDelegate next)
    {
        var http = context.HttpContext;
        if (http.Request.QueryString.HasValue && http.GetEndpoint() is RouteEndpoint endpoint)
        {
            var known = Known.GetValue(endpoint, NamesOf);
            var unknown = http.Request.Query.Keys.Where(name => !known.Contains(name)).Take(NamedMax);
            if (
                string.Join(", ", unknown.Select(static name => Uri.EscapeDataString(ConfigNames.Shorten(name)))) is
                { Length: > 0 } names
            )
            {
                http.Response.Headers[Header] = $"Unknown query parameters are ignored: {names}";
            }
        }

        return next(context);
    }

    /// <summary>Handlers also take services and parts of the path.</summary>
    private static HashSet<string> NamesOf(RouteEndpoint endpoint) =>
        (
            from parameter in endpoint.Metadata.GetOrderedMetadata<IParameterBindingMetadata>()
            let type = parameter.ParameterInfo.ParameterType
            where type.IsValueType || type == typeof(string) || type == typeof(string[])
            where endpoint.RoutePattern.GetParameter(parameter.Name) is null
            select parameter.ParameterInfo.GetCustomAttribute<FromQueryAttribute>()?.Name ?? parameter.Name
        ).ToHashSet(StringComparer.OrdinalIgnoreCase);
}
