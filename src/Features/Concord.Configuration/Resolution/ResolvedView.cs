using System.Globalization;
using Concord.Configuration.Model;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Merging;
using Concord.Documents.Model;
using Concord.Protocol.V1;
using Concord.Shared.Routing;

namespace Concord.Configuration.Resolution;

/// <summary>One setting of a view: the value that clients get, and the value in its document.</summary>
public readonly record struct ResolvedSetting(string Key, string Value, ConfigValue Raw)
{
    /// <summary>
    /// True for null, which is not the same as an empty text. Programs without null get an empty text.
    /// </summary>
    public bool IsNull => Raw.IsNull;

    /// <summary>What people see of a decrypted value. Null if it is not secret.</summary>
    public string? Mask => Raw.IsMasked ? Raw.Text : null;
}

/// <summary>The effective configuration of one view. Immutable.</summary>
public sealed class ResolvedView
{
    /// <summary>Memory for one group or setting in addition to its text, in the tree and in the list.</summary>
    internal const int NodeBytes = 256;

    /// <summary>Memory of a followed view without settings: its lists, and its entries in the hub.</summary>
    private const int EmptyBytes = 4096;

    /// <summary>The key is kept in its parts and in several texts.</summary>
    private const int BytesPerKeyCharacter = 8;

    /// <summary>How many copies of the text are in memory: as strings, and encoded for followers.</summary>
    private const int CopiesOfText = 4;

    /// <summary>Of these copies, a stacked view has only the encoded ones. Its layers have the strings.</summary>
    private const int EncodedCopiesOfText = 2;

    /// <summary>Null for a view that has a <see cref="_stack"/> instead.</summary>
    private readonly ConfigNode? _tree;
    private readonly LayerStack? _stack;

    private ResolvedView(
        ViewKey key,
        ViewLayers layers,
        ConfigNode? tree,
        LayerStack? stack,
        SettingList settings,
        List<ViewProblem> problems
    ) => (Key, Layers, _tree, _stack, Settings, Problems) = (key, layers, tree, stack, settings, problems);

    public ViewKey Key { get; }

    public ViewLayers Layers { get; }

    /// <summary>The rights that a reader needs. Decrypted secrets add to those of the layers.</summary>
    public ViewAccess Access
    {
        get => field ?? Layers.Access;
        private init;
    }

    /// <summary>The <see cref="Access"/> of the view that services get. It decrypts nothing.</summary>
    internal ViewAccess DeliveryAccess =>
        ViewSecrets.Of(this) is { } secrets ? Layers.Access.WithSecrets(secrets.Sources) : Layers.Access;

    /// <summary>The decrypted secrets in the settings.</summary>
    public IReadOnlyCollection<string> Secrets { get; private init; } = [];

    /// <summary>The merged tree, before interpolation.</summary>
    public ConfigNode Tree => _tree ?? _stack!.Tree();

    /// <summary>The layers that other views may hold too. <see cref="HeldBytes"/> includes them.</summary>
    internal IReadOnlyList<FlatLayer> SharedLayers => _stack?.Layers ?? [];

    /// <summary>In byte order of the keys.</summary>
    public SettingList Settings { get; }

    public IReadOnlyList<ViewProblem> Problems { get; }

    /// <summary>The memory that the view needs, roughly.</summary>
    public long HeldBytes => field > 0 ? field : field = Measure();

    /// <summary>Stands for this object where it must not be kept in memory.</summary>
    public object Token { get; } = new();

    public long Release => Layers.Release;

    public long Revision => Layers.Revision;

    /// <summary>A subscriber that has rejected these settings with a lower number tries them once more.</summary>
    public long Retry => Layers.Retry;

    /// <summary>It has a change that is being rolled out, and may be taken back.</summary>
    public bool IsStaged => Layers.IsStaged;

