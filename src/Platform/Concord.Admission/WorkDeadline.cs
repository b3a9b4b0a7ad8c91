namespace Concord.Admission;

/// <summary>
/// Ends long work between two of its steps. A short request can ask for thousands of steps, and a limit on their number
/// would refuse real releases. So work may take any time while no other client waits for its permits.
/// </summary>
/// <param name="cancellation">Cancelled when nobody needs the result any more.</param>
public sealed class WorkDeadline(CancellationToken cancellation)
{
    private Permit[] _permits = [];

    internal WorkDeadline(Permit permit, CancellationToken cancellation)
        : this(cancellation) => _permits = [permit];

    /// <summary>For work that runs to its end.</summary>
    public static WorkDeadline None => new(CancellationToken.None);

    /// <summary>Applies the work limit of a permit until it is released. Not to be called concurrently.</summary>
    public void Include(Permit permit) => _permits = [.. _permits.Where(static held => !held.IsReleased), permit];

    /// <summary>
    /// Throws the program's refusal if the work must end. Never call it after a commit, because the refusal says that
    /// nothing was changed.
    /// </summary>
    /// <exception cref="OperationCanceledException">The caller has gone.</exception>
    public void Check()
    {
        cancellation.ThrowIfCancellationRequested();
        foreach (var permit in _permits)
        {
            permit.ThrowIfOverdue();
        }
    }
}
