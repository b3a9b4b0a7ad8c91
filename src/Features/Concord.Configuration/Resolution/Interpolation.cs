using System.Text;
using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Configuration.Resolution;

/// <summary>A value that could not be resolved in a view. It keeps its text as written.</summary>
/// <param name="Reason">The message without the key of a setting. Several problems may share it.</param>
public sealed record ViewProblem(string Key, int Layer, int Line, ConfigErrorCode Code, string Reason)
{
    /// <summary>It is made on demand, because each key of a view may have a problem, and few are shown.</summary>
    public string Message => IsOfSetting ? $"{Key}: {Reason}" : Reason;

    /// <summary>Problems with the same message have the same identity. It copies no text.</summary>
    public (string Key, string Reason) Identity => (Key, Reason);

    /// <summary>False for a problem of a whole view or document.</summary>
    public bool IsOfSetting { get; init; }

    /// <summary>
    /// The hidden key that the reference leads to, directly or through other keys. Null for other problems. No error
    /// may show it.
    /// </summary>
    public string? HiddenTarget { get; init; }
}

/// <summary>
/// Fills in references: <c>${other:key}</c> becomes the value of that key in the same view, with its own references
/// filled in. References can contain references (<c>${hosts:${zone}}</c>). Dots can be used for colons, and so can two
/// underscores, as in environment variables. <c>$${</c> is the text <c>${</c>. If a reference names no key, leads to
/// itself or exceeds a limit, its key has a problem, and so has every key that refers to it.
/// </summary>
/// <remarks>
/// Keys that wait for others are kept on the heap. So no text can exhaust the stack of the thread, and a chain can be
/// as long as the view. Problems quote references as they are written, never with values filled in: those may come from
/// a configuration that the reader of the problem may not see.
/// </remarks>
public sealed class Interpolation
{
    /// <summary>
    /// Characters that are copied for one view, also for values that fail later. A valid view needs at most two thirds
    /// of them. So this limit stops only views that are refused anyway, before they cost more.
    /// </summary>
    private const long CopiedMax = ConfigLimits.ViewBytes / 2 * 3L;

    private readonly IReadOnlyList<FlatSetting> _settings;
    private readonly IReadOnlyList<bool> _hiddenLayers;
    private readonly IReadOnlyList<bool> _foreignLayers;
    private readonly Dictionary<string, int> _index;
    private readonly State[] _states;
    private readonly string[] _values;
    private readonly Dictionary<int, int> _origins = [];
    private readonly List<ViewProblem> _problems = [];
    private readonly List<Frame> _frames = [];
    private readonly Dictionary<int, string?> _hiddenTargets = [];
    private long _copied;

    private Interpolation(
        IReadOnlyList<FlatSetting> settings,
        IReadOnlyList<bool> hiddenLayers,
        IReadOnlyList<bool> foreignLayers
    )
    {
        _settings = settings;
        _hiddenLayers = hiddenLayers;
        _foreignLayers = foreignLayers;
        _states = new State[settings.Count];
        _values = new string[settings.Count];
        _index = new(settings.Count, KeyText.Identity);
        for (var i = 0; i < settings.Count; i++)
        {
            _index.Add(settings[i].Key, i);
        }
    }

    private enum State : byte
    {
        Unvisited,
        InProgress,
        Resolved,
        Failed,
    }

    /// <summary>A key whose value is being made.</summary>
    private sealed class Frame(int setting, string text)
    {
        public int Setting => setting;

        public string Text => text;

        public int At { get; set; }

        /// <summary>
        /// The value, followed by the names of the references that are not closed yet. They share one builder, because
        /// all keys of a view may wait at once.
        /// </summary>
        public StringBuilder Output { get; } = new();

        /// <summary>Where each of these parts begins, in the output and in the text.</summary>
        public Stack<(int Offset, int Start)> Parts { get; } = new([(0, 0)]);
    }

    /// <summary>Fills in all references. The values are in the order of the settings.</summary>
    /// <param name="hiddenLayers">Layers that other layers may not refer to, as if they had no keys. Empty for
    /// none.</param>
    /// <param name="foreignLayers">Layers that may refer to hidden ones anyway.</param>
    /// <returns>The origins name, for each setting that is only a reference, the one that has the value.</returns>
    public static (string[] Values, Dictionary<int, int> Origins, List<ViewProblem> Problems) Resolve(
        IReadOnlyList<FlatSetting> settings,
        IReadOnlyList<bool>? hiddenLayers = null,
        IReadOnlyList<bool>? foreignLayers = null
    )
    {
        var interpolation = new Interpolation(settings, hiddenLayers ?? [], foreignLayers ?? []);
        for (var i = 0; i < settings.Count; i++)
        {
            interpolation.Visit(i);
        }

        return (interpolation._values, interpolation._origins, interpolation._problems);
    }

