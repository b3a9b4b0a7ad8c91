using System.Text;
using Concord.Configuration.Delivery;
using Concord.Configuration.Resolution;
using Concord.Documents.Foreign;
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
/// A single key has its effective value. Lists are layers: the defaults, and what each ENV adds to them.
/// </summary>
internal sealed class ConsulSettings(
    ConfigReader configs,
    ConsulDocuments documents,
    SharedAnswers answers,
    IStore store,
    CompatibleOptions options,
    IHostApplicationLifetime lifetime
)
{
    public const string Root = "config/";

    /// <summary>Spring's folder for all applications. Its settings are imports, which each view has already.</summary>
    private const string SharedFolder = "application";

    /// <summary>The key of a folder that has the whole view, as .NET reads it.</summary>
    private const string DotNetKey = "appsettings.json";

    /// <summary>Nobody can subscribe to a view that does not exist, so it is looked up this often.</summary>
    private static readonly TimeSpan MissingInterval = TimeSpan.FromSeconds(1);

    private readonly ConfigFormat? _document =
        options.ConsulConfigFormat == "keys" ? null : ConfigFormats.Parse(options.ConsulConfigFormat, "format");

    public async Task ReadAsync(KeyRead read)
    {
        var folder = read.Key[Root.Length..].Split('/', 2)[0];
        var isList = read.IsPrefix && read.Key != $"{Root}{folder}/{DotNetKey}";
        var view = await read.Query.BlockAsync(end => WaitAsync(read.Query, folder, isList, end));
        var published = configs.At(store.View, read.Query.Http.Context().Deadline);
        if (documents.Has(read))
        {
            // The names were published during the wait.
            await documents.ReadAsync(read);
        }
        else if (view is null)
        {
            await read.RespondAsync(ConsulQuery.FirstIndex, null);
        }
        else
        {
            var question = (view.Key, read.Question, read.Query.Environment, read.Query.Http.Style());
            var body = answers.Get(
                question,
                (view.Token, published.ForeignNames.Revision),
                () => Encode(published, view, folder, read),
                static body => body?.Length ?? 0
            );
            await read.RespondAsync(view.Revision, body);
        }
    }

    private static InstanceIdentity Subscriber(HttpContext http) => InstanceIdentity.At(http.CallerAddress(), "consul");

    private (string Name, string Value)[] SettingsOf(
        ConfigSnapshot published,
        ResolvedView view,
        string folder,
        KeyRead read
    )
    {
        var (names, style) = (published.ForeignNames, read.Query.Http.Style());
        if (read.Key == $"{Root}{folder}/{DotNetKey}")
        {
            return [(DotNetKey, JavaDocument.Render(view, ConfigFormat.Json, null, KeyStyle.DotNet))];
        }

        var isProfile = read.IsPrefix && folder.Contains(',', StringComparison.Ordinal);
        var isNamed = names.HasApplication(ForeignSystems.Consul, view.Key.Application);
        style = style == KeyStyle.DotNet && !read.IsPrefix && _document is null ? KeyStyle.Plain : style;

        // Clients that read single keys ask too many questions to share answers, but they share the names.
        return answers.Get((view.Key, isProfile, style), (view.Token, names.Revision), Render, static all =>
            all.Sum(static one => 64L + (sizeof(char) * (one.Name.Length + one.Value.Length)))
        );

        (string Name, string Value)[] Render()
        {
            var part =
                isNamed ? ViewParts.Only(view, ViewParts.IsUnnamed(names, ForeignSystems.Consul, isProfile))
                : isProfile ? ViewParts.Profile(published, view, Subscriber(read.Query.Http))
                : null;

            // What is added to a migrated application gets the form of its other folders.
            var format = view.Layers.Layers.SelectMany(layer => isNamed ? names.Of(layer.Head.Path) : [])
                .FirstOrDefault(static name =>
                    name.Name.EndsWith("/data", StringComparison.Ordinal)
                    && name.Format is ConfigFormat.Yaml or ConfigFormat.Json or ConfigFormat.Properties
                )
                ?.Format
                ?? _document;
            return isNamed && part!.IsEmpty ? []
                : format is { } document ? [("data", JavaDocument.Render(view, document, part, style))]
                :
                [
                    .. JavaKeys
                        .Of(view.Settings, part ?? view.Tree, '/', style)
                        .Select(static one => (one.Name, one.Setting.Value)),
                ];
        }
    }

    private byte[]? Encode(ConfigSnapshot published, ResolvedView view, string folder, KeyRead read)
    {
        var settings = SettingsOf(published, view, folder, read);
        return read.Encode([
            .. settings
                .Select(one => (Key: $"{Root}{folder}/{one.Name}", one.Value))
                .Where(one => read.Selects(one.Key))
                .OrderBy(static one => one.Key, KeyText.ByteOrder)
                .Select(one => new KeyBody(one.Key, Encoding.UTF8.GetBytes(one.Value), view.Revision, view.Revision)),
        ]);
    }

    /// <summary>The view as soon as its index differs from the client's. Null if the folder does not exist.</summary>
    private async Task<ResolvedView?> WaitAsync(ConsulQuery asked, string folder, bool isList, CancellationToken end)
    {
        var request = asked.Http.Context();
        var names = folder.Split(',', 2);
        var hasProfile = names is [_, not ConfigNames.DefaultEnvironment];
        var application = ForeignNames.Application(names[0]);
        var environment =
            hasProfile ? ForeignNames.Fold(names[1])
            : asked.Environment.Length > 0 ? ForeignNames.Fold(asked.Environment)
            : isList && names.Length == 1 ? ConfigNames.DefaultEnvironment
            : options.Environment;
        var query = QueryOf(application);
        var reader = configs.For(request);
        var wait = asked.SettingsWait;
        var (began, seen) = (store.Time.GetTimestamp(), store.View.Revision);
        var view = await FindAsync(application);
        while (view is null && asked.Index == ConsulQuery.FirstIndex && Left() is { Ticks: > 0 } left)
        {
            await Task.Delay(left < MissingInterval ? left : MissingInterval, store.Time, end);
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
        return await reader.PollAsync(query, poll with { Linger = asked.Linger ?? poll.Linger }, end);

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
                return
                    !published.HasApplication(name)
                    && published.HasApplication(ForeignNames.Shared)
                    && !published.ForeignNames.HasApplication(ForeignSystems.Consul, ForeignNames.Shared)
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
