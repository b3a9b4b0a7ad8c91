using System.CommandLine;
using Concord.Client;
using Concord.Client.Configs;

namespace Concord.Cli.Config;

/// <summary>Marks keys of whole documents as secret.</summary>
internal static class SecretKeysOption
{
    private const string Name = "--secret-key";

    public static Option<string[]> Create() =>
        new(Name)
        {
            HelpName = "KEY",
            Description = "Encrypt this key or group; * stands for any text. May be given several times",
        };

    public static string[] Of(Invocation call) => call.Parsed.GetValue<string[]>(Name) ?? [];

    /// <summary>Gives each document the keys that it has.</summary>
    /// <exception cref="CommandException">No document has a key. Nothing may be stored then, because a misspelt key
    /// would leave a password in clear text.</exception>
    public static async Task<List<ImportPart>> MarkAsync(
        Invocation call,
        List<ImportPart> parts,
        CancellationToken stop
    )
    {
        var marked = new List<ImportPart>();
        foreach (var part in parts)
        {
            var keys =
                part.Path.Name == "imports" ? [] : await FoundInAsync(call, part.Path, part.Document, Of(call), stop);
            marked.Add(keys.Count == 0 ? part : part with { Document = part.Document with { SecretKeys = keys } });
        }

        return
            Of(call).Except(marked.SelectMany(static part => part.Document.SecretKeys ?? [])).FirstOrDefault()
                is { } key
            ? throw new CommandException(
                ExitCode.NotFound,
                $"No file has the key '{key}', so nothing is imported.",
                $"Check {Name}."
            )
            : marked;
    }

    /// <summary>Only the server can read all formats, so it is asked with dry runs.</summary>
    public static async Task<List<string>> FoundInAsync(
        Invocation call,
        ConfigurationPath path,
        ConfigurationDocument document,
        string[] keys,
        CancellationToken stop
    )
    {
        var found = keys.ToList();
        foreach (var key in keys)
        {
            try
            {
                await call.Client.Configs.CheckDraftAsync(path, document with { SecretKeys = [key] }, stop);
            }
            catch (ConcordServerException missing) when (missing.Code == "unknown_key")
            {
                found.Remove(key);
            }
        }

        return found;
    }
}
