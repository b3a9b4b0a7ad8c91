using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Merging;
using Concord.Documents.Model;

namespace Concord.Configuration.Drafts;

/// <summary>
/// Plans the new draft when somebody writes: <c>document + what was read + state → draft</c>. If the writer names
/// what was read, changes that others have published or drafted since are merged; otherwise only their drafts are. If
/// they collide with the new ones, the write is refused and both sides are shown. It writes nothing.
/// </summary>
public sealed class DraftWriter(ConfigState state, ConfigPath path, string author)
{
    /// <summary>The precondition that the configuration exists, whatever it holds.</summary>
    public const string Anything = "*";

    /// <summary>No precondition: the writer wants to overwrite whatever is there.</summary>
    public const string Overwrite = "overwrite";

    /// <summary>The precondition that the configuration does not exist.</summary>
    public const string Nothing = "nothing";

    /// <summary>
    /// The field of the request that says what was read. A conflict that names it is a failed precondition.
    /// </summary>
    public const string MatchField = "if_match";

    private const string DocumentField = "document";

    private readonly PublishedHead? _head = state.Head(path);
    private readonly StoredDraft? _draft = state.Draft(path);
    private readonly List<string> _notes = [];

    /// <summary>The release that the writer had read.</summary>
    private long? _read;

    /// <summary>
    /// True if the new text is made from the present draft, which may have been begun on an older release.
    /// </summary>
    private bool _isFromDraft;

    public ConfigPath Path => path;

    public string Author => author;

    /// <summary>What the writer should know, for people.</summary>
    public IReadOnlyList<string> Notes => _notes;

    /// <summary>The keys that a file without a base changes. Its writer has not taken them from the draft.</summary>
    public IEnumerable<string> KeysOfFile { get; private set; } = [];

    /// <summary>The keys that were set one by one, in ':' form. Null for a whole document.</summary>
    public IReadOnlyList<string>? KeysOfEdit { get; private set; }

    private ConfigDocument? Published => _head is null ? null : state.Document(_head);

    /// <summary>The base of the draft.</summary>
    private ConfigDocument? DraftBase =>
        _draft!.Record.BaseRelease == 0 ? null : state.At(path, _draft.Record.BaseRelease).Document;

    private ConfigDocument? Present => _draft is null ? Published : _draft.Record.Document;

    /// <summary>An edit may run twice, and its note is given once.</summary>
    public void Note(string text)
    {
        if (!_notes.Contains(text))
        {
            _notes.Add(text);
        }
    }

    /// <summary>Replaces the whole document.</summary>
    /// <param name="document">Null withdraws the configuration.</param>
    /// <param name="match">What the writer had read (<see cref="ConfigETag"/>), <see cref="Anything"/>, or null if it
    /// does not say.</param>
    /// <param name="settled">
    /// Collisions that the writer has decided after an earlier write was refused because of them.
    /// </param>
    /// <exception cref="ConfigException">It collides with what somebody else wrote.</exception>
    public DraftRecord Put(ConfigDocument? document, string? match, ConflictResolution settled)
    {
        DraftWarnings.Announce(state, path, _notes);
        if (match is null && _draft is not null)
        {
            KeysOfFile = ChangeUnits
                .Of(path, Published, document)
                .SelectMany(static unit => unit, static (_, one) => one.Key);
        }

        var written = match switch
        {
            Anything => Present is null ? throw Gone() : document,
            Overwrite => document,
            Nothing => Present is null ? document : throw Collision([], 0, MatchField),
            null => document is null ? RemoveWithoutBase() : PutWithoutBase(WithCurrentMasks(document)),
            _ when IsPresent(match) => Rebase(document),
            _ => PutOn(Read(match), document, IsOwnDraft && IsRelease(match), settled, MatchField),
        };
        written = written is null || _isFromDraft ? written : WithCurrentMasks(written);
        if (written is not null && IsOwnDraft && (match is null || IsRelease(match)))
        {
            NoteReplaced(written);
        }

        DraftWarnings.CompareFormats(Present, written, _notes);
        if (state.Rights.MayRead(path) && (_draft is null || state.Rights.MayReadDraft(path)))
        {
            DraftWarnings.CompareLists(path, Present, written, _notes);
        }

        return Record(written, match is Anything or Overwrite ? [] : Contributors(written));
    }

