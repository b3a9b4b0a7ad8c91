using System.Text;
using System.Text.Json;
using Concord.Shared.Conventions;

namespace Concord.Extensions.References;

/// <summary>The value of a reference, or else why it has none.</summary>
internal readonly record struct Resolution(string Reference, string? Value, string? Fault);

/// <summary>Reads references from the sources that the service allows. It keeps no values.</summary>
/// <param name="refusal">Tells how to allow a source. Without it, the message names the option of a service.</param>
internal sealed class ReferenceResolver(ReferenceSettings settings, string? refusal = null) : IDisposable
{
    /// <summary>Kubernetes has the same limit for a secret.</summary>
    public const int BytesMax = 1 << 20;

    /// <summary>For all references together. It is half of the default time for a start.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    private static readonly UTF8Encoding StrictUtf8 = new(false, throwOnInvalidBytes: true);

    private readonly VaultReader? _vault = settings.VaultAddress is null ? null : new(settings);

    public async Task<Resolution[]> ResolveAsync(IEnumerable<string> references)
    {
        using var timeout = new CancellationTokenSource(Timeout);

        // Each secret is read once, so a user name and its password come from the same version.
        var secrets = new Dictionary<string, Task<JsonElement>>();
        return await Task.WhenAll(references.Select(ResolveOneAsync)).ConfigureAwait(false);

        async Task<Resolution> ResolveOneAsync(string reference)
        {
            var groups = SecretReference.Pattern.Match(reference).Groups;
            var address = groups["address"].Value;
            try
            {
                var value = groups["source"].Value switch
                {
                    "vault" => ReadVaultAsync(address, secrets, timeout.Token),
                    "file" => Task.Run(() => ReadFile(address), timeout.Token),
                    _ => Task.FromResult(ReadVariable(address)),
                };
                return new(reference, await value.WaitAsync(timeout.Token).ConfigureAwait(false), null);
            }
            catch (Exception error)
            {
                return new(reference, null, $"{reference} cannot be resolved. {Describe(error)}");
            }
        }
    }

    public void Dispose() => _vault?.Dispose();

    /// <summary>The messages of other exceptions may quote a token or a part of a secret.</summary>
    private static string Describe(Exception error) =>
        error switch
        {
            ReferenceException or IOException or UnauthorizedAccessException => error.Message,
            OperationCanceledException => $"Its source did not answer within {Timeout.TotalSeconds} s.",
            HttpRequestException http => $"The request to Vault failed ({http.HttpRequestError}).",
            DecoderFallbackException => "The file is not UTF-8 text.",
            _ => $"Reading it failed with {error.GetType().Name}.",
        };

    private async Task<string> ReadVaultAsync(
        string address,
        Dictionary<string, Task<JsonElement>> secrets,
        CancellationToken cancellation
    )
    {
        if (address.Split('#', 2) is not [var path, var field])
        {
            throw new ReferenceException("Name a field of the secret: MOUNT/NAME#FIELD.");
        }

        Require(settings.AllowsVaultPath(path), nameof(settings.VaultPaths));
        if (!secrets.TryGetValue(path, out var secret))
        {
            secrets.Add(path, secret = _vault!.ReadAsync(path, cancellation));
        }

        var fields = await secret.ConfigureAwait(false);
        return !fields.TryGetProperty(field, out var value) || value.ValueKind == JsonValueKind.Null
                ? throw new ReferenceException("The secret has no such field.")
            : value.ValueKind == JsonValueKind.String ? value.GetString()!
            : value.GetRawText();
    }

    private string ReadFile(string path)
    {
        Require(settings.AllowsFile(path), nameof(settings.Files));
        using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);

        // A file that is rewritten in place is empty for a moment.
        using var reader = new StreamReader(file, StrictUtf8);
        return file.Length is > 0 and <= BytesMax && reader.ReadToEnd().TrimEnd('\r', '\n') is { Length: > 0 } text
            ? text
            : throw new ReferenceException("The file is empty, or larger than 1 MiB.");
    }

    private string ReadVariable(string name)
    {
        Require(settings.AllowsVariable(name), nameof(settings.Variables));
        return Environment.GetEnvironmentVariable(name) ?? throw new ReferenceException("The variable is not set.");
    }

    private void Require(bool isAllowed, string option)
    {
        if (!isAllowed)
        {
            throw new ReferenceException(refusal ?? $"The service does not allow it (option References.{option}).");
        }
    }
}
