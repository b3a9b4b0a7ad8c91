using Concord.Configuration.Encryption;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Mvcc;
using Concord.Protocol.V1;
using Concord.Shared.Routing;

namespace Concord.Configuration.Drafts;

/// <summary>What a writer says about secrets.</summary>
/// <param name="Secret">Keys that become secret, as <see cref="KeyPatterns"/>.</param>
/// <param name="Plain">Keys whose new value is not secret, although the old one was.</param>
public sealed record SecretMarks(IReadOnlyCollection<string> Secret, IReadOnlyCollection<string> Plain)
{
    public static SecretMarks None { get; } = new([], []);
}

/// <summary>
/// Takes the secrets out of one write, before anything else sees it. So no merge, note or error can show one. A key is
/// secret if the writer says so, or if the value that it replaces or overrides is secret.
/// </summary>
internal sealed class DraftSecrets(ConfigState state, ConfigPath path, SecretMarks marks)
{
    private const string Field = "secret";

    /// <summary>Shorter values appear in other texts by chance.</summary>
    private const int DistinctiveCharacters = 6;

    /// <summary>Each is searched in the whole document.</summary>
    private const int CopiesSearched = 100;

    private readonly KeyPatterns _marked = KeyPatterns.From(marks.Secret, Field);
    private readonly KeyPatterns _plain = KeyPatterns.From(marks.Plain, "plain");
    private readonly SecretSealer _sealer = new(path);
    private readonly bool _isInUse = marks.Secret.Count > 0 || state.Store.Get(SecretRecords.Keys.Span) is not null;
    private readonly HashSet<string> _notes = [];

    /// <summary>Keys with a new value that may be a secret from another index of their list.</summary>
    private HashSet<string> _moved = [];

    private ConfigDocument? Published => field ??= state.Head(path) is { } head ? state.Document(head) : null;

    private ConfigDocument? Drafted => field ??= state.Draft(path)?.Record.Document;

    private List<FlatSetting> Present =>
        field ??= [.. SecretSealer.SecretsOf(path, Published), .. SecretSealer.SecretsOf(path, Drafted)];

    /// <summary>
    /// A form sends the present text again when it marks a key. Its references must keep their meaning.
    /// </summary>
    private HashSet<string> Referring =>
        field ??= [
            .. SecretSealer
                .ValuesOf(path, Drafted ?? Published)
                .Select(static one => one.Value.Text)
                .Where(static text => text.Contains("${", StringComparison.Ordinal)),
        ];

    private HashSet<string> SecretBefore => field ??= _isInUse ? FindSecretKeys() : [];

    private HashSet<string> SecretInAnyElement =>
        field ??= SecretBefore.Select(SecretSealer.WithoutIndexes).ToHashSet(KeyText.Identity);

    private HashSet<string> PlainBefore =>
        field ??= SecretSealer.PlainKeys(path, Drafted ?? Published).Select(NameOf).ToHashSet(KeyText.Identity);

    /// <summary>A mask is only valid in its own configuration. Otherwise an editor could copy a secret to where they
    /// may read it.</summary>
    /// <param name="added">Masks whose values are not stored yet.</param>
    /// <exception cref="ConfigException">The tree has another mask.</exception>
    public static void RequireOwnMasks(
        ConfigState state,
        ConfigPath path,
        ConfigDocument document,
        ConfigNode tree,
        Func<string, bool> added
    )
    {
        // A mask that is written with escapes is refused too, so a search in the text finds all that are used.
        var own = SecretMask
            .AllIn(document.Content)
            .Where(mask => added(mask) || SecretValues.Exists(state, path, mask))
            .ToHashSet();
        Check(tree);

        void Check(ConfigNode node)
        {
            if (
                node.Value is { } value
                && SecretMask.IsIn(value.Text)
                && !own.IsSupersetOf(SecretMask.AllIn(value.Text))
            )
            {
                throw Invalid(
                    $"Line {value.Line} has the mask of a secret that {path} does not have.",
                    $"A mask is not a value. Set the secret itself: 'concord config put {path} KEY=- --secret'."
                );
            }

            foreach (var child in node.Children)
            {
                Check(child);
            }
        }
    }

    public void RequireOwnMasks(ConfigDocument document, ConfigNode tree) =>
        RequireOwnMasks(state, path, document, tree, _sealer.Added.ContainsKey);

