namespace Concord.Documents.Model;

/// <summary>
/// Lets a call be ended in the middle of its work. Each step is short, such as reading one document. But a short
/// request can ask for thousands of steps, and no limit of a size prevents that without refusing real releases.
/// </summary>
public static class LongWork
{
    private static readonly AsyncLocal<Action?> Checks = new();

    /// <summary>Sets the check for the rest of the calling method, and for everything that it calls.</summary>
    public static void Begin(Action check) => Checks.Value = check;

    /// <summary>As <see cref="Begin"/>, but the present check stays too.</summary>
    public static void Add(Action check) => Checks.Value += check;

    /// <summary>Sets the check only for this work.</summary>
    public static void Run(Action work, Action check)
    {
        var outer = Checks.Value;
        Checks.Value = check;
        try
        {
            work();
        }
        finally
        {
            Checks.Value = outer;
        }
    }

    /// <summary>Call this before each step. It does nothing if no check is set.</summary>
    /// <exception cref="Exception">The call must give its place to others.</exception>
    public static void Step() => Checks.Value?.Invoke();
}