    private ConfigDocument WithCurrentMasks(ConfigDocument document) => FileSecrets.ForDraft(state, path, document);

    /// <summary>Handles a document that was made from another version than the present one.</summary>
    private ConfigDocument? PutOn(
        ConfigDocument? start,
        ConfigDocument? document,
        bool replacesOwn,
        ConflictResolution settled,
        string field
    )
    {
        var merged = Merge(start, document, field, replacesOwn, settled);
        return KeepEdit(merged, Changed, field, isForced: false);

        // A key that the writer has left to the other person is no longer a part of the edit.
        IEnumerable<string> Changed(Dictionary<string, Written> here)
        {
            var yours = KeyDiff.Settings(path, document);
            return DocumentMerge
                .Changes(KeyDiff.Settings(path, start), yours)
                .Except(DocumentMerge.Changes(yours, here), KeyText.Identity);
        }
    }

    /// <summary>
    /// Sets and removes single keys. <paramref name="edit"/> makes the new document from the present one.
    /// </summary>
    public DraftRecord Edit(Func<ConfigDocument?, ConfigDocument> edit, IEnumerable<string> typed, string? match)
    {
        var keys = typed.Select(static key => key.Trim()).ToList();
        KeysOfEdit = keys.ConvertAll(KeyText.Normalise);
        DraftWarnings.Announce(state, path, _notes);
        DraftWarnings.CheckKeys(keys, _notes);
        if (match == Nothing && Present is not null)
        {
            throw Collision([], 0, MatchField);
        }

        var isAnyhow = match is null or Anything or Overwrite or Nothing;
        ConfigDocument? written;
        if (isAnyhow || IsPresent(match!))
        {
            written = edit(StartOfEdit(match));
            if (isAnyhow)
            {
                NoteReplaced(written);
            }
        }
        else
        {
            // The errors of the edit tell which keys the document has.
            RequireSight(MatchField);
            var start = Read(match!);
            var replacesOwn = IsOwnDraft && IsRelease(match!);
            var edited = edit(start);
            written = Merge(start, edited, MatchField, replacesOwn, keepsTheirText: true);
            RequireSet(keys, edited, written, replacesOwn);
            written = replacesOwn ? edit(StartOfEdit(match)) : written;
            DraftWarnings.CompareFormats(Present, written, _notes);
        }

        written = KeepEdit(written, here => Named(keys, here), "set", isForced: match is Anything or Overwrite);
        return Record(written, Contributors(written));
    }

    /// <summary>
    /// A key that is set to the value that was read is no change for a merge, so the other person's value would win.
    /// But the writer has asked for this value.
    /// </summary>
    private void RequireSet(List<string> keys, ConfigDocument edited, ConfigDocument? merged, bool isPublished)
    {
        var settings = new ComparedSettings(path, edited, merged);
        var (here, there) = (settings.Of(edited), settings.Of(merged));
        var lost = Named(keys, here)
            .Select(key => DocumentMerge.CollisionOf(key, here[key], there.GetValueOrDefault(key), here[key]))
            .Where(static one => one.Theirs != one.Yours)
            .ToList();
        if (lost.Count > 0)
        {
            throw Collision(lost, _read ?? 0, MatchField, isPublished);
        }
    }

    /// <summary>
    /// A draft that collides with a newer release stays on its older one. If the edit gives a key the value of that
    /// older release, a publish would see no change there and keep the newer value. So the draft moves to the newer
    /// release now, with the value of the edit.
    /// </summary>
    /// <param name="asked">Picks the keys whose values the writer has asked for.</param>
    private ConfigDocument? KeepEdit(
        ConfigDocument? written,
        Func<Dictionary<string, Written>, IEnumerable<string>> asked,
        string field,
        bool isForced
    )
    {
        if (!_isFromDraft || written is null || !state.Rights.MayRead(path) || Published is not { } published)
        {
            return written;
        }

        var before = DraftBase;
        var here = KeyDiff.Settings(path, written);
        var chosen = DocumentMerge
            .Changes(KeyDiff.Settings(path, _draft!.Record.Document), here)
            .Union(asked(here), KeyText.Identity)
            .Intersect(DocumentMerge.Changes(KeyDiff.Settings(path, published), here), KeyText.Identity)
            .Except(DocumentMerge.Changes(KeyDiff.Settings(path, before), here), KeyText.Identity)
            .ToList();
        if (chosen.Count == 0)
        {
            return written;
        }

        var merged = DocumentMerge.Merge(
            path,
            before,
            published,
            written,
            new(chosen, []),
            checkpoint: state.Checkpoint
        );
        if (isForced && merged.Collisions.Count > 0)
        {
            chosen.AddRange(merged.Collisions.Select(static one => one.Key));
            merged = DocumentMerge.Merge(
                path,
                before,
                published,
                written,
                new(chosen, []),
                checkpoint: state.Checkpoint
            );
        }

        if (merged.Collisions.Count > 0)
        {
            throw Collision(merged.Collisions, _draft.Record.BaseRelease, field, isPublished: true);
        }

        _isFromDraft = false;
        NoteOverwritten(chosen);
        NoteMerged(merged);
        return merged.Document;
    }

