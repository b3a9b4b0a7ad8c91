using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using Concord.Shared.Files;
using Concord.Storage;

namespace Concord.Members.Keys;

/// <summary>
/// A keyring on disk. It is a JSON list of base64 texts, with the key that encrypts first, or a single base64 text. It
/// is written again when keys change, so that the member knows the present keys after a restart.
/// </summary>
public sealed class KeyringFile(string path)
{
    /// <summary>Eight keys have less than 500 bytes. A larger file is not a keyring.</summary>
    private const int BytesMax = 64 << 10;

    public string Path => path;

    /// <exception cref="KeyringException">The file cannot be read, or it is not a keyring.</exception>
    public GossipKeys Read()
    {
        try
        {
            if (new FileInfo(path) is { Exists: true, Length: > BytesMax })
            {
                throw new KeyringException($"'{path}' is not a keyring: it is larger than {BytesMax} bytes");
            }

            var text = File.ReadAllText(path).Trim();
            var keys = text.StartsWith('[')
                ? JsonSerializer.Deserialize(text, KeyringJson.Default.StringArray)!
                : [text];
            return GossipKeys.Of([.. keys.Select(GossipKey.Parse)]);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or JsonException)
        {
            throw new KeyringException(
                $"'{path}' cannot be read as a keyring ({error.Message}); "
                    + $"write a key into it with 'concord keyring generate'"
            );
        }
        catch (KeyringException error)
        {
            throw new KeyringException($"'{path}': {error.Message}");
        }
    }

    /// <summary>
    /// Replaces the file in one step, so that it always has either the old or the new content. Only the owner may read
    /// it.
    /// </summary>
    /// <exception cref="KeyringException">The file cannot be written.</exception>
    public void Write(GossipKeys keys)
    {
        ArgumentNullException.ThrowIfNull(keys);
        string[] texts = [.. keys.All.Select(static key => key.Text)];
        try
        {
            LocalFiles.Replace(
                path,
                file => JsonSerializer.Serialize(file, texts, KeyringJson.Default.StringArray),
                isOnlyWriter: true
            );

            // The caller may remove the old key next. A member that lost the new one could then not join again.
            string directory = new FileInfo(path).DirectoryName!;
            if (Posix.IsAvailable && Posix.FlushDirectory(directory) is var failure and not 0)
            {
                throw new IOException(Marshal.GetPInvokeErrorMessage(failure));
            }
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new KeyringException(
                $"the keyring file '{path}' cannot be written ({error.Message}); "
                    + $"make its directory writable for this process"
            );
        }
    }
}

[JsonSourceGenerationOptions(WriteIndented = true)]
[JsonSerializable(typeof(string[]))]
internal sealed partial class KeyringJson : JsonSerializerContext;
