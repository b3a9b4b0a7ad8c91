using System.Net;
using System.Net.Http.Json;
using System.Runtime.CompilerServices;
using System.Text;
using Concord.Admission;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Mvcc;
using Concord.Protocol.V1;
using Concord.Server.WebConsole;
using Concord.Store;
using Concord.Tests.Auth;
using Concord.Tests.Client;
using Concord.Tests.Configs;
using Concord.WebConsole.Pages.Documents;
using Concord.WebConsole.Shared;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Concord.Tests.WebConsole;

/// <summary>Thousands of pages can wait for their turn or their client. What they keep meanwhile must count.</summary>
public sealed class PageMemoryTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [ResourceTest]
    [Fact]
    public void The_error_of_a_call_that_its_page_has_left_is_no_failed_background_task()
    {
        var error = new RpcException(new(StatusCode.ResourceExhausted, "no room"));
        var isReported = false;
        TaskScheduler.UnobservedTaskException += Note;
        try
        {
            CallAndLeave();
            GC.Collect();
            GC.WaitForPendingFinalizers();
        }
        finally
        {
            TaskScheduler.UnobservedTaskException -= Note;
        }

        Assert.False(isReported);

        void Note(object? sender, UnobservedTaskExceptionEventArgs failed) =>
            isReported |= failed.Exception.InnerException == error;

        [MethodImpl(MethodImplOptions.NoInlining)]
        void CallAndLeave() =>
            new PageMemory(new DefaultHttpContext())
                .AsyncUnaryCall<string, string>("", default, (_, _) =>
                    new(Task.FromException<string>(error), null!, null!, null!, static () => { })
                )
                .Dispose();
    }

    [Fact]
    public async Task Many_short_answers_count_together()
    {
        await using var server = await AuthServer.StartAsync();
        using var http = new HttpClient { BaseAddress = new(server.Url) };
        var value = Convert.ToBase64String(Encoding.UTF8.GetBytes(new string('v', 15_000)));
        for (var i = 0; i < 11; i++)
        {
            using var put = new StringContent(
                $$"""{"key":"aw==","value":"{{value}}"}""",
                Encoding.UTF8,
                "application/json"
            );
            using var saved = await http.PostAsync("/v3/kv/put", put, Cancellation);
            saved.EnsureSuccessStatusCode();
        }

        await RequireRefusalAsync(server, http, "/console/keys/key?key=k", 600_000, HttpStatusCode.UnprocessableEntity);
    }

    [Fact]
    public async Task The_page_of_an_environment_does_not_list_the_configurations_of_all_others()
    {
        await using var server = await AuthServer.StartAsync();
        using var http = new HttpClient { BaseAddress = new(server.Url) };
        var store = server.Server.Services.GetRequiredService<IStore>();
        var draft = Records.Encode(new DraftRecord(ConfigFormat.Properties, "", false, "ann", 0, 0));
        foreach (var numbers in Enumerable.Range(0, 20_000).Chunk(125))
        {
            var puts = numbers.Select(i => new PutOperation(ConfigKeys.Draft(ConfigCentre.Path($"shop/e{i}")), draft));
            await store.ProposeAsync(new WriteCommand(new TransactionOperation([], [.. puts], [])), Cancellation);
        }

        var memory = server.Server.Services.GetRequiredService<MemoryBudget>();
        memory.Give("others", 12_000_000 - memory.Limit);

        var page = await http.GetStringAsync("/console/apps/shop/e9999/documents", Cancellation);

        Assert.Contains("apps/shop/e9999/documents/application", page, StringComparison.Ordinal);
        Assert.Contains("apps/shop/e0/documents", page, StringComparison.Ordinal);
    }

    [ResourceTest]
    [Fact]
    public async Task The_pages_of_a_service_do_not_keep_the_metadata_of_all_instances()
    {
        await using var server = await AuthServer.StartAsync();
        using var http = new HttpClient { BaseAddress = new(server.Url) };
        var instance = new
        {
            endpoints = new[]
            {
                new
                {
                    scheme = "http",
                    host = "127.0.0.1",
                    port = 8082,
                },
            },
            metadata = Enumerable.Range(0, 14).ToDictionary(static i => $"key{i}", static _ => new string('v', 100)),
            ttlSeconds = 600,
        };
        await Parallel.ForAsync(0, 4_500, new ParallelOptions { MaxDegreeOfParallelism = 32 }, async (i, token) =>
        {
            using var saved = await http.PutAsJsonAsync($"/v1/services/shop/instances/shop-{i:D4}", instance, token);
            saved.EnsureSuccessStatusCode();
        });
        var memory = server.Server.Services.GetRequiredService<MemoryBudget>();
        memory.Give("others", 36_000_000 - memory.Limit);

        foreach (var place in (string[])["?page=45", "?q=4499", "/instance?id=shop-4499"])
        {
            var page = await http.GetStringAsync($"/console/services/shop{place}", Cancellation);
            Assert.Contains("id=shop-4499", page, StringComparison.Ordinal);
        }
    }

    [ResourceTest]
    [Fact]
    public async Task Pages_and_short_lists_work_while_there_is_no_room_for_all_connected_instances()
    {
        const int Streams = 8;
        await using var server = await AuthServer.StartAsync();
        using var http = new HttpClient { BaseAddress = new(server.Url) };
        var configs = new Protocol.V1.Configs.ConfigsClient(server.Anonymous);
        var edit = new EditDraftRequest
        {
            Id = new() { Application = "shop", Environment = "prod" },
            Set = { ["limit"] = "1" },
        };
        await configs.EditDraftAsync(edit, cancellationToken: Cancellation);
        var target = new Target { Application = "shop", Environment = "prod" };
        await configs.PublishAsync(new() { Targets = { target } }, cancellationToken: Cancellation);
        edit.Set["limit"] = "2";
        await configs.EditDraftAsync(edit, cancellationToken: Cancellation);
        var ids = Enumerable
            .Range(0, Streams * ConfigLimits.SubscriptionsPerStream)
            .Select(static i => $"{i:D200}")
            .ToList();
        var watches = new List<IDisposable>();
        foreach (var part in ids.Chunk(ConfigLimits.SubscriptionsPerStream))
        {
            var watch = configs.Watch(cancellationToken: Cancellation);
            watches.Add(watch);
            foreach (var (number, id) in part.Index())
            {
                var subscribe = new WatchConfigRequest.Types.Subscribe
                {
                    Subscription = number,
                    View = new() { Application = "shop", Environment = "prod" },
                    Instance = new() { Id = id },
                };
                await watch.RequestStream.WriteAsync(new() { Subscribe = subscribe }, Cancellation);
                Assert.True(await watch.ResponseStream.MoveNext(Cancellation));
            }
        }

        // The address keeps its share, and gets about half of this room.
        var memory = server.Server.Services.GetRequiredService<MemoryBudget>();
        memory.Give("others", (2 * memory.Used) + 1_500_000 - memory.Limit);

        foreach (
            var (place, text) in ((string, string)[])
                [
                    ("", $"delivered to {ids.Count} instances"),
                    ("apps", $"{ids.Count} instances"),
                    ("apps/shop/prod/changes", "name=\"seen\""),
                    ("apps/shop/prod/instances", $"100 of {ids.Count}"),
                    ("releases/1", $"delivered to {ids.Count} instances"),
                ]
        )
        {
            Assert.Contains(
                text,
                await http.GetStringAsync($"/console/{place}", Cancellation),
                StringComparison.Ordinal
            );
        }

        var (asked, listed) = (new ListInstancesRequest { Limit = 100 }, new List<string>());
        do
        {
            var page = await configs.ListInstancesAsync(asked, cancellationToken: Cancellation);
            listed.AddRange(page.Entries.Select(static one => one.Instance.Id));
            asked.After = page.Next;
        } while (asked.After.Length > 0);

        Assert.Equal(ids, listed);
        watches.ForEach(static watch => watch.Dispose());
    }

    [Fact]
    public void An_answer_of_short_fields_counts_with_its_objects()
    {
        var answer = new ServiceSummary { Tags = { Enumerable.Repeat("t", 1000) } };

        Assert.InRange(PageMemory.BytesOf(answer), 32_000, 64_000);
    }

    [Fact]
    public void Thousands_of_labels_in_a_form_are_refused_before_they_are_listed()
    {
        var longest = string.Join(", ", Enumerable.Range(0, 16).Select(static i => $"{i:D63}={i:D63}"));
        var many = string.Join(',', Enumerable.Range(0, 10_000).Select(static i => $"{i}=1"));

        Assert.Equal(16, DocumentIds.Of("shop", "prod", "application", longest).Selector.Count);
        Assert.Throws<RpcException>(() => DocumentIds.Of("shop", "prod", "application", many));
    }

    [Fact]
    public void A_long_environment_in_a_form_is_not_split_into_all_its_parts()
    {
        var name = string.Join('-', Enumerable.Repeat('a', 100_000));

        var before = GC.GetAllocatedBytesForCurrentThread();
        Assert.False(Environments.IsProduction(name));

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 10 * name.Length);
    }

    [Theory]
    [InlineData(1500, 0)]
    [InlineData(0, 1500)]
    public async Task Parameters_and_cookies_count(int parameters, int cookies)
    {
        await using var server = await AuthServer.StartAsync();
        using var http = new HttpClient { BaseAddress = new(server.Url) };
        http.DefaultRequestHeaders.Add("Cookie", string.Join(';', Enumerable.Repeat("a=1", cookies + 1)));
        var path = "/console/signin?" + string.Join('&', Enumerable.Repeat('a', parameters));

        await RequireRefusalAsync(server, http, path, 300_000, HttpStatusCode.TooManyRequests);
    }

    [Fact]
    public async Task A_page_is_refused_as_plain_text_if_the_page_of_the_refusal_is_too_long()
    {
        await using var server = await AuthServer.StartAsync();
        using var http = new HttpClient { BaseAddress = new(server.Url) };

        // Each of these characters becomes six in the page.
        var path = "/console/signin?" + new string('+', 4000);

        await RequireRefusalAsync(server, http, path, 170_000, HttpStatusCode.UnprocessableEntity);
    }

    [Fact]
    public async Task A_document_without_room_for_its_text_is_no_failure_of_the_server()
    {
        await using var server = await AuthServer.StartAsync();
        using var http = new HttpClient { BaseAddress = new(server.Url) };
        var draft = Records.Encode(new DraftRecord(ConfigFormat.Text, new('x', 400_000), false, "ann", 0, 0));
        var put = new PutOperation(ConfigKeys.Draft(ConfigCentre.Path("shop/prod")), draft);
        await server.Server.Services.GetRequiredService<IStore>().ProposeAsync(new WriteCommand(put), Cancellation);

        const string Path = "/console/apps/shop/prod/documents/application";
        await RequireRefusalAsync(server, http, Path, 1_000_000, HttpStatusCode.UnprocessableEntity);
    }

    private static async Task RequireRefusalAsync(
        AuthServer server,
        HttpClient http,
        string path,
        long roomBytes,
        HttpStatusCode refusal
    )
    {
        using var whole = await http.GetAsync(path, Cancellation);
        Assert.Equal(HttpStatusCode.OK, whole.StatusCode);

        var memory = server.Server.Services.GetRequiredService<MemoryBudget>();
        await Wait.UntilAsync(() => memory.Used == 0, "earlier calls have ended");
        memory.Give("others", roomBytes - memory.Limit);

        using var refused = await http.GetAsync(path, Cancellation);
        Assert.Equal(refusal, refused.StatusCode);
        Assert.Contains(
            MemoryBudget.ExhaustedMessage,
            await refused.Content.ReadAsStringAsync(Cancellation),
            StringComparison.Ordinal
        );
    }
}