    /// <summary>The settings that were meant by keys as people type them.</summary>
    private static IEnumerable<string> Named(List<string> keys, Dictionary<string, Written> settings) =>
        keys.Select(key => settings.ContainsKey(key) ? key : KeyText.Normalise(key)).Where(settings.ContainsKey);

    /// <summary>
    /// The document to set keys in. A draft that was begun on an older release first gets what was published since.
    /// Otherwise, setting a key back to its value in the older release would not count as a change. The next release
    /// would then miss it.
    /// </summary>
    private ConfigDocument? StartOfEdit(string? match)
    {
        if (_draft is null)
        {
            return Published;
        }

        if (_draft.Record.Removes)
        {
            return StartAfterRemoval(match);
        }

        var renewed = Renewed();
        _isFromDraft = renewed is null;
        return renewed ?? _draft.Record.Document;
    }

    /// <summary>
    /// The draft with what was published since it was begun. Null if the two collide, if there is no such document, or
    /// if the writer may not see what is published.
    /// </summary>
    private ConfigDocument? Renewed() =>
        _draft is not null
        && state.Rights.MayRead(path)
        && DraftRebase.Of(state, _draft) is { Collisions.Count: 0, Document: { } renewed }
            ? renewed
            : null;

    /// <summary>
    /// The document to edit if the draft withdraws the configuration. A writer who sets a key wants the configuration
    /// to stay, with all its other keys.
    /// </summary>
    private ConfigDocument? StartAfterRemoval(string? match)
    {
        if (match is null && !IsOwnDraft)
        {
            throw Collision([Withdrawn(_draft!.Record.Format)], _head?.Release ?? 0, "set");
        }

        RequireSight("set");
        _notes.Add("The draft was going to remove the configuration. After this edit, the configuration stays.");
        return Published;
    }

    /// <summary>
    /// A key that the writer names is set, whoever had drafted it, and a note says so. That includes the same name on
    /// another host, because <c>root@one</c> and <c>root@two</c> may be two people unless they sign in.
    /// </summary>
    private void NoteReplaced(ConfigDocument written)
    {
        if (
            _draft?.Record.Document is not { } drafted
            || (IsOwnDraft && (state.Rights.IsSignedIn || _draft.Record.Author == author))
            || !state.Rights.MayRead(path)
            || !state.Rights.MayReadDraft(path)
        )
        {
            return;
        }

        var (old, there, here) = (
            KeyDiff.Settings(path, DraftBase),
            KeyDiff.Settings(path, drafted),
            KeyDiff.Settings(path, written)
        );
        var replaced = DocumentMerge
            .Changes(there, here)
            .FindAll(key => there.GetValueOrDefault(key) != old.GetValueOrDefault(key));
        if (replaced.Count > 0)
        {
            var writers = IsOwnDraft
                ? _draft.Record.Author
                : string.Join(", ", DraftAuthors.Others(state, _draft, author));
            _notes.Add($"This replaces what {writers} had drafted: {Keys(replaced)}.");
        }
    }

    /// <summary>Fails if the configuration has changed since it was read.</summary>
    public static void Require(string match, PublishedHead? head, StoredDraft? draft, ConfigPath path)
    {
        if (
            match is not (Anything or Overwrite)
            && (!ConfigETag.TryParse(match, out var mark) || mark != ConfigETag.Of(head, draft))
        )
        {
            throw new ConfigException(
                new ConfigError(
                    ConfigErrorCode.Conflict,
                    $"{path} has changed since it was read.",
                    MatchField,
                    "Read it again."
                )
                {
                    ActualRelease = head?.Release ?? 0,
                    ExpectedRelease = mark.Release,
                    Path = path,
                }
            );
        }
    }

