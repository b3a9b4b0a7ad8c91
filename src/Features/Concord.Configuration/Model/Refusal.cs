using Concord.Documents.Model;

namespace Concord.Configuration.Model;

/// <summary>Errors that need no more than a message and a remedy.</summary>
internal static class Refusal
{
    public static ConfigException Of(ConfigErrorCode code, string message, string remedy, string field = "") =>
        new(new ConfigError(code, message, field, remedy));

    /// <summary>The first of many names, because an error must fit into a gRPC trailer.</summary>
    public static string Some<T>(IReadOnlyCollection<T> names) =>
        string.Join(", ", names.Take(5)) + (names.Count > 5 ? $" and {names.Count - 5} more" : "");

    public static ConfigException Invalid(string message, string field, string remedy) =>
        Of(ConfigErrorCode.InvalidRequest, message, remedy, field);
}
