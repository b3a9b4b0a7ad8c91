using System.Text.Json.Nodes;
using Concord.Configuration.Delivery;
using Concord.Configuration.Encryption;
using Concord.Tests.Approvals;
using Concord.Tests.Client;
using Concord.Tests.Configs.Rest;

namespace Concord.Tests.Questions;

/// <summary>A <see cref="Approvals.Team"/> with instances that answer questions. orders/dev has limit=1.</summary>
public abstract class AskedTeam : IAsyncLifetime
{
    private readonly List<AskedPoller> _pollers = [];

    internal Team Team { get; private set; } = null!;

    internal TimeSpan TimeLimit
    {
        set => Team.Service<ConfigHub>().Questions.TimeLimit = value;
    }

    public async ValueTask InitializeAsync()
    {
        Team = await Team.StartAsync(static options =>
            options with
            {
                Secrets = new() { Key = LocalMasterKey.Generate() },
            }
        );

        // A busy machine must not turn an answer into silence.
        TimeLimit = Wait.Bound;
        await Team.OkAsync("root", "config put orders/dev limit=1", "config publish orders/dev -m m");
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_pollers.Select(static one => one.DisposeAsync().AsTask()));
        await Team.DisposeAsync();
        GC.SuppressFinalize(this);
    }

    internal async Task<AskedPoller> StartAsync(
        string scope,
        string name,
        string parameters = "validator=1",
        string user = "root",
        Func<JsonNode, string?>? validate = null,
        string? userAgent = null
    )
    {
        var poller = new AskedPoller(scope, name, Team.Server.Url)
        {
            Parameters = parameters,
            User = user,
            UserAgent = userAgent,
            Handler = new DescribedResponses(),
            Validate = validate ?? AskedPoller.RejectsAboveNine,
        };
        _pollers.Add(await poller.StartAsync());
        return poller;
    }

    internal async Task StopAsync(AskedPoller poller)
    {
        _pollers.Remove(poller);
        await poller.DisposeAsync();
    }

    /// <summary>Adds a user whose password is its name.</summary>
    internal Task AddUserAsync(string name, params string[] grants) =>
        Team.OkAsync(
            "root",
            [
                $"role add {name}",
                $"user add {name}:{name} --role {name}",
                .. grants.Select(grant => $"role grant-config {name} {grant}"),
            ]
        );

    internal async Task ImportAsync(string scope, string applications)
    {
        await DraftImportsAsync(scope, applications);
        await Team.OkAsync("root", $"config publish {scope} -m m --emergency setup");
    }

    internal async Task DraftImportsAsync(string scope, string applications)
    {
        var parts = scope.Split('/');
        var (status, body) = await Team.RestAsync(
            "root",
            "POST",
            "/v1/rpc/Configs/PutDraft",
            $$"""
            {
              "id": { "application": "{{parts[0]}}", "environment": "{{parts[1]}}", "name": "imports" },
              "document": { "format": "FORMAT_YAML", "content": "[{{applications}}]" }
            }
            """
        );
        Assert.True(status == System.Net.HttpStatusCode.OK, body);
    }

    /// <summary>What a command that succeeds says about the impact.</summary>
    internal async Task<string> ImpactAsync(string user, string command)
    {
        var run = await Team.RunAsync(user, command);
        Assert.True(run.ExitCode == 0, $"{user}: {command}: {run}");
        return run.Out + run.Error;
    }

    internal Task UntilListedAsync(string scope, string text) =>
        Wait.UntilAsync(
            async () =>
                (await Team.OkAsync("root", $"config instances {scope}")).Contains(text, StringComparison.Ordinal),
            text
        );
}
