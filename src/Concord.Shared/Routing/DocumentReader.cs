using System.Globalization;
using Concord.Shared.Text;

namespace Concord.Shared.Routing;

/// <summary>Reads fields and collects the errors, not only the first.</summary>
/// <param name="isLayer">The document is one layer of several: what is missing may be in another one, and a reference
/// <c>${…}</c> is filled in later. Names of fields and values that are there are still validated.</param>
/// <param name="isPublished">The server has accepted the document, so later limits do not apply.</param>
/// <param name="step">Is called during long work, and may end it with an exception.</param>
internal sealed class DocumentReader(bool isLayer, bool isPublished = false, Action? step = null)
{
    /// <summary>Each word of a list can be an error, and a million of them would fill the memory.</summary>
    private const int FaultsMax = 1_000;

    /// <summary>Elements of all lists that are written with commas. References can repeat a list many times.</summary>
    private const int WordsMax = 200_000;

    private readonly List<DocumentFault> _faults = [];
    private long _words;

    public IReadOnlyList<DocumentFault> Faults => _faults;

    public bool IsLayer => isLayer;

    public void Step() => step?.Invoke();

    public void Fault(DocumentNode node, string message, string remedy)
    {
        if (_faults.Count < FaultsMax)
        {
            _faults.Add(new(node.Path, message, remedy, node.Line, node.Line > 0 ? Math.Max(node.Column, 1) : 0));
        }
    }

    /// <summary>An error that applies only to the merged document, such as a missing field.</summary>
    public void FaultOfWhole(DocumentNode node, string message, string remedy)
    {
        if (!isLayer)
        {
            Fault(node, message, remedy);
        }
    }

    /// <summary>Reports every field that has none of these names.</summary>
    public void Only(DocumentNode node, params ReadOnlySpan<string> names)
    {
        foreach (var child in node.Children)
        {
            var isKnown = false;
            foreach (var name in names)
            {
                isKnown |= child.Name.Equals(name, StringComparison.OrdinalIgnoreCase);
            }

            if (!isKnown)
            {
                Fault(
                    child,
                    $"There is no field '{child.Path}'.",
                    $"{(node.Path.Length == 0 ? "The document" : $"'{node.Path}'")} has: {string.Join(", ", names)}."
                );
            }
        }

        if (!string.IsNullOrEmpty(node.Value))
        {
            Fault(node, $"'{node.Path}' has fields, not a value.", $"It has: {string.Join(", ", names)}.");
        }
    }

    /// <summary>Null if it is not written, empty, or a reference that is not filled in yet.</summary>
    public string? Text(DocumentNode parent, string name)
    {
        if (!parent.TryGet(name, out var node))
        {
            return null;
        }

        if (node.Children.Count > 0)
        {
            Fault(node, $"'{node.Path}' is a single value.", "Write one value.");
        }

        return TextOf(node);
    }

    public string? TextOf(DocumentNode node) =>
        string.IsNullOrWhiteSpace(node.Value) || (isLayer && node.Value.Contains("${", StringComparison.Ordinal))
            ? null
            : node.Value.Trim();

    /// <summary>
    /// The elements of a list. A single value with commas is a list too, so that a list fits on one line of a
    /// .properties file.
    /// </summary>
    public IReadOnlyList<(string Text, DocumentNode Node)> Texts(DocumentNode parent, string name)
    {
        if (!parent.TryGet(name, out var node))
        {
            return [];
        }

        if (node.Children.Count == 0)
        {
            return TextOf(node) is { } text && (isPublished || TryCountWords(node, text))
                ?
                [
                    .. text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
                        .Select(one => (one, node)),
                ]
                : [];
        }

        return [.. Elements(parent, name).Where(one => TextOf(one) is not null).Select(one => (TextOf(one)!, one))];
    }

    /// <summary>The elements of a list, in its order.</summary>
    public IReadOnlyList<DocumentNode> Elements(DocumentNode parent, string name)
    {
        if (!parent.TryGet(name, out var node))
        {
            return [];
        }

        var elements = new SortedList<int, DocumentNode>();
        foreach (var child in node.Children)
        {
            if (int.TryParse(child.Name, NumberStyles.None, CultureInfo.InvariantCulture, out var index))
            {
                elements[index] = child;
            }
            else
            {
                Fault(
                    child,
                    $"'{node.Path}' is a list, and '{child.Name}' is not a valid index.",
                    "Write a list: in YAML one '- …' per element, in .properties the elements 0, 1, …."
                );
            }
        }

        if (node.Children.Count == 0 && TextOf(node) is not null)
        {
            Fault(
                node,
                $"'{node.Path}' is a list.",
                "Write a list: in YAML one '- …' per element, in .properties the elements 0, 1, …."
            );
        }

        return [.. elements.Values];
    }

    public int? Number(DocumentNode parent, string name, int min, int max)
    {
        if (Text(parent, name) is not { } text || !parent.TryGet(name, out var node))
        {
            return null;
        }

        if (
            int.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number)
            && number >= min
            && number <= max
        )
        {
            return number;
        }

        Fault(node, $"'{node.Path}' is '{text}'.", $"Write a whole number from {min} to {max}.");
        return null;
    }

    /// <summary>A percentage with at most two decimals, in hundredths of a percent.</summary>
    public int? BasisPoints(DocumentNode parent, string name)
    {
        if (Text(parent, name) is not { } text || !parent.TryGet(name, out var node))
        {
            return null;
        }

        if (
            decimal.TryParse(text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var percent)
            && percent is >= 0 and <= 100
            && percent * 100 == decimal.Truncate(percent * 100)
        )
        {
            return (int)(percent * 100);
        }

        Fault(node, $"'{node.Path}' is '{text}'.", "Write a percentage from 0 to 100 with at most two decimals.");
        return null;
    }

    public TimeSpan? Time(DocumentNode parent, string name, TimeSpan min, TimeSpan max)
    {
        if (Text(parent, name) is not { } text || !parent.TryGet(name, out var node))
        {
            return null;
        }

        // Gateways are upgraded apart from the servers, and all of them read a whole number with one of these units.
        var isPlain = text.AsSpan().TrimStart("0123456789") is "ms" or "s" or "m" or "h";
        if (isPlain && DurationText.TryParse(text, max, out var time) && time >= min)
        {
            return time;
        }

        Fault(
            node,
            $"'{node.Path}' is '{text}'.",
            $"Write a time from {DurationText.Of(min)} to {DurationText.Of(max)}, such as 500ms, 30s or 2m."
        );
        return null;
    }

    private bool TryCountWords(DocumentNode node, string list)
    {
        _words += 1 + list.AsSpan().Count(',');
        if (_words > WordsMax)
        {
            Fault(node, $"With '{node.Path}', the lists have more than {WordsMax} elements.", "Make them shorter.");
        }

        return _words <= WordsMax;
    }
}