    /// <summary>
    /// A document without a base replaces what its writer has drafted, and is merged with what others have drafted. It
    /// must not take back what others have published.
    /// </summary>
    private ConfigDocument? PutWithoutBase(ConfigDocument document)
    {
        RequireNothingUndone(document);
        if (_draft is null || IsOwnDraft)
        {
            return document;
        }

        RequireSight(DocumentField);

        // The base has the writer's drafted keys, so that the document replaces those. Comments may be anybody's.
        var own = DraftAuthors.UnitsOf(state, _draft, author).Own.ToHashSet(KeyText.Identity);
        var start =
            own.Count == 0 || Renewed() is not { } drafted
                ? Published
                : ChangeUnits.Take(path, Published, drafted, own, state.Checkpoint, prefersLines: path.IsImports)
                    ?? throw Collision([], _head?.Release ?? 0, DocumentField);
        return PutOn(start, document, replacesOwn: false, ConflictResolution.None, DocumentField);
    }

    private void RequireNothingUndone(ConfigDocument document)
    {
        if (_head is null)
        {
            return;
        }

        // Any document undoes a withdrawal. And the answer must not depend on values that the writer may not read.
        var isDrafted = _draft?.Record.BaseRelease == _head.Release;
        if (_head.Removed || !state.Rights.MayRead(path))
        {
            if (!isDrafted && UndoneReleases.IsByOthers(state, path, _head.Release, author))
            {
                throw Collision(_head.Removed ? [Withdrawn(document.Format)] : [], 0, DocumentField, isPublished: true);
            }

            return;
        }

        var drafted = isDrafted && state.Rights.MayReadDraft(path) ? Drafted(_draft!.Record) : [];
        if (UndoneReleases.Find(state, _head, document, drafted, author) is [_, ..] undone)
        {
            var release = undone.Max(static one => one.Release);
            var by = undone.TrueForAll(one => one.Release == release)
                ? $"Release {release}{state.ByWhom(release)} has published"
                : $"Release {release}{state.ByWhom(release)} and earlier ones have published";
            throw Conflict(
                by,
                undone.ConvertAll(static one => one.Collision),
                0,
                DocumentField,
                "If you have edited a copy, name its release with '--base N' (If-Match), and the changes are merged. "
                    + $"The present one is {_head.Release}. To overwrite on purpose, use '--force' (If-Match: *)."
            );
        }

        // Nothing is parsed unless others have published.
        IEnumerable<string> Drafted(DraftRecord draft)
        {
            foreach (var unit in DraftParts.Changes(state, path, draft))
            {
                yield return unit.Key;
            }
        }
    }

    /// <summary>A deletion must be forced if others have drafted changes.</summary>
    private ConfigDocument? RemoveWithoutBase()
    {
        if (_draft is null || IsOwnDraft)
        {
            return null;
        }

        RequireSight(DocumentField);
        var collisions = DocumentMerge.Merge(path, DraftBase, _draft.Record.Document, null).Collisions;
        return collisions.Count == 0 ? null : throw Collision(collisions, _draft.Record.BaseRelease, DocumentField);
    }

    /// <summary>
    /// The writer knows the draft, but the text may still lack a release that came after the draft was begun. Where the
    /// two changed the same keys, the writer has chosen. Everything else of that release stays.
    /// </summary>
    private ConfigDocument? Rebase(ConfigDocument? document)
    {
        if (
            _draft is null
            || _draft.Record.BaseRelease == (_head?.Release ?? 0)
            || document is null
            || !state.Rights.MayRead(path)
        )
        {
            return document;
        }

        var (before, published) = (DraftBase, Published);
        var merged = DocumentMerge.Merge(path, before, published, document, checkpoint: state.Checkpoint);
        if (merged.Document is null)
        {
            // A writer who puts a document wants it to stay, also if the release has withdrawn the configuration.
            var chosen = published is null
                ? [""]
                : merged
                    .Collisions.Where(one => one.Key.Length == 0 ? !UndoesKeys() : one.Yours != one.Before)
                    .Select(static one => one.Key)
                    .ToList();
            merged = DocumentMerge.Merge(
                path,
                before,
                published,
                document,
                new(chosen, []),
                checkpoint: state.Checkpoint
            );
            if (merged.Collisions.Count > 0)
            {
                // The other changes of the release cannot be set in this text, for example in XML.
                throw Collision(merged.Collisions, _draft.Record.BaseRelease, MatchField, isPublished: true);
            }

            NoteOverwritten(chosen);
        }

        NoteMerged(merged);
        return merged.Document;

        // Texts that cannot be merged are no decision against the values of the release.
        bool UndoesKeys() => KeyDiff.Of(path, before, published).Any();
    }

