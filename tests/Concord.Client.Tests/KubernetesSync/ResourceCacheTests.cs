using System.Collections.Concurrent;
using Concord.Cli.Kubernetes;
using Concord.Tests.Client;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Concord.Tests.KubernetesSync;

/// <summary>The answers are scripted, because a real API server ends and expires a watch only after minutes.</summary>
public sealed class ResourceCacheTests
{
    [Fact]
    public async Task An_ended_watch_resumes_and_an_expired_one_lists_again()
    {
        (string Query, string Answer)[] script =
        [
            ("continue=", """{"metadata":{"resourceVersion":"1"},"items":[{"metadata":{"name":"gone"}}]}"""),
            ("resourceVersion=1", """{"type":"BOOKMARK","object":{"metadata":{"resourceVersion":"2"}}}"""),
            ("resourceVersion=2", """{"type":"ERROR","object":{"code":410}}"""),
            ("continue=", """{"metadata":{"continue":"more"},"items":[{"metadata":{"name":"a"}}]}"""),
            ("continue=more", """{"metadata":{"resourceVersion":"9"},"items":[{"metadata":{"name":"b"}}]}"""),
            ("resourceVersion=9", """{"type":"ADDED","object":{"metadata":{"name":"c"}}}"""),
        ];
        var queries = new ConcurrentQueue<string>();
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        await using var server = builder.Build();
        server.Run(http =>
        {
            queries.Enqueue(http.Request.QueryString.Value!.Split('&')[^1]);
            return http.Response.WriteAsync(script.ElementAtOrDefault(queries.Count - 1).Answer ?? "");
        });
        await server.StartAsync();
        using var api = new KubernetesApi(new(server.Urls.Single()), account: null);
        using var stop = new CancellationTokenSource();
        var cache = new ResourceCache<string>(api, "pods", _ => "");

        var following = cache.FollowAsync(Assert.Fail, TimeProvider.System, stop.Token);
        await Wait.UntilAsync(() => following.IsCompleted || cache.Items?.ContainsKey("c") == true, "c is added");
        await stop.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => following);
        Assert.Equal(["a", "b", "c"], cache.Items!.Keys.Order());
        Assert.Equal(script.Select(one => one.Query), queries.Take(script.Length));
    }
}
