using Concord.Documents.Model;

namespace Concord.Configuration.Resolution;

/// <summary>A document that the clients of another system read under a foreign name.</summary>
public sealed record NamedPart(string System, ConfigPath Path)
{
    public override string ToString() => $"{System}:{Path}";
}

/// <summary>The parts that one client reads through a view. Equal sets have the same text.</summary>
public sealed record NamedParts(string Text)
{
    private const char Separator = '\n';

    public static NamedParts None { get; } = new("");

    public bool IsEmpty => Text.Length == 0;

    public IEnumerable<NamedPart> Items =>
        from line in Lines
        let fields = line.Split(':', 2)
        select new NamedPart(fields[0], ConfigPath.Parse(fields[1]));

    private string[] Lines => Text.Split(Separator, StringSplitOptions.RemoveEmptyEntries);

    public static NamedParts Of(IEnumerable<NamedPart> parts) => Join(parts.Select(static part => part.ToString()));

    public NamedParts Union(NamedParts other) =>
        other.IsEmpty || other == this ? this : Join([.. Lines, .. other.Lines]);

    private static NamedParts Join(IEnumerable<string> lines) =>
        new(string.Join(Separator, lines.Distinct().Order(StringComparer.Ordinal)));
}
