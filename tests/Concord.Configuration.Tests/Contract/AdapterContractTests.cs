using System.Net;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Concord.Configuration.Storage;
using Concord.Settings;
using Microsoft.Extensions.DependencyInjection;

namespace Concord.Tests.Contract;

/// <summary>A client of another system reads, waits for a notice, and reads again.</summary>
public abstract class AdapterContract(string api) : AuthorizedReaderContract
{
    private static readonly HttpClient Http = new();
    private static readonly Uri[] Any = [new("http://127.0.0.1:0")];

    protected override CompatibleOptions Adapters =>
        new()
        {
            SpringUrls = Any,
            ConsulUrls = Any,
            ConsulConfigFormat = "properties",
            NacosUrls = Any,
            ApolloUrls = Any,
        };

    /// <summary>It returns the settings as properties.</summary>
    protected abstract string Route { get; }

    /// <summary>These clients ask for many names that do not exist, and fail on a refusal.</summary>
    protected override string UnknownWithoutRights => api == "consul" ? Denied : Missing;

    protected override async Task<string> ReadAsync(string user = "root") => SettingsOf(await SendAsync(user, Route));

    protected override async IAsyncEnumerable<string> FollowAsync(string user = "root")
    {
        for (var last = ""; ; )
        {
            var read = await SendAsync(user, Route);
            if (SettingsOf(read) != last)
            {
                yield return last = SettingsOf(read);
            }

            await WaitAsync(user, read);
        }
    }

    /// <summary>Returns when the settings may differ from those that were read.</summary>
    protected abstract Task WaitAsync(string user, Reply read);

    protected async Task<Reply> SendAsync(string user, string path, HttpContent? form = null)
    {
        using var request = new HttpRequestMessage(
            form is null ? HttpMethod.Get : HttpMethod.Post,
            new Uri(Server.Server.UrlsOf(api)[0], api == "nacos" ? $"{path}&accessToken={user}:{user}" : path)
        )
        {
            Content = form,
            Headers = { { "Long-Pulling-Timeout", "300000" } },
        };
        request.Headers.Authorization = new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:{user}")));
        using var response = await Http.SendAsync(request, Cancellation);
        var index = response.Headers.TryGetValues("X-Consul-Index", out var values) ? values.Single() : "";
        return new(response.StatusCode, await response.Content.ReadAsStringAsync(Cancellation), index);
    }

    private static string SettingsOf(Reply reply) =>
        reply switch
        {
            { Status: HttpStatusCode.NotFound } or { Status: HttpStatusCode.OK, Text: "" } => Missing,
            { Status: HttpStatusCode.Forbidden } => Denied,
            { Status: HttpStatusCode.OK } => string.Join(
                ' ',
                reply.Text.Split('\n', StringSplitOptions.RemoveEmptyEntries).Order(StringComparer.Ordinal)
            ),
            _ => $"{reply}",
        };

    protected sealed record Reply(HttpStatusCode Status, string Text, string Index);
}

public sealed class SpringContractTests() : AdapterContract("spring")
{
    protected override string Route => "/orders-prod.properties";

    /// <summary>Spring has no notices, so its clients poll.</summary>
    protected override Task WaitAsync(string user, Reply read) =>
        Client.Wait.UntilAsync(async () => await SendAsync(user, Route) != read, "the answer changes");
}

public sealed class ConsulContractTests() : AdapterContract("consul")
{
    /// <summary>Clients get only the folder without a profile while the environment is empty.</summary>
    protected override string Route =>
        Server.Server.Services.GetRequiredService<ConfigStore>().State().IsPublished("orders", "prod")
            ? "/v1/kv/config/orders,prod/data?raw"
            : "/v1/kv/config/orders/data?raw";

    protected override Task WaitAsync(string user, Reply read) => SendAsync(user, $"{Route}&index={read.Index}");
}

public sealed class NacosContractTests() : AdapterContract("nacos")
{
    protected override string Route => "/nacos/v1/cs/configs?dataId=orders.properties&group=DEFAULT_GROUP&tenant=prod";

    [System.Diagnostics.CodeAnalysis.SuppressMessage("Security", "CA5351", Justification = "Nacos compares MD5 sums.")]
    protected override Task WaitAsync(string user, Reply read)
    {
        var md5 = Convert.ToHexStringLower(MD5.HashData(Encoding.UTF8.GetBytes(read.Text)));
        var held = $"orders.properties\u0002DEFAULT_GROUP\u0002{md5}\u0002prod\u0001";
        return SendAsync(
            user,
            "/nacos/v1/cs/configs/listener?",
            new FormUrlEncodedContent([new("Listening-Configs", held)])
        );
    }
}

public sealed class ApolloContractTests() : AdapterContract("apollo")
{
    private long _notice = -1;

    protected override string Route => "/env/prod/configfiles/orders/default/application";

    protected override async Task WaitAsync(string user, Reply read)
    {
        var known = $$"""[{"namespaceName":"application","notificationId":{{_notice}}}]""";
        var reply = await SendAsync(
            user,
            $"/env/prod/notifications/v2?appId=orders&cluster=default&notifications={known}"
        );
        if (reply.Status == HttpStatusCode.OK)
        {
            _notice = JsonElement.Parse(reply.Text)[0].GetProperty("notificationId").GetInt64();
        }
    }
}