    /// <summary>Masks the values of an edit. A value that is marked here is literal, because passwords have any
    /// characters.</summary>
    public IReadOnlyCollection<KeyValuePair<string, string>> Seal(
        IReadOnlyCollection<KeyValuePair<string, string>> set,
        IReadOnlyCollection<string> remove,
        bool keepsReferences
    )
    {
        var removed = remove.Select(NameOf).ToHashSet(KeyText.Identity);
        FollowMoves(set.Select(static one => (one.Key, one.Value)), key => KeyText.Upwards(key).Any(removed.Contains));
        ReuseFor(set.Select(static one => (one.Key, one.Value)));
        return _isInUse
            ? [.. set.Select(one => KeyValuePair.Create(one.Key, SealOne(one.Key.Trim(), one.Value)))]
            : set;

        string SealOne(string key, string value)
        {
            if (!IsSecret(key))
            {
                return value;
            }

            RefuseCiphertext(key, value);
            var isLiteral =
                _marked.Includes(KeyText.Normalise(key)) && !SecretMask.IsIn(value) && !Referring.Contains(value);
            if (isLiteral && !keepsReferences && value.Contains("${", StringComparison.Ordinal))
            {
                _notes.Add($"The secret '{ConfigNames.Shorten(key)}' is stored as it is: its '${{' is no reference.");
            }

            return value == "-" && !isLiteral
                ? throw Invalid($"'{key}' is secret, and would become '-'.", "To read standard input, add --secret.")
                : _sealer.Seal(key, isLiteral || keepsReferences ? ReferenceText.Escape(value) : value);
        }
    }

    /// <param name="isEdit">Only marked keys change, because the writer has not sent the other values.</param>
    public ConfigDocument Seal(ConfigDocument document, bool isEdit)
    {
        if (marks.Secret.Count == 0 && (isEdit || path.IsImports || SecretBefore.Count == 0))
        {
            return document;
        }

        if (path.IsImports || TrafficDocuments.IsJudged(path.Application))
        {
            throw Invalid($"{path} cannot have secrets.", "Keep them in the configuration of a service.");
        }

        var values = SecretSealer.ValuesOf(path, document).ToList();
        _marked.RequireIn(values.Select(static one => one.Key), path.Text, Field);
        if (!isEdit)
        {
            FollowMoves(values.Select(static one => (one.Key, one.Value.Text)), static _ => true);
        }

        values.FindAll(one => !isEdit && IsSecret(one.Key)).ForEach(one => RefuseCiphertext(one.Key, one.Value.Text));
        ReuseFor(values.Select(static one => (one.Key, one.Value.Text)));
        return _sealer.Seal(document, isEdit ? _marked.Includes : IsSecret, state.Checkpoint);
    }

    /// <summary>A key that <see cref="Seal(ConfigDocument, bool)"/> would mask. It decrypts nothing.</summary>
    public string? FirstClearSecret(ConfigDocument document)
    {
        if (SecretBefore.Count == 0)
        {
            return null;
        }

        FollowMoves(SecretSealer.ValuesOf(path, document).Select(static one => (one.Key, one.Value.Text)), static _ =>
            true
        );
        return SecretSealer.PlainKeys(path, document).FirstOrDefault(IsSecret);
    }

    /// <summary>What must be committed with the draft. Null if it has no new secret.</summary>
    /// <param name="shared">For the drafts of one transaction, because only one may create the first data key.</param>
    public TransactionOperation? WritesFor(DraftRecord draft, SecretValues? shared = null)
    {
        if (_sealer.Added.Count == 0)
        {
            return null;
        }

        if (_sealer.Added.Values.Any(IsDamagedMask))
        {
            throw Invalid("A secret would become a damaged mask.", "Leave a mask as it is, or replace all of it.");
        }

        ConfigDocument.CheckSize(_sealer.Added.Values.Sum(KeyText.Bytes));
        using var values = new SecretValues(state);
        return (shared ?? values).Put(
            path,
            _sealer.Added.IntersectBy(SecretMask.AllIn(draft.Content ?? ""), static one => one.Key)
        );
    }

    public IEnumerable<string> NotesFor(DraftRecord draft)
    {
        var secrets = SecretSealer.SecretsOf(path, draft.Document).ToList();
        if (secrets.Count == 0)
        {
            return _notes;
        }

        var current = Present.SelectMany(Masks).Concat(_sealer.Added.Keys).ToHashSet();
        if (secrets.Find(one => !Masks(one).All(current.Contains)).Key is { } older)
        {
            _notes.Add($"The mask of '{older}' is from an older copy, so the secret gets its earlier value back.");
        }

        var copied = _sealer
            .Added.Where(static one => one.Value.Length >= DistinctiveCharacters)
            .Take(CopiesSearched)
            .FirstOrDefault(one => draft.Content!.Contains(one.Value, StringComparison.Ordinal));
        if (secrets.Find(one => Masks(one).Contains(copied.Key)).Key is { } key)
        {
            _notes.Add($"The value of '{key}' is also in a comment or another key, where it stays in clear text.");
        }

        return _notes;

        static IEnumerable<string> Masks(FlatSetting secret) => SecretMask.AllIn(secret.Value.Text);
    }

