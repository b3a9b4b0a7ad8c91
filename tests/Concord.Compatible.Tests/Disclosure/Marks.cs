using System.Buffers.Text;
using System.Text;
using System.Text.RegularExpressions;

namespace Concord.Tests.Compatible.Disclosure;

/// <param name="Grants">The arguments of <c>concord role</c>, for a role with the name of the user.</param>
/// <param name="Sees">The marks that these rights allow.</param>
internal sealed record Visitor(string Name, string[] Grants, string[] Sees);

/// <summary>Words that occur only in the data of <see cref="MarkedServer"/>, and who may see them.</summary>
internal static partial class Marks
{
    /// <summary>The message of a release is for everybody who may read a part of it.</summary>
    private const string Message = "xxmessage";

    /// <summary>The path and the query of a gate may hold a token, so not even root gets them.</summary>
    private const string Gate = "xxgate";

    /// <summary>What is published in shop/prod, billing/prod and orders, and their subscribers.</summary>
    private static readonly string[] Published =
    [
        "xxvalue",
        "xxname",
        "xxflag",
        "xxschema",
        "xxrollout",
        "xxhost",
        "xxrejection",
        "xxmigrated",
        Message,
    ];

    private static readonly string[] Drafted = ["xxdraft", "xxreview"];

    private static readonly string[] Secrets = ["xxsecret", "xxsection"];

    /// <summary>Another environment of shop, an application that imports shop, and a service.</summary>
    private static readonly string[] Hidden = ["xxtest", "xxapp", "xxhidden", "xxservice"];

    private static readonly string[] Administration = ["xxhook", "xxtoken", "xxrole", "xxkey"];

    private static readonly string[] Reads =
    [
        "grant-config read shop/prod",
        "grant-config read billing/prod",
        "grant-config read orders",
    ];

    public static Visitor Root { get; } =
        new(
            "root",
            [],
            [.. Published, .. Drafted, .. Secrets, .. Hidden, .. Administration, "xxinstance", "xxstaging"]
        );

    /// <summary>It sends no credentials.</summary>
    public static Visitor Nobody { get; } = new("nobody", [], []);

    public static Visitor[] Users { get; } =
    [
        new("guest", [], []),
        new(
            "neighbour",
            [
                "grant-config owner other",
                "grant-config read-secrets other",
                "grant-config approve other",
                "grant readwrite /concord/registry/instances/other/ --prefix",
            ],
            [Message]
        ),
        new("caller", ["grant read /concord/registry/environments/prod/shop"], ["xxinstance"]),
        new("reader", Reads, Published),
        new("service", [.. Reads, "grant-config read-secrets billing/prod"], [.. Published, "xxsecret"]),
        new("operator", ["grant readwrite /concord/registry/instances/shop/ --prefix"], ["xxinstance", "xxstaging"]),
        new(
            "editor",
            [.. Reads, "grant-config owner shop/prod", "grant-config approve shop/prod"],
            [.. Published, .. Drafted]
        ),
    ];

    /// <summary>Eureka writes names in upper case, and Consul writes values in Base64.</summary>
    public static HashSet<string> In(string text)
    {
        var decoded =
            from Match run in Base64Run().Matches(text)
            where Base64.IsValid(run.ValueSpan)
            select Encoding.UTF8.GetString(Convert.FromBase64String(run.Value));
        var all = string.Join('\n', decoded.Append(text));
        return [.. Root.Sees.Append(Gate).Where(mark => all.Contains(mark, StringComparison.OrdinalIgnoreCase))];
    }

    [GeneratedRegex("[A-Za-z0-9+/]{7,}=*")]
    private static partial Regex Base64Run();
}
