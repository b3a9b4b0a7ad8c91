using Concord.Tests.Redis;
using Concord.Tests.Rules;

namespace Concord.Tests.Compatible;

/// <summary>Runs a script of this project with a real client from npm, which .ci/run installs.</summary>
internal static class NodeScript
{
    public static string Modules => OutsideProgram.NodeModules;

    /// <summary>Returns the output. The script must succeed. The test is skipped if the package is missing.</summary>
    public static async Task<string> RunAsync(string script, string? package, params string[] args)
    {
        await using var node = Start(script, package, args);
        return await node.FinishAsync();
    }

    public static OutsideProgram Start(string script, string? package, params string[] args)
    {
        Programs.Require("node", "nodejs");
        Assert.SkipUnless(
            package is null || Directory.Exists(Path.Combine(Modules, package)),
            $"{package} not found: npm install --prefix artifacts/clients {package}"
        );
        return new("node", [Repository.PathOf($"tests/Concord.Compatible.Tests/{script}"), .. args]);
    }
}
