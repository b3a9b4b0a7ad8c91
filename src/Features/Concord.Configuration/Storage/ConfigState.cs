using Concord.Configuration.Encryption;
using Concord.Configuration.Model;
using Concord.Documents.Foreign;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Mvcc;

namespace Concord.Configuration.Storage;

/// <summary>A configuration that is published, or was, in one state of the store.</summary>
/// <param name="Revision">
/// The revision of the store in which the last release changed it. It is 0 if that release is only planned.
/// </param>
public sealed record PublishedHead(ConfigPath Path, long Release, ConfigFormat Format, bool Removed, long Revision)
{
    /// <summary>
    /// True if the store holds no readable record here, or one whose release did not write it. People who edit and
    /// publish see a removed configuration, so they can publish it again. Its views cannot be resolved, so services
    /// keep what they have.
    /// </summary>
    public bool IsUnreadable => Removed && Release == 0 && Revision > 0;

    /// <summary>The rollout whose canaries have this version of the configuration; otherwise 0.</summary>
    public long Rollout { get; init; }

    public long HeldBytes => Path.HeldBytes;
}

/// <summary>A draft, and the revision of its last edit. A publish checks that revision.</summary>
public sealed record StoredDraft(ConfigPath Path, DraftRecord Record, long Revision)
{
    /// <summary>What its writer has seen: the precondition of the next write.</summary>
    public ConfigETag Mark { get; init; }

    /// <summary>Notes for the person who has just written it.</summary>
    public IReadOnlyList<string> Notes { get; init; } = [];

    /// <summary>Its memory, in characters. Even a draft without a text has objects, labels and authors.</summary>
    public int Characters =>
        100
        + (Path.AnswerBytes / sizeof(char))
        + (Record.Content?.Length ?? 0)
        + Record.Author.Length
        + (Record.Others?.Sum(static author => 16 + author.Length) ?? 0);
}

/// <summary>
/// What a release would change in one configuration. Without a document, it removes the configuration.
/// </summary>
public sealed record PlannedChange(ConfigPath Path, ConfigDocument? Document);

/// <summary>
/// The data of the configuration centre in one state of the store, with or without planned changes. To its readers, the
/// object is immutable. It remembers what it has read, so each head is read once.
/// </summary>
public sealed class ConfigState(KeySpaceView store, ConfigCaches caches, ConfigRights rights)
{
    /// <summary>Keys that are read at once. A list of all keys of a range would grow with the store.</summary>
    private const int KeysPerRead = 256;

    /// <summary>The memory for remembering an environment. One without heads takes it too.</summary>
    private const int ScopeBytes = 256;

    private readonly Dictionary<(string, string), IReadOnlyList<PublishedHead>> _heads = [];
    private readonly Dictionary<ConfigPath, PlannedChange> _planned = [];
    private readonly Dictionary<ConfigPath, ConfigNode> _plannedTrees = [];

    /// <summary>The planned changes by application and environment.</summary>
    private ILookup<(string, string), PlannedChange>? _plannedIn;

    private ILookup<string, string>? _plannedEnvironments;

    /// <summary>Groups and values of the planned documents that were read.</summary>
    private int _plannedNodes;

    /// <summary>The memory of the heads that are remembered.</summary>
    private long _headBytes;

    /// <summary>The memory of the heads of the largest environment that was read.</summary>
    private long _largestBytes;

    /// <summary>Null for a state without planned changes.</summary>
    private ConfigState? _published;

    /// <summary>The release after which the state is shown; 0 for the newest.</summary>
    private long _release;

    /// <summary>The state is the one just before <see cref="_release"/>.</summary>
    private bool _isBefore;

    /// <summary>The rollout whose canaries have this state; otherwise 0.</summary>
    private long _rollout;

    /// <summary>Shared by the states of <see cref="Around"/>.</summary>
    private EarlierTrees? _earlier;

    public KeySpaceView Store => store;

    /// <summary>The revision in which stored versions were last pruned or rewritten; 0 if none ever was.</summary>
    public long HistoryRevision => store.Get(ConfigKeys.HistoryEdited.Span)?.ModRevision ?? 0;

    internal StateMemo Memo => field ??= new();

    internal KeyHistory History => caches.History;

    internal FactHistory Facts => caches.Facts;

    internal LastDecoded OpenReviews => caches.OpenReviews;

    /// <summary>The names that are published now, without planned changes.</summary>
    internal ForeignIndex ForeignNames => caches.ForeignNames.At((_published ?? this).After(0));

