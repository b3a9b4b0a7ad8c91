using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Nodes;
using Concord.Cli.Kubernetes;
using Concord.Client;
using Concord.Client.Configs;
using Concord.Tests.Client;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Concord.Tests.Compatible;

/// <summary>A real server, and a stand-in for the API server that keeps Secrets and the state.</summary>
[SystemTest]
public sealed class WorkloadSyncTests : SidecarHost
{
    private const string Good = "web-concord-000000000001";
    private const string New = "web-concord-000000000002";

    private readonly ConcurrentDictionary<string, string> _secrets = new() { [Good] = "", [New] = "" };
    private SyncState _state = new(new(new(New), 1), Good: new(Good));
    private bool _isFull;

    [Fact]
    public async Task Applied_pods_have_what_the_plain_manifest_gets_with_that_release_in_the_fixed_secret()
    {
        var spaces = Enumerable.Range(0, Tier.IsLong ? 1000 : 120).Select(seed => new ModelNamespace(seed)).ToList();
        await using var server = await StandInAsync(http =>
            spaces.Single(one => http.Request.Path.Value!.Split('/').Contains($"seed-{one.Seed}")).AnswerAsync(http)
        );
        using var api = new KubernetesApi(new(server.Urls.Single()), account: null);
        await using var client = new ConcordClient(Host.Cluster.ClientUrl(0));
        var syncs = spaces.ConvertAll(one => new WorkloadSync(ContextOf(api), new($"seed-{one.Seed}", null), client));
        // Keys come and go. Releases crash, are overtaken before they are applied, and return.
        (string Settings, int Seconds)[] releases =
        [
            ("A=1 B=1 DB_A=one", 9),
            ("A=2 B=2 DB_A=two", 9),
            ("A=bad B=3 DB_A=three", 4),
            ("A=2 B=2 DB_A=two", 9),
            ("A=5", 9),
            ("A=6 B=6", 2),
            ("A=5", 9),
            ("B=8 DB_A=eight", 9),
            ("A=9 B=9 DB_A=nine", 12),
        ];
        List<Dictionary<string, string>> published = [];
        var now = TimeSpan.Zero;
        foreach (var (settings, seconds) in releases)
        {
            published.Add(settings.Split(' ').Select(one => one.Split('=')).ToDictionary(one => one[0], one => one[1]));
            await Host.PublishAsync("orders/prod", JsonSerializer.Serialize(published[^1]));
            foreach (var (space, sync) in spaces.Zip(syncs))
            {
                await sync.SubscribeAsync(space.Workload);
            }

            foreach (var (space, sync) in spaces.Zip(syncs))
            {
                await Wait.UntilAsync(() => HasArrivedAsync(space, sync), $"seed {space.Seed} has the release");
                for (var second = 0; second < seconds; second++, now += TimeSpan.FromSeconds(1))
                {
                    space.Tick(isCalm: published.Count == releases.Length);
                    await StepAsync(space, sync);
                }

                // The clock runs for one namespace after another.
                now -= TimeSpan.FromSeconds(seconds);
            }

            now += TimeSpan.FromSeconds(seconds);
        }

        Assert.All(spaces, one => Assert.True(one.Workload.State.IsApplied, $"Seed {one.Seed}: {one.Workload.State}"));
        Assert.All(spaces, one => Assert.Equal(releases.Length, one.Workload.State.Wanted!.Release));
        Assert.Equal(2, spaces.DistinctBy(one => one.Workload.Options!.IsInPlace).Count());
        Assert.Contains(spaces.SelectMany(one => one.Events), one =>
            one.Contains("needs the key", StringComparison.Ordinal)
        );

        async Task<bool> HasArrivedAsync(ModelNamespace space, WorkloadSync sync)
        {
            // The first step may only make the Secret, and a pause of the waiting would add up.
            await StepAsync(space, sync);
            await StepAsync(space, sync);
            return space.Workload.State.Wanted?.Release == published.Count
                || space.Events.Exists(one => one.StartsWith($"Release {published.Count} ", StringComparison.Ordinal));
        }

        async Task StepAsync(ModelNamespace space, WorkloadSync sync)
        {
            await sync.StepAsync(space.Workload, space.ContentAt(now), default);
            if (space.Workload.State is { IsApplied: true, Wanted.Release: var release })
            {
                space.AssertPodsHave(published[(int)release - 1]);
            }
        }
    }

