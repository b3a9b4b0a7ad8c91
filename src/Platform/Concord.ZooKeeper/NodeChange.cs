namespace Concord.ZooKeeper;

/// <summary>A part of a transaction.</summary>
public abstract record NodeChange(string Path)
{
    /// <summary>Matches any version of a node.</summary>
    public const int AnyVersion = -1;

    internal abstract RequestType Type { get; }

    internal abstract void Write(JuteWriter writer);
}

/// <summary>Creates a node. Its parent must exist.</summary>
public sealed record CreateNode(string Path, byte[]? Data, IReadOnlyList<AccessRule> Rules) : NodeChange(Path)
{
    /// <summary>A node with this mode stays when the session ends, and has exactly the requested name.</summary>
    private const int Persistent = 0;

    internal override RequestType Type => RequestType.Create;

    internal override void Write(JuteWriter writer)
    {
        writer.Text(Path);
        writer.Bytes(Data);
        writer.Int(Rules.Count);
        foreach (var rule in Rules)
        {
            writer.Int(rule.Permissions);
            writer.Text(rule.Scheme);
            writer.Text(rule.Id);
        }

        writer.Int(Persistent);
    }
}

public sealed record SetNode(string Path, byte[]? Data, int Version) : NodeChange(Path)
{
    internal override RequestType Type => RequestType.SetData;

    internal override void Write(JuteWriter writer)
    {
        writer.Text(Path);
        writer.Bytes(Data);
        writer.Int(Version);
    }
}

/// <summary>Only a node without children can be deleted.</summary>
public sealed record DeleteNode(string Path, int Version) : NodeChange(Path)
{
    internal override RequestType Type => RequestType.Delete;

    internal override void Write(JuteWriter writer)
    {
        writer.Text(Path);
        writer.Int(Version);
    }
}

/// <summary>Changes nothing, but stops the transaction if the node has another version.</summary>
public sealed record CheckNode(string Path, int Version) : NodeChange(Path)
{
    internal override RequestType Type => RequestType.Check;

    internal override void Write(JuteWriter writer)
    {
        writer.Text(Path);
        writer.Int(Version);
    }
}