    /// <summary>What the caller may do in this state.</summary>
    public ConfigRights Rights => rights;

    /// <summary>
    /// Called before each step of long work, such as reading one document. It throws if the work is cancelled. A short
    /// request can ask for thousands of steps, and no size limit prevents that without refusing real releases.
    /// </summary>
    public Action Checkpoint { get; init; } = static () => { };

    /// <inheritdoc cref="ConfigLimits.MergedBytes"/>
    public long MergedBytes => caches.MergedBytes;

    internal Keyring Keyring => caches.Keyring;

    /// <inheritdoc cref="ConfigCaches.ValueRead"/>
    internal Action<string>? ValueRead => caches.ValueRead;

    /// <summary>The published state for another caller.</summary>
    internal ConfigState WithRights(ConfigRights other) => new(store, caches, other) { Checkpoint = Checkpoint };

    /// <summary>This state with planned changes.</summary>
    public ConfigState With(IEnumerable<PlannedChange> changes)
    {
        var after = new ConfigState(store, caches, rights)
        {
            _published = _published ?? this,
            _rollout = _rollout,
            Checkpoint = Checkpoint,
        };
        foreach (var change in changes)
        {
            after._planned[change.Path] = change;
        }

        after._plannedIn = after._planned.Values.ToLookup(static change =>
            (change.Path.Application, change.Path.Environment)
        );
        return after;
    }

    /// <summary>As <see cref="With"/>, for documents that exist only as trees.</summary>
    internal ConfigState WithTrees(IReadOnlyList<(PlannedChange Change, ConfigNode Tree)> documents)
    {
        var after = With(documents.Select(static one => one.Change));
        foreach (var (change, tree) in documents)
        {
            after._plannedTrees[change.Path] = tree;
        }

        return after;
    }

    /// <summary>
    /// The state after a release, even one that is still being rolled out. 0 is what is published for everybody. Drafts
    /// are always the present ones.
    /// </summary>
    public ConfigState After(long release) =>
        release == _release && !_isBefore && _rollout == 0
            ? this
            : new(store, caches, rights) { _release = release, Checkpoint = Checkpoint };

    /// <summary>
    /// The states on both sides of a release. All that this state makes share their parsed documents.
    /// </summary>
    internal (ConfigState Before, ConfigState After) Around(long release)
    {
        _earlier ??= new();
        return (Side(isBefore: true), Side(isBefore: false));

        ConfigState Side(bool isBefore) =>
            new(store, caches, rights)
            {
                _release = release,
                _isBefore = isBefore,
                _earlier = _earlier,
                Checkpoint = Checkpoint,
            };
    }

    /// <summary>What the canaries of an active rollout have: all that is published, and its change on top.</summary>
    internal ConfigState ForCanaries(long rollout) =>
        rollout == _rollout ? this : new(store, caches, rights) { _rollout = rollout, Checkpoint = Checkpoint };

    public PublishedHead? Head(ConfigPath path) =>
        Heads(path.Application, path.Environment).FirstOrDefault(head => head.Path.Equals(path));

    /// <summary>
    /// The published lists of imports that name an application, ordered by application and environment. A list that
    /// is only planned is not found. A planned change of a published list counts.
    /// </summary>
    public IEnumerable<PublishedHead> Importing(string application) =>
        MayBeImporting(application)
            .OrderBy(static path => path.Application, StringComparer.Ordinal)
            .ThenBy(static path => path.Environment, StringComparer.Ordinal)
            .Select(Head)
            .OfType<PublishedHead>()
            .Where(head => !head.Removed && Imports(head).Any(import => import.Application == application));

    /// <summary>The lists of imports that name an application or did so earlier. It does not check them.</summary>
    public IEnumerable<ConfigPath> MayBeImporting(string application) =>
        caches.Imports.Candidates(_published ?? this, application);

    /// <summary>
    /// The imports in a list. There are none if the list cannot be read, which happens only if another version of the
    /// server stored it.
    /// </summary>
    public IReadOnlyList<Import> Imports(PublishedHead head)
    {
        try
        {
            return ParseImports(head);
        }
        catch (ConfigException)
        {
            return [];
        }
    }

