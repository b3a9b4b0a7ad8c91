using System.Globalization;
using System.Text;
using System.Xml;

namespace Concord.Documents.Formats;

/// <summary>
/// Reads XML with the same keys as .NET's XML configuration provider. The name of the top element is not in the keys.
/// Attributes are keys, and a <c>Name</c> attribute is one more part of the key. Siblings with the same name are
/// numbered. <c>&lt;a&gt;&lt;/a&gt;</c> is an empty text. <c>&lt;a/&gt;</c> sets nothing, but keeps its place among its
/// siblings. DTDs and namespaces are not supported.
/// </summary>
internal sealed class XmlDocumentReader
{
    private const string AsText = "or keep the whole file as one text, with the format 'text'";

    private readonly DocumentTree _tree;

    private XmlDocumentReader(DocumentTree tree) => _tree = tree;

    public static ConfigNode Read(string text, DocumentTree tree)
    {
        var settings = new XmlReaderSettings
        {
            DtdProcessing = DtdProcessing.Prohibit,
            XmlResolver = null,
            IgnoreComments = true,
            IgnoreProcessingInstructions = true,
            IgnoreWhitespace = true,
        };
        using var xml = XmlReader.Create(new StringReader(text), settings);
        try
        {
            xml.MoveToContent();
            var top = ReadElement(xml, 0);
            var reader = new XmlDocumentReader(tree);
            reader.Place(
                top,
                top.GivenName is { } name ? tree.Descend(tree.Root, name, top.Line, top.Column) : tree.Root
            );
            while (xml.Read())
            {
                // Reads to the end, so that text after the top element is found.
            }

            return tree.Finish();
        }
        catch (XmlException e)
        {
            // For a refused document type declaration, the message has no place and names a setting of the parser.
            var documentType = e.LineNumber == 0 ? text.IndexOf("<!DOCTYPE", StringComparison.Ordinal) : -1;
            if (documentType >= 0)
            {
                var (line, column) = TextPositions.OfChar(text, documentType);
                throw DocumentTree.Malformed(
                    "The XML is malformed: A document type declaration is not allowed.",
                    $"Remove it, {AsText}.",
                    line,
                    column,
                    e
                );
            }

            throw DocumentTree.Malformed(
                $"The XML is malformed: {Reason(e)}",
                "Correct the document at this place.",
                Math.Max(e.LineNumber, 1),
                Math.Max(e.LinePosition, 1),
                e
            );
        }
    }

    private static Element ReadElement(XmlReader xml, int depth)
    {
        var (line, column) = Position(xml);
        DocumentTree.CheckDepth(depth, line, column);
        RefuseNamespace(xml);
        var element = new Element(xml.LocalName, line, column);
        var empty = xml.IsEmptyElement;
        while (xml.MoveToNextAttribute())
        {
            RefuseNamespace(xml);
            var (attributeLine, attributeColumn) = Position(xml);
            element.Attributes.Add((xml.LocalName, xml.Value, attributeLine, attributeColumn));
        }

        if (empty)
        {
            return element;
        }

        // A text with comments in it comes in pieces.
        StringBuilder? text = null;
        while (xml.Read() && xml.NodeType != XmlNodeType.EndElement)
        {
            switch (xml.NodeType)
            {
                case XmlNodeType.Element:
                    element.Children.Add(ReadElement(xml, depth + 1));
                    break;
                case XmlNodeType.Text or XmlNodeType.CDATA:
                    text = (text ?? new()).Append(xml.Value);
                    break;
            }
        }

        element.Text = text?.ToString() ?? (element.Children.Count == 0 ? "" : null);
        return element;
    }

    /// <summary>
    /// Puts what an element holds below <paramref name="node"/>, which stands for the element itself.
    /// </summary>
    private void Place(Element element, ConfigNode node)
    {
        foreach (var (name, value, line, column) in element.Attributes)
        {
            _tree.SetValue(_tree.Descend(node, name, line, column), value, ScalarKind.Text, line, column);
        }

        if (element.Text is { } text && (text.Length > 0 || node != _tree.Root))
        {
            if (node == _tree.Root)
            {
                throw DocumentTree.Malformed(
                    "The root element contains text.",
                    "Put settings into elements or attributes inside the root element.",
                    element.Line,
                    element.Column
                );
            }

            _tree.SetValue(node, text, ScalarKind.Text, element.Line, element.Column);
        }

        // If some siblings have a Name and others do not, the result is not a list: it has names and numbers side by
        // side.
        var named = element
            .Children.Where(static child => child.GivenName is not null)
            .Select(static child => child.Name)
            .ToHashSet(KeyText.Identity);
        foreach (var siblings in element.Children.GroupBy(static child => child.Key, KeyText.Identity))
        {
            if (!siblings.All(static sibling => sibling.SaysNothing))
            {
                var list = siblings.ToList();
                PlaceSiblings(list, node, isList: list[0].GivenName is not null || !named.Contains(list[0].Name));
            }
        }
    }

    private void PlaceSiblings(List<Element> siblings, ConfigNode parent, bool isList)
    {
        var first = siblings[0];
        var node = _tree.Descend(parent, first.Key, first.Line, first.Column);
        if (siblings.Count == 1)
        {
            Place(first, node);
            return;
        }

        if (isList)
        {
            DocumentTree.BeginList(node, first.Line, first.Column);
        }

        for (var i = 0; i < siblings.Count; i++)
        {
            var number = i.ToString(CultureInfo.InvariantCulture);
            Place(siblings[i], _tree.Child(node, number, siblings[i].Line, siblings[i].Column));
        }
    }

    private static void RefuseNamespace(XmlReader xml)
    {
        if (xml.NamespaceURI.Length > 0)
        {
            var (line, column) = Position(xml);
            throw DocumentTree.Malformed(
                $"'{xml.Name}' is in an XML namespace.",
                $"Remove the namespace, because keys have none, {AsText}.",
                line,
                column
            );
        }
    }

    /// <summary>The parser's message without the position at its end.</summary>
    private static string Reason(XmlException e)
    {
        var end = e.Message.LastIndexOf(" Line ", StringComparison.Ordinal);
        return end < 0 ? e.Message : e.Message[..end];
    }

    private static (int Line, int Column) Position(XmlReader xml)
    {
        var info = (IXmlLineInfo)xml;
        return (info.LineNumber, info.LinePosition);
    }

    private sealed class Element(string name, int line, int column)
    {
        public List<(string Name, string Value, int Line, int Column)> Attributes { get; } = [];

        public List<Element> Children { get; } = [];

        public string Name => name;

        public string? Text { get; set; }

        public int Line => line;

        public int Column => column;

        public bool SaysNothing =>
            Text is null && Attributes.Count == 0 && Children.TrueForAll(static child => child.SaysNothing);

        /// <summary>
        /// The value of its Name attribute, which becomes a part of the keys below. Null if there is none.
        /// </summary>
        public string? GivenName =>
            Attributes.Find(static attribute => attribute.Name.Equals("Name", StringComparison.OrdinalIgnoreCase)).Value
                is { Length: > 0 } given
                ? given
                : null;

        /// <summary>The parts of a key that stand for this element.</summary>
        public string Key => GivenName is { } given ? KeyText.Join(name, given) : name;
    }
}
