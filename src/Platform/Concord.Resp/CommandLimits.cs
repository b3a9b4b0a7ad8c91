namespace Concord.Resp;

/// <summary>The limits for one command. They are checked before memory is allocated for it.</summary>
/// <param name="Arguments">The name of the command counts as one.</param>
/// <param name="ArgumentBytes">The size of each argument.</param>
/// <param name="CommandBytes">The size of the whole command with its framing.</param>
public sealed record CommandLimits(int Arguments, int ArgumentBytes, int CommandBytes)
{
    /// <summary>
    /// For clients that have not signed in. The numbers are those of Redis. A user name, a password and the name of the
    /// connection need far less.
    /// </summary>
    public static CommandLimits BeforeSignIn { get; } = new(10, 16 * 1024, 32 * 1024);

    /// <summary>
    /// A client may ask for as many fields at once as a view can have. Commands that write are read with their values,
    /// so that the refusal can say why.
    /// </summary>
    public static CommandLimits Readers { get; } = new(20_002, 1024 * 1024, 1024 * 1024);
}
