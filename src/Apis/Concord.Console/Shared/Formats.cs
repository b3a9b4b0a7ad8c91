using Concord.Protocol.V1;

namespace Concord.WebConsole.Shared;

/// <summary>Formats of documents, in the words that users know from the command line.</summary>
internal static class Formats
{
    public static IReadOnlyList<Format> All { get; } =
    [Format.Yaml, Format.Json, Format.Properties, Format.Toml, Format.Ini, Format.Env, Format.Xml, Format.Text];

    public static string Word(Format format) =>
        format == Format.Unspecified ? "" : format.ToString().ToLowerInvariant();

    public static Format Parse(string word) => All.FirstOrDefault(format => Word(format) == word);
}
