using Concord.Configuration.Model;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Configuration.Delivery;

public sealed record ConfigurationEntry(
    ConfigPath Path,
    ConfigFormat Format,
    long Release,
    bool HasDraft,
    long SizeBytes
);

public sealed record EnvironmentEntry(string Name, long Release, int Configurations, int Drafts);

public sealed record ApplicationEntry(string Name, IReadOnlyList<EnvironmentEntry> Environments);

/// <summary>The value that one layer has for a key.</summary>
/// <param name="Release">The release that gave the key this value in the layer.</param>
/// <param name="Author">The author of that release.</param>
public sealed record ValueOrigin(Layer Layer, string Value, long Release, string Author);

/// <param name="Hidden">The same key in lower layers, highest first.</param>
public sealed record ExplainedSetting(ResolvedSetting Setting, ValueOrigin Source, IReadOnlyList<ValueOrigin> Hidden);

/// <summary>A published setting that a search has found.</summary>
public sealed record FoundSetting(PublishedHead Head, string Key, string Value);

/// <summary>Reads configurations: as written, and as services see them.</summary>
public sealed class ConfigViews(ConfigStore store)
{
    /// <summary>The objects of one entry in a list of configurations, without its names and labels.</summary>
    private const int EntryBytes = 512;

    /// <summary>The objects of an application or an environment in a list, without its name.</summary>
    private const int NameBytes = 160;

    public async Task<(IReadOnlyList<ApplicationEntry> Applications, string Next)> ApplicationsAsync(
        Page page,
        CancellationToken cancellation
    )
    {
        var state = await store.ReadToServeAsync(cancellation);
        var (names, next) = page.Of(store.Counted(state.VisibleApplications(page.After), BytesOf), static name => name);
        var bytes = names.Sum(BytesOf);
        var applications = new List<ApplicationEntry>();
        foreach (var name in names)
        {
            // One application may have more environments than there is room for.
            var environments = store
                .Counted(Environments(state, name), static one => BytesOf(one.Name), bytes)
                .ToList();
            bytes += environments.Sum(static one => BytesOf(one.Name));
            if (environments.Count > 0)
            {
                applications.Add(new(name, environments));
            }
        }

        return (applications, next);

        // A name is in memory as a text, and twice more when the answer is sent.
        static long BytesOf(string name) => NameBytes + (4L * name.Length);
    }

    /// <param name="environment">Null is every environment.</param>
    /// <param name="release">The state after this release, without drafts. 0 is the present state with drafts.</param>
    public async Task<(IReadOnlyList<ConfigurationEntry> Configurations, string Next)> ConfigurationsAsync(
        string application,
        string? environment,
        Page page,
        CancellationToken cancellation,
        long release = 0
    )
    {
        var state = await store.ReadToServeAsync(cancellation);
        environment = environment is null ? null : state.Spelled(application, environment);
        state.Rights.RequireSome(application, environment);
        if (environment is null)
        {
            Known.RequireApplication(state, application, "");
        }
        else
        {
            Known.RequireEnvironment(state, application, environment, "");
        }

        if (release != 0)
        {
            Known.RequireRelease(state, release, "release");
            state = state.After(release);
        }

        // Heads and drafts come in the order of the page. A path with labels takes far more memory than its key in the
        // store, so only those of the page are kept.
        var heads = state.AllHeads(application, environment);
        var drafted = (release != 0 ? [] : state.DraftPaths(application, environment))
            .Where(path => string.CompareOrdinal(path.Text, page.After) > 0 && state.Rights.MayReadDraft(path))
            .Take(page.Needed);
        var drafts = store.Counted(drafted, DraftBytes).ToHashSet();
        var listed = heads
            .Where(head => !head.Removed && string.CompareOrdinal(head.Path.Text, page.After) > 0)
            .Where(head => state.Rights.MayRead(head.Path))
            .Take(page.Needed);
        var published = store
            .Counted(listed, static head => head.HeldBytes, drafts.Sum(DraftBytes))
            .ToDictionary(static head => head.Path);
        var (paths, next) = page.Of(
            published.Keys.Union(drafts).OrderBy(static path => path.Text, StringComparer.Ordinal),
            static path => path.Text
        );
        return (
            paths
                .Select(path =>
                    Entry(
                        state,
                        path,
                        published.GetValueOrDefault(path),
                        drafts.Contains(path) ? state.Draft(path) : null
                    )
                )
                .ToList(),
            next
        );

        static long DraftBytes(ConfigPath path) => EntryBytes + path.AnswerBytes;
    }

