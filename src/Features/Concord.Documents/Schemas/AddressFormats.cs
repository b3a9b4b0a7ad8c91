using System.Globalization;
using System.Text.RegularExpressions;
using Json.Schema;
using Standard = Json.Schema.Formats;

namespace Concord.Documents.Schemas;

/// <summary>
/// Widens the URI formats to the addresses that services accept, such as <c>http://*:80</c> and
/// <c>mongodb://a:1,b:2</c>. The evaluator alone demands one host that .NET could connect to.
/// </summary>
internal static partial class AddressFormats
{
    private const string Host = @"(?>\[[^\s\[\]/]+\]|[\w.~%*+!$&'()=-]*)(?::(?<port>[0-9]{0,5}))?";

    public static FormatRegistry Registry { get; } = Create();

    private static FormatRegistry Create()
    {
        var registry = new FormatRegistry();
        foreach (var format in (Format[])[Standard.Uri, Standard.UriReference, Standard.Iri, Standard.IriReference])
        {
            registry.Register(
                new PredicateFormat(format.Key, value => format.Validate(value, out _) || IsAddress(value.ToString()))
            );
        }

        return registry;
    }

    private static bool IsAddress(string text) =>
        Address().Match(text) is { Success: true } match
        && match
            .Groups["port"]
            .Captures.All(static port =>
                port.Length == 0 || ushort.TryParse(port.Value, CultureInfo.InvariantCulture, out _)
            );

    /// <summary>Schemes (JDBC has two), a user, hosts, and a rest without blanks.</summary>
    [GeneratedRegex($@"\A(?>[A-Za-z][A-Za-z0-9+.-]*:)+//(?!\z)(?>[^\s/?#]*@)?(?>{Host})(?>,{Host})*(?:[/?#;]\S*)?\z")]
    private static partial Regex Address();
}
