using Concord.Raft;

namespace Concord.Storage;

/// <summary>Index and term of an entry. Together they identify its content (log matching, section 5.3).</summary>
public readonly record struct LogPosition(LogIndex Index, Term Term)
{
    public override string ToString() => $"{Index} (term {Term})";
}
