using System.Text;
using Concord.Configuration.Delivery;
using Concord.Configuration.Resolution;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Http;
using Concord.Kernel;
using Concord.Settings;
using Concord.Store;

namespace Concord.Api.Compatible.Consul;

/// <summary>
/// Serves published settings in the layout of Spring Cloud Consul: <c>config/APP,ENV/a/b[0]</c>. The index is the
/// revision of the release that last changed the view, because Spring refreshes the application for each new index.
/// A single key has its effective value. Lists are layers: the defaults, and a <see cref="ProfileLayer"/> for each ENV.
/// </summary>
internal sealed class ConsulSettings(
    ConfigReader configs,
    NamedViews views,
    IStore store,
    CompatibleOptions options,
    IHostApplicationLifetime lifetime
)
{
    public const string Root = "config/";

    /// <summary>Spring's folder for all applications. Its settings are imports, which each view has already.</summary>
    private const string SharedFolder = "application";

    /// <summary>Spring waits this long for one folder after another, so a change would take minutes.</summary>
    private static readonly TimeSpan SpringWait = TimeSpan.FromSeconds(55);

    private static readonly TimeSpan ShortenedWait = TimeSpan.FromSeconds(5);

    /// <summary>A subscriber stays listed while Spring waits for the other folders of three profiles.</summary>
    private static readonly TimeSpan SpringLinger = 8 * ShortenedWait;

    /// <summary>Nobody can subscribe to a view that does not exist, so it is looked up this often.</summary>
    private static readonly TimeSpan MissingInterval = TimeSpan.FromSeconds(1);

    private readonly ConfigFormat? _document =
        options.ConsulConfigFormat == "keys" ? null : ConfigFormats.Parse(options.ConsulConfigFormat, "format");

    public async Task ReadAsync(KeyRead read)
    {
        var folder = read.Key[Root.Length..].Split('/', 2)[0];
        var view = await WaitAsync(read.Query, folder, read.IsPrefix);
        await read.RespondAsync(
            view?.Revision ?? ConsulQuery.FirstIndex,
            view is null ? null : SharedAnswers.Get(view, read.Question, () => Encode(view, folder, read))
        );
    }

    private static InstanceIdentity Subscriber(HttpContext http) => InstanceIdentity.At(http.CallerAddress(), "consul");

    private (string Name, string Value)[] SettingsOf(ResolvedView view, ConfigNode? part = null) =>
        _document is not { } format
            ? [.. JavaKeys.Of(view, '/', tree: part).Select(static one => (one.Name, one.Setting.Value))]
            : [("data", JavaDocument.Render(view, format, part))];

    private byte[]? Encode(ResolvedView view, string folder, KeyRead read)
    {
        // Clients that read single keys ask too many questions to share answers, but they share the names.
        var settings =
            read.IsPrefix && folder.Contains(',', StringComparison.Ordinal)
                ? SettingsOf(view, views.LayerOf(read.Query.Http.Context(), view, Subscriber(read.Query.Http)))
                : SharedAnswers.Get(view.Settings, Root, () => SettingsOf(view));
        return read.Encode([
            .. from setting in settings
            let key = $"{Root}{folder}/{setting.Name}"
            where read.Selects(key)
            select new KeyBody(key, Encoding.UTF8.GetBytes(setting.Value), view.Revision, view.Revision),
        ]);
    }

    /// <summary>The view as soon as its index differs from the client's. Null if the folder does not exist.</summary>
    private async Task<ResolvedView?> WaitAsync(ConsulQuery asked, string folder, bool isList)
    {
        var request = asked.Http.Context();
        var names = folder.Split(',', 2);
        var hasProfile = names is [_, not ConfigNames.DefaultEnvironment];
        var application = ForeignNames.Application(names[0]);
        var environment =
            hasProfile ? ForeignNames.Fold(names[1])
            : isList && names.Length == 1 ? ConfigNames.DefaultEnvironment
            : options.Environment;
        var query = QueryOf(application);
        var reader = configs.For(request);
        var wait = asked.Wait == SpringWait ? ShortenedWait : asked.Wait;
        var (began, seen) = (store.Time.GetTimestamp(), store.View.Revision);
        var view = await FindAsync(application);
        while (view is null && asked.Index == ConsulQuery.FirstIndex && Left() is { Ticks: > 0 } left)
        {
            await Task.Delay(left < MissingInterval ? left : MissingInterval, store.Time, request.Cancellation);
            if (seen != store.View.Revision)
            {
                seen = store.View.Revision;
                view = await FindAsync(application);
            }
        }

        if (view is null)
        {
            return null;
        }

        if (asked.Index == 0)
        {
            reader.NoteRead(query, view);
            return view;
        }

        // A client with another index gets the view at once, unless this member is behind it.
        var poll = new Poll(new(asked.Index, asked.Index == view.Revision ? query.VersionOf(view) : ""), wait);
        return await reader.PollAsync(
            query,
            asked.Wait == SpringWait ? poll with { Linger = SpringLinger } : poll,
            request.Cancellation
        );

        TimeSpan Left() =>
            lifetime.ApplicationStopping.IsCancellationRequested ? default : wait - store.Time.GetElapsedTime(began);

        ConfigQuery QueryOf(string name) =>
            new(ViewKey.From(name, environment, [], [], "key"), Subscriber(asked.Http))
            {
                IsTyped = _document is ConfigFormat.Json or ConfigFormat.Yaml,
            };

        async Task<ResolvedView?> FindAsync(string name)
        {
            query = name == query.Key.Application ? query : QueryOf(name);
            try
            {
                var found = names[0] == SharedFolder ? null : await reader.GetAsync(query, request.Cancellation);
                return found is not null && hasProfile && !IsEnvironment(found, request) ? null : found;
            }
            catch (ConfigException e) when (e.Error.Kind == ErrorKind.NotFound)
            {
                // A service without settings of its own still gets those that Spring has for all applications.
                var published = configs.At(store.View, request.Deadline);
                return !published.HasApplication(name) && published.HasApplication(ForeignNames.Shared)
                    ? await FindAsync(ForeignNames.Shared)
                    : null;
            }
        }
    }

    /// <summary>Any other profile has no keys, and must not be listed as a subscription.</summary>
    private bool IsEnvironment(ResolvedView view, RequestContext request) =>
        view.Layers.Layers.Any(static one => one.Head.Path.Environment != ConfigNames.DefaultEnvironment)
        || configs.At(store.View, request.Deadline).HasEnvironment(view.Key.Application, view.Key.Environment);
}
