using Concord.Shared.Conventions;

namespace Concord.Extensions.References;

/// <summary>The references in one state of the settings, with their values. They exist only in memory.</summary>
internal sealed class ResolvedReferences
{
    private readonly Dictionary<string, string> _templates;
    private readonly Dictionary<string, string> _secrets;

    private ResolvedReferences(Dictionary<string, string> templates, Dictionary<string, string> secrets)
    {
        (_templates, _secrets) = (templates, secrets);
        Keys = templates.Keys.ToHashSet(StringComparer.OrdinalIgnoreCase);
    }

    public static ResolvedReferences None { get; } = new([], []);

    /// <summary>The settings that contain references.</summary>
    public IReadOnlySet<string> Keys { get; }

    public IEnumerable<string> References => _secrets.Keys;

    /// <summary>The value of each reference.</summary>
    public IReadOnlyDictionary<string, string> Secrets => _secrets;

    /// <summary>
    /// Resolves the references of other settings. Those in use keep their values, so an outage of Vault does not stop
    /// a release that has no new reference. It blocks, because .NET loads configuration synchronously.
    /// </summary>
    /// <exception cref="ReferenceException">A new reference cannot be resolved.</exception>
    public ResolvedReferences For(IReadOnlyDictionary<string, string?> settings, ReferenceResolver resolver)
    {
        var templates = settings
            .Where(static setting => SecretReference.Pattern.IsMatch(setting.Value ?? ""))
            .ToDictionary(static setting => setting.Key, static setting => setting.Value!);
        var keysByReference = templates
            .SelectMany(
                static one => SecretReference.Pattern.Matches(one.Value),
                static (one, match) => (one.Key, match.Value)
            )
            .ToLookup(static one => one.Value, static one => one.Key);
        var secrets = _secrets.Where(known => keysByReference.Contains(known.Key)).ToDictionary();
        var added = keysByReference.Select(static keys => keys.Key).Except(secrets.Keys).ToList();

        // The service's callback for the token must not continue on a synchronization context that this call blocks.
        var resolved = added.Count == 0 ? [] : Task.Run(() => resolver.ResolveAsync(added)).GetAwaiter().GetResult();
        foreach (var (reference, value, fault) in resolved)
        {
            secrets[reference] = value
                ?? throw new ReferenceException($"{keysByReference[reference].First()}: {fault}");
        }

        return new(templates, secrets);
    }

    /// <summary>A reference that has failed keeps its value.</summary>
    public ResolvedReferences With(IEnumerable<Resolution> refreshed) =>
        new(
            _templates,
            refreshed.ToDictionary(static one => one.Reference, one => one.Value ?? _secrets[one.Reference])
        );

    /// <summary>Resolved values are not searched for further references.</summary>
    public Dictionary<string, string?> ApplyTo(IReadOnlyDictionary<string, string?> settings)
    {
        var values = new Dictionary<string, string?>(settings, StringComparer.OrdinalIgnoreCase);
        foreach (var (key, template) in _templates)
        {
            values[key] = SecretReference.Pattern.Replace(template, match => _secrets[match.Value]);
        }

        return values;
    }

    public bool IsQuotedIn(string text) =>
        _secrets.Values.Any(secret => secret.Length > 0 && text.Contains(secret, StringComparison.Ordinal));
}