    /// <summary>
    /// Finds published settings that contain every word in their key, value or path, and at least one of them in the
    /// key or the value. It reads everything that the caller may read. The parsed documents are cached, so it only
    /// compares texts.
    /// </summary>
    public async Task<(IReadOnlyList<FoundSetting> Found, bool More)> SearchAsync(
        string text,
        int limit,
        CancellationToken cancellation
    )
    {
        var words =
            text.Length > ConfigLimits.KeyCharacters
                ? []
                : text.Split(' ', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        if (words.Length is 0 or > ConfigLimits.SearchWords || limit is < 0 or > ConfigLimits.SearchResults)
        {
            throw new ConfigException(
                new ConfigError(
                    ConfigErrorCode.InvalidRequest,
                    "The search is not valid.",
                    limit is < 0 or > ConfigLimits.SearchResults ? "limit" : "text",
                    $"Give 1 to {ConfigLimits.SearchWords} words with at most {ConfigLimits.KeyCharacters} characters, "
                        + $"and a limit of at most {ConfigLimits.SearchResults}."
                )
            );
        }

        var most = limit == 0 ? ConfigLimits.SearchResultsDefault : limit;
        await store.Searching.EnterToWorkAsync(store.UserOrAddress, cancellation);
        try
        {
            var state = await store.ReadToServeAsync(cancellation);
            LongWork.Add(store.GivingWayAt(store.Searching));
            return Search(state, words, most, Step);

            void Step()
            {
                cancellation.ThrowIfCancellationRequested();
                LongWork.Step();
            }
        }
        finally
        {
            store.Searching.Leave();
        }
    }

    private static (IReadOnlyList<FoundSetting> Found, bool More) Search(
        ConfigState state,
        string[] words,
        int most,
        Action step
    )
    {
        var found = new List<FoundSetting>();
        var characters = 0L;
        foreach (
            var head in state
                .AllHeads()
                .Where(head => !head.Removed && !head.Path.IsImports && state.Rights.MayRead(head.Path))
        )
        {
            step();
            var elsewhere = words.Where(word => !Holds(head.Path.Text, word)).ToList();
            var asWritten = AsWritten(state, head);
            foreach (var setting in FlatSettings.Of(state.Tree(head)))
            {
                // A long word that nearly matches everywhere takes seconds in one document.
                step();
                var isFound =
                    elsewhere.Count > 0
                        ? elsewhere.TrueForAll(word => Holds(setting.Key, word) || Holds(setting.Value.Text, word))
                        : Array.Exists(words, word => Holds(setting.Key, word) || Holds(setting.Value.Text, word));
                if (!isFound)
                {
                    continue;
                }

                if (found.Count == most || characters > ConfigLimits.HeldCharacters)
                {
                    return (found, true);
                }

                characters += setting.Value.Text.Length;
                found.Add(new(head, setting.Key, asWritten(setting.Value.Text)));
            }
        }

        return (found, false);

        static bool Holds(string text, string word) => text.Contains(word, StringComparison.OrdinalIgnoreCase);
    }

    /// <summary>What is published (now, or after a release), and the draft.</summary>
    public async Task<(long Release, ConfigDocument? Document, StoredDraft? Draft, ConfigETag Mark)> ConfigurationAsync(
        ConfigPath path,
        long release,
        CancellationToken cancellation
    )
    {
        var state = await store.ReadToServeAsync(cancellation);
        path = state.Spelled(path);
        var mayRead = state.Rights.MayRead(path);
        if (!mayRead && (release != 0 || !state.Rights.MayReadDraft(path)))
        {
            state.Rights.RequireRead(path);
        }

        // The published part and the draft need different rights.
        var head = mayRead ? state.Head(path) : null;
        var draft = state.Rights.MayReadDraft(path) ? state.Draft(path) : null;
        if (head is null && draft is null)
        {
            throw Known.Configuration(state, path, "id");
        }

        if (release == 0)
        {
            return (head?.Release ?? 0, head is null ? null : state.Document(head), draft, ConfigETag.Of(head, draft));
        }

        Known.RequireRelease(state, release, "release");
        var (touched, document) = state.At(path, release);
        return touched == 0
            ? throw new ConfigException(
                new ConfigError(
                    ConfigErrorCode.UnknownRelease,
                    $"{path} was not published before release {release}.",
                    "release",
                    "Choose a later release (see the history)."
                )
            )
            : (touched, document, draft, new(touched, 0));
    }

    public async Task<ResolvedView> EffectiveAsync(ViewKey key, CancellationToken cancellation)
    {
        var state = await store.ReadWithViewAsync(key, cancellation);
        var view = ResolvedView.Of(state, key);
        state.Rights.RequireView(view);
        return view;
    }

    /// <summary>Shows where each key comes from, and which values it hides.</summary>
    /// <param name="prefix">
    /// A key in ':' or '.' form. It selects that key and the keys below it. Empty selects every key.
    /// </param>
    public async Task<(ResolvedView View, IReadOnlyList<ExplainedSetting> Settings)> ExplainAsync(
        ViewKey key,
        string prefix,
        CancellationToken cancellation
    )
    {
        var (view, settings, _) = await ExplainAsync(key, prefix, SettingsPage.All, cancellation);
        return (view, settings);
    }

    /// <inheritdoc cref="ExplainAsync(ViewKey, string, CancellationToken)"/>
    /// <returns>Also returns the number of settings on all pages.</returns>
    public async Task<(ResolvedView View, IReadOnlyList<ExplainedSetting> Settings, int Found)> ExplainAsync(
        ViewKey key,
        string prefix,
        SettingsPage page,
        CancellationToken cancellation
    )
    {
        if (prefix.Length > ConfigLimits.KeyCharacters)
        {
            // Such a long prefix would be compared with every setting.
            throw NoKey(prefix, null);
        }

        var state = await store.ReadWithViewAsync(key, cancellation);
        var view = ResolvedView.Of(state, key);
        state.Rights.RequireView(view);

        // ToList would collect the settings in pooled arrays, and each thread would keep megabytes of them.
        var found = new List<ResolvedSetting>();
        found.AddRange(
            view.Settings.Where(setting => IsBelow(setting.Key, prefix) && page.Includes(setting, state.Checkpoint))
        );
        var asked = page.Of(found);
        if (found.Count == 0 && prefix.Length > 0 && page == SettingsPage.All)
        {
            throw NoKey(
                prefix,
                NearestName.Of(
                    KeyText.Normalise(prefix),
                    view.Settings.Select(static setting => setting.Key),
                    state.Checkpoint
                )
            );
        }

        return (view, asked.Count == 0 ? [] : Explain(state, view, asked), found.Count);
    }

    /// <summary>It reads one layer at a time, because all of them together may be too large for the memory.</summary>
    private static List<ExplainedSetting> Explain(ConfigState state, ResolvedView view, List<ResolvedSetting> asked)
    {
        var authors = new Dictionary<long, string>();
        var sources = new ValueOrigin[asked.Count];
        var hidden = asked.ConvertAll(static _ => new List<ValueOrigin>());
        var (hiddenCount, characters) = (0, 0L);
        for (var number = view.Layers.Layers.Count - 1; number >= 0; number--)
        {
            var layer = view.Layers.Layers[number];
            var values = Settings(state, layer);
            var changes = state.LastChanges(layer.Head);
            var asWritten = AsWritten(state, layer.Head);
            for (var i = 0; i < asked.Count; i++)
            {
                var (key, _, raw) = asked[i];
                if (raw.Layer == number)
                {
                    sources[i] = Origin(layer, changes, key, asWritten(raw.Text));
                }
                else if (raw.Layer > number && values.TryGetValue(key, out var value))
                {
                    hidden[i].Add(Origin(layer, changes, key, asWritten(value)));
                    hiddenCount++;
                    characters += value.Length;
                }
            }

            if (hiddenCount > ConfigLimits.HiddenValues || characters > ConfigLimits.DifferenceCharacters)
            {
                throw new ConfigException(
                    new ConfigError(
                        ConfigErrorCode.TooLarge,
                        $"These keys hide more than {ConfigLimits.HiddenValues} values of lower layers, "
                            + $"or more than {ConfigLimits.DifferenceCharacters} characters.",
                        "key",
                        "Ask for fewer keys, or for a view with fewer configurations and labels."
                    )
                );
            }
        }

        return [.. asked.Select((setting, i) => new ExplainedSetting(setting, sources[i], hidden[i]))];

        ValueOrigin Origin(Layer layer, IReadOnlyDictionary<string, long> changes, string key, string value)
        {
            var release = changes.GetValueOrDefault(key, layer.Head.Release);
            if (!authors.TryGetValue(release, out var author))
            {
                author = state.Release(release)?.Record.Author ?? "";
                authors.Add(release, author);
            }

            return new(layer, value, release, author);
        }
    }

    /// <summary>
    /// Turns parsed values back into what the document says. The parser escapes each <c>${</c> of a document that keeps
    /// its references. The document is read only if a value has such an escape.
    /// </summary>
    private static Func<string, string> AsWritten(ConfigState state, PublishedHead head)
    {
        bool? isKept = null;
        return text =>
            ReferenceText.Unescape(text) is var plain
            && plain != text
            && (isKept ??= state.Document(head) is { KeepsReferences: true })
                ? plain
                : text;
    }

    private static ConfigException NoKey(string key, string? nearest) =>
        new(
            new ConfigError(
                ConfigErrorCode.UnknownKey,
                $"The view has no key "
                    + $"'{ConfigNames.Shorten(key)}'.{(nearest is null ? "" : $" Did you mean '{nearest}'?")}",
                "key",
                "Leave the key out to see all keys."
            )
        );

    /// <summary>The environments in which the caller may see something, in order.</summary>
    private static IEnumerable<EnvironmentEntry> Environments(ConfigState state, string application)
    {
        foreach (var environment in state.EnvironmentsWithDrafts(application))
        {
            var (isSeen, release, count) = (false, 0L, 0);
            foreach (
                var head in state.AllHeads(application, environment).Where(head => state.Rights.MayRead(head.Path))
            )
            {
                (isSeen, release, count) = (true, Math.Max(release, head.Release), count + (head.Removed ? 0 : 1));
            }

            var drafts = state.DraftPaths(application, environment).Count(state.Rights.MayReadDraft);
            if (isSeen || drafts > 0)
            {
                yield return new(environment, release, count, drafts);
            }
        }
    }

    private static ConfigurationEntry Entry(ConfigState state, ConfigPath path, PublishedHead? head, StoredDraft? draft)
    {
        var document = head is null ? draft?.Record.Document : state.Document(head);
        return new(
            path,
            head?.Format ?? draft!.Record.Format,
            head?.Release ?? 0,
            draft is not null,
            document is null ? 0 : KeyText.Bytes(document.Content)
        );
    }

    private static Dictionary<string, string> Settings(ConfigState state, Layer layer) =>
        FlatSettings
            .Of(state.Tree(layer.Head))
            .ToDictionary(static setting => setting.Key, static setting => setting.Value.Text, KeyText.Identity);

    private static bool IsBelow(string key, string prefix) =>
        prefix.Length == 0 || KeyText.IsAtOrBelow(key, prefix) || KeyText.IsAtOrBelow(key, KeyText.Normalise(prefix));
}
