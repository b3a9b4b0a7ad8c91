using System.Text;
using Concord.Client;
using Concord.Configuration.Encryption;
using Concord.Server.Hosting;
using Concord.Settings;
using Concord.Tests.Cli;
using Concord.Tests.Engines;

namespace Concord.Tests.Secrets;

/// <summary>Runs command lines against whole servers, and keeps what they print.</summary>
public abstract class SecretServers : EngineServers, IDisposable
{
    private protected TemporaryDirectory Files { get; } = new();

    protected string Key { get; } = LocalMasterKey.Generate();

    protected StringBuilder Shown { get; } = new();

    /// <summary>NAME:PASSWORD, or empty.</summary>
    protected string User { get; set; } = "";

    public void Dispose()
    {
        Files.Dispose();
        GC.SuppressFinalize(this);
    }

    private protected static ConcordClient Connect(ConcordServer server) =>
        new(new ConcordClientOptions { Endpoints = server.ClientUrls });

    private protected static async Task<string> DeliveredAsync(ConcordServer server)
    {
        await using var client = Connect(server);
        return (await client.Configs.GetEffectiveAsync(new("orders", "prod"))).Settings[0].Value;
    }

    private protected ServerOptions OptionsIn(string directory, SecretsOptions secrets) =>
        Options(null, 1) with
        {
            Name = "default",
            DataDir = Path.Combine(Files.Path, directory),
            Secrets = secrets,
        };

    /// <param name="line">~ stands for the directory of the test.</param>
    private protected async Task<string> RunAsync(
        ConcordServer server,
        string line,
        int exitCode = 0,
        string input = ""
    )
    {
        var start = new CliStart
        {
            Endpoint = server.ClientUrls[0].GetLeftPart(UriPartial.Authority),
            Time = TimeProvider.System,
            Input = Encoding.UTF8.GetBytes(input),
            Variables = new Dictionary<string, string> { ["CONCORD_USER"] = User },
        };
        var words = line.Split(' ').Select(word => word.Replace("~", Files.Path, StringComparison.Ordinal));
        var run = await start.RunAsync([.. words, "--timeout", "30s"]);
        Assert.True(run.ExitCode == exitCode, $"{line}: {run}");
        Shown.Append(run.Out).Append(run.Error);
        return run.Out + run.Error;
    }

    private protected async Task<string> ReleaseAsync(ConcordServer server, string secret, string options = "")
    {
        await RunAsync(server, "config put orders/prod Db:Password=- --secret", input: secret + "\n");
        return await RunAsync(server, "config publish orders/prod -m test" + options);
    }
}
