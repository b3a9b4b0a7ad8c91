using Concord.Documents.Model;

namespace Concord.Configuration.Model;

/// <summary>Errors that need no more than a message and a remedy.</summary>
internal static class Refusal
{
    public static ConfigException Of(ConfigErrorCode code, string message, string remedy, string field = "") =>
        new(new ConfigError(code, message, field, remedy));

    public static ConfigException Invalid(string message, string field, string remedy) =>
        Of(ConfigErrorCode.InvalidRequest, message, remedy, field);
}
