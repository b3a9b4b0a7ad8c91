using Concord.Cli.Errors;
using Concord.Client;
using Concord.Client.Configs;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Migration.Comparing;
using Concord.Protocol.V1;

namespace Concord.Cli.Migrate;

/// <summary>Reveals only the secrets that a comparison needs, because the audit log records each read.</summary>
internal sealed class StoredSecrets : IStoredSecrets
{
    private readonly Dictionary<string, string> _values = [];
    private readonly HashSet<string> _wanted = [];

    public bool HasMask(string text) => SecretMask.IsIn(text);

    public string Reveal(string text)
    {
        _wanted.UnionWith(SecretMask.AllIn(text));
        return SecretMask.Replace(text, mask => _values.GetValueOrDefault(mask, mask));
    }

    /// <returns>False if no value has become known.</returns>
    public async Task<bool> LoadAsync(
        Invocation call,
        IReadOnlyDictionary<ConfigPath, ConfigDocument> published,
        CancellationToken stop
    )
    {
        var views = published
            .Where(one => SecretMask.AllIn(one.Value.Content).Any(_wanted.Contains))
            .Select(static one => new ConfigurationView(one.Key.Application, one.Key.Environment)
            {
                Names = [one.Key.Name],
                Labels = one.Key.Audience.Items.ToDictionary(static label => label.Key, static label => label.Value),
            });
        foreach (var view in views.DistinctBy(static one => one.Key))
        {
            await LoadAsync(call.PatientClient.Configs, view, stop);
        }

        return _values.Count > 0;
    }

    private async Task LoadAsync(ConfigsClient configs, ConfigurationView view, CancellationToken stop)
    {
        try
        {
            var masked = await configs.GetMaskedAsync(view, cancellationToken: stop);
            var clear = await configs.RevealAsync(view, cancellationToken: stop);
            var values = clear.Settings.ToDictionary();
            foreach (var (key, mask) in masked.Settings.Where(one => _wanted.Contains(one.Value)))
            {
                if (masked.Release == clear.Release && values.TryGetValue(key, out var value))
                {
                    _values[mask] = value;
                }
            }
        }
        catch (ConcordServerException e) when (ServerErrors.ExitCodeOf(e) is ExitCode.NotPermitted or ExitCode.NotFound)
        {
            // The masks stay, so the report lists their names as not compared.
        }
    }
}
