using System.Globalization;
using Concord.Documents.Model;
using Concord.Shared.Text;
using Concord.Store;

namespace Concord.Api.Compatible.Consul;

/// <summary>The parameters and response headers that Consul's reads share.</summary>
internal sealed class ConsulQuery
{
    /// <summary>A client with the index 0 would not block, so even an empty answer has this one.</summary>
    public const long FirstIndex = 1;

    private static readonly TimeSpan WaitDefault = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan WaitMax = TimeSpan.FromMinutes(10);

    /// <summary>Spring waits this long for one folder after another, so a change would take minutes.</summary>
    private static readonly TimeSpan SpringWait = TimeSpan.FromSeconds(55);
    private static readonly TimeSpan ShortenedWait = TimeSpan.FromSeconds(5);

    public ConsulQuery(HttpContext http)
    {
        Http = http;
        Index =
            this["index"].Length == 0 ? 0
            : long.TryParse(this["index"], CultureInfo.InvariantCulture, out var index) ? Math.Max(index, 0)
            : throw AdapterErrors.Invalid("Invalid index.", "index", "Send the last X-Consul-Index.");
        var wait = Duration(this["wait"], "wait") ?? WaitDefault;
        Wait = wait < WaitMax ? wait : WaitMax;
    }

    public HttpContext Http { get; }

    /// <summary>The query blocks until its result differs from that at this index. 0 does not block.</summary>
    public long Index { get; }

    public TimeSpan Wait { get; }

    public TimeSpan SettingsWait => Wait == SpringWait ? ShortenedWait : Wait;

    /// <summary>A subscriber stays listed while Spring waits for the other folders of three profiles.</summary>
    public TimeSpan? Linger => Wait == SpringWait ? 8 * ShortenedWait : null;

    /// <summary>Empty for the server's environment.</summary>
    public string Environment => EnvironmentOf(Http);

    public string Datacenter => Environment.Length == 0 ? ConsulApi.Datacenter : Environment;

    public string this[string name] => Http.Request.Query[name].ToString();

    /// <inheritdoc cref="Environment"/>
    public static string EnvironmentOf(HttpContext http) =>
        http.Request.Query["dc"].ToString() is var named && named != ConsulApi.Datacenter ? named : "";

    /// <summary>Ignoring a part of a filter would send calls to the wrong instances, so it is refused.</summary>
    public static Func<T, bool> Filter<T>(HttpContext http) =>
        !string.IsNullOrEmpty(http.Request.Query["node-meta"])
            ? throw AdapterErrors.Invalid(
                "Concord does not support 'node-meta'.",
                "node-meta",
                "Use 'filter' or 'tag'."
            )
        : http.Request.Query["filter"].ToString() is { Length: > 0 } text ? FilterParser.Parse<T>(text)
        : static _ => true;

    /// <summary>Null for none and for zero, which both mean the default.</summary>
    public static TimeSpan? Duration(string? text, string field) =>
        text is null or "" or "0" ? null
        : DurationText.TryParse(text, TimeSpan.FromDays(3650), out var time) ? (time == TimeSpan.Zero ? null : time)
        : throw AdapterErrors.Invalid(
            $"'{ConfigNames.Shorten(text)}' is not a duration for '{field}'.",
            field,
            "Write it with a unit, such as 10s."
        );

    /// <param name="body">Null if nothing was found.</param>
    public static Task RespondAsync(HttpContext http, long index, byte[]? body, string contentType = ConsulApi.Json)
    {
        var headers = http.Response.Headers;
        headers["X-Consul-Index"] = Math.Max(index, FirstIndex).ToString(CultureInfo.InvariantCulture);
        headers["X-Consul-KnownLeader"] =
            http.RequestServices.GetRequiredService<IStore>().LeaderId != 0 ? "true" : "false";
        headers["X-Consul-LastContact"] = "0";
        if (body is not null)
        {
            return http.RespondAsync(body, contentType);
        }

        http.Response.StatusCode = StatusCodes.Status404NotFound;
        return Task.CompletedTask;
    }

    /// <summary>As in Consul, a blocking query needs a leader, unless it has <c>?stale</c>.</summary>
    public Task<T> BlockAsync<T>(Func<CancellationToken, Task<T>> query) =>
        Index == 0 || Http.Request.Query.ContainsKey("stale")
            ? query(Http.RequestAborted)
            : Http.RequestServices.GetRequiredService<LeaderMonitor>().PollAsync(query, Http.RequestAborted);

    /// <summary>A parameter without a value is on.</summary>
    public bool Flag(string name) =>
        Http.Request.Query.ContainsKey(name)
        && this[name].ToLowerInvariant() switch
        {
            "" or "1" or "t" or "true" => true,
            "0" or "f" or "false" => false,
            _ => throw AdapterErrors.Invalid($"Invalid value for ?{name}.", name, "Send true or false."),
        };
}
