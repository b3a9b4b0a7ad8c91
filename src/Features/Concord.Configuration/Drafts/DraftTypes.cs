using Concord.Configuration.Model;
using Concord.Configuration.Storage;
using Concord.Documents.Editing;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Protocol.V1;
using Concord.Shared.Conventions;

namespace Concord.Configuration.Drafts;

/// <summary>What a writer says about the types of the values in an edit.</summary>
/// <param name="ByKey">The keys are spelled as in the edit.</param>
/// <param name="AreQuoted">The other values were JSON strings, so <c>true</c> alone does not make a boolean.</param>
public sealed record GivenTypes(IReadOnlyDictionary<string, ScalarKind> ByKey, bool AreQuoted = false)
{
    public static GivenTypes None { get; } = new(new Dictionary<string, ScalarKind>());

    public bool IsNull(string key) => ByKey.TryGetValue(key, out var type) && type == ScalarKind.Null;
}

/// <summary>
/// Writes the values of an edit with their types. Unless the writer gives one, a value gets the first type that its
/// text allows: that of the schema, of the value that it replaces, or of the value that it overrides. Otherwise
/// <c>true</c> and <c>false</c> are booleans, and everything else is a string, such as the version 1.10.
/// </summary>
internal sealed class DraftTypes(ConfigState state, DraftWriter writer, GivenTypes given)
{
    private readonly ConfigPath _path = writer.Path;

    /// <param name="format">For a new document. Null is .properties, or JSON if a value has a type to keep.</param>
    /// <param name="set">With masks for its secrets.</param>
    public ConfigDocument Edit(
        ConfigDocument? start,
        ConfigFormat? format,
        IReadOnlyCollection<KeyValuePair<string, string>> set,
        IReadOnlyCollection<string> remove
    )
    {
        var texts = set.DistinctBy(static one => one.Key).ToDictionary();
        var types = given.ByKey.ToDictionary(static one => one.Key, one => Checked(one.Key, one.Value, texts));
        var open = texts
            .Where(one => !_path.IsImports && !types.ContainsKey(one.Key) && TypedText.IsAmbiguous(one.Value))
            .ToDictionary();
        var found = Infer(start, open);
        var needsTypes =
            found.Values.Any(static type => type != ScalarKind.Text)
            || types.Any(one => !new TypedText(texts[one.Key], one.Value).FitsInto(ConfigFormat.Properties));
        start ??= new(format ?? (needsTypes ? ConfigFormat.Json : ConfigFormat.Properties), "");
        if (start.Format.HasTypes())
        {
            foreach (var (key, text) in open)
            {
                var isBare = text is "true" or "false" && !given.AreQuoted;
                types[key] = found.GetValueOrDefault(key, isBare ? ScalarKind.Boolean : ScalarKind.Text);
            }
        }
        else if (found.FirstOrDefault(static one => one.Value == ScalarKind.Number).Key is { } number)
        {
            writer.Note(
                $"Typed clients get '{ConfigNames.Shorten(number)}' as a string, because {start.Format.Word()} has no "
                    + "numbers. For a number, replace the document by a JSON, YAML or TOML file."
            );
        }

        return TypedEdit.Edit(start, _path.Name, set, types, remove, state.Checkpoint);
    }

    private static ScalarKind Checked(string key, ScalarKind type, Dictionary<string, string> texts) =>
        !texts.TryGetValue(key, out var text) ? throw Invalid(key, "has a type, but no value", "Set its value too.")
        : new TypedText(text, type).IsValid ? type
        : SecretMask.IsIn(text) ? throw Invalid(key, "is secret, and secrets are strings", "Set it without a type.")
        : throw Invalid(
            key,
            $"does not have a value of the type {type.Word()}",
            "Write a number as in JSON, a boolean as true or false, and null as an empty text."
        );

    private static ConfigException Invalid(string key, string problem, string remedy) =>
        Refusal.Invalid($"'{ConfigNames.Shorten(key)}' {problem}.", "set", remedy);

    /// <summary>The types that the schema and the present values give. It reads one layer at a time.</summary>
    private Dictionary<string, ScalarKind> Infer(ConfigDocument? start, Dictionary<string, string> texts)
    {
        var found = new Dictionary<string, ScalarKind>();
        if (texts.Count == 0)
        {
            return found;
        }

        // Feature flags have a schema of their own.
        var schema = _path.Name == FlagDocuments.Name ? null : StoredSchema.Find(state, _path.Application);
        foreach (var field in schema?.Compile().Describe(texts.Keys.Where(IsKey)) ?? [])
        {
            Offer(
                field.Key,
                field.Type switch
                {
                    "boolean" => ScalarKind.Boolean,
                    "integer" or "number" => ScalarKind.Number,
                    "string" => ScalarKind.Text,
                    _ => null,
                }
            );
        }

        var layers = LowerLayers
            .Of(state, _path)
            .Distinct()
            .Reverse()
            .Where(lower => !lower.Equals(_path) && state.Rights.MayRead(lower))
            .Select(lower =>
                state.Rights.MayReadDraft(lower) ? state.PresentDocument(lower) : state.PublishedDocument(lower)
            );
        foreach (var document in layers.Prepend(start).TakeWhile(_ => found.Count < texts.Count))
        {
            state.Checkpoint();
            var settings = document?.Format.HasTypes() is true ? KeyHistory.Settings(_path, document) : [];
            foreach (var key in texts.Keys.Where(IsKey))
            {
                // A new element of a list is like the first one. A reference says nothing about its value.
                var name = KeyText.Normalise(key.Trim());
                var there = new[] { key.Trim(), name, SecretSealer.WithoutIndexes(name) }
                    .Select(settings.GetValueOrDefault)
                    .FirstOrDefault(static one => one.Text is not null);
                Offer(key, there.Text?.Contains("${", StringComparison.Ordinal) is false ? there.Type : null);
            }
        }

        return found;

        // The editor refuses longer ones.
        static bool IsKey(string key) => key.Length <= ConfigLimits.KeyCharacters;

        void Offer(string key, ScalarKind? type)
        {
            if (type is { } known && new TypedText(texts[key], known).IsValid)
            {
                found.TryAdd(key, known);
            }
        }
    }
}
