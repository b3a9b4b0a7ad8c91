using Concord.Configuration.Delivery;
using Concord.Configuration.Drafts;
using Concord.Configuration.Releases;
using Concord.Configuration.Storage;
using Concord.Http;
using Concord.Http.Calls;
using Concord.Http.InProcess;

namespace Concord.Api.Native.Configs;

/// <summary>
/// Gives the slice to a request, with the rights of its caller. gRPC and REST have no other access to the slice, so
/// neither can forget the rights.
/// </summary>
public sealed class ConfigAccess(
    ConfigStore store,
    ConfigReader reader,
    TimeProvider time,
    ILogger<ConfigReleases> logger
)
{
    public ConfigStore Store(HttpContext http) =>
        store.For(http.Caller(), http.Features.Get<RequestMemory>(), ForwardedClient.IsForPage(http));

    public ConfigReader Reader(HttpContext http) => reader.For(http.Context());

    public ReleaseHistory History(HttpContext http) => new(InTurn(http));

    public ConfigDrafts Drafts(HttpContext http) => new(InTurn(http), time);

    public ConfigReleases Releases(HttpContext http) => new(InTurn(http), time, logger);

    /// <summary>Do not use this for streams, because they would keep their place until they end.</summary>
    public ConfigStore InTurn(HttpContext http)
    {
        var own = Store(http);
        own.Turn = http.Features.Get<ConfigCallLimiter.Turn>();
        return own;
    }
}