    /// <summary>
    /// True if one of these references names a key. They are given as they are written between the braces.
    /// </summary>
    public static bool HasAny(IEnumerable<string> keys, IReadOnlyCollection<string> references)
    {
        var known = keys.ToHashSet(KeyText.Identity);
        return references.Any(reference => Spellings(reference).Any(known.Contains));
    }

    /// <summary>True if references in a text are nested too deep to be filled in. The text is read once.</summary>
    public static bool IsTooDeep(string text) => IsDeeperThan(ConfigLimits.ReferenceNesting, text);

    /// <summary>True if the name in a reference depends on the value of another key.</summary>
    public static bool IsNested(string text) => IsDeeperThan(1, text);

    private static bool IsDeeperThan(int levels, string text)
    {
        var depth = 0;
        for (var at = text.IndexOf('$', StringComparison.Ordinal); at >= 0 && at < text.Length; at++)
        {
            if (StartsAt(text, at, "$${"))
            {
                at += 2;
            }
            else if (StartsAt(text, at, "${"))
            {
                at++;
                if (++depth > levels)
                {
                    return true;
                }
            }
            else if (text[at] == '}' && depth > 0)
            {
                depth--;
            }
        }

        return false;
    }

    private void Visit(int first)
    {
        Begin(first);
        while (_frames.Count > 0)
        {
            Continue(_frames[^1]);
        }
    }

    private void Begin(int setting)
    {
        if (_states[setting] != State.Unvisited)
        {
            return;
        }

        var text = _settings[setting].Value.Text;
        if (HasReference(text))
        {
            _states[setting] = State.InProgress;
            _frames.Add(new(setting, text));
        }
        else
        {
            // Without references a text does not grow, so its length does not matter here.
            (_states[setting], _values[setting]) = (State.Resolved, ReferenceText.Unescape(text));
        }
    }

