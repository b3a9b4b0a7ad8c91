using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using Concord.Server.Hosting;
using Concord.Settings;
using Concord.Store;
using Concord.Tests.Administration;
using Concord.Tests.Cli;
using Concord.Tests.Client;
using Concord.Tests.Mirrors;
using Microsoft.Extensions.DependencyInjection;

namespace Concord.Tests.Compatible;

/// <summary>A cluster in this process with all compatible APIs on loopback.</summary>
internal sealed class AdapterHost(TestCluster cluster) : IAsyncDisposable
{
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly Dictionary<string, string> _variables = [];

    public TestCluster Cluster => cluster;

    /// <param name="secure">Adds root:root, and alice:alice with the empty role r, and enables access control.</param>
    public static async Task<AdapterHost> StartAsync(
        int members = 1,
        bool secure = false,
        Func<ServerOptions, ServerOptions>? configure = null
    )
    {
        configure ??= static options => options;
        var host = new AdapterHost(await TestCluster.StartAsync(members, options => configure(WithAdapters(options))));
        var replicas = Enumerable.Range(0, members).Select(member => host.Server(member).Replica).ToList();
        var defers = host.Server().Services.GetRequiredService<ServerOptions>().DefersNewFeatures;
        await Wait.UntilAsync(
            () => defers || replicas.All(static one => one.Has(Feature.NacosTokens)),
            "the members know each other"
        );
        if (secure)
        {
            await host.CliAsync("role", "add", "r");
            await host.CliAsync("user", "add", "alice:alice", "--role", "r");
            await host.EnableAuthAsync(members);
        }

        return host;
    }

    /// <summary>Adds root:root, and waits for this number of members.</summary>
    public async Task EnableAuthAsync(int members)
    {
        await PipeAsync("root", "auth", "enable", "--root-password", "-");
        _variables["CONCORD_USER"] = "root:root";
        await Wait.UntilAsync(
            () => Enumerable.Range(0, members).All(member => Server(member).Replica.View.Auth.IsEnabled),
            "access control is on"
        );
    }

    public ConcordServer Server(int member = 0) => cluster.Server(member);

    /// <param name="api">The name of a listener, or "concord" for the client port.</param>
    public Uri Url(string api, int member = 0) =>
        (api == "concord" ? Server(member).ClientUrls : Server(member).UrlsOf(api))[0];

    /// <summary>Runs a command as root, and returns its output. It must succeed.</summary>
    public Task<string> CliAsync(params string[] args) => PipeAsync("", args);

    public async Task<string> PipeAsync(string input, params string[] args)
    {
        var run = await new CliStart
        {
            Endpoint = cluster.ClientUrl(0),
            Input = Encoding.UTF8.GetBytes(input),
            Variables = _variables,
            Time = TimeProvider.System,
        }.RunAsync(args);
        Assert.True(run.ExitCode == 0, $"concord {string.Join(' ', args)}: {run.Out}{run.Error}");
        return run.Out.Trim();
    }

    public async Task PublishAsync(string path, string json, params string[] options)
    {
        await PipeAsync(json, "config", "put", path, "--format", "json", "--file", "-");
        await CliAsync(["config", "publish", path, "-m", "test", .. options]);
    }

    /// <param name="request">The method and the path, such as "GET /v1/kv/a".</param>
    /// <param name="user">USER:PASSWORD for basic authentication.</param>
    public async Task<Reply> SendAsync(
        string api,
        string request,
        string? body = null,
        string? user = null,
        int member = 0,
        params (string Name, string Value)[] headers
    ) => await SendAsync(Url(api, member), request, body, user, headers);

    public async Task<Reply> SendAsync(
        Uri server,
        string request,
        string? body = null,
        string? user = null,
        params (string Name, string Value)[] headers
    )
    {
        var parts = request.Split(' ', 2);
        using var message = new HttpRequestMessage(new(parts[0]), new Uri(server, parts[1]));
        message.Content = body is null ? null : new StringContent(body, Encoding.UTF8, "application/json");
        if (user is not null)
        {
            message.Headers.Authorization = new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(user)));
        }

        foreach (var (name, value) in headers)
        {
            message.Headers.TryAddWithoutValidation(name, value);
        }

        using var response = await _http.SendAsync(message);
        return new((int)response.StatusCode, await response.Content.ReadAsStringAsync(), response.Headers);
    }

    /// <summary>Repeats a request to a program that may still be starting, until the answer has this text.</summary>
    public Task UntilAsync(Uri server, string request, string text) =>
        Wait.UntilAsync(
            async () =>
            {
                try
                {
                    return (await SendAsync(server, request)).Text.Contains(text, StringComparison.Ordinal);
                }
                catch (HttpRequestException e) when (e.HttpRequestError == HttpRequestError.ConnectionError)
                {
                    return false;
                }
            },
            $"{request} shows {text}"
        );

    public ValueTask DisposeAsync()
    {
        _http.Dispose();
        return cluster.DisposeAsync();
    }

    private static ServerOptions WithAdapters(ServerOptions options)
    {
        Uri[] any = [new("http://127.0.0.1:0")];
        return options with
        {
            BcryptCost = 4,
            Compatible = new()
            {
                SpringUrls = any,
                EurekaUrls = any,
                ConsulUrls = any,
                DnsUrls = [new($"dns://127.0.0.1:{ReservedPorts.Next()}")],
                DnsUser = "alice",
                NacosUrls = any,
                ApolloUrls = any,
            },
        };
    }
}

internal sealed record Reply(int Status, string Text, HttpResponseHeaders Headers)
{
    public JsonElement Json => JsonElement.Parse(Text);

    public override string ToString() => $"{Status} {Text}";

    public string? Header(string name) => Headers.TryGetValues(name, out var values) ? values.First() : null;

    /// <summary>Asserts the status, and a part of the body.</summary>
    public Reply Is(int status, string part = "")
    {
        Assert.True(Status == status && Text.Contains(part, StringComparison.Ordinal), ToString());
        return this;
    }
}
