using System.Security.Cryptography;
using System.Text;
using Concord.Configuration.Storage;
using Concord.Documents.Editing;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Protocol.V1;

namespace Concord.Configuration.Drafts;

/// <summary>
/// Replaces values of one configuration by masks, and collects the values that must be stored for them. A key gets the
/// same mask for the same value, so diffs and merges work on masks.
/// </summary>
internal sealed class SecretSealer(ConfigPath path)
{
    private const int MaskDigits = 12;

    private readonly Dictionary<(string Key, string Value), string> _masks = [];
    private readonly Dictionary<string, string> _added = [];

    /// <summary>The new values by their masks.</summary>
    public IReadOnlyDictionary<string, string> Added => _added;

    /// <summary>The settings that can be secret: not null, and not empty groups.</summary>
    public static IEnumerable<FlatSetting> ValuesOf(ConfigPath path, ConfigDocument? document) =>
        document is null || path.IsImports
            ? []
            : FlatSettings
                .Of(document.Parse(path.Name))
                .Where(static one => one.Value.Kind is ScalarKind.Text or ScalarKind.Number or ScalarKind.Boolean);

    /// <summary>It does not parse a document without masks.</summary>
    public static IEnumerable<FlatSetting> SecretsOf(ConfigPath path, ConfigDocument? document) =>
        SecretMask.IsIn(document?.Content)
            ? ValuesOf(path, document).Where(static one => SecretMask.IsIn(one.Value.Text))
            : [];

    public static IEnumerable<string> PlainKeys(ConfigPath path, ConfigDocument? document) =>
        ValuesOf(path, document).Where(static one => IsPlain(one.Value.Text)).Select(static one => one.Key);

    /// <summary>False also for a text of references alone, which has nothing to hide.</summary>
    public static bool IsPlain(string text) =>
        text.Length == 0
        || (!SecretMask.IsIn(text) && References(text).Sum(static one => one.End - one.Start) < text.Length);

    /// <summary>The same text for a key in all elements of a list, because an insertion moves their values.</summary>
    public static string WithoutIndexes(string key) =>
        string.Join(
            KeyText.Separator,
            key.Split(KeyText.Separator).Select(static part => part.All(char.IsAsciiDigit) ? "0" : part)
        );

    /// <summary>Keeps the masks of these secrets for their values.</summary>
    public void Reuse(ConfigState state, IEnumerable<FlatSetting> secrets)
    {
        using var values = new SecretValues(state);
        foreach (var (key, value) in secrets)
        {
            foreach (var mask in SecretMask.AllIn(value.Text).Where(mask => SecretValues.Exists(state, path, mask)))
            {
                _masks.TryAdd((Fold(key), values.Open(SecretValues.Find(state, path, mask))), mask);
            }
        }
    }

    public ConfigDocument Seal(ConfigDocument document, Func<string, bool> isSecret, Action? checkpoint = null)
    {
        var texts = new Dictionary<string, string>(KeyText.Identity);
        foreach (var (key, value) in ValuesOf(path, document))
        {
            checkpoint?.Invoke();
            if (isSecret(key) && Seal(key, value.Text) is var masked && masked != value.Text)
            {
                texts.Add(key, masked);
            }
        }

        return texts.Count == 0 ? document : ValueReplacer.Replace(document, path.Name, texts, checkpoint);
    }

    /// <summary>Masks everything but references and masks. So the view resolves as before, without a key.</summary>
    /// <param name="text">A parsed value, in which <c>$${</c> is the text <c>${</c>.</param>
    public string Seal(string key, string text)
    {
        if (text.Length == 0)
        {
            return MaskOf(key, "");
        }

        // Editors end a plain text with a line break. That must not change the secret.
        if (SecretMask.Split(text.Trim()) is ["", var only, ""])
        {
            return only;
        }

        var output = new StringBuilder();
        var done = 0;
        foreach (var (start, end) in References(text).Append((text.Length, text.Length)))
        {
            var parts = SecretMask
                .Split(text[done..start])
                .Select((part, i) => i % 2 == 1 || part.Length == 0 ? part : MaskOf(key, ReferenceText.Unescape(part)));
            output.AppendJoin("", parts).Append(text, start, end - start);
            done = end;
        }

        return output.ToString();
    }

    /// <summary>The outermost references. One that is never closed counts as text.</summary>
    private static IEnumerable<(int Start, int End)> References(string text)
    {
        for (int at = 0, start = 0, depth = 0; at < text.Length; at++)
        {
            if (text.AsSpan(at) is ['$', '$', '{', ..])
            {
                at += 2;
            }
            else if (text.AsSpan(at) is ['$', '{', ..])
            {
                start = depth++ == 0 ? at : start;
            }
            else if (text[at] == '}' && depth > 0 && --depth == 0)
            {
                yield return (start, at + 1);
            }
        }
    }

    private static string Fold(string key) => KeyText.Normalise(key).ToUpperInvariant();

    private string MaskOf(string key, string value)
    {
        if (!_masks.TryGetValue((Fold(key), value), out var mask))
        {
            mask = $"{SecretMask.Start}{RandomNumberGenerator.GetHexString(MaskDigits, lowercase: true)})";
            _masks.Add((Fold(key), value), mask);
            _added.Add(mask, value);
        }

        return mask;
    }
}