    /// <summary>
    /// Equal versions have equal settings, and null is not equal to an empty text. It is the <see cref="TextVersion"/>
    /// and, if there are nulls, 8 more digits for their keys.
    /// </summary>
    public string Version
    {
        get => field ??= Settings.Hash();
        private init;
    }

    /// <summary>
    /// The version for programs that see null as an empty text: 16 hexadecimal digits of the SHA-256. Unlike
    /// <see cref="Version"/>, it stays the same when an empty text becomes null.
    /// </summary>
    public string TextVersion => TextOf(Version);

    /// <summary>The version for programs that also see types. It has the length of <see cref="TextVersion"/>.</summary>
    public string TypedVersion => field ??= ViewRenderer.TypedVersion(this);

    /// <summary>So many of the first problems do not depend on how references are filled in.</summary>
    private int ProblemsOfMerge { get; init; }

    /// <summary>The type that typed clients get for one of the settings.</summary>
    public ScalarKind TypeOf(ResolvedSetting setting) => TypeOf(setting.Raw);

    /// <summary>The same for a value of <see cref="Tree"/>.</summary>
    internal ScalarKind TypeOf(ConfigValue value) => value.TypeIn(Layers.Layers[value.Layer].Head.Format);

    public static string TextOf(string version) =>
        version.Length > SettingList.TextVersionDigits ? version[..SettingList.TextVersionDigits] : version;

    /// <param name="maySee">Says whether other configurations may refer to this one; null if all may. It shows a view
    /// as a publisher may see it, and is not used for services.</param>
    /// <param name="isForeign">Says whether this configuration may refer to all others anyway.</param>
    /// <param name="withoutHidden">True leaves out the keys of configurations that may not be seen. Then nothing in the
    /// result depends on them.</param>
    internal static ResolvedView Of(
        ConfigState state,
        ViewKey key,
        Func<ConfigPath, bool>? maySee = null,
        Func<ConfigPath, bool>? isForeign = null,
        bool withoutHidden = false
    )
    {
        state = key.StateIn(state);
        return Merge(state, key, ViewLayers.Of(state, key), maySee, isForeign, withoutHidden);
    }

    internal static ResolvedView Of(ConfigState state, ViewSelection selection) =>
        Of(state, selection.Key, selection.Layers);

    internal static ResolvedView Of(ConfigState state, ViewKey key, ViewLayers layers) =>
        Merge(key.StateIn(state), key, layers, null, null, withoutHidden: false);

    /// <summary>The view with the values of its secrets; this object if it has none. It keeps the version of the masks,
    /// because people could test guesses against a hash of the values.</summary>
    /// <param name="only">If it is not empty, the keys outside this group keep their masks.</param>
    /// <exception cref="ConfigException">This member lacks the master key.</exception>
    internal ResolvedView Revealed(ConfigState state, string only = "")
    {
        if (ViewSecrets.Of(this) is not { } secrets)
        {
            return this;
        }

        var values = secrets.Open(state);
        var revealed = Settings
            .Masked.Where(static one => SecretMask.IsIn(one.Value))
            .Where(IsWanted)
            .Select(Reveal)
            .ToArray();
        var shown = ShownSecrets.Of(revealed.Select(static one => (one.Key, one.Mask!)));
        return new(Key, Layers, _tree, _stack, Settings.With(revealed), [.. Problems])
        {
            ProblemsOfMerge = ProblemsOfMerge,
            Version = Version,
            Access = Layers.Access.WithSecrets(secrets.Sources, shown),
            Secrets = values.Values,
        };

        bool IsWanted(ResolvedSetting setting) =>
            only.Length == 0
            || KeyText.IsAtOrBelow(setting.Key, only)
            || KeyText.IsAtOrBelow(setting.Key, only.Replace('.', KeyText.Separator));

        ResolvedSetting Reveal(ResolvedSetting setting) =>
            new(
                setting.Key,
                SecretMask.Replace(setting.Value, mask => values.GetValueOrDefault(mask, mask)),
                setting.Raw with
                {
                    Text = setting.Value,
                    IsMasked = true,
                }
            );
    }

