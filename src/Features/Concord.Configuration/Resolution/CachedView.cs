namespace Concord.Configuration.Resolution;

/// <summary>One resolution, shared by all callers whose queries it serves. Immutable.</summary>
internal sealed class CachedView(ViewSelection selection, ResolvedView stored, ResolvedView delivered)
{
    public ViewSelection Selection => selection;

    public ViewKey Key => selection.Key;

    public SourceVersion Version => selection.Version;

    /// <summary>With masks for secrets, as people see it.</summary>
    public ResolvedView Stored => stored;

    /// <summary>With the values that services get.</summary>
    public ResolvedView Delivered => delivered;

    public long HeldBytes => Version.HeldBytes + stored.HeldBytes + (delivered == stored ? 0 : delivered.HeldBytes);
}