    /// <summary>True if one <c>${</c> is not escaped. A file of another program has only escaped ones.</summary>
    private static bool HasReference(string text)
    {
        for (
            var at = text.IndexOf("${", StringComparison.Ordinal);
            at >= 0;
            at = text.IndexOf("${", at + 2, StringComparison.Ordinal)
        )
        {
            if (at == 0 || text[at - 1] != '$')
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Works on the top frame until its value is complete, has failed, or needs another key first.</summary>
    private void Continue(Frame frame)
    {
        var text = frame.Text;
        while (frame.At < text.Length)
        {
            var isName = frame.Parts.Count > 1;
            if (isName && text[frame.At] == '}')
            {
                if (!Close(frame))
                {
                    return;
                }
            }
            else if (StartsAt(text, frame.At, "$${"))
            {
                frame.At += 3;
                if (!Append(frame, "${"))
                {
                    return;
                }
            }
            else if (StartsAt(text, frame.At, "${"))
            {
                frame.At += 2;
                if (frame.Parts.Count > ConfigLimits.ReferenceNesting)
                {
                    Fail(
                        ConfigErrorCode.TooLarge,
                        $"its references are nested deeper than {ConfigLimits.ReferenceNesting} levels."
                    );
                    return;
                }

                frame.Parts.Push((frame.Output.Length, frame.At));
            }
            else
            {
                var next = text.AsSpan(frame.At + 1).IndexOfAny('$', '}');
                var end = next < 0 ? text.Length : frame.At + 1 + next;
                var start = frame.At;
                frame.At = end;
                if (!Append(frame, text.AsSpan(start, end - start)))
                {
                    return;
                }
            }
        }

        if (frame.Parts.Count > 1)
        {
            Fail(ConfigErrorCode.UnresolvedReference, "a reference '${' has no '}'; write '$${' for the text '${'.");
            return;
        }

        (_states[frame.Setting], _values[frame.Setting]) = (State.Resolved, frame.Output.ToString());
        _frames.RemoveAt(_frames.Count - 1);
    }

    /// <summary>
    /// Replaces a closed reference by the value of its key. False if there is no such value, or not yet.
    /// </summary>
    private bool Close(Frame frame)
    {
        var (offset, start) = frame.Parts.Peek();
        var written = ConfigNames.Shorten(frame.Text[start..frame.At]);
        var exists = TryFind(frame.Output.ToString(offset, frame.Output.Length - offset), out var target);
        if (!exists || !MayReferTo(frame.Setting, target))
        {
            Fail(
                ConfigErrorCode.UnresolvedReference,
                _hiddenLayers.Contains(true)
                    ? $"there is no key '{written}' to refer to among the keys that the user may read."
                    : $"there is no key '{written}' to refer to.",
                exists ? _settings[target].Key : null
            );
            return false;
        }

        switch (_states[target])
        {
            case State.Unvisited:
                Begin(target);
                return _states[target] == State.Resolved && Take(frame, target);
            case State.InProgress:
                FailCycle(target);
                return false;
            case State.Failed:
                Fail(
                    ConfigErrorCode.UnresolvedReference,
                    $"it refers to '{written}', which cannot be resolved.",
                    _hiddenTargets.GetValueOrDefault(target)
                );
                return false;
            default:
                return Take(frame, target);
        }
    }

    private bool Take(Frame frame, int target)
    {
        if (++frame.At == frame.Text.Length && _settings[frame.Setting].Value.TakesType)
        {
            _origins[frame.Setting] = _origins.GetValueOrDefault(target, target);
        }

        frame.Output.Length = frame.Parts.Pop().Offset;
        return Append(frame, _values[target]);
    }

    private bool TryFind(string name, out int target)
    {
        target = 0;
        foreach (var spelling in Spellings(name))
        {
            if (_index.TryGetValue(spelling, out target))
            {
                return true;
            }
        }

        return false;
    }

    internal static string[] Spellings(string reference) =>
        [
            reference,
            reference.Replace('.', KeyText.Separator),
            reference.Replace("__", ":", StringComparison.Ordinal),
            .. reference.Contains('[', StringComparison.Ordinal) && reference.Length <= ConfigLimits.KeyCharacters
                ? (string[])
                    [string.Join(KeyText.Separator, SpringKeys.Split(reference).Select(static part => part.Name))]
                : [],
        ];

    private bool MayReferTo(int from, int to)
    {
        var (own, other) = (_settings[from].Value.Layer, _settings[to].Value.Layer);
        return own == other
            || other >= _hiddenLayers.Count
            || !_hiddenLayers[other]
            || (own < _foreignLayers.Count && _foreignLayers[own]);
    }

    /// <summary>The size is checked before anything is copied.</summary>
    private bool Append(Frame frame, ReadOnlySpan<char> text)
    {
        var output = frame.Output;
        if (output.Length - frame.Parts.Peek().Offset + text.Length > ConfigLimits.InterpolatedCharacters)
        {
            Fail(
                ConfigErrorCode.TooLarge,
                $"it has more than {ConfigLimits.InterpolatedCharacters} characters after its references are filled in."
            );
            return false;
        }

        _copied += text.Length;
        if (_copied > CopiedMax)
        {
            Fail(
                ConfigErrorCode.TooLarge,
                $"the view has more than {ConfigLimits.ViewBytes} bytes after its references are filled in."
            );
            return false;
        }

        output.Append(text);
        return true;
    }

    /// <summary>All keys of the circle get the same problem. Keys that refer to them fail later.</summary>
    private void FailCycle(int target)
    {
        var start = _frames.FindIndex(frame => frame.Setting == target);
        var chain = _frames
            .Skip(start)
            .Select(static frame => frame.Setting)
            .Append(target)
            .Select(index => ConfigNames.Shorten(_settings[index].Key))
            .ToList();
        var shown =
            chain.Count <= 12 ? string.Join(" → ", chain) : $"{string.Join(" → ", chain.Take(10))} → … → {chain[^1]}";

        // Each key of a view may be in a circle, and a copy of this text for each would fill the memory.
        var reason = $"it refers to itself: {shown}.";
        while (_frames.Count > start)
        {
            Fail(
                ConfigErrorCode.UnresolvedReference,
                chain.Count <= 12 || _problems.Count < ConfigLimits.ProblemsListed ? reason : "it refers to itself."
            );
        }
    }

    /// <summary>Ends the top frame with a problem. Its key keeps the text as written.</summary>
    private void Fail(ConfigErrorCode code, string reason, string? hiddenTarget = null)
    {
        var setting = _frames[^1].Setting;
        var (key, value) = _settings[setting];
        (_states[setting], _values[setting]) = (State.Failed, value.Text);
        _problems.Add(
            new(key, value.Layer, value.Line, code, reason) { IsOfSetting = true, HiddenTarget = hiddenTarget }
        );
        _hiddenTargets[setting] = hiddenTarget;
        _frames.RemoveAt(_frames.Count - 1);
    }

    private static bool StartsAt(string text, int at, string part) =>
        text.AsSpan(at).StartsWith(part, StringComparison.Ordinal);
}
