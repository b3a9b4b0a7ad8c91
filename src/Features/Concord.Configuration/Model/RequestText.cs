using Concord.Documents.Model;

namespace Concord.Configuration.Model;

internal static class RequestText
{
    public static void CheckLength(string text, int charactersMax, string field)
    {
        if (text.Length > charactersMax)
        {
            throw new ConfigException(
                new ConfigError(
                    ConfigErrorCode.TooLarge,
                    $"The {field} has {text.Length} characters; at most {charactersMax} are allowed.",
                    field,
                    "Shorten it."
                )
            );
        }
    }
}
