using Concord.Api.Redis;
using Concord.Configuration.Drafts;
using Concord.Configuration.Model;
using Concord.Configuration.Releases;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Server.Hosting;
using Concord.Settings;
using Concord.Tests.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Concord.Tests.Redis;

/// <summary>A server with a port for Redis clients. Releases are made by the server itself.</summary>
internal sealed class RedisPortServer : IAsyncDisposable
{
    private RedisPortServer(ConcordServer server) => Server = server;

    public ConcordServer Server { get; }

    public Uri Url => Server.RedisUrls[0];

    private ConfigStore Store => Server.Services.GetRequiredService<ConfigStore>();

    public static async Task<RedisPortServer> StartAsync(Func<ServerOptions, ServerOptions>? configure = null)
    {
        var options = new ServerOptions
        {
            ListenClientUrls = [new("http://127.0.0.1:0")],
            ListenRedisUrls = [new("redis://127.0.0.1:0")],
            LogLevel = LogLevel.Warning,
            BcryptCost = 4,
        };
        return new(await ConcordServer.StartAsync(configure?.Invoke(options) ?? options));
    }

    /// <summary>
    /// Notifications follow a moment after a release or a change of rights. A client that begins to listen in that
    /// moment gets them too.
    /// </summary>
    public static Task WaitForNotificationsAsync(ConcordServer server) =>
        server.Services.GetServices<IHostedService>().OfType<RedisNotifier>().SingleOrDefault() is { } notifier
            ? Wait.UntilAsync(() => notifier.IsUpToDate, "the notifications are sent")
            : Task.CompletedTask;

    /// <param name="path">APP/ENV[/NAME]</param>
    /// <param name="content">In the format .properties, unless another one is given. Null withdraws the
    /// configuration.</param>
    public async Task ReleaseAsync(string path, string? content, ConfigFormat format = ConfigFormat.Properties)
    {
        var parts = path.Split('/');
        var configuration = ConfigPath.From(parts[0], parts[1], parts.Length > 2 ? parts[2] : "", [], "id");
        await new ConfigDrafts(Store, TimeProvider.System).PutAsync(
            configuration,
            content is null ? null : new(format, content),
            "ann",
            default
        );
        await new ConfigReleases(Store, TimeProvider.System, NullLogger<ConfigReleases>.Instance).PublishAsync(
            [ReleaseTarget.From(parts[0], parts[1], configuration.Name, [], null)],
            new("ann", "")
            {
                Confirmed = Concord.Configuration.Model.Confirmations.Of(Concord.Protocol.V1.Harms.AsWritten),
            },
            default
        );
        await WaitForNotificationsAsync(Server);
    }

    public Task<RawRedisClient> ConnectAsync() => RawRedisClient.ConnectAsync(Url);

    public ValueTask DisposeAsync() => Server.DisposeAsync();
}