    [Theory]
    [InlineData("Deployment", "kustomize-controller", "", "Flux owns the envFrom of the container main")]
    [InlineData("CronJob", "kustomize-controller", "", "Flux owns the envFrom of the container main")]
    [InlineData("Deployment", "helm", """, "concord/secret": "fixed" """, "belongs to deployments/owner")]
    public async Task A_refused_manifest_is_left_alone_and_rejects_in_an_event_and_in_concord(
        string kind,
        string manager,
        string annotation,
        string reason
    )
    {
        await Host.PublishAsync("orders/prod", """{"port":1}""");
        var requests = new ConcurrentQueue<string>();
        await using var server = await StandInAsync(async http =>
        {
            requests.Enqueue((await JsonNode.ParseAsync(http.Request.Body)).Text("message"));
            await http.Response.WriteAsync("{}");
        });
        using var api = new KubernetesApi(new(server.Urls.Single()), account: null);
        await using var client = new ConcordClient(Host.Cluster.ClientUrl(0));
        await using var sync = new WorkloadSync(ContextOf(api), new("shop", null), client);
        const string Template = """
            "template": { "spec": { "containers": [{ "name": "main", "envFrom": [{ "secretRef": { "name": "fixed" } }] }] } }
            """;
        var json = $$"""
            { "metadata": { "name": "web", "uid": "01234567", "resourceVersion": "1",
                "managedFields": [{ "manager": "{{manager}}" }],
                "annotations": { "concord/config": "orders/prod" {{annotation}} } },
              "spec": { "replicas": 1, {{Template}}, "jobTemplate": { "spec": { {{Template}} } } } }
            """;
        var workload = Workload.Of(WorkloadKind.All.Single(one => one.Name == kind), JsonNode.Parse(json)!)!;
        var seen = new NamespaceContent(
            Array.Empty<Pod>().ToLookup(static pod => pod.Owner),
            new Dictionary<string, StoredSecret>(),
            new[] { workload with { Name = "owner", Uid = "other" } }.ToLookup(static _ => "fixed"),
            default
        );
        await sync.SubscribeAsync(workload);

        await Wait.UntilAsync(
            async () =>
            {
                await sync.StepAsync(workload, seen, default);
                var listed = await client.Configs.ListInstancesAsync("orders", "prod");
                return listed is [{ Reason: var told }] && told.Contains(reason, StringComparison.Ordinal);
            },
            "Concord lists the rejection"
        );

        Assert.Contains(reason, requests.Last(), StringComparison.Ordinal);
        Assert.DoesNotContain("", requests);
    }

    [Fact]
    public async Task The_name_of_a_secret_covers_types_and_masks()
    {
        await Host.PublishSecretAsync("orders/default", "password", "correct-horse");
        await using var client = new ConcordClient(Host.Cluster.ClientUrl(0));
        foreach (var port in new[] { "\"8081\"", "8081" })
        {
            await Host.PublishAsync("orders/prod", $$"""{"port":{{port}}}""");

            var workload = await UntilPatchedAsync("/a.json");

            var masked = await client.Configs.GetMaskedForAsync(
                "",
                workload.Options!.View,
                DocumentFormat.Json,
                default
            );
            var name = SettingsSecret.NameOf(workload, masked.Version, masked.Rendered);
            Assert.Equal((name, masked.Revision), (_state.Target!.Secret, _state.Wanted!.Revision));
            Assert.DoesNotContain("correct-horse", masked.Rendered, StringComparison.Ordinal);
            Assert.Matches($"correct-horse\",\\s+\"port\": {port}", _secrets[name]);
        }
    }

    [Theory]
    [InlineData("Größe", false, true)]
    [InlineData("Size", true, true)]
    [InlineData("Size", true, false)]
    public async Task Without_a_new_secret_an_aborted_or_crashing_release_is_left(
        string key,
        bool isFull,
        bool isStaged
    )
    {
        await Host.PublishAsync("orders/prod", $$"""{"{{key}}":1}""");
        (_isFull, _state) = (isFull, _state with { Wanted = new(new(New), 1, isStaged) });

        await UntilPatchedAsync(file: null, crashes: !isStaged);

        Assert.Equal(Good, _state.Target!.Secret);
    }

    [Theory]
    [InlineData("Job")]
    [InlineData("ServiceAccount")]
    public async Task The_fixed_secret_of_another_workload_is_not_written(string kind)
    {
        await Host.PublishAsync("orders/prod", """{"port":1}""");
        var writes = new ConcurrentQueue<string>();
        await using var server = await StandInAsync(async http =>
        {
            if ((await JsonNode.ParseAsync(http.Request.Body))!["stringData"] is not null)
            {
                writes.Enqueue(http.Request.Path);
            }

            await http.Response.WriteAsync("{}");
        });
        using var api = new KubernetesApi(new(server.Urls.Single()), account: null);
        await using var client = new ConcordClient(Host.Cluster.ClientUrl(0));
        await using var sync = new WorkloadSync(ContextOf(api), new("shop", null), client);
        var rival = Asking(WorkloadKind.All.Single(one => one.Name == kind), "rival", "orders");
        var owner = Asking(WorkloadKind.Deployment, "web", "billing");
        await sync.SubscribeAsync(rival);

        // A first write shows that the settings have arrived.
        await Wait.UntilAsync(async () => await WritesAsync(rival) > 0, "it writes a Secret that it owns");

        Assert.Equal(0, await WritesAsync(owner, rival));

        static Workload Asking(WorkloadKind kind, string name, string application) =>
            new(kind, name, $"uid-{name}", "1")
            {
                Options = new(new(application, "prod"), null, false, "", [], [], TimeSpan.MaxValue, Secret: "fixed"),
            };

        async Task<int> WritesAsync(params Workload[] claims)
        {
            writes.Clear();
            var secrets = new Dictionary<string, StoredSecret> { ["fixed"] = new("", "", Owner: claims[0].Uid) };
            var pods = Array.Empty<Pod>().ToLookup(static pod => pod.Owner);
            await sync.StepAsync(rival, new(pods, secrets, claims.ToLookup(static _ => "fixed"), default), default);
            return writes.Count;
        }
    }