    private static ResolvedView Merge(
        ConfigState state,
        ViewKey key,
        ViewLayers layers,
        Func<ConfigPath, bool>? maySee,
        Func<ConfigPath, bool>? isForeign,
        bool withoutHidden
    )
    {
        var problems = layers.Problems.ToList();
        if (IsMisspelt(state, key))
        {
            problems.Add(
                new(
                    "",
                    -1,
                    0,
                    ConfigErrorCode.UnknownEnvironment,
                    $"'{key.Application}' has no environment '{key.Environment}', but one with a similar name. "
                        + $"Only the defaults are in use."
                )
            );
        }

        if (!withoutHidden && LayerStack.Of(state, layers.Layers) is { } stack)
        {
            return FilledIn(key, layers, null, stack, Flat(stack.ToInterpolate()), problems, maySee, isForeign);
        }

        var tree = new ConfigNode("");
        var size = new ViewSize(state, layers);
        for (var i = 0; i < layers.Layers.Count; i++)
        {
            if (!withoutHidden || maySee?.Invoke(layers.Layers[i].Head.Path) != false)
            {
                size.Add(layers.Layers[i], Apply(state, layers.Layers[i].Head, tree, i, problems), tree);
            }
        }

        var flat = FlatSettings.Of(tree);
        if (flat.Count > ConfigLimits.KeysPerView)
        {
            problems.Add(
                new(
                    "",
                    -1,
                    0,
                    ConfigErrorCode.TooLarge,
                    $"The view has {flat.Count} keys; at most {ConfigLimits.KeysPerView} are allowed."
                )
            );
        }

        return FilledIn(key, layers, tree, null, flat, problems, maySee, isForeign);
    }

    /// <summary>
    /// The same view, with references that must not lead to hidden keys. It shares the tree and the keys, because the
    /// check of a release keeps both views at once.
    /// </summary>
    /// <param name="maySee">False for the configurations that are hidden.</param>
    /// <param name="isForeign">True for the configurations that may refer to hidden ones anyway.</param>
    internal ResolvedView Hiding(Func<ConfigPath, bool> maySee, Func<ConfigPath, bool>? isForeign = null) =>
        FilledIn(
            Key,
            Layers,
            _tree,
            _stack,
            Flat(_stack?.ToInterpolate() ?? Settings),
            [.. Problems.Take(ProblemsOfMerge)],
            maySee,
            isForeign
        );

    private static List<FlatSetting> Flat(IEnumerable<ResolvedSetting> settings) =>
        [.. settings.Select(static setting => new FlatSetting(setting.Key, setting.Raw))];

    /// <param name="flat">All settings of the tree, or those of the stack that take part in references.</param>
    private static ResolvedView FilledIn(
        ViewKey key,
        ViewLayers layers,
        ConfigNode? tree,
        LayerStack? stack,
        List<FlatSetting> flat,
        List<ViewProblem> problems,
        Func<ConfigPath, bool>? maySee,
        Func<ConfigPath, bool>? isForeign
    )
    {
        var problemsOfMerge = problems.Count;
        var (values, origins, unresolved) = Interpolation.Resolve(
            flat,
            maySee is null ? null : layers.Layers.Select(layer => !maySee(layer.Head.Path)).ToList(),
            isForeign is null ? null : layers.Layers.Select(layer => isForeign(layer.Head.Path)).ToList()
        );
        problems.AddRange(unresolved);
        var filled = new ResolvedSetting[flat.Count];
        for (var i = 0; i < filled.Length; i++)
        {
            var raw = flat[i].Value;
            filled[i] = new(flat[i].Key, values[i], raw.TakesType ? raw with { Kind = TypeTakenBy(i) } : raw);
        }

        var settings = stack?.Settings.With(filled) ?? new(filled);
        var bytes = settings.Size.TextBytes;
        if (bytes > ConfigLimits.ViewBytes)
        {
            problems.Add(
                new(
                    "",
                    -1,
                    0,
                    ConfigErrorCode.TooLarge,
                    $"The view has {bytes} bytes; at most {ConfigLimits.ViewBytes} are allowed."
                )
            );
        }

        return new(key, layers, tree, stack, settings, problems) { ProblemsOfMerge = problemsOfMerge };

        ScalarKind TypeTakenBy(int setting)
        {
            if (!origins.TryGetValue(setting, out var origin))
            {
                return ScalarKind.Text;
            }

            var type = flat[origin].Value.TypeIn(layers.Layers[flat[origin].Value.Layer].Head.Format);
            return type is ScalarKind.Number or ScalarKind.Boolean or ScalarKind.Null ? type : ScalarKind.Text;
        }
    }

