using System.CommandLine.Parsing;
using System.Net;
using System.Text;
using Concord.Settings;
using Concord.Tests.Auth;
using Concord.Tests.Cli;
using Concord.Tests.Configs;
using Concord.Tests.Configs.Rest;
using Microsoft.Extensions.DependencyInjection;

namespace Concord.Tests.Approvals;

/// <summary>
/// A server on which production needs one approval. Eve edits, Pat also publishes, Amy and Abe approve, Max does all
/// three, and Sam may publish in an emergency. Releases 1 to 3 have set the limit of orders/prod to their number.
/// </summary>
internal sealed class Team(AuthServer server) : IAsyncDisposable
{
    private static readonly Dictionary<string, string> Rights = new()
    {
        ["eve"] = "edit",
        ["pat"] = "edit publish",
        ["amy"] = "approve",
        ["abe"] = "approve",
        ["max"] = "edit publish approve",
        ["sam"] = "edit publish emergency",
    };

    public AuthServer Server => server;

    public static async Task<Team> StartAsync(Func<ServerOptions, ServerOptions>? configure = null)
    {
        var team = new Team(await AuthServer.EnabledAsync(configure));
        foreach (var (user, rights) in Rights)
        {
            await team.OkAsync("root", $"role add {user}", $"user add {user}:{user} --role {user}");
            await team.OkAsync("root", [.. rights.Split(' ').Select(right => $"role grant-config {user} {right} */*")]);
        }

        for (var limit = 1; limit <= 3; limit++)
        {
            await team.OkAsync("root", $"config put orders/prod limit={limit}", "config publish orders/prod -m m");
        }

        await team.OkAsync("root", "policy set */prod --approvals 1");
        return team;
    }

    public T Service<T>()
        where T : notnull => server.Server.Services.GetRequiredService<T>();

    /// <summary>Runs commands that must succeed, and returns the output of the last one.</summary>
    public async Task<string> OkAsync(string user, params string[] commands)
    {
        var output = "";
        foreach (var command in commands)
        {
            var run = await RunAsync(user, command);
            Assert.True(run.ExitCode == 0, $"{user}: {command}: {run.Error}");
            output = run.Out;
        }

        return output;
    }

    public async Task ShowsAsync(string user, string command, string text)
    {
        var output = await OkAsync(user, command);
        Assert.True(output.Contains(text, StringComparison.Ordinal), $"{user}: {command}: {output}");
    }

    public async Task RefusedAsync(string user, string command, string reason)
    {
        var run = await RunAsync(user, command);
        Assert.True(
            run.ExitCode != 0 && run.Error.Contains(reason, StringComparison.Ordinal),
            $"{user}: {command}: {run}"
        );
    }

    /// <summary>Pat requests a review of everybody's drafts, and Amy approves it. Returns its number.</summary>
    public async Task<string> ApproveAsync(string targets = "orders/prod")
    {
        var number = (await OkAsync("pat", $"review request {targets} -m m --confirm others")).Split(' ')[1];
        await OkAsync("amy", $"review approve {number}");
        return number;
    }

    /// <summary>Connects an instance of orders/prod, so that a required rollout has a canary.</summary>
    public async Task<SampleFleet> ConnectAsync()
    {
        var fleet = new SampleFleet("orders", _ =>
            new() { Endpoints = [new(server.Url)], Credentials = new("root", "root") }
        );
        await fleet.AddAsync(1);
        return fleet;
    }

    public async Task<string> LimitAsync() =>
        (await OkAsync("root", "config get orders/prod limit")).Trim().Split(' ')[^1];

    public async Task<(HttpStatusCode Status, string Body)> RestAsync(
        string user,
        string method,
        string path,
        string body = ""
    )
    {
        using var http = new HttpClient(new DescribedResponses());
        using var request = new HttpRequestMessage(new(method), server.Url + path)
        {
            Content = new StringContent(body, Encoding.UTF8, "application/json"),
        };
        request.Headers.Authorization = new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:{user}")));
        using var response = await http.SendAsync(request);
        return (response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    public ValueTask DisposeAsync() => server.DisposeAsync();

    public Task<CliRun> RunAsync(string user, string command) =>
        new CliStart
        {
            Endpoint = server.Url,
            Time = TimeProvider.System,
            Variables = new Dictionary<string, string> { ["CONCORD_USER"] = $"{user}:{user}" },
        }.RunAsync([.. CommandLineParser.SplitCommandLine(command)]);
}
