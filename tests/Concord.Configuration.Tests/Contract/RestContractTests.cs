using System.Net;
using System.Net.Http.Json;
using System.Net.ServerSentEvents;
using System.Text.Json;

namespace Concord.Tests.Contract;

public sealed class RestContractTests : AuthorizedReaderContract
{
    private const string Route = "/v1/apps/orders/prod/effective";

    [Fact]
    public async Task A_shared_view_is_returned_with_the_labels_of_the_request()
    {
        await PublishAsync("orders/prod", "a=1");
        using var http = await ConnectAsync("root");

        foreach (var label in (string[])["host=a", "host=b"])
        {
            var body = await http.GetFromJsonAsync<JsonElement>($"{Route}?label={label}", Cancellation);
            Assert.Equal(label, body.GetProperty("labels").GetString());
        }
    }

    protected override async Task<string> ReadAsync(string user = "root")
    {
        using var http = await ConnectAsync(user);
        using var response = await http.GetAsync(Route, Cancellation);
        return response.StatusCode switch
        {
            HttpStatusCode.NotFound => Missing,
            HttpStatusCode.Forbidden => Denied,
            _ => Text((await response.Content.ReadFromJsonAsync<Body>(Cancellation))!.Settings!),
        };
    }

    protected override async IAsyncEnumerable<string> FollowAsync(string user = "root")
    {
        using var http = await ConnectAsync(user);
        await using var stream = await http.GetStreamAsync(Route + "/watch", Cancellation);
        Dictionary<string, string> settings = [];
        await foreach (var item in SseParser.Create(stream).EnumerateAsync(Cancellation))
        {
            var body = JsonSerializer.Deserialize<Body>(item.Data, JsonSerializerOptions.Web)!;
            settings = body.Settings ?? settings;
            body.Removed?.ForEach(key => settings.Remove(key));
            body.Set?.ToList().ForEach(one => settings[one.Key] = one.Value);
            if (item.EventType != "heartbeat")
            {
                yield return item.EventType == "refusal" ? Denied : Text(settings);
            }
        }
    }

    private async Task<HttpClient> ConnectAsync(string user) =>
        new()
        {
            BaseAddress = new(Server.Url),
            DefaultRequestHeaders = { Authorization = new("Bearer", await Server.TokenAsync(user, user)) },
        };

    private sealed record Body(
        Dictionary<string, string>? Settings,
        Dictionary<string, string>? Set,
        List<string>? Removed
    );
}
