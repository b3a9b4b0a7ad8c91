using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Documents.Foreign;

/// <summary>
/// The systems whose clients ask for documents by name. Each is an environment of the names' application.
/// </summary>
public static class ForeignSystems
{
    public const string Spring = "spring";
    public const string Nacos = "nacos";
    public const string Apollo = "apollo";
    public const string Consul = "consul";

    public static IReadOnlyList<string> All { get; } = [Spring, Nacos, Apollo, Consul];

    /// <summary>The parts of a name, for messages.</summary>
    public static string FormOf(string system) =>
        system switch
        {
            Nacos => "NAMESPACE/GROUP/DATA-ID",
            Apollo => "ENV/APP-ID/CLUSTER/NAMESPACE",
            Spring => "ENV/FILE",
            _ => "ENV/KEY",
        };

    public static bool IsName(string system, string name) =>
        name.Split('/') is [{ Length: > 0 }, _, ..] parts
        && system switch
        {
            Nacos => parts.Length == 3 && !parts.Contains(""),
            Apollo => parts.Length == 4 && !parts.Contains(""),
            _ => ConfigNames.IsName(parts[0]),
        };
}

/// <summary>One document of Concord within a foreign document.</summary>
/// <param name="Profiles">
/// The condition in its text, such as <c>dev,test</c>. It is recorded, because whoever may edit the
/// part for dev must not redirect it to prod.
/// </param>
public sealed record ForeignPart(ConfigPath Path, string Profiles = "")
{
    /// <summary>The key of the condition before Spring Boot 2.4. No version knows both.</summary>
    public const string OldKey = "spring.profiles";

    public const string NewKey = "spring.config.activate.on-profile";

    public string Key { get; init; } = NewKey;
}

/// <summary>What the clients of another system get under one name: the texts of its parts, in this order.</summary>
/// <param name="Name">
/// See <see cref="ForeignSystems.FormOf"/>. A Consul name that ends in '/' is a folder of keys.
/// </param>
/// <param name="Format">What these clients expect. A part in the format text is served as it is.</param>
public sealed record ForeignDocument(string System, string Name, ConfigFormat Format, IReadOnlyList<ForeignPart> Parts)
{
    /// <summary>A namespace of Apollo that every application can read, or a file that Spring can import.</summary>
    public bool IsPublic { get; init; }

    /// <summary>The type that Nacos tells its clients, if it is not that of the format.</summary>
    public string? DeclaredType { get; init; }

    /// <summary>The environment of the instances in its namespace of Nacos, if that has another id.</summary>
    public string? InstanceEnvironment { get; init; }

    /// <summary>A key of Consul that keeps to its datacenter. Those that version 0.4 has migrated do not.</summary>
    public bool IsStrict { get; init; }

    /// <summary>Stored documents have none, but the old system has served it.</summary>
    public bool HasByteOrderMark { get; init; }

    /// <summary>Joins the texts of the parts that exist, with the format's separator.</summary>
    public string Join(IEnumerable<string> texts) =>
        (HasByteOrderMark ? "\uFEFF" : "")
        + texts.Aggregate(
            (whole, part) =>
                Format == ConfigFormat.Properties
                    ? JoinProperties(whole, part)
                    : (whole is "" or [.., '\n' or '\r'] ? whole : whole + "\n")
                        + (StartsDocument(part) ? "" : "---\n")
                        + part
        );

    public override string ToString() => $"{System}:{Name}";

    private static bool StartsDocument(string yaml) => yaml is ['-', '-', '-', '\n' or '\r' or ' ', ..];

    /// <summary>For Spring, a separator is none if it has a comment beside it, or continues a value.</summary>
    private static string JoinProperties(string first, string second)
    {
        var before = string.Join('\n', Lines(first).Reverse().SkipWhile(IsNoSetting).Reverse());
        var after = string.Join('\n', Lines(second).SkipWhile(IsNoSetting));
        return $"{before}{(before.EndsWith('\\') ? "\n" : "")}\n#---\n{after}";

        static IEnumerable<string> Lines(string text) => text.Split(["\r\n", "\r", "\n"], StringSplitOptions.None);

        static bool IsNoSetting(string line) => line.TrimStart(' ', '\t', '\f') is "" or "\\" or ['#' or '!', ..];
    }
}
