using System.Security.Cryptography;
using Concord.Settings;
using Concord.Tests.Client;

namespace Concord.Tests.Compatible;

/// <summary>Steps around the application orders/prod that the tests of several clients share.</summary>
internal static class Scenarios
{
    private static readonly string MasterKey = Convert.ToBase64String(RandomNumberGenerator.GetBytes(32));

    public static ServerOptions WithSecrets(ServerOptions options) =>
        options with
        {
            Secrets = new() { Key = MasterKey },
        };

    public static async Task PublishSecretAsync(this AdapterHost host, string path, string key, string value)
    {
        await host.PipeAsync(value, "config", "put", path, $"{key}=-", "--secret");
        await host.CliAsync("config", "publish", path, "-m", "test");
    }

    public static Task AllowAsync(this AdapterHost host, string right) =>
        host.CliAsync("role", "grant-config", "r", right, "orders/prod");

    /// <summary>The rollout stays in its first step.</summary>
    public static async Task StartRolloutAsync(this AdapterHost host, string setting)
    {
        await host.CliAsync("config", "put", "orders/prod", setting);
        await host.CliAsync("rollout", "start", "orders/prod", "-m", "test", "--bake", "10m");
    }

    /// <summary>Repeats a command until it prints a text, and returns that output.</summary>
    public static async Task<string> UntilPrintsAsync(this AdapterHost host, string command, string part)
    {
        var output = "";
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        await Wait.UntilAsync(
            async () =>
                await pace.WaitForNextTickAsync()
                && (output = await host.CliAsync(command.Split(' '))).Contains(part, StringComparison.Ordinal),
            $"'{command}' prints '{part}'"
        );
        return output;
    }

    /// <summary>Skips the lines before it.</summary>
    public static async Task UntilPrintsAsync(this OutsideProgram program, string line)
    {
        using var limit = new CancellationTokenSource(3 * Wait.Bound);
        while (await program.ReadLineAsync().WaitAsync(limit.Token) is var next && next != line)
        {
            TestContext.Current.TestOutputHelper?.WriteLine(next);
        }
    }
}