    /// <summary>
    /// An environment that the application does not have gets the defaults. If another one has a similar name, that is
    /// probably a mistake. The similar name is not shown, because the reader may not be allowed to know it.
    /// </summary>
    private static bool IsMisspelt(ConfigState state, ViewKey key)
    {
        // Two letters are too few to compare, and names with numbers are often one of a series. The applications that
        // steer traffic have defaults for most callers.
        if (
            key.Environment.Length < 3
            || HasDigit(key.Environment)
            || TrafficDocuments.IsJudged(key.Application)
            || state.Heads(key.Application, state.Spelled(key.Application, key.Environment)).Count > 0
        )
        {
            return false;
        }

        return state
            .Environments(key.Application)
            .SelectMany(static name => EnvironmentNames.Twin(name) is { } twin ? [name, twin] : (string[])[name])
            .Any(name => !HasDigit(name) && NearestName.Distance(name, key.Environment, limit: 2) < 2);

        static bool HasDigit(string name) => name.AsSpan().ContainsAnyInRange('0', '9');
    }

    /// <summary>The problems as clients get them.</summary>
    public IEnumerable<string> ProblemTexts() =>
        Problems.Count <= ConfigLimits.ProblemsListed
            ? Problems.Select(static problem => problem.Message)
            : Problems
                .Take(ConfigLimits.ProblemsListed)
                .Select(static problem => problem.Message)
                .Append(
                    string.Create(
                        CultureInfo.InvariantCulture,
                        $"… and {Problems.Count - ConfigLimits.ProblemsListed} more."
                    )
                );

    private long Measure()
    {
        var parts = Layers.Layers.Count + Layers.Scopes.Count + Layers.AskedLabels.Count + Layers.Selectors.Count;
        var (ownCount, ownBytes) = Settings.Unshared();
        return EmptyBytes
            + (BytesPerKeyCharacter * Key.Text.Length)
            + (NodeBytes * ((long)(_tree?.Nodes ?? (ownCount + Settings.SliceCount)) + parts + (2 * Problems.Count)))
            + (CopiesOfText * ownBytes)
            + (EncodedCopiesOfText * (Settings.Size.TextBytes - ownBytes))
            + Settings.Size.ExtraBytes
            + SharedLayers.Sum(static layer => layer.HeldBytes)
            + Layers.Selectors.Sum(static selector => (long)selector.HeldBytes)
            + Problems.Sum(static problem => (long)sizeof(char) * problem.Reason.Length);
    }

    /// <returns>The <see cref="ViewSize.Weight"/> of the layer.</returns>
    private static int Apply(
        ConfigState state,
        PublishedHead head,
        ConfigNode tree,
        int layer,
        List<ViewProblem> problems
    )
    {
        try
        {
            var upper = state.Tree(head);
            LayerMerge.Apply(tree, upper, layer);
            return ViewSize.Weight(upper);
        }
        catch (ConfigException e)
        {
            // Publish refuses such a document. A server with other limits may have stored it.
            problems.Add(new("", layer, e.Error.Line, e.Error.Code, $"{head.Path}: {e.Error.Message}"));
            return 0;
        }
    }
}
