using System.Text.Json.Nodes;
using Concord.Configuration.Encryption;
using Concord.Configuration.Secrets;
using Concord.Configuration.Storage;
using Concord.Configuration.Webhooks;
using Concord.Tests.Configs;
using Microsoft.Extensions.Logging.Abstractions;

namespace Concord.Tests.Webhooks;

public sealed class WebhookSenderTests : IAsyncDisposable
{
    private readonly CancellationToken _cancellation = TestContext.Current.CancellationToken;
    private readonly ConfigCentre _centre = new();
    private readonly List<(string Id, JsonNode Body)> _sent = [];

    private ConfigWebhooks Hooks => new(_centre.Store, _centre.Time);

    public ValueTask DisposeAsync() => _centre.DisposeAsync();

    /// <summary>Each round has a new leader, which may die before a request or before it records the answer.</summary>
    [Fact]
    public async Task Each_release_arrives_with_one_id_whenever_leaders_and_the_receiver_fail()
    {
        const int Releases = 300;
        var (random, accepted) = (new Random(1), new HashSet<string>());
        await AddAsync();
        for (var round = 0; round < 3 * Releases; round++)
        {
            await (round < Releases ? _centre.ReleaseAsync("orders/prod", $"a={round}") : Task.CompletedTask);
            using var life = new CancellationTokenSource();
            _centre.Time.Advance(TimeSpan.FromSeconds(random.Next(20)));
            await LeadAsync(
                () =>
                {
                    var isAccepted = random.Next(3) > 0;
                    accepted.UnionWith(isAccepted ? [_sent[^1].Id] : []);
                    if (random.Next(4) == 0)
                    {
                        life.Cancel();
                    }

                    return isAccepted ? 204
                        : random.Next(2) == 0 ? 302
                        : throw new OperationCanceledException();
                },
                life.Token
            );
        }

        Assert.Equal(
            Enumerable.Range(1, Releases),
            accepted.Select(id => (int)_sent.First(one => one.Id == id).Body["release"]!).Order()
        );
        Assert.Equal(0, (await Hooks.ListAsync(_cancellation))[0].Pending);
        Assert.Equal(WebhookSender.FinishedMax, _centre.Store.State().Newest(Outbox.All("hook"), Releases).Count);
    }

    [Fact]
    public async Task Retries_slow_down_and_end_after_three_days_until_somebody_redelivers()
    {
        await AddAsync();
        var id = await Hooks.TestAsync("hook", _cancellation);
        for (var second = 0; second < 60; second++)
        {
            await LeadAsync(static () => 500, _cancellation);
            _centre.Time.Advance(TimeSpan.FromSeconds(1));
        }

        Assert.Equal(("pending", 6, "HTTP 500"), await StateAsync());
        _centre.Time.Advance(TimeSpan.FromDays(3));
        await LeadAsync(static () => throw new HttpRequestException("refused"), _cancellation);
        await LeadAsync(static () => 200, _cancellation);
        Assert.Equal(("failed", 7, "refused"), await StateAsync());
        await Hooks.RedeliverAsync("hook", id, _cancellation);
        await LeadAsync(static () => 200, _cancellation);
        Assert.Equal(("delivered", 8, "HTTP 200"), await StateAsync());

        async Task<(string, int, string)> StateAsync() =>
            (await Hooks.DeliveriesAsync("hook", _cancellation))
                .Select(static one => (one.State, one.Attempts, one.Result))
                .Single();
    }

    [Fact]
    public async Task A_chat_gets_only_its_events_and_users_text_stays_text()
    {
        await Hooks.AddAsync(new("hook", "http://127.0.0.1/", "chat", ["*.published"], "*/prod"), false, _cancellation);
        await _centre.ReleaseAsync("orders/dev", "a=1");
        await _centre.PutAsync("orders/default", "a=2");
        await _centre.Releases.PublishAsync(
            [ConfigCentre.Target("orders/default")],
            new("ann", "<!here> @all"),
            _cancellation
        );
        await _centre.Releases.RollbackAsync(1, [], new("ann", ""), _cancellation);
        await LeadAsync(static () => 200, _cancellation);

        Assert.Equal(
            "Release 2 of orders/default was published by ann: &lt;!here&gt; @\u200ball",
            (string?)Assert.Single(_sent).Body["text"]
        );
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_secret_and_the_path_are_encrypted_after_a_rotation(bool isStoredInClearText)
    {
        await _centre.PutSecretAsync("orders/prod", "a", "b");
        var secret = await Hooks.AddAsync(new("hook", "http://127.0.0.1/t0ken", "", [], ""), false, _cancellation);
        var added = Outbox.Webhooks(_centre.Keys).Single();
        Assert.NotNull(added.Encrypted);
        if (isStoredInClearText)
        {
            var clear = WebhookSecrets.Open(_centre.Store.State(), added);
            var put = VersionedRecord.Put(Outbox.Target("hook"), clear, WebhookJson.Default.StoredWebhook);
            await _centre.Store.WriteAsync(put, [], _cancellation);
        }

        var rotated = DataKeys.Of(_centre.Keys)!.Activate(_centre.Store.Keyring.Create());
        await _centre.Store.WriteAsync(rotated.Put(), [], _cancellation);
        while (KeyRotation.Steps(_centre.Store.State(), []).FirstOrDefault() is { } step)
        {
            await _centre.Store.WriteAsync(step, [], _cancellation);
        }

        var stored = Outbox.Webhooks(_centre.Keys).Single();
        Assert.Equal(
            (false, false),
            (stored.Secret.Length > 0, stored.Settings.Url.Contains("t0ken", StringComparison.Ordinal))
        );
        var opened = WebhookSecrets.Open(_centre.Store.State(), stored);
        Assert.Equal((secret, "http://127.0.0.1/t0ken"), (WebhookRequest.Show(opened.Secret), opened.Settings.Url));
    }

    private Task<string> AddAsync() =>
        Hooks.AddAsync(new("hook", "http://127.0.0.1/", "", [], ""), false, _cancellation);

    private async Task LeadAsync(Func<int> answer, CancellationToken life)
    {
        using var sender = new WebhookSender(
            _centre.Bare,
            _centre.Store,
            SendAsync,
            _centre.Time,
            NullLogger<WebhookSender>.Instance
        );
        await sender.SendDueAsync(life);

        async Task<(int, string)> SendAsync(HttpRequestMessage request, CancellationToken cancellation)
        {
            _sent.Add(
                (
                    request.Headers.GetValues("webhook-id").Single(),
                    JsonNode.Parse(await request.Content!.ReadAsStringAsync(cancellation))!
                )
            );
            return (answer(), "");
        }
    }
}
