namespace Concord.Node;

/// <summary>
/// The log holds an entry that this program does not know, because a newer one wrote it. Without that entry, the
/// member's state would differ from the others. So the member stops before it applies the entry.
/// </summary>
public sealed class UnknownEntryException(string message, Exception? inner = null) : Exception(message, inner);