    [Theory]
    [InlineData("pods", false)]
    [InlineData("replicasets", false)]
    [InlineData("controllerrevisions", false)]
    [InlineData("cronjobs", true)]
    public async Task A_secret_is_deleted_only_if_the_pods_and_their_history_can_be_listed(
        string forbidden,
        bool isDeleted
    )
    {
        await using var server = await StandInAsync(http =>
        {
            var last = http.Request.Path.Value!.Split('/')[^1];
            if (HttpMethods.IsDelete(http.Request.Method))
            {
                _secrets.TryRemove(last, out _);
            }

            http.Response.StatusCode = last == forbidden ? 403 : 200;
            return http.Response.WriteAsync("{}");
        });
        using var api = new KubernetesApi(new(server.Urls.Single()), account: null);
        var secrets = _secrets.ToDictionary(static one => one.Key, static _ => new StoredSecret("", ""));

        await new SecretCollector().TryCollectAsync(
            ContextOf(api),
            new("shop", null),
            secrets,
            [],
            TestContext.Current.CancellationToken
        );

        Assert.Equal(isDeleted ? 0 : secrets.Count, _secrets.Count);
    }

    private static async Task<WebApplication> StandInAsync(RequestDelegate answer)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        var server = builder.Build();
        server.Run(answer);
        await server.StartAsync();
        return server;
    }

    private static SyncContext ContextOf(KubernetesApi api) =>
        new(
            null!,
            api,
            new(new(TextWriter.Null, false, false, 80, TimeProvider.System)),
            null,
            default,
            default,
            TimeProvider.System
        );

    /// <param name="crashes">The pod crashes once the sync has tried to create a Secret.</param>
    private async Task<Workload> UntilPatchedAsync(string? file, bool crashes = false)
    {
        List<Pod> pods = [];
        await using var server = await StandInAsync(async http =>
        {
            var body = (await JsonNode.ParseAsync(http.Request.Body))!;
            if (http.Request.Method == "PATCH")
            {
                _state = SyncState.Parse(body["metadata"]!["annotations"].Text(SyncState.Annotation));
            }
            else if (_isFull)
            {
                http.Response.StatusCode = 403;
                pods = [new("p", "", "Deployment/web", New, false, crashes, "")];
            }
            else if (body["stringData"] is { } data)
            {
                _secrets[body["metadata"].Text("name")] = data.Text(SecretReference.FileKey);
            }

            await http.Response.WriteAsync("{}");
        });
        using var api = new KubernetesApi(new(server.Urls.Single()), account: null);
        await using var client = new ConcordClient(Host.Cluster.ClientUrl(0));
        await using var sync = new WorkloadSync(ContextOf(api), new("shop", null), client);
        var bare = PodTemplate.Of(JsonNode.Parse("""{"spec":{"containers":[{"name":"main"}]}}""")!);
        var options = new WorkloadOptions(new("orders", "prod"), file, false, "", [], [], Deadline: TimeSpan.MaxValue);
        var workload = new Workload(WorkloadKind.Deployment, "web", "01234567", "1")
        {
            Options = options,
            Template = PodTemplate.Of(new JsonObject { ["spec"] = bare.SpecWith(_state.Target!, [], options) }),
            State = _state,
            Rolls = true,
        };
        await sync.SubscribeAsync(workload);
        var minute = 0;
        await Wait.UntilAsync(
            async () =>
            {
                var found = pods.ToLookup(pod => pod.Owner);
                var secrets = _secrets.ToDictionary(one => one.Key, _ => new StoredSecret("", ""));
                var claims = Array.Empty<Workload>().ToLookup(one => one.Name);
                await sync.StepAsync(workload, new(found, secrets, claims, TimeSpan.FromMinutes(minute++)), default);
                return _state != workload.State;
            },
            "it is patched"
        );
        return workload;
    }
}
