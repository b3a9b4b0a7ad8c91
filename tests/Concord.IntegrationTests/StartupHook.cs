/// <summary>
/// The runtime of a server runs this before the server's own code if DOTNET_STARTUP_HOOKS names it. It starts a thread
/// that fails on command. The runtime requires this name, outside of any namespace.
/// </summary>
internal static class StartupHook
{
    internal static void Initialize() => new Thread(Fail) { IsBackground = true }.Start();

    private static void Fail()
    {
        var fault = Console.ReadLine();
        if (fault == "memory in a task")
        {
            // The task keeps the error, so it is never unhandled.
            Task.WhenAny(Task.Run(static async () => await Task.Run(static () => new byte[int.MaxValue]))).Wait();
        }

        if (fault == "memory")
        {
            // This is larger than any array may be.
            GC.KeepAlive(new byte[int.MaxValue]);
        }

        throw new InvalidOperationException("a fault");
    }
}