    /// <param name="replacesOwn">The present draft is the writer's own and is replaced. The text is compared only with
    /// what is published.</param>
    /// <param name="keepsTheirText">As in <see cref="DocumentMerge.Merge"/>.</param>
    private ConfigDocument? Merge(
        ConfigDocument? before,
        ConfigDocument? document,
        string field,
        bool replacesOwn,
        ConflictResolution? settled = null,
        bool keepsTheirText = false
    )
    {
        RequireSight(field);
        var renewed = replacesOwn ? null : Renewed();
        _isFromDraft = _draft is not null && !replacesOwn && renewed is null;
        var there = replacesOwn ? Published : renewed ?? Present;
        if (before == there)
        {
            return document;
        }

        var merged = DocumentMerge.Merge(
            path,
            before,
            there,
            document,
            settled,
            keepsTheirText,
            checkpoint: state.Checkpoint
        );
        if (merged.Loss is { Kind: LossKind.Comment } loss)
        {
            merged = DocumentMerge.Refused(before, there, document, loss);
        }

        var isWithdrawn = document is not null && merged.Document is null && settled?.Theirs.Contains("") is not true;
        if (merged.Collisions.Count > 0 || isWithdrawn)
        {
            // A writer who puts a document wants it to stay, even if it is the same as before.
            throw Collision(
                merged.Collisions.Count > 0 ? merged.Collisions : [Withdrawn(document!.Format)],
                _read ?? _draft?.Record.BaseRelease ?? _head?.Release ?? 0,
                field,
                isPublished: replacesOwn
            );
        }

        NoteMerged(merged);
        return merged.Document;
    }

    private void NoteLoss(TextLoss? loss)
    {
        if (loss is not null)
        {
            _notes.Add($"The new draft lacks changes that no key shows, such as {loss.Change}.");
        }
    }

    private void NoteOverwritten(List<string> keys) =>
        _notes.Add(
            $"This replaces what release {_head?.Release}{state.ByWhom(_head?.Release ?? 0)} "
                + $"has published{(keys.Contains("") ? "" : $": {Keys(keys)}")}."
        );

    private void NoteMerged(DocumentMerge.Result merged)
    {
        NoteLoss(merged.Loss);
        if (merged.Kept.Count > 0)
        {
            _notes.Add($"Changes by others are kept: {Keys(merged.Kept)}.");
        }
    }

    /// <summary>
    /// Refuses writers who may not read the configuration. A merge shows them its texts, and even "they are equal"
    /// would reveal something.
    /// </summary>
    private void RequireSight(string field)
    {
        if (!state.Rights.MayRead(path) || (_draft is not null && !state.Rights.MayReadDraft(path)))
        {
            throw Collision([], _head?.Release ?? 0, field);
        }
    }

    private bool IsOwnDraft => _draft is not null && DraftAuthors.Others(state, _draft, author).Count == 0;

    /// <summary>
    /// True if only a release was named. That says nothing about drafts, while an ETag also says which draft was read,
    /// or that there was none.
    /// </summary>
    private static bool IsRelease(string match) =>
        !match.Contains('-', StringComparison.Ordinal) && ConfigETag.TryParse(match, out _);

    private bool IsPresent(string match) =>
        ConfigETag.TryParse(match, out var mark) && mark == ConfigETag.Of(_head, _draft);