    /// <exception cref="ConfigException">The list cannot be read.</exception>
    internal IReadOnlyList<Import> ParseImports(PublishedHead head)
    {
        Checkpoint();
        var memo = (_planned.ContainsKey(head.Path) ? this : _published ?? this).Memo;
        if (memo.Find<IReadOnlyList<Import>>(head) is not { } imports)
        {
            imports = Document(head) is { } document
                ? Concord.Documents.Formats.Imports.Parse(document, head.Path.Application)
                : [];
            memo.Keep(head, imports);
        }

        return imports;
    }

    /// <summary>Each import that a list names or has named, with the stored versions that name it.</summary>
    public ILookup<Import, long> ImportHistory(ConfigPath list) =>
        Versions(list)
            .ToList()
            .SelectMany(
                version => Imports(new(list, version, default, Removed: false, Revision: 0)),
                static (version, import) => (version, import)
            )
            .ToLookup(static one => one.import, static one => one.version);

    /// <summary>Every list of imports that is or was published. This reads all heads.</summary>
    public IEnumerable<ConfigPath> ImportLists() =>
        Items(ConfigKeys.AllHeads)
            .Select(ConfigKeys.PathOfHead)
            .OfType<ConfigPath>()
            .Concat(this.StagedPaths())
            .Where(static path => path.IsImports);

    /// <summary>The applications in which the caller may see something published or drafted, in order.</summary>
    /// <param name="after">Only later names are listed.</param>
    public IEnumerable<string> VisibleApplications(string after = "") =>
        StoredNames
            .Merge(
                StoredNames.Below(this, ConfigKeys.AllHeads, static _ => true, after),
                StoredNames.Below(this, ConfigKeys.AllDrafts, static _ => true, after)
            )
            .Where(application => rights.MayReadSome(application, null));

    /// <summary>The name that the application uses for this environment (<see cref="EnvironmentNames"/>).</summary>
    public string Spelled(string application, string environment) =>
        EnvironmentNames.Twin(environment) is { } twin && !Exists(application, environment) && Exists(application, twin)
            ? twin
            : environment;

    public ConfigPath Spelled(ConfigPath path) =>
        path with
        {
            Environment = Spelled(path.Application, path.Environment),
        };

    public IReadOnlyList<ReleaseTarget> Spelled(IReadOnlyList<ReleaseTarget> targets) =>
        targets
            .Select(target => target with { Environment = Spelled(target.Application, target.Environment) })
            .ToList();

    /// <summary>True if something is or was published there, or has a draft.</summary>
    public bool Exists(string application, string environment) =>
        Heads(application, environment).Count > 0
        || Read(store, new(ConfigKeys.Drafts(application, environment)) { Limit = 1 }).Items.Count > 0;

    /// <summary>
    /// All configurations of an application in an environment, with overlays and removed ones, in the order of their
    /// keys.
    /// </summary>
    public IReadOnlyList<PublishedHead> Heads(string application, string environment)
    {
        if (_published is { _release: 0 } && !_plannedIn!.Contains((application, environment)))
        {
            // A release reads the scopes of each importer before and after, and changes none of them.
            return _published.Heads(application, environment);
        }

        Checkpoint();
        if (_heads.TryGetValue((application, environment), out var known))
        {
            return known;
        }

        var heads = Items(ConfigKeys.Heads(application, environment))
            .Select(Published)
            .OfType<PublishedHead>()
            .Select(AsItWas)
            .OfType<PublishedHead>()
            .ToList();
        if (Staged(new(application, environment)) is [_, ..] staged)
        {
            heads =
            [
                .. staged
                    .UnionBy(heads, static head => head.Path)
                    .OrderBy(static head => head.Path.Text, StringComparer.Ordinal),
            ];
        }

        var stored = heads.Count;
        if (_plannedIn?.Contains((application, environment)) == true)
        {
            heads.RemoveAll(head => _planned.ContainsKey(head.Path));
            heads.AddRange(
                _plannedIn[(application, environment)]
                    .Select(static change => new PublishedHead(
                        change.Path,
                        0,
                        change.Document?.Format ?? default,
                        change.Document is null,
                        0
                    ))
            );
        }

        var bytes = heads.Sum(static head => head.HeldBytes);
        if (bytes > caches.HeadBytes && heads.Count > stored)
        {
            throw TooManyHeads();
        }

        // A view reads an environment and its defaults in turn. If one is above the limit, they must both stay.
        _headBytes += bytes + ScopeBytes;
        _largestBytes = Math.Max(_largestBytes, bytes);
        if (_headBytes > caches.HeadBytes + (_largestBytes > caches.HeadBytes ? 2 * _largestBytes : 0))
        {
            _heads.Clear();
            _headBytes = bytes;
        }

        _heads[(application, environment)] = heads;
        return heads;
    }

