using System.Net;
using System.Text;
using Concord.Admission;
using Concord.Configuration.Resolution;
using Concord.Documents.Model;
using Concord.Server.WebConsole;
using Concord.Tests.Auth;
using Concord.Tests.Client;
using Grpc.Core;
using Microsoft.Extensions.DependencyInjection;

namespace Concord.Tests.Configs;

/// <summary>A short request about configurations can need much memory. Many of them must not use it all up.</summary>
public sealed class ConfigMemoryTests
{
    private const string Draft = "/v1/apps/shop/prod/configurations/application/draft?format=properties";

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [ResourceTest]
    [Theory]
    [InlineData("/v1/apps/shop/prod/explain", HttpStatusCode.TooManyRequests)]
    [InlineData("/v1/releases/1", HttpStatusCode.TooManyRequests)]
    [InlineData("/console/releases/1", HttpStatusCode.UnprocessableEntity)]
    public async Task A_long_answer_is_refused_if_there_is_no_room_for_its_objects(string path, HttpStatusCode refusal)
    {
        await using var server = await AuthServer.StartAsync();
        using var http = new HttpClient { BaseAddress = new(server.Url) };
        await PublishAsync(http, keys: 6000);
        await RequireRefusalAsync(server, http, path, refusal);
    }

    [Fact]
    public async Task A_long_list_of_instances_is_refused_in_the_same_way()
    {
        await using var server = await AuthServer.StartAsync();
        using var http = new HttpClient { BaseAddress = new(server.Url) };
        var metadata = string.Join(
            ',',
            Enumerable.Range(0, 8).Select(static i => $"\"key{i}\":\"{new string('v', 500)}\"")
        );
        var instance =
            """{"endpoints":[{"scheme":"http","host":"127.0.0.1","port":80}],"persistent":true,"metadata":{"""
            + metadata
            + "}}";
        for (var i = 0; i < 200; i++)
        {
            using var body = new StringContent(instance, Encoding.UTF8, "application/json");
            using var saved = await http.PutAsync($"/v1/services/shop/instances/i{i}", body, Cancellation);
            saved.EnsureSuccessStatusCode();
        }

        await RequireRefusalAsync(server, http, "/v1/prometheus/targets", HttpStatusCode.TooManyRequests);
    }

    [Fact]
    public async Task A_short_message_of_instances_is_refused_if_there_is_no_room_for_its_objects()
    {
        await using var server = await AuthServer.StartAsync();
        using var http = new HttpClient { BaseAddress = new(server.Url) };
        var metadata = string.Join(',', Enumerable.Range(0, 30).Select(static i => $"\"k{i}\":\"v\""));
        var instance =
            """{"endpoints":[{"scheme":"http","host":"127.0.0.1","port":80}],"persistent":true,"metadata":{"""
            + metadata
            + "}}";
        for (var i = 0; i < 100; i++)
        {
            using var body = new StringContent(instance, Encoding.UTF8, "application/json");
            using var saved = await http.PutAsync($"/v1/services/shop/instances/i{i}", body, Cancellation);
            saved.EnsureSuccessStatusCode();
        }

        var memory = server.Server.Services.GetRequiredService<MemoryBudget>();
        await Wait.UntilAsync(() => memory.Used == 0, "earlier calls have ended");
        memory.Give("others", 300_000 - memory.Limit);

        var refused = await Assert.ThrowsAsync<RpcException>(() => ListAsync(limit: 0));
        Assert.Contains(MemoryBudget.ExhaustedMessage, refused.Status.Detail, StringComparison.Ordinal);
        Assert.Equal(10, await ListAsync(limit: 10));

        async Task<int> ListAsync(int limit)
        {
            var answer = await new Protocol.V1.Registry.RegistryClient(server.Anonymous).ListServiceInstancesAsync(
                new()
                {
                    Filter = new() { Service = "shop" },
                    Limit = limit,
                },
                cancellationToken: Cancellation
            );
            return answer.Instances.Count;
        }
    }

    [Theory]
    [InlineData(128L << 20, 8L << 20)]
    [InlineData(512L << 20, 32L << 20)]
    [InlineData(8L << 30, 64L << 20)]
    public void The_hashes_for_Redis_clients_follow_the_memory(long memoryBytes, long hashBytes) =>
        Assert.Equal(hashBytes, ResourceLimits.HashBytes(memoryBytes));

    [Fact]
    public async Task A_page_counts_its_rows_of_changes_before_it_makes_them()
    {
        await using var server = await AuthServer.StartAsync();
        using var http = new HttpClient { BaseAddress = new(server.Url) };
        await PublishAsync(http, keys: 300);

        await RequireRefusalAsync(server, http, "/console/releases/1", HttpStatusCode.UnprocessableEntity);
    }

