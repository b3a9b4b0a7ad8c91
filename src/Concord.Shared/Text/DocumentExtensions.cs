namespace Concord.Shared.Text;

internal static class DocumentExtensions
{
    /// <summary>The name of the format of a file with this extension, such as ".yml". Empty if it has none.</summary>
    public static string FormatOf(string extension) =>
        extension.ToLowerInvariant() switch
        {
            ".json" or ".jsonc" => "json",
            ".yaml" or ".yml" => "yaml",
            ".properties" => "properties",
            ".toml" => "toml",
            ".xml" or ".config" => "xml",
            ".ini" => "ini",
            ".env" => "env",
            ".txt" => "text",
            _ => "",
        };

    /// <summary>True for <c>.env</c> and <c>.env.production</c>, where the name shows the format.</summary>
    public static bool IsEnv(string file) =>
        Path.GetFileName(file) is var name
        && (
            name.Equals(".env", StringComparison.OrdinalIgnoreCase)
            || name.StartsWith(".env.", StringComparison.OrdinalIgnoreCase)
        );
}
