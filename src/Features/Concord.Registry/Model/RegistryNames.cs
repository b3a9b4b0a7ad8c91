using Concord.Documents.Model;

namespace Concord.Registry.Model;

/// <summary>Validates the names of the registry. Each error names the field and the remedy.</summary>
public static class RegistryNames
{
    /// <summary>
    /// The same rules as for applications. Capital letters become small ones, so nobody creates two services by
    /// accident.
    /// </summary>
    public static string Service(string text, string field) => Folded(text, field, "a service", "orders");

    /// <summary>
    /// Empty means none. As in configurations, "default" is for all environments, and prod and dev have two names.
    /// </summary>
    public static string Environment(string text, string field) =>
        text.ToLowerInvariant() switch
        {
            "" or ConfigNames.DefaultEnvironment => "",
            "production" => "prod",
            "development" => "dev",
            _ => Folded(text, field, "an environment", "prod"),
        };

    /// <summary>The name that <see cref="Environment"/> shortens to this one, or null.</summary>
    public static string? LongName(string environment) =>
        environment switch
        {
            "prod" => "production",
            "dev" => "development",
            _ => null,
        };

    /// <summary>The beginning of a service name. It may be empty.</summary>
    public static string Prefix(string text, string field)
    {
        var prefix = text.ToLowerInvariant();
        return prefix.Length <= RegistryLimits.ServiceCharacters && prefix.All(ConfigNames.IsNameCharacter)
            ? prefix
            : throw Invalid(
                $"'{ConfigNames.Shorten(text)}' cannot begin the name of a service.",
                field,
                "Use letters a-z, digits, '.', '_' and '-'."
            );
    }

    /// <summary>Capital and small letters are different, because programs make the ids.</summary>
    public static string Id(string text, string field) =>
        text.Length == 0
            ? throw Invalid(
                "The id of the instance is missing.",
                field,
                "Give an id that is unique within the service, such as the host's name and the port."
            )
        : text.Length > RegistryLimits.IdCharacters
            ? throw Invalid(
                $"The id has {text.Length} characters; at most {RegistryLimits.IdCharacters} are allowed.",
                field,
                "Choose a shorter id."
            )
        : !IsId(text)
            ? throw Invalid(
                $"'{ConfigNames.Shorten(text)}' cannot be the id of an instance.",
                field,
                "Use letters, digits, '.', '_', '-', ':', '@', '~', '[' and ']', beginning with a letter or a digit."
            )
        : text;

    public static bool IsId(string text) =>
        text.Length is > 0 and <= RegistryLimits.IdCharacters
        && char.IsAsciiLetterOrDigit(text[0])
        && text.All(static c =>
            char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-' or ':' or '@' or '~' or '[' or ']'
        );

    public static bool IsWord(string text) =>
        text.Length <= RegistryLimits.WordCharacters
        && text.All(static c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-' or ':' or '=' or '+');

    /// <summary>A zone, region, version or tag. Empty means none.</summary>
    public static string Word(string text, string field) =>
        IsWord(text)
            ? text
            : throw Invalid(
                $"'{ConfigNames.Shorten(text)}' cannot be used here.",
                field,
                $"Use at most {RegistryLimits.WordCharacters} letters, digits, '.', '_', '-', ':', '=' and '+'."
            );

    public static string RequiredWord(string text, string field) =>
        text.Length > 0 ? Word(text, field) : throw Invalid($"'{field}' is empty.", field, "Give it a value.");

    public static string Text(string text, int charactersMax, string field) =>
        text.Length > charactersMax
            ? throw new RegistryException(
                RegistryErrorCode.TooLarge,
                $"'{field}' has {text.Length} characters; at most {charactersMax} are allowed.",
                field,
                "Shorten it."
            )
        : text.Any(char.IsControl)
            ? throw new RegistryException(
                RegistryErrorCode.InvalidRequest,
                $"'{field}' holds a control character.",
                field,
                "Use one line of text."
            )
        : text;

    /// <summary>A number within limits. 0 means the default.</summary>
    public static int Number(int value, int min, int max, int whenZero, string field) =>
        value == 0 ? whenZero
        : value >= min && value <= max ? value
        : throw new RegistryException(
            RegistryErrorCode.InvalidRequest,
            $"{value} is out of range for '{field}'.",
            field,
            $"Use {min} to {max}."
        );

    /// <summary>A name of the letters a-z, digits, '.', '_' and '-'.</summary>
    public static string Folded(string text, string field, string what, string example)
    {
        var name = text.ToLowerInvariant();
        return name.Length == 0
                ? throw Invalid($"The name of {what} is missing.", field, $"Give {what} a name, such as '{example}'.")
            : name.Length > RegistryLimits.ServiceCharacters
                ? throw Invalid(
                    $"'{ConfigNames.Shorten(text)}' has {text.Length} characters; "
                        + $"the name of {what} has at most {RegistryLimits.ServiceCharacters}.",
                    field,
                    "Choose a shorter name."
                )
            : !ConfigNames.IsLetterOrDigit(name[0]) || !name.All(ConfigNames.IsNameCharacter)
                ? throw Invalid(
                    $"'{ConfigNames.Shorten(text)}' cannot name {what}.",
                    field,
                    "Use letters a-z, digits, '.', '_' and '-', beginning with a letter or a digit."
                )
            : name;
    }

    private static RegistryException Invalid(string message, string field, string remedy) =>
        new(RegistryErrorCode.InvalidName, message, field, remedy);
}
