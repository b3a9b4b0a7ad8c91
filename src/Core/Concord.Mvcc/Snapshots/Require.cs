namespace Concord.Mvcc.Snapshots;

/// <summary>Checks the rules that a valid snapshot must follow.</summary>
internal static class Require
{
    /// <param name="problem">Continues the sentence "The snapshot has …".</param>
    /// <exception cref="FormatException">The condition is false.</exception>
    public static void That(bool condition, string problem)
    {
        if (!condition)
        {
            throw new FormatException($"The snapshot has {problem}.");
        }
    }
}
