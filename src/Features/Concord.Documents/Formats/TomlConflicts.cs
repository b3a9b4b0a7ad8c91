using Tomlyn.Syntax;

namespace Concord.Documents.Formats;

/// <summary>
/// Finds a key that contradicts an earlier definition. The validation of the library is not used for this. It confuses
/// the elements of an array of tables, so it refuses valid documents. It also quotes the whole earlier definition for
/// each conflict, which can fill the memory.
/// </summary>
internal sealed class TomlConflicts
{
    private Conflict? _first;

    private enum Origin
    {
        /// <summary>A header has named a table below this one.</summary>
        Implied,
        Header,
        ArrayHeader,
        DottedKey,
        Value,
    }

    /// <summary>Null if the document has no conflict.</summary>
    public static Conflict? First(DocumentSyntax document)
    {
        var (conflicts, root) = (new TomlConflicts(), new Dictionary<string, Place>(StringComparer.Ordinal));
        conflicts.Define(root, document.KeyValues);
        foreach (var table in document.Tables)
        {
            var origin = table is TableArraySyntax ? Origin.ArrayHeader : Origin.Header;
            conflicts.Define(conflicts.Define(root, table.Name!, origin).Children, table.Items);
        }

        return conflicts._first;
    }

    private void Define(Dictionary<string, Place> table, IEnumerable<KeyValueSyntax> members)
    {
        foreach (var member in members)
        {
            Define(table, member.Key!, Origin.Value);
            Visit(member.Value);
        }
    }

    private void Visit(ValueSyntax? value)
    {
        if (value is InlineTableSyntax table)
        {
            Define(new(StringComparer.Ordinal), table.Items.Select(static item => item.KeyValue!));
        }
        else if (value is ArraySyntax array)
        {
            foreach (var item in array.Items)
            {
                Visit(item.Value);
            }
        }
    }

    private Place Define(Dictionary<string, Place> table, KeySyntax key, Origin origin)
    {
        var name = TomlReader.Name(key.Key!);
        foreach (var part in key.DotKeys)
        {
            if (!table.TryGetValue(name, out var next))
            {
                next = table[name] = new(origin == Origin.Value ? Origin.DottedKey : Origin.Implied, key);
            }
            else if ((next.Origin, origin) is (Origin.Implied, Origin.Value))
            {
                (next.Origin, next.Key) = (Origin.DottedKey, key);
            }
            else if ((next.Origin, origin) is (Origin.Value, _) or (Origin.Header or Origin.ArrayHeader, Origin.Value))
            {
                _first ??= new(name, key, next.Key);
            }

            (table, name) = (next.Children, TomlReader.Name(part.Key!));
        }

        if (
            !table.TryGetValue(name, out var known)
            || (known.Origin, origin) is (Origin.ArrayHeader, Origin.ArrayHeader)
        )
        {
            return table[name] = new(origin, key);
        }

        if ((known.Origin, origin) is (Origin.Implied, Origin.Header))
        {
            (known.Origin, known.Key) = (origin, key);
        }
        else
        {
            _first ??= new(name, key, known.Key);
        }

        return known;
    }

    /// <param name="Name">The part of the key that is defined already.</param>
    /// <param name="Key">The key that contradicts.</param>
    /// <param name="Earlier">The key of the earlier definition.</param>
    public sealed record Conflict(string Name, KeySyntax Key, KeySyntax Earlier);

    private sealed class Place(Origin origin, KeySyntax key)
    {
        public Origin Origin { get; set; } = origin;

        public KeySyntax Key { get; set; } = key;

        public Dictionary<string, Place> Children => field ??= new(StringComparer.Ordinal);
    }
}
