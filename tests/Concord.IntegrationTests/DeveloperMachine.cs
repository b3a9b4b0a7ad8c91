using Concord.Tests.Client;

namespace Concord.IntegrationTests;

/// <summary>
/// A server with access control and the environment <c>shop/dev</c>, and a checkout whose owner has signed in with the
/// role template <c>developer</c>.
/// </summary>
internal sealed class DeveloperMachine : IAsyncDisposable
{
    private readonly List<TestProcess> _running = [];
    private ServerProcess _server = null!;

    public TemporaryFolder Folder { get; } = new();

    public HttpClient Http { get; } = new();

    /// <summary>The variables of a process that belongs to the cluster, not to the developer.</summary>
    public Dictionary<string, string> AsRoot =>
        new() { ["CONCORD_ENDPOINTS"] = _server.Address, ["CONCORD_USER"] = "root:root" };

    private Dictionary<string, string> AsDeveloper => new() { ["XDG_CONFIG_HOME"] = Folder["config"] };

    public async Task StartAsync()
    {
        _server = await ServerProcess.StartAsync(Folder["data"]);
        await RootAsync(
            """
            concord config put shop/dev Greeting=shared retries=1 timeout=10s theme=light batch=50 spool=.
            concord config put shop/prod Greeting=live
            concord flag set shop/dev express --description Faster --draft
            concord config publish --all -m first
            concord auth enable --root-password root
            concord role add shop --template developer --on shop
            concord user add ann:ann --role shop
            """
        );
        await RunAsync(
            $"git init -q; echo ann | concord login --endpoints {_server.Address} --user ann --password-stdin",
            AsDeveloper
        );
    }

    public Task<string> RootAsync(string script) => RunAsync(script, AsRoot);

    public Task<string> DeveloperAsync(string script) => RunAsync(script, AsDeveloper);

    /// <summary>Runs a command in the checkout, until the test ends.</summary>
    public TestProcess Start(string command, Dictionary<string, string>? variables = null)
    {
        _running.Add(TestProcess.Start("bash", Script($"exec env {command}"), variables ?? AsDeveloper));
        return _running[^1];
    }

    public void Save(string text) => File.WriteAllText(Folder["concord.local.yaml"], text);

    public static async Task<string> UrlOfAsync(TestProcess service) =>
        (await service.WaitForLineAsync(static line => line.Contains("istening on", StringComparison.Ordinal)))
            .Split(' ')[^1]
            .Trim();

    public Task UntilAnswerAsync(string url, string part) =>
        Wait.UntilAsync(
            async () =>
            {
                using var response = await Http.GetAsync(new Uri(url));
                return (await response.Content.ReadAsStringAsync()).Contains(part, StringComparison.Ordinal);
            },
            $"{url} answers '{part}'"
        );

    /// <summary>A killed <c>concord dev</c> would leave its program behind.</summary>
    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_running.Select(static one => one.TerminateAsync()));
        _running.ForEach(static one => TestContext.Current.TestOutputHelper?.WriteLine(one.Output));
        await Task.WhenAll(_running.Select(static one => one.DisposeAsync().AsTask()));
        await _server.DisposeAsync();
        Http.Dispose();
        Folder.Dispose();
    }

    private string[] Script(string text) =>
        ["-ec", $"cd \"$0\"; PATH=$1:$PATH\n{text}", Folder.Path, Path.GetDirectoryName(Built.CommandLine)!];

    private async Task<string> RunAsync(string script, Dictionary<string, string> variables)
    {
        var (exitCode, output) = await TestProcess.RunAsync("bash", Script(script), variables);
        Assert.True(exitCode == 0, $"{script}\nended with {exitCode}:\n{output}");
        return output;
    }
}
