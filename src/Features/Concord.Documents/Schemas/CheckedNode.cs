using System.Globalization;
using Concord.Documents.Formats;

namespace Concord.Documents.Schemas;

/// <summary>A group or value of the settings, with the part of the schema that describes it.</summary>
/// <param name="Key">As the settings spell it; null for the root.</param>
internal sealed record CheckedNode(string? Key, ConfigNode Node, KeyShape Shape)
{
    /// <summary>Null unless this is a list. Gaps in its numbers are closed, as .NET's binder closes them.</summary>
    public List<CheckedNode>? Elements =>
        field ??=
            Key is not null && IsList(Node, Shape)
                ? [.. Node.Children.OrderBy(static one => one.Name, KeyText.PlaceOrder).Select(Element)]
                : null;

    public CheckedNode Member(ConfigNode child) => new(KeyText.Join(Key, child.Name), child, Shape.Child(child.Name));

    private CheckedNode Element(ConfigNode child, int index) =>
        new(KeyText.Join(Key, child.Name), child, Shape.Child(index.ToString(CultureInfo.InvariantCulture)));

    /// <summary>Services cannot tell a list from a group with numbers as names.</summary>
    private static bool IsList(ConfigNode node, KeyShape shape) =>
        (shape.Types.Contains("array") || node.TryGet("0", out _))
        && (
            shape.Types.Contains("array")
            || !shape.Types.Contains("object")
            || shape.Names.Any(static name => !IsIndex(name))
        )
        && node.Children.All(static child => IsIndex(child.Name));

    private static bool IsIndex(string name) => name.Length > 0 && name.All(char.IsAsciiDigit);
}
