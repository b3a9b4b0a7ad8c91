using Concord.Configuration.Approvals;
using Concord.Configuration.Delivery;
using Concord.Configuration.Drafts;
using Concord.Configuration.Environments;
using Concord.Configuration.Releases;
using Concord.Configuration.Reviews;
using Concord.Configuration.Secrets;
using Concord.Configuration.Storage;
using Concord.Configuration.Webhooks;
using Concord.Http;

namespace Concord.Api.Native.Configs;

/// <summary>
/// Gives the slice to a request, with the rights of its caller. gRPC and REST have no other access to the slice, so
/// neither can forget the rights.
/// </summary>
public sealed class ConfigAccess(
    ConfigStore store,
    ConfigReader reader,
    ChangePipeline pipeline,
    SecretWarnings secrets,
    TimeProvider time,
    ILogger<ConfigReleases> logger
)
{
    public ConfigStore Store(HttpContext http) => store.For(http.Context());

    public ConfigReader Reader(HttpContext http) => reader.For(http.Context());

    public ReleaseHistory History(HttpContext http) => new(Store(http));

    public ConfigPolicies Policies(HttpContext http) => new(Store(http));

    public EditorPreviews Publisher(HttpContext http) => new(Store(http), time, Releases(http));

    public ConfigReviews Reviews(HttpContext http) => new(Store(http), time, Releases(http));

    public ConfigWebhooks Webhooks(HttpContext http) => new(Store(http), time);

    public ConfigDrafts Drafts(HttpContext http) => new(Store(http), time);

    public ConfigReleases Releases(HttpContext http) =>
        new(Store(http), time, logger) { Pipeline = pipeline, WarnOfSecrets = secrets.OfAsync };

    public ConfigScopes Scopes(HttpContext http) => new(Store(http)) { Pipeline = pipeline };

    public ConfigSchemas Schemas(HttpContext http) => new(Store(http));
}