    /// <summary>The text that the writer started from.</summary>
    private ConfigDocument? Read(string match)
    {
        if (!ConfigETag.TryParse(match, out var mark))
        {
            throw new ConfigException(
                new ConfigError(
                    ConfigErrorCode.Conflict,
                    $"'{ConfigNames.Shorten(match)}' is not a version of {path}.",
                    MatchField,
                    "Give the ETag of the configuration as it was read, a release, or '*' for any version."
                )
                {
                    Path = path,
                }
            );
        }

        _read = mark.Release;
        if (mark == ConfigETag.Of(_head, _draft))
        {
            return Present;
        }

        if (mark.DraftRevision != 0)
        {
            var drafted = state.Rights.MayReadDraft(path) ? state.DraftAt(path, mark.DraftRevision) : null;
            return drafted is null || HasClearSecret(drafted.Document)
                ? throw Collision([], mark.Release, MatchField)
                : drafted.Document;
        }

        if (mark.Release > state.LastRelease().Number)
        {
            throw new ConfigException(
                new ConfigError(
                    ConfigErrorCode.UnknownRelease,
                    $"There is no release {mark.Release}.",
                    MatchField,
                    "Give the ETag of the configuration as it was read, or a release of the history."
                )
                {
                    Path = path,
                }
            );
        }

        return mark.Release == 0 ? null : state.At(path, mark.Release).Document;
    }

    /// <summary>Marking a key cannot rewrite old revisions of the draft, and a collision would quote them.</summary>
    private bool HasClearSecret(ConfigDocument? old) =>
        SecretSealer
            .SecretsOf(path, Published)
            .Concat(SecretSealer.SecretsOf(path, _draft?.Record.Document))
            .Select(static one => one.Key)
            .ToHashSet(KeyText.Identity)
            is { Count: > 0 } secret
        && secret.Overlaps(SecretSealer.PlainKeys(path, old));

    private IReadOnlyList<string> Contributors(ConfigDocument? written) =>
        _draft is null ? [] : DraftAuthors.Remaining(state, _draft, written, author);

    private DraftRecord Record(ConfigDocument? document, IReadOnlyList<string> others) =>
        new(
            document?.Format ?? _head?.Format ?? ConfigFormat.Properties,
            document?.Content,
            document is null,
            author,
            0,
            _isFromDraft ? _draft!.Record.BaseRelease : _head?.Release ?? 0
        )
        {
            Others = others.Count == 0 ? null : others,
            KeepsReferences = document?.KeepsReferences is true,
        };

    private ConfigException Collision(
        IReadOnlyList<KeyCollision> collisions,
        long expected,
        string field,
        bool isPublished = false
    )
    {
        var by =
            _draft is null || isPublished
                ? $"Release {_head?.Release ?? 0}{state.ByWhom(_head?.Release ?? 0)} has published"
            : !state.Rights.MayReadDraft(path) ? "Somebody has drafted"
            : $"{DraftAuthors.Others(state, _draft, author).FirstOrDefault(_draft.Record.Author)} has drafted";
        return Conflict(
            by,
            collisions,
            expected,
            field,
            "Read the configuration again (draft and published) and put your change into it. To overwrite it "
                + "on purpose, send If-Match: * ('--force' on the command line), or discard the draft first."
        );
    }

    private ConfigException Conflict(
        string by,
        IReadOnlyList<KeyCollision> collisions,
        long expected,
        string field,
        string remedy
    )
    {
        var mayRead = state.Rights.MayRead(path) && state.Rights.MayReadDraft(path);
        var shown = mayRead ? collisions : [];
        var sides =
            shown.Count == 0
                ? "."
                : $": {string.Join("; ", shown.Take(5))}{(shown.Count > 5 ? $"; and {shown.Count - 5} more" : "")}.";
        return new(
            new ConfigError(
                ConfigErrorCode.Conflict,
                $"{by} changes to {path} that this would overwrite{sides}",
                field,
                remedy
            )
            {
                ExpectedRelease = expected,
                ActualRelease = _head?.Release ?? 0,
                Path = path,
                Collisions = shown,
            }
        );
    }

    private static KeyCollision Withdrawn(ConfigFormat format) =>
        new("", $"({format.Word()})", null, $"({format.Word()})");

    private ConfigException Gone() =>
        new(
            new ConfigError(
                ConfigErrorCode.Conflict,
                $"{path} does not exist.",
                MatchField,
                "Leave the precondition out to create it."
            )
            {
                Path = path,
            }
        );

    private static string Keys(IReadOnlyList<string> keys) =>
        string.Join(", ", keys.Take(5)) + (keys.Count > 5 ? $" and {keys.Count - 5} more" : "");
}
