using System.Text;
using System.Text.Json.Nodes;
using Concord.Client;
using Concord.Client.Configs;
using Concord.Client.Subscriptions;
using Concord.Server.Hosting;
using Concord.Tests.Cli;
using Concord.Tests.Client;
using Concord.Tests.Secrets;
using Concord.Tests.WebConsole;

namespace Concord.Tests.Impacts;

/// <summary>
/// A server with access control, and instances of <c>shop/prod</c>. Each user has a role of its name.
/// </summary>
public abstract class ImpactFleet : SecretServers, IAsyncLifetime
{
    private readonly List<IAsyncDisposable> _owned = [];

    private protected ConcordServer Server { get; private set; } = null!;

    public async ValueTask InitializeAsync() =>
        Server = await ConcordServer.StartAsync(OptionsIn("data", new() { Key = Key }) with { BcryptCost = 4 });

    public async ValueTask DisposeAsync()
    {
        foreach (var one in Enumerable.Reverse(_owned))
        {
            await one.DisposeAsync();
        }

        await Server.DisposeAsync();
        Dispose();
        GC.SuppressFinalize(this);
    }

    /// <summary>Without the lines about questions, which only some ways put to the instances.</summary>
    private protected static IEnumerable<string> TextsOf(JsonNode impact) =>
        impact["lines"]!
            .AsArray()
            .Select(static one => (string)one!["text"]!)
            .Where(static text => !text.StartsWith("Not asked: ", StringComparison.Ordinal));

    private protected async Task DoAsync(params string[] lines)
    {
        foreach (var line in lines)
        {
            await RunAsync(Server, line);
        }
    }

    /// <param name="users">NAME=GRANT,GRANT.</param>
    private protected async Task SecureAsync(params string[] users)
    {
        await DoAsync("auth enable --root-password root");
        User = "root:root";
        foreach (var parts in users.Select(static one => one.Split('=')))
        {
            await DoAsync($"role add {parts[0]}", $"user add {parts[0]}:{parts[0]} --role {parts[0]}");
            await DoAsync([.. parts[1].Split(',').Select(grant => $"role grant-config {parts[0]} {grant}")]);
        }
    }

    /// <param name="answer">What a person types. Null for a script.</param>
    private protected Task<CliRun> AsAsync(string user, string line, string? answer = null) =>
        new CliStart
        {
            Endpoint = Server.ClientUrls[0].GetLeftPart(UriPartial.Authority),
            Time = TimeProvider.System,
            IsTerminal = answer is not null,
            IsTyped = answer is not null,
            NoColor = true,
            Input = Encoding.UTF8.GetBytes(answer ?? ""),
            Variables = new Dictionary<string, string> { ["CONCORD_USER"] = $"{user}:{user}" },
        }.RunAsync([.. line.Replace("~", Files.Path, StringComparison.Ordinal).Split(' '), "--timeout", "30s"]);

    /// <summary>The impact in a command's JSON. Each of its warnings must also be printed, once.</summary>
    private protected async Task<JsonNode> ImpactAsync(string line, string user = "root") =>
        ImpactOf(line, await AsAsync(user, $"{line} -o json"));

    private protected static JsonNode ImpactOf(string line, CliRun run)
    {
        Assert.True(run.ExitCode == 0, $"{line}: {run}");
        var impact = JsonNode.Parse(run.Out)!["impact"]!;
        Assert.All(impact["lines"]!.AsArray().Where(static one => (bool)one!["isWarning"]!), one =>
            Assert.Equal(1, run.Error.AsSpan().Count((string)one!["text"]!))
        );
        return impact;
    }

    private protected ConcordClient ClientOf(string user, string host = "test")
    {
        var client = new ConcordClient(
            new ConcordClientOptions
            {
                Endpoints = Server.ClientUrls,
                Credentials = new(user, user),
                Host = host,
            }
        );
        _owned.Add(client);
        return client;
    }

    /// <summary>The instance has its host as its id.</summary>
    /// <param name="reports">False leaves out its first report.</param>
    private protected async Task<ViewFeed> ConnectAsync(
        string user,
        Protocol.V1.Instance instance,
        ConfigurationView? view = null,
        bool reports = true
    )
    {
        instance.Id = instance.Host;
        var subscription = ClientOf(user).OpenFeed(view ?? new("shop", "prod"), new() { OnBehalfOf = instance });
        _owned.Add(subscription);
        await Wait.UntilAsync(() => subscription.Received is not null, $"{instance.Id} has its settings");
        if (reports)
        {
            subscription.Report(subscription.Received!, null);
            await Wait.UntilAsync(HasReportedAsync, $"{instance.Id} has reported");
        }

        return subscription;

        async Task<bool> HasReportedAsync() =>
            (await AsAsync("root", "config instances shop"))
                .Out.Split('\n')
                .Any(row =>
                    row.Contains(instance.Id, StringComparison.Ordinal)
                    && row.Contains(" applied ", StringComparison.Ordinal)
                );
    }

    private protected async Task<Visitor> SignInAsync(string user)
    {
        var visitor = new Visitor(Server);
        var form = (await visitor.OpenAsync("signin")).Forms.First(static one =>
            one.QuerySelector("[type=password]") is not null
        );
        await visitor.SubmitAsync(form, fields: [("user", user), ("password", user)]);
        return visitor;
    }
}