    /// <summary>A publish sees only the mask. A writer who names the key as a secret has chosen this text.</summary>
    private void RefuseCiphertext(string key, string value)
    {
        if (Misreadings.EncryptedWith(value) is { } tool && !_marked.Names(key) && !_marked.Names(NameOf(key)))
        {
            throw Invalid(
                $"The secret '{ConfigNames.Shorten(key)}' is still encrypted with {tool}.",
                "Decrypt it. If services decrypt it themselves, name its key with --secret-key."
            );
        }
    }

    private static bool IsDamagedMask(string value) =>
        value == SecretMask.Hidden || value.Contains(SecretMask.Start, StringComparison.OrdinalIgnoreCase);

    private static ConfigException Invalid(string message, string remedy) =>
        new(new(ConfigErrorCode.InvalidRequest, message, Field, remedy));

    private static string NameOf(string key) => KeyText.Undotted(key.Trim());

    private bool IsSecret(string key) =>
        _marked.Includes(key)
        || _marked.Includes(NameOf(key))
        || (WasSecret(NameOf(key)) && !_plain.Includes(NameOf(key)));

    private bool WasSecret(string name) =>
        SecretBefore.Contains(name)
        || _moved.Contains(name)
        || (SecretInAnyElement.Contains(SecretSealer.WithoutIndexes(name)) && !PlainBefore.Contains(name));

    /// <param name="isRemoved">Says whether a key that is not written is gone afterwards.</param>
    private void FollowMoves(IEnumerable<(string Key, string Text)> written, Func<string, bool> isRemoved)
    {
        var before = _isInUse ? Drafted ?? Published : null;
        if (!SecretMask.IsIn(before?.Content))
        {
            return;
        }

        var moves = new SecretMoves(
            [.. SecretSealer.ValuesOf(path, before).Select(static one => (NameOf(one.Key), one.Value.Text))],
            [.. written.Select(static one => (NameOf(one.Key), one.Text))],
            isRemoved
        );
        _moved = moves.InLists();
        if (_moved.FirstOrDefault(key => !_plain.Includes(key)) is { } moved)
        {
            _notes.Add(
                $"'{ConfigNames.Shorten(moved)}' is now secret, because a secret of its list may have moved there. "
                    + "If it has not, set it with --plain."
            );
        }

        if (moves.Renamed(key => !IsSecret(key)) is var (from, to))
        {
            _notes.Add(
                $"The secret '{ConfigNames.Shorten(from)}' is gone, and new keys such as '{ConfigNames.Shorten(to)}' "
                    + "are in clear text. If one has its value, mark that key as secret before you publish."
            );
        }
    }

    /// <summary>Decrypts only the secrets that get a value. So other edits need no master key.</summary>
    private void ReuseFor(IEnumerable<(string Key, string Text)> written)
    {
        if (_isInUse && Present.Count > 0)
        {
            var keys = written
                .Where(static one => !SecretMask.IsIn(one.Text))
                .Select(static one => NameOf(one.Key))
                .ToHashSet(KeyText.Identity);
            _sealer.Reuse(state, Present.Where(one => keys.Contains(NameOf(one.Key))));
        }
    }

    /// <summary>The draft decides, then what is published, then the lower layers.</summary>
    private HashSet<string> FindSecretKeys()
    {
        var keys = LowerLayers
            .ForAnyService(state, path)
            .Distinct()
            .Where(lower => !lower.Equals(path) && state.Rights.MayRead(lower))
            .SelectMany(lower =>
                SecretSealer
                    .SecretsOf(lower, state.Head(lower) is { } head ? state.Document(head) : null)
                    .Concat(
                        SecretSealer.SecretsOf(
                            lower,
                            state.Rights.MayReadDraft(lower) ? state.Draft(lower)?.Record.Document : null
                        )
                    )
            )
            .Concat(Present)
            .Select(static one => NameOf(one.Key))
            .ToHashSet(KeyText.Identity);
        if (keys.Count > 0)
        {
            keys.ExceptWith(PlainBefore);
        }

        // A release that is being rolled out is newer than the published one.
        if (
            state.At(path, state.LastRelease(path.Application, path.Environment)) is var (release, staged)
            && release > (state.Head(path)?.Release ?? 0)
        )
        {
            keys.UnionWith(SecretSealer.SecretsOf(path, staged).Select(static one => NameOf(one.Key)));
        }

        return keys;
    }
}
