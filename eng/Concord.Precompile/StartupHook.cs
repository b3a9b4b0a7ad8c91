using System.Diagnostics;
using System.Reflection;
using System.Text.Json;
using Concord.Precompile;

/// <summary>
/// Records the methods that .NET compiles in this process. DOTNET_STARTUP_HOOKS requires this name without a namespace.
/// The methods come from the map for perf, because that also has those that ran before the hook.
/// </summary>
internal static class StartupHook
{
    public static void Initialize() => AppDomain.CurrentDomain.ProcessExit += static (_, _) => Record();

    private static void Record()
    {
        var folder = Environment.GetEnvironmentVariable("DOTNET_PerfMapJitDumpPath")!;
        var map = File.ReadAllLines(Path.Combine(folder, $"perf-{Environment.ProcessId}.map"));

        // The text of the map lacks the type arguments of methods. .NET has no public way from an address to a method.
        var methodAt = (
            typeof(StackFrame).GetMethod("GetMethodFromNativeIP", BindingFlags.Static | BindingFlags.NonPublic)
            ?? throw new MissingMethodException(nameof(StackFrame), "GetMethodFromNativeIP")
        ).CreateDelegate<Func<nint, MethodBase?>>();

        // Only the lines of methods from assemblies end with their level of optimisation.
        var lines = map.Where(static line =>
                line.EndsWith(']') && !line.Contains("dynamicClass::", StringComparison.Ordinal)
            )
            .Select(line => methodAt((nint)Convert.ToInt64(line.Split(' ')[0], 16)))
            .OfType<MethodBase>()
            .Select(UsedMethod.Of)
            .OfType<UsedMethod>()
            .Select(static method => JsonSerializer.Serialize(method))
            .Distinct();
        File.WriteAllLines(Path.Combine(folder, $"{Environment.ProcessId}.jsonl"), lines);
    }
}