    [Fact]
    public async Task A_page_counts_the_drafted_values_below_its_rows()
    {
        await using var server = await AuthServer.StartAsync();
        using var http = new HttpClient { BaseAddress = new(server.Url) };
        var text = string.Concat(Enumerable.Range(0, 100).Select(static i => $"a{i}=1\n"));
        foreach (var selector in (string[])["", "a=1", "b=1", "c=1", "a=1,b=1"])
        {
            using var body = new StringContent(text);
            using var saved = await http.PutAsync($"{Draft}&selector={selector}", body, Cancellation);
            saved.EnsureSuccessStatusCode();
            if (selector.Length == 0)
            {
                using var targets = new StringContent(
                    """{"targets":[{"application":"shop","environment":"prod"}]}""",
                    Encoding.UTF8,
                    "application/json"
                );
                using var published = await http.PostAsync("/v1/releases", targets, Cancellation);
                published.EnsureSuccessStatusCode();
            }
        }

        await RequireRefusalAsync(
            server,
            http,
            "/console/apps/shop/prod?label=a=1,b=1,c=1",
            HttpStatusCode.UnprocessableEntity
        );
    }

    [Theory]
    [InlineData(2, true)]
    [InlineData(60, false)]
    public async Task A_page_does_not_indent_JSON_that_would_become_very_long(int depth, bool isIndented)
    {
        await using var server = await AuthServer.StartAsync();
        using var http = new HttpClient { BaseAddress = new(server.Url) };
        var json = new string('[', depth) + string.Join(',', Enumerable.Repeat(1, 30_000)) + new string(']', depth);
        var value = Convert.ToBase64String(Encoding.UTF8.GetBytes(json));
        using var put = new StringContent(
            $$"""{"key":"aw==","value":"{{value}}"}""",
            Encoding.UTF8,
            "application/json"
        );
        using var saved = await http.PostAsync("/v3/kv/put", put, Cancellation);

        var page = await http.GetStringAsync("/console/keys/key?key=k&as=json", Cancellation);

        Assert.Equal(isIndented, page.Contains("    1,", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_page_waits_while_others_are_rendered()
    {
        await using var server = await AuthServer.StartAsync();
        using var http = new HttpClient { BaseAddress = new(server.Url) };
        var places = server.Server.Services.ConsoleServer().Rendering;
        using (var others = new CancellationTokenSource())
        {
            while (places.OccupyAsync("others", others.Token).IsCompleted) { }

            await others.CancelAsync();
        }

        var page = http.GetStringAsync("/console/", Cancellation);
        await Client.Wait.UntilAsync(() => places.HasWaitingBesides("others"), "the page waits");
        places.Vacate();

        Assert.Contains("</html>", await page, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_page_counts_its_text_while_it_is_written()
    {
        await using var server = await AuthServer.StartAsync();
        using var http = new HttpClient { BaseAddress = new(server.Url) };
        await PublishAsync(http, keys: 50, new string('v', 410));

        // Each row has a link with the whole address.
        var path = "/console/releases/1?" + new string('&', 7000);
        await RequireRefusalAsync(server, http, path, HttpStatusCode.UnprocessableEntity);
    }

    [Theory]
    [InlineData("signin", "kept.")]
    [InlineData("theme", "")]
    public async Task A_form_that_is_given_back_counts_its_hidden_fields(string page, string prefix)
    {
        await using var server = await AuthServer.StartAsync();
        using var http = new HttpClient { BaseAddress = new(server.Url) };
        var memory = server.Server.Services.GetRequiredService<MemoryBudget>();
        Assert.Equal(HttpStatusCode.Conflict, (await SendAsync()).Status);

        // The remaining memory is enough for the form and for the text of the page, but not for the fields.
        await Wait.UntilAsync(() => memory.Used == 0, "earlier calls have ended");
        memory.Give("others", 8_000_000 - memory.Limit);

        Assert.Contains(MemoryBudget.ExhaustedMessage, (await SendAsync()).Text, StringComparison.Ordinal);

        // The form has no token, so it is given back.
        async Task<(HttpStatusCode Status, string Text)> SendAsync()
        {
            using var form = new FormUrlEncodedContent(
                Enumerable.Repeat(KeyValuePair.Create(prefix + "a", ""), 15_000)
            );
            using var answer = await http.PostAsync($"/console/{page}", form, Cancellation);
            return (answer.StatusCode, await answer.Content.ReadAsStringAsync(Cancellation));
        }
    }

    [Fact]
    public async Task A_form_with_files_is_not_read()
    {
        await using var server = await AuthServer.StartAsync();
        using var http = new HttpClient { BaseAddress = new(server.Url) };
        using var file = new ByteArrayContent([1]);
        using var form = new MultipartFormDataContent { { file, "file", "name" } };

        using var answer = await http.PostAsync("/console/signin", form, Cancellation);

        Assert.Equal(HttpStatusCode.UnprocessableEntity, answer.StatusCode);
    }

    [Theory]
    [InlineData("apps", 16, HttpStatusCode.OK)]
    [InlineData("apps", 17, HttpStatusCode.UnprocessableEntity)]
    [InlineData("services", 17, HttpStatusCode.UnprocessableEntity)]
    public async Task The_filter_of_a_page_has_few_words(string page, int words, HttpStatusCode status)
    {
        await using var server = await AuthServer.StartAsync();
        using var http = new HttpClient { BaseAddress = new(server.Url) };

        using var answer = await http.GetAsync(
            $"/console/{page}?q={string.Join('+', Enumerable.Repeat('e', words))}",
            Cancellation
        );

        Assert.Equal(status, answer.StatusCode);
    }

    private static async Task RequireRefusalAsync(
        AuthServer server,
        HttpClient http,
        string path,
        HttpStatusCode refusal
    )
    {
        using var whole = await http.GetAsync(path, Cancellation);
        Assert.Equal(HttpStatusCode.OK, whole.StatusCode);

        // The remaining memory is enough for the bytes of the page's message, and for each part of the JSON.
        var memory = server.Server.Services.GetRequiredService<MemoryBudget>();
        await Wait.UntilAsync(() => memory.Used == 0, "earlier calls have ended");
        memory.Give("others", 1_200_000 - memory.Limit);

        using var refused = await http.GetAsync(path, Cancellation);
        Assert.Equal(refusal, refused.StatusCode);
        Assert.Contains(
            MemoryBudget.ExhaustedMessage,
            await refused.Content.ReadAsStringAsync(Cancellation),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Edits_wait_for_a_permit_and_do_not_delay_services()
    {
        await using var server = await AuthServer.StartAsync();
        using var http = new HttpClient { BaseAddress = new(server.Url) };
        await PublishAsync(http, keys: 1);
        var admission = server.Server.Services.GetRequiredService<AdmissionControl>();
        var permits = new List<Permit>();
        while (permits.Count < WorkClass.ConfigEdit.Concurrency)
        {
            permits.Add(await admission.Scheduler(WorkClass.ConfigEdit).AcquireAsync("others", Cancellation));
        }

        using var text = new StringContent("a=2");
        var overRest = http.PutAsync(Draft, text, Cancellation);
        var configs = new Protocol.V1.Configs.ConfigsClient(server.Anonymous);
        using var overGrpc = configs.EditDraftAsync(
            new()
            {
                Id = new() { Application = "stock", Environment = "prod" },
                Set = { ["a"] = "1" },
            },
            new CallOptions(cancellationToken: Cancellation)
        );

        // There are more calls than permits, so each call must release its own.
        for (var i = 0; i < WorkClass.ConfigRead.Concurrency + 50; i++)
        {
            await http.GetStringAsync("/v1/apps/shop/prod/effective", Cancellation);
        }

        Assert.False(overRest.IsCompleted);
        Assert.False(overGrpc.ResponseAsync.IsCompleted);

        permits[0].Dispose();
        using var saved = await overRest;
        Assert.Equal(HttpStatusCode.OK, saved.StatusCode);
        await overGrpc;
    }

    [ResourceTest]
    [Fact]
    public async Task An_explanation_of_too_many_hidden_values_asks_for_fewer_keys()
    {
        await using var centre = new ConfigCentre();
        var names = Enumerable.Range(0, 9).Select(static i => $"n{i}").ToArray();
        foreach (var name in names)
        {
            await centre.ReleaseAsync($"shop/prod/{name}", Keys((ConfigLimits.HiddenValues / 8) + 1));
        }

        var view = ConfigCentre.Key("shop", "prod", "", names);
        await ConfigErrors.Of(
            () => centre.Reader.ExplainAsync(new(view), "", SettingsPage.All, Cancellation),
            ConfigErrorCode.TooLarge,
            "key"
        );
        var (_, one, _) = await centre.Reader.ExplainAsync(new(view), "key7", SettingsPage.All, Cancellation);
        Assert.Equal(8, Assert.Single(one).Hidden.Count);
    }

    private static string Keys(int count, string value = "v") =>
        string.Concat(Enumerable.Range(0, count).Select(i => $"key{i}={value}\n"));

    private static async Task PublishAsync(HttpClient http, int keys, string value = "v")
    {
        using var text = new StringContent(Keys(keys, value));
        using var saved = await http.PutAsync(Draft, text, Cancellation);
        saved.EnsureSuccessStatusCode();
        using var targets = new StringContent(
            """{"targets":[{"application":"shop","environment":"prod"}]}""",
            Encoding.UTF8,
            "application/json"
        );
        using var published = await http.PostAsync("/v1/releases", targets, Cancellation);
        published.EnsureSuccessStatusCode();
    }
}
