using Tomlyn.Syntax;

namespace Concord.Server.Configs.Documents;

/// <summary>
/// Counts the keys that contradict an earlier definition. The validation of the library reports each of them with the
/// whole text of that definition. So it must not see a document that has many: its messages would fill the memory.
/// </summary>
internal sealed class TomlConflicts
{
    /// <summary>The library explains up to so many, because its message is more exact.</summary>
    private const int Most = 8;

    private KeySyntax? _first;
    private int _count;

    private enum Origin
    {
        /// <summary>A header has named a table below this one.</summary>
        Implied,
        Header,
        ArrayHeader,
        DottedKey,
        Value,
    }

    /// <summary>The first conflict of a document that has too many to be validated; otherwise null.</summary>
    public static KeySyntax? FirstOfMany(DocumentSyntax document)
    {
        var (conflicts, root) = (new TomlConflicts(), new Place(Origin.Header));
        conflicts.Define(root, document.KeyValues);
        foreach (var table in document.Tables)
        {
            var origin = table is TableArraySyntax ? Origin.ArrayHeader : Origin.Header;
            conflicts.Define(conflicts.Define(root, table.Name!, origin), table.Items);
        }

        return conflicts._count > Most ? conflicts._first : null;
    }

    private void Define(Place table, IEnumerable<KeyValueSyntax> members)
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
            Define(new(Origin.Value), table.Items.Select(static item => item.KeyValue!));
        }
        else if (value is ArraySyntax array)
        {
            foreach (var item in array.Items)
            {
                Visit(item.Value);
            }
        }
    }

    private Place Define(Place place, KeySyntax key, Origin origin)
    {
        var name = TomlReader.Name(key.Key!);
        foreach (var part in key.DotKeys)
        {
            if (!place.Children.TryGetValue(name, out var next))
            {
                next = place.Children[name] = new(origin == Origin.Value ? Origin.DottedKey : Origin.Implied);
            }
            else if (
                next.Origin == Origin.Value
                || (origin == Origin.Value && next.Origin is Origin.Header or Origin.ArrayHeader)
            )
            {
                Count(key);
            }

            (place, name) = (next, TomlReader.Name(part.Key!));
        }

        if (
            !place.Children.TryGetValue(name, out var known)
            || (known.Origin, origin) is (Origin.ArrayHeader, Origin.ArrayHeader)
        )
        {
            return place.Children[name] = new(origin);
        }

        if ((known.Origin, origin) is (Origin.Implied, Origin.Header))
        {
            known.Origin = origin;
        }
        else
        {
            Count(key);
        }

        return known;
    }

    private void Count(KeySyntax key)
    {
        _first ??= key;
        _count++;
    }

    private sealed class Place(Origin origin)
    {
        public Origin Origin { get; set; } = origin;

        public Dictionary<string, Place> Children => field ??= new(StringComparer.Ordinal);
    }
}
