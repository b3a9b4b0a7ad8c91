using System.Text;
using Concord.Configuration.Delivery;
using Concord.Configuration.Resolution;
using Concord.Documents.Foreign;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Http;
using Concord.Kernel;
using Concord.Migration.Model;
using Concord.Settings;
using Concord.Store;

namespace Concord.Api.Compatible.Consul;

/// <summary>
/// Serves the keys and folders that have a foreign name, in any layout. They hide all other keys there.
/// </summary>
internal sealed class ConsulDocuments(
    ConfigReader configs,
    NamedViews views,
    IStore store,
    CompatibleOptions options,
    IHostApplicationLifetime lifetime
)
{
    /// <summary>It does not ask the leader, so most reads of other keys pay nothing for it.</summary>
    public bool Has(KeyRead read) =>
        NameOf(read).Matching(configs.At(store.View, read.Query.Http.Context().Deadline)).Count > 0;

    public async Task ReadAsync(KeyRead read)
    {
        var (index, body) = await read.Query.BlockAsync(cancellation => PollAsync(read, cancellation));
        await read.RespondAsync(index, body);
    }

    private async Task<(long Index, byte[]? Body)> PollAsync(KeyRead read, CancellationToken cancellation)
    {
        var (asked, request, name) = (read.Query, read.Query.Http.Context(), NameOf(read));
        if (!await views.TryCatchUpAsync(request) && asked.Index > store.View.Revision)
        {
            throw StoreFailures.BehindClient();
        }

        using var timeout = new CancellationTokenSource(asked.SettingsWait, store.Time);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(
            cancellation,
            lifetime.ApplicationStopping,
            timeout.Token
        );
        var (position, answer) = await views.ReadAsync(request, name, isDelivered: asked.Index == 0);
        while (answer.Index == asked.Index && !end.IsCancellationRequested)
        {
            try
            {
                await views.WaitAsync(request, position, end.Token, asked.Linger);
                (position, answer) = await views.ReadAsync(request, name);
            }
            catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
            {
                break;
            }
        }

        return (answer.Index, answer.Body);
    }

    /// <summary>The entries for a list that has the store's keys too.</summary>
    public async Task<IReadOnlyList<KeyBody>> ListAsync(KeyRead read) =>
        Has(read)
            ? (await views.ReadAsync(read.Query.Http.Context(), new Listing(NameOf(read)), isDelivered: true)).Answer
            : [];

    private Keys NameOf(KeyRead read)
    {
        var (http, named) = (read.Query.Http, read.Query.Environment);
        var datacenter = named.Length > 0 ? Names.Environment(named) : null;
        var asker = new Asker(InstanceIdentity.At(http.CallerAddress(), "consul"), Labels.Empty, http.Style())
        {
            Environment = datacenter ?? ConfigNames.DefaultEnvironment,
        };
        return new(read, datacenter, options.Environment, asker);
    }

    private sealed class Listing(Keys keys) : IForeignName<List<KeyBody>>
    {
        public List<KeyBody> Read(Reading reading) => keys.Find(reading).Entries();
    }

    /// <param name="datacenter">The environment that the request names.</param>
    internal sealed class Keys(KeyRead read, string? datacenter, string fallback, Asker asker)
        : IFollowedName<(long Index, byte[]? Body)>
    {
        public object Question { get; } = (ForeignSystems.Consul, read.Question, datacenter, asker.Style);

        public InstanceIdentity Instance => asker.Instance;

        private string Asked => datacenter ?? Names.Environment(fallback);

        public long BytesOf((long Index, byte[]? Body) answer) => answer.Body?.Length ?? 0;

        public List<ForeignDocument> Matching(ConfigSnapshot published)
        {
            var names = published.ForeignNames;
            if (names.All.Count == 0 || read is { Key: "", IsPrefix: false })
            {
                return [];
            }

            // A datacenter with a strict export of its own has only those keys, and the defaults that are not strict.
            var own = In(Asked);
            var defaults = In(ConfigNames.DefaultEnvironment);
            if (Asked == ConfigNames.DefaultEnvironment || (own.Count > 0 && read.Key.Length > 0))
            {
                return own;
            }

            if (datacenter is not null && All(datacenter).FirstOrDefault() is { IsStrict: true })
            {
                return [.. own, .. defaults.Where(static one => !one.IsStrict)];
            }

            var local = Names.Environment(fallback);
            var isStrict = (defaults.Count > 0 ? defaults : In(local)) is [{ IsStrict: true }, ..];
            return Asked == local || !isStrict || All(Asked).Any() || IsEnvironment(Asked)
                ? [.. own, .. defaults]
                : throw AdapterErrors.UnknownDatacenter(Asked);

            List<ForeignDocument> In(string space) => NamesOf(published, space, read.Key, read.IsPrefix);

            IEnumerable<ForeignDocument> All(string space) => names.StartingWith(ForeignSystems.Consul, $"{space}/");

            bool IsEnvironment(string name) =>
                All(ConfigNames.DefaultEnvironment)
                    .Select(static one => one.Parts[0].Path.Application)
                    .Distinct()
                    .Any(application => published.HasEnvironment(application, name));
        }

        public (long Index, byte[]? Body) Read(Reading reading)
        {
            var (index, readable, entries) = Find(reading);
            var question = (read.Question, readable, asker.Style);
            return (index, reading.Share(question, () => read.Encode(entries()), static body => body?.Length ?? 0));
        }

        /// <summary>The names that the caller may read, and a function that makes their entries.</summary>
        public (long Index, string Names, Func<List<KeyBody>> Entries) Find(Reading reading)
        {
            var names = Matching(reading.Published);
            var isListing =
                read.Key.Length == 0 || names.DistinctBy(static one => one.Parts[0].Path.Application).Count() > 1;
            var readable = new List<(string Name, IEnumerable<(string Key, string Value)> Keys)>();
            foreach (var name in names)
            {
                try
                {
                    var keys = KeysOf(reading, name, asker);
                    var mayBeHidden =
                        read.Key.Length == 0 && !name.Name.StartsWith($"{Asked}/", StringComparison.Ordinal);
                    readable.Add((name.Name, mayBeHidden ? keys.Where(one => !IsHidden(one.Key)) : keys));
                }
                catch (RequestException e) when (isListing && e.Error.Kind == ErrorKind.PermissionDenied)
                {
                    // As in Consul, a list of several applications leaves out what the caller may not read.
                }
            }

            var index = Math.Max(reading.Revision, ConsulQuery.FirstIndex);
            return (index, string.Join(' ', readable.Select(static one => one.Name)), Entries);

            // The root has the keys of two exports. As in a single read, the datacenter's own come first.
            bool IsHidden(string key) => NamesOf(reading.Published, Asked, key, isPrefix: false).Count > 0;

            List<KeyBody> Entries() =>
                [
                    .. readable
                        .SelectMany(static one => one.Keys)
                        .Where(one => read.Selects(one.Key))
                        .OrderBy(static one => one.Key, KeyText.ByteOrder)
                        .Select(one => new KeyBody(
                            one.Key,
                            one.Value.Length == 0 ? default(ReadOnlyMemory<byte>?) : Encoding.UTF8.GetBytes(one.Value),
                            index,
                            index
                        )),
                ];
        }

        private static List<ForeignDocument> NamesOf(ConfigSnapshot published, string space, string key, bool isPrefix)
        {
            var (names, name) = (published.ForeignNames, $"{space}/{key}");
            var folders = name.Index()
                .Where(static one => one.Item == '/')
                .Select(one => names.Find(ForeignSystems.Consul, name[..(one.Index + 1)]));
            var own = isPrefix
                ? names.StartingWith(ForeignSystems.Consul, name)
                : [names.Find(ForeignSystems.Consul, name)!];
            return
            [
                .. folders
                    .OfType<ForeignDocument>()
                    .Where(folder => Covers(published, folder, key))
                    .Union(own.OfType<ForeignDocument>()),
            ];
        }

        private static string KeyOf(ForeignDocument name) =>
            name.Name[(name.Name.IndexOf('/', StringComparison.Ordinal) + 1)..];

        private static IEnumerable<(string Key, string Value)> KeysOf(
            Reading reading,
            ForeignDocument name,
            Asker asker
        )
        {
            var key = KeyOf(name);
            if (!name.Name.EndsWith('/'))
            {
                return reading.Whole(name, asker) is { } text ? [(key, text.Text)] : [];
            }

            var parts = name.Parts.Select(part => reading.Values(name, part, asker) ?? []).ToList();
            return parts.SelectMany(static values => values, (_, one) => (key + one.Key, one.Text));
        }

        /// <summary>
        /// The single keys beside the applications' folders must not hide these, or the store's keys.
        /// </summary>
        private static bool Covers(ConfigSnapshot published, ForeignDocument folder, string key)
        {
            var (path, rest) = (folder.Parts[0].Path, key[KeyOf(folder).Length..]);
            return KeyOf(folder) is not ("" or ConsulSettings.Root)
                || published
                    .Get(published.Select(new(new(path.Application, path.Environment, [path.Name], Labels.Empty))))
                    .Settings.Find(KeyText.Normalise(rest))
                    is not null;
        }
    }
}
