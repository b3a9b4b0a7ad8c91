using System.Security.Cryptography;
using System.Text;
using Concord.Api.Native.Rest;
using Concord.Configuration.Delivery;
using Concord.Configuration.Resolution;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Mvc;

namespace Concord.Api.Native.Configs.Rest;

/// <summary>Configuration as services see it.</summary>
internal static class EffectiveEndpoints
{
    public static void Map(RouteGroupBuilder app)
    {
        app.MapGet("/effective", GetAsync)
            .WithName("GetEffective")
            .WithTags("Views")
            .WithSummary("The effective configuration: all layers merged, references filled in")
            .WithDescription(
                "format is keys (default), json, yaml or properties. "
                    + "Answers 304 when If-None-Match contains the current version."
            )
            .Produces(StatusCodes.Status304NotModified);
        app.MapGet("/explain", ExplainAsync)
            .WithName("ExplainEffective")
            .WithTags("Views")
            .WithSummary("The layer and release of each key, and the values that it hides");
        app.MapGet("/instances", GetInstancesAsync)
            .WithName("ListInstances")
            .WithTags("Views")
            .WithSummary("The connected instances with the release that each applied or rejected");
    }

    private static async Task<Results<Ok<EffectiveBody>, ContentHttpResult, StatusCodeHttpResult>> GetAsync(
        string app,
        string env,
        [FromQuery] string[]? name,
        [FromQuery] string[]? label,
        long? release,
        string? format,
        string? secrets,
        ConfigAccess access,
        HttpContext http
    )
    {
        ConfigFormat? render = format is null or "" or "keys" ? null : ConfigFormats.Parse(format, "format");
        var key = ConfigRequests.View(app, env, name, label, release);
        var view = await access.Reader(http).GetAsync(new(key), ConfigRequests.Secrets(secrets), http.RequestAborted);

        var rendered = render is { } kind ? ViewRenderer.Render(view, kind) : null;

        // The ETag is weak, because the version stands for the settings and not for the bytes of an answer. Documents
        // also distinguish 1 from "1", and [] from null.
        var tag = rendered is null
            ? view.Version
            : $"{view.Version}-"
                + $"{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(rendered)).AsSpan(0, 8))}";
        http.Response.Headers.ETag = $"W/\"{tag}\"";
        http.Response.Headers.CacheControl = view.Secrets.Count > 0 ? "no-store" : "no-cache";
        if (RestRequests.Holds(http.Request.Headers.IfNoneMatch, tag))
        {
            return TypedResults.StatusCode(StatusCodes.Status304NotModified);
        }

        return rendered is null
            ? TypedResults.Ok(EffectiveBody.Of(key, view))
            : TypedResults.Text(rendered, render!.Value.MediaType() + "; charset=utf-8");
    }

    private static async Task<Ok<ExplainBody>> ExplainAsync(
        string app,
        string env,
        [FromQuery] string[]? name,
        [FromQuery] string[]? label,
        long? release,
        string? key,
        ConfigAccess access,
        HttpContext http
    )
    {
        var (view, explained, _) = await access
            .Reader(http)
            .ExplainAsync(
                new(ConfigRequests.View(app, env, name, label, release)),
                key ?? "",
                SettingsPage.All,
                http.RequestAborted
            );
        return TypedResults.Ok(ExplainBody.Of(view, explained));
    }

    private static async Task<Ok<InstanceList>> GetInstancesAsync(
        string app,
        string env,
        int? limit,
        string? after,
        FleetInstances fleet,
        ConfigAccess access,
        HttpContext http
    )
    {
        var page = Page.From(limit ?? 0, after ?? "");
        var (all, _) = await fleet.ListAsync(
            access.Store(http),
            ConfigNames.Application(app, "app"),
            ConfigNames.Environment(env, "env"),
            http.RequestAborted,
            page
        );
        var (instances, next) = page.Of(all, static instance => instance.Place);
        return TypedResults.Ok(
            new InstanceList(instances.Select(InstanceBody.Of).ToList(), next.Length == 0 ? null : next)
        );
    }
}