    private List<PublishedHead> Staged(Scope scope) =>
        _rollout != 0 ? this.CanaryHeads(scope, _rollout)
        : _release != 0 && !_isBefore ? this.StagedHeads(scope, _release)
        : [];

    private static ConfigException TooManyHeads() =>
        new(
            new ConfigError(
                ConfigErrorCode.TooLarge,
                "An environment has too many configurations and overlays for the memory of this server.",
                "",
                "Divide them among several applications, or give the server more memory."
            )
        );

    /// <summary>A head after the earlier release of this state. Null if there was none yet.</summary>
    private PublishedHead? AsItWas(PublishedHead head)
    {
        var last = _isBefore ? _release - 1 : _release;
        if (_release == 0 || head.Release <= last)
        {
            return head;
        }

        var (release, document) = At(head.Path, last, _release);
        return release == 0
            ? null
            : new(head.Path, release, document?.Format ?? head.Format, document is null, RevisionOf(release) ?? 0);
    }

    /// <summary>Environments of an application in which something is or was published, in order.</summary>
    public IEnumerable<string> Environments(string application) =>
        StoredNames.Merge(
            StoredNames.Below(this, ConfigKeys.Heads(application), static item =>
                ConfigKeys.PathOfHead(item) is not null
            ),
            (
                _plannedEnvironments ??= _planned.Keys.ToLookup(
                    static path => path.Application,
                    static path => path.Environment
                )
            )[application]
                .Distinct()
                .Order(StringComparer.Ordinal)
        );

    /// <summary>As <see cref="Environments"/>, with those that have only drafts.</summary>
    public IEnumerable<string> EnvironmentsWithDrafts(string application) =>
        StoredNames.Merge(
            Environments(application),
            StoredNames.Below(this, ConfigKeys.Drafts(application), static item =>
                ConfigKeys.PathOfDraft(item) is not null
            )
        );

    /// <summary>True if <see cref="EnvironmentsWithDrafts"/> has at least so many.</summary>
    public bool HasEnvironments(string application, long count)
    {
        // Each environment has a key, and keys are counted without reading them.
        return KeysOf(ConfigKeys.Heads(application)) + KeysOf(ConfigKeys.Drafts(application)) >= count
            && EnvironmentsWithDrafts(application).LongCount() >= count;

        long KeysOf(KeyRange range) => Read(store, new(range) { CountOnly = true }).Count;
    }

    /// <summary>As <see cref="Environments"/>, without those in which everything is withdrawn.</summary>
    public IEnumerable<string> PublishedEnvironments(string application) =>
        Environments(application).Where(one => IsPublished(application, one));

    /// <summary>False if the environment has no configurations, or only withdrawn ones.</summary>
    public bool IsPublished(string application, string environment) =>
        Heads(application, environment).Any(static head => !head.Removed || head.IsUnreadable);

    public IEnumerable<PublishedHead> AllHeads() =>
        Items(ConfigKeys.AllHeads).Select(Published).OfType<PublishedHead>();

    /// <summary>The stored heads in the order of their keys. They are not kept. Planned ones are left out.</summary>
    /// <param name="environment">Null is every environment.</param>
    public IEnumerable<PublishedHead> AllHeads(string application, string? environment = null) =>
        Items(environment is null ? ConfigKeys.Heads(application) : ConfigKeys.Heads(application, environment))
            .Select(Published)
            .OfType<PublishedHead>()
            .Select(AsItWas)
            .OfType<PublishedHead>();

    /// <summary>The release that gave each key of a configuration its value.</summary>
    public IReadOnlyDictionary<string, long> LastChanges(PublishedHead head) =>
        History.LastChanges(this, head.Path, head.Release, long.MaxValue)!;

    /// <summary>The tree of what is published.</summary>
    /// <exception cref="ConfigException">The document is malformed.</exception>
    public ConfigNode Tree(PublishedHead head)
    {
        Checkpoint();
        if (!_planned.TryGetValue(head.Path, out var change))
        {
            return _earlier is null ? Cached() : _earlier.Get(head, Cached);
        }

        if (!_plannedTrees.TryGetValue(head.Path, out var tree))
        {
            if (_plannedNodes > ConfigLimits.NodesPerRelease)
            {
                _plannedTrees.Clear();
                _plannedNodes = 0;
            }

            tree = change.Document!.Parse(head.Path.Name);
            _plannedNodes += tree.Nodes;
            _plannedTrees[head.Path] = tree;
        }

        return tree;

        ConfigNode Cached() =>
            caches.Documents.Get(
                head.Path,
                head.Revision,
                () => Document(head)!,
                HistoryRevision,
                isStaged: head.Rollout != 0
            );
    }

