using Concord.Configuration.Delivery;
using Concord.Configuration.Resolution;
using Concord.Documents.Model;
using Microsoft.AspNetCore.Mvc;

namespace Concord.Api.Native.Configs.Rest;

/// <summary>The parameters that streams and polls have in common.</summary>
/// <remarks>The generator of request delegates cannot bind nullable parameters of a constructor.</remarks>
internal sealed class SubscriberRequest
{
    [FromRoute(Name = "app")]
    public required string App { get; init; }

    [FromRoute(Name = "env")]
    public required string Env { get; init; }

    [FromQuery(Name = "name")]
    public string[]? Name { get; init; }

    [FromQuery(Name = "label")]
    public string[]? Label { get; init; }

    [FromQuery(Name = "release")]
    public long? Release { get; init; }

    [FromQuery(Name = "from")]
    public string? From { get; init; }

    [FromQuery(Name = "values")]
    public string? Values { get; init; }

    [FromQuery(Name = "instance")]
    public string? Instance { get; init; }

    [FromQuery(Name = "host")]
    public string? Host { get; init; }

    [FromQuery(Name = "workload")]
    public string? Workload { get; init; }

    [FromQuery(Name = "pid")]
    public int? Pid { get; init; }

    public required HttpContext Http { get; init; }

    /// <param name="validator">Only a poll can have one, because a stream has no way to answer.</param>
    public ConfigQuery Query(string? validator = null) =>
        new(ConfigRequests.View(App, Env, Name, Label, Release), Identity(validator))
        {
            IsTyped = Values switch
            {
                null or "" or "text" => false,
                "typed" => true,
                _ => throw SubscriberEndpoints.Invalid(
                    $"'{ConfigNames.Shorten(Values)}' is not a kind of values.",
                    "values",
                    "Write text or typed."
                ),
            },
        };

    /// <summary>
    /// A wrong header is ignored, because a browser or a proxy may have changed it. A wrong parameter is an error of
    /// the caller.
    /// </summary>
    public ResumePoint Known()
    {
        if (From is not { Length: > 0 })
        {
            return ResumePoint.TryParse(Http.Request.Headers["Last-Event-ID"].ToString(), out var last)
                ? last
                : ResumePoint.Nothing;
        }

        return ResumePoint.TryParse(From, out var point)
            ? point
            : throw SubscriberEndpoints.Invalid(
                long.TryParse(From, out _)
                    ? $"{From} is not a revision."
                    : $"'{ConfigNames.Shorten(From)}' is not a value for 'from'.",
                "from",
                "Give the id of the last event, or leave it out."
            );
    }

    private InstanceIdentity? Identity(string? validator) =>
        Instance switch
        {
            null or "" => null,
            { Length: > ConfigLimits.AuthorCharacters } => throw SubscriberEndpoints.Invalid(
                "The name of the instance is too long.",
                "instance",
                $"Use at most {ConfigLimits.AuthorCharacters} characters."
            ),
            _ => InstanceIdentity.From(
                Instance,
                Host is { Length: > 0 } ? Host : Instance,
                Pid ?? 0,
                Http.Request.Headers.UserAgent.FirstOrDefault() ?? "http"
            ) with
            {
                Workload = Workload ?? "",
                Validator = validator ?? "",
            },
        };
}
