using System.Text.RegularExpressions;
using Concord.Client.Subscriptions;
using Concord.Documents.Editing;
using Concord.Extensions.References;
using Concord.Shared.Conventions;

namespace Concord.Cli.Sidecar;

/// <summary>Resolves <c>ref{…}</c> in the settings of a program or a file. Calls must not overlap.</summary>
/// <param name="resolver">Null if the program resolves references itself, and gets their text.</param>
internal sealed class ExternalSecrets(ReferenceResolver? resolver, SidecarLog log) : IDisposable
{
    public static readonly TimeSpan RefreshInterval = TimeSpan.FromMinutes(1);

    /// <summary>Those of the settings in use. They keep their values while their source is down.</summary>
    private ResolvedReferences _inUse = ResolvedReferences.None;

    /// <summary>Those of the last <see cref="Resolve"/>.</summary>
    private ResolvedReferences _resolved = ResolvedReferences.None;

    /// <summary>The version of the last settings with a reference that could not be resolved.</summary>
    private string? _unresolved;

    /// <returns>Settings in which each value with a reference is a secret.</returns>
    /// <exception cref="CommandException">A reference cannot be resolved.</exception>
    public SettingsSnapshot Resolve(SettingsSnapshot settings)
    {
        var values = settings.Settings.ToDictionary(static one => one.Key, static string? (one) => one.Value);
        try
        {
            _resolved = resolver is null ? ResolvedReferences.None : _inUse.For(values, resolver);
        }
        catch (ReferenceException error)
        {
            _unresolved = settings.IsProposed ? _unresolved : settings.Version;
            throw new CommandException(ExitCode.Failure, error.Message) { Code = "rejected" };
        }

        if (_resolved.Keys.Count == 0)
        {
            return settings;
        }

        var applied = _resolved.ApplyTo(values);
        return settings.WithSecrets(_resolved.Keys.ToDictionary(static key => key, key => applied[key]!));
    }

    /// <summary>The settings of the last <see cref="Resolve"/> are in use now.</summary>
    public void KeepResolved() => _inUse = _resolved;

    public bool AreIn(SettingsSnapshot settings) =>
        resolver is not null && settings.Settings.Values.Any(SecretReference.Pattern.IsMatch);

    /// <summary>Puts the values of the last <see cref="Resolve"/> into a document from a server.</summary>
    /// <remarks>In YAML, the server puts each text in double quotes, where the escapes of JSON are valid.</remarks>
    public string ResolveIn(string document, bool isProperties) =>
        SecretReference.Pattern.Replace(document, match => _resolved.Secrets.Count == 0
            || !_resolved.Secrets.TryGetValue(Regex.Unescape(match.Value), out var secret)
                ? match.Value
            : isProperties ? PropertiesEditor.EscapeValue(secret)
            : YamlText.Quote(secret)[1..^1]);

    /// <summary>Reads the references in use again. One that fails keeps its value.</summary>
    /// <returns>True if a value has changed, or if the newest settings need another attempt.</returns>
    public async Task<bool> RefreshAsync(SettingsSnapshot? newest)
    {
        var refreshed = resolver is null ? [] : await resolver.ResolveAsync(_inUse.References);
        foreach (var fault in refreshed.Select(static one => one.Fault).OfType<string>())
        {
            log.Warn($"{fault} It keeps its value.");
        }

        var isNew =
            (_unresolved is not null && _unresolved == newest?.Version)
            || refreshed.Any(one => one.Value is { } value && value != _inUse.Secrets[one.Reference]);
        (_inUse, _unresolved) = (_inUse.With(refreshed), null);
        return isNew;
    }

    /// <summary>A secret may be only a part of its setting.</summary>
    public string Redact(string text) => Protocol.V1.SecretRedaction.Of(text, _resolved.Secrets.Values);

    public void Dispose() => resolver?.Dispose();
}