    /// <inheritdoc cref="DocumentCache.Attach"/>
    internal void Attach(PublishedHead head, ConfigNode tree, object flattened, long bytes) =>
        caches.Documents.Attach((head.Path, head.Rollout != 0), tree, flattened, bytes);

    /// <summary>Null if the configuration is not published.</summary>
    public ConfigDocument? PublishedDocument(ConfigPath path) => Head(path) is { } head ? Document(head) : null;

    /// <summary>The document of the draft, or else the published one.</summary>
    public ConfigDocument? PresentDocument(ConfigPath path) =>
        Draft(path) is { } draft ? draft.Record.Document : PublishedDocument(path);

    /// <summary>The text of what is published in this state.</summary>
    public ConfigDocument? Document(PublishedHead head) =>
        _planned.TryGetValue(head.Path, out var change) ? change.Document
        : head.Removed ? null
        : head.Rollout != 0 ? this.StagedDocument(head.Path, head.Rollout)
        : Document(head.Path, head.Release);

    /// <summary>
    /// The document of a configuration after a release that changed it. Null if the release removed it.
    /// </summary>
    public ConfigDocument? Document(ConfigPath path, long release)
    {
        Checkpoint();
        var value = StoredTexts.Unpack(this, path, release).Span;
        if (ReleaseContent.Reference.Read(value) is { } reference)
        {
            value = StoredTexts.Unpack(this, path, reference.Release).Span;
        }

        return ReleaseContent.HoldsText(value) ? ReleaseContent.Written.Read(value) : null;
    }

    /// <summary>The releases that changed a configuration, oldest first, without the pruned ones.</summary>
    public IEnumerable<long> Versions(ConfigPath path) =>
        Items(ConfigKeys.ContentsBetween(path, 0, long.MaxValue))
            .Where(static item => !ReleaseContent.IsPruned(item.ValueSpan))
            .Select(ConfigKeys.NumberOf);

    /// <summary>
    /// The release that holds the text of a configuration. A rollback has no text, it only refers to an earlier
    /// release.
    /// </summary>
    public long Origin(ConfigPath path, long release) =>
        ReleaseContent.Reference.Read(StoredTexts.Value(this, path, release).Span)?.Release ?? release;

    /// <summary>
    /// The configuration after a release: the last release up to that one that changed it, and its document.
    /// An earlier rollout counts only if it is completed.
    /// </summary>
    public (long Release, ConfigDocument? Document) At(ConfigPath path, long release) => At(path, release, release);

    /// <param name="moment">The release at whose time the question is asked.</param>
    private (long Release, ConfigDocument? Document) At(ConfigPath path, long last, long moment)
    {
        if (Newest(ConfigKeys.ContentsUpTo(path, last), 1) is not [var newest])
        {
            return (0, null);
        }

        var touched = ConfigKeys.NumberOf(newest);
        return this.IsWithheld(touched, moment) ? At(path, touched - 1, moment) : (touched, Document(path, touched));
    }

    public StoredDraft? Draft(ConfigPath path)
    {
        Checkpoint();
        var item = store.Get(ConfigKeys.Draft(path).Span);
        return item is null ? null : new(path, Records.DecodeDraft(item.Value.Span), item.ModRevision);
    }

    /// <summary>The draft as a revision of the store wrote it. Null if that revision is no longer kept.</summary>
    public DraftRecord? DraftAt(ConfigPath path, long revision) =>
        revision <= store.Revision
        && store.Range(new(KeyRange.Single(ConfigKeys.Draft(path))) { Revision = revision }, out var result)
            == StoreError.None
        && result!.Items is [var item]
        && item.ModRevision == revision
            ? Records.DecodeDraft(item.Value.Span)
            : null;

    public IEnumerable<StoredDraft> Drafts(ReleaseTarget target) => ToDrafts(ConfigKeys.Drafts(target));

    public IEnumerable<StoredDraft> Drafts(string application) => ToDrafts(ConfigKeys.Drafts(application));

    /// <summary>The configurations that have a draft. It does not read their texts.</summary>
    /// <param name="environment">Null is every environment.</param>
    public IEnumerable<ConfigPath> DraftPaths(string application, string? environment = null) =>
        ToPaths(environment is null ? ConfigKeys.Drafts(application) : ConfigKeys.Drafts(application, environment));

    public IEnumerable<ConfigPath> DraftPaths(ReleaseTarget target) => ToPaths(ConfigKeys.Drafts(target));

    /// <summary>The number of the last release, and the revision that wrote it.</summary>
    public (long Number, long Revision) LastRelease()
    {
        var counter = store.Get(ConfigKeys.Counter.Span);
        return counter is null
            ? (0, 0)
            : (
                System.Buffers.Text.Utf8Parser.TryParse(counter.Value.Span, out long number, out _)
                    ? number
                    : throw new InvalidOperationException("The release counter is not a number."),
                counter.ModRevision
            );
    }

    /// <summary>The newest release that touched an application in an environment; 0 if none did.</summary>
    public long LastRelease(string application, string environment) =>
        Newest(ConfigKeys.HistoryBefore(application, environment, long.MaxValue), 1)
            .Select(ConfigKeys.NumberOf)
            .FirstOrDefault();

    /// <summary>
    /// The author and the message of a release, as a part of a sentence. Empty if the caller may not see it in the
    /// history.
    /// </summary>
    public string ByWhom(long number) =>
        Release(number)?.Record is { } record && record.Items.Any(item => rights.MayRead(item.ConfigPath))
            ? $" by {record.Author}"
                + $"{(string.IsNullOrEmpty(record.Message) ? "" : $" ('{ConfigNames.Shorten(record.Message)}')")}"
            : "";

    public (ReleaseRecord Record, long Revision)? Release(long number)
    {
        var item = store.Get(ConfigKeys.Release(number).Span);
        return item is null ? null : (caches.Releases.Decode(item), item.ModRevision);
    }

    /// <summary>
    /// The revision that wrote a release. Its record is not decoded: a rollback may list thousands of configurations,
    /// and each of them asks for this.
    /// </summary>
    public long? RevisionOf(long release) => store.Get(ConfigKeys.Release(release).Span)?.ModRevision;

    /// <summary>The newest keys of a range, newest first.</summary>
    public IReadOnlyList<KeyVersion> Newest(KeyRange range, int limit)
    {
        Checkpoint();
        var newest = new RangeOperation(range)
        {
            SortTarget = SortTarget.Key,
            SortOrder = SortOrder.Descend,
            Limit = limit,
        };
        return Read(store, newest).Items;
    }

    public static RangeResult Read(KeySpaceView view, RangeOperation range) =>
        view.Range(range, out var result) == StoreError.None
            ? result!
            : throw new InvalidOperationException("A read of the newest revision failed.");

    private IEnumerable<ConfigPath> ToPaths(KeyRange drafts) =>
        Items(drafts)
            .Select(item =>
            {
                Checkpoint();
                return ConfigKeys.PathOfDraft(item);
            })
            .OfType<ConfigPath>();

    private IEnumerable<StoredDraft> ToDrafts(KeyRange range) =>
        Items(range)
            .Select(static item =>
                ConfigKeys.PathOfDraft(item) is { } path
                    ? new StoredDraft(path, Records.DecodeDraft(item.ValueSpan), item.ModRevision)
                    : null
            )
            .OfType<StoredDraft>();

    /// <summary>Null: the key names no configuration.</summary>
    private PublishedHead? Published(KeyVersion item)
    {
        if (ConfigKeys.PathOfHead(item) is not { } path)
        {
            return null;
        }

        return
            Records.DecodeHead(item.ValueSpan) is { } head
            && store.Get(ConfigKeys.Content(path, head.Release).Span) is not null
            ? new(path, head.Release, head.Format, head.Removed, item.ModRevision)
            : new(path, 0, default, Removed: true, item.ModRevision);
    }

    /// <summary>The keys of a range, read in parts. There is a checkpoint between two parts.</summary>
    internal IEnumerable<KeyVersion> Items(KeyRange range)
    {
        for (var rest = range; ; Checkpoint())
        {
            var part = Read(store, new(rest) { Limit = KeysPerRead });
            foreach (var item in part.Items)
            {
                yield return item;
            }

            if (!part.More)
            {
                yield break;
            }

            rest = new((byte[])[.. part.Items[^1].KeySpan, 0], range.End);
        }
    }
}
