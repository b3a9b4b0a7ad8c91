using System.Net;
using System.Text.Json.Nodes;
using Concord.Admission;
using Concord.Api.Native.Configs.Rest;
using Concord.Api.Native.Registry;
using Concord.Mvcc;
using Concord.Registry.Model;
using Concord.Store;
using Concord.Tests.Approvals;
using Concord.Tests.Store;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Configs.Rest;

public sealed class HeldRegistrationTests
{
    private const string Poll = "/v1/apps/shop/dev/effective/poll?instance=web";

    private static readonly HttpClient Http = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_poll_renews_only_within_half_of_the_time_to_live_and_then_ends()
    {
        await using var team = await StartAsync();
        var (from, generation) = await JoinAsync(team, ttlSeconds: 9);

        using var response = await SendAsync(team, "root", $"{Poll}&{from}&wait=300&renew=shop/a&{generation}");

        Assert.StartsWith(
            """  {"id":""",
            await response.Content.ReadAsStringAsync(Cancellation),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_change_follows_the_confirmation_and_a_later_refusal_ends_the_connection()
    {
        await using var team = await StartAsync();
        await team.OkAsync("root", "role grant tom readwrite /concord/registry/instances/shop/ --prefix");
        var (from, generation) = await JoinAsync(team, ttlSeconds: 3000);
        var held = $"wait=300&renew=shop/a&{generation}";
        using var changed = await SendAsync(team, "tom", $"{Poll}&{from}&{held}");

        await team.OkAsync("root", "config put shop/dev mode=new", "config publish shop/dev -m second");

        Assert.Equal(["no"], changed.Headers.GetValues("X-Accel-Buffering"));
        var text = await changed.Content.ReadAsStringAsync(Cancellation);
        Assert.Equal((' ', "new"), (text[0], (string?)JsonNode.Parse(text)!["settings"]!["mode"]));
        var next = $"{Poll}&from={JsonNode.Parse(text)!["id"]}&{held}";
        using var refused = await SendAsync(team, "tom", next);
        await team.OkAsync("root", "role revoke-config tom shop/dev");
        await Assert.ThrowsAsync<HttpRequestException>(() => refused.Content.ReadAsStringAsync(Cancellation));
        using var repeated = await SendAsync(team, "tom", next);
        Assert.Equal(HttpStatusCode.Forbidden, repeated.StatusCode);
    }

    [Theory]
    [InlineData("tom", "renew=shop/a&{0}")]
    [InlineData("root", "renew=shop/a&generation=1")]
    [InlineData("root", "renew=shop/b&{0}")]
    [InlineData("root", "renew=shop/a&{0}&renewIn=1200s")]
    public async Task A_renewal_that_is_refused_or_not_due_is_not_confirmed(string user, string renewal)
    {
        await using var team = await StartAsync();
        var (from, generation) = await JoinAsync(team, ttlSeconds: 3000);
        renewal = renewal.Replace("{0}", generation, StringComparison.Ordinal);

        using var response = await SendAsync(team, user, $"{Poll}&{from}&wait=300ms&{renewal}");

        Assert.StartsWith(
            """{"id":""",
            await response.Content.ReadAsStringAsync(Cancellation),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_persistent_instance_is_not_renewed()
    {
        await using var team = await StartAsync();
        var (from, _) = await JoinAsync(team, ttlSeconds: 3000);
        const string Instance = """{"endpoints":[{"scheme":"http","host":"b","port":80}],"persistent":true}""";
        using var registered = await SendAsync(team, "root", "/v1/services/shop/instances/b", Instance);
        var generation = JsonNode.Parse(await registered.Content.ReadAsStringAsync(Cancellation))!["generation"];

        using var response = await SendAsync(
            team,
            "root",
            $"{Poll}&{from}&wait=300ms&renew=shop/b&generation={generation}"
        );

        Assert.StartsWith(
            """{"id":""",
            await response.Content.ReadAsStringAsync(Cancellation),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_registration_that_is_not_named_whole_is_an_error()
    {
        await using var team = await StartAsync();
        foreach (
            var renewal in (string[])
                ["renew=shop&generation=1", "renew=shop/a", "renew=shop/a&generation=1&renewIn=soon"]
        )
        {
            using var response = await SendAsync(team, "root", $"{Poll}&{renewal}");

            Assert.Equal(HttpStatusCode.BadRequest, response.StatusCode);
        }
    }

    [Fact]
    public async Task An_instance_with_a_check_is_not_renewed()
    {
        using var store = new BareStore(new FakeTimeProvider());

        await HoldAsync(store, HealthCheck.From(HealthCheckKind.Ttl, "", "", "", 10, 0, 0, 0, 0, [], "check"));

        Assert.Equal(0, store.KeepAlives);
    }

    [Fact]
    public async Task A_renewal_that_finds_no_leader_does_not_fail_the_poll()
    {
        using var store = new StoreWithoutLeader();

        await HoldAsync(store, check: null);

        Assert.True(store.WasAsked);
    }

    /// <summary>Registers shop/a, and ends its poll after the first renewal was due.</summary>
    private static async Task HoldAsync(BareStore store, HealthCheck? check)
    {
        var admission = new AdmissionControl(store.Time, StoreException.Overloaded);
        var access = new RegistryAccess(new(admission, store), new(1 << 20, store.Time), store.Time);
        using var request = new RequestContext(admission);
        var http = new DefaultHttpContext();
        http.Features.Set(request);
        var instance = new Registration("shop", "a")
        {
            Endpoints = [new("default", "http", "a", 80)],
            Zone = "",
            Region = "",
            Version = "",
            Weight = RegistryLimits.WeightDefault,
            Tags = [],
            Metadata = new Dictionary<string, string>(),
            State = InstanceState.Passing,
            Reason = "",
            Persistent = false,
            Check = check,
        };
        var registered = await access.Writer(http).RegisterAsync(instance, 0, 10, Cancellation);
        var held = new HeldRegistration(http, access, store.Time)
        {
            Service = "shop",
            Id = "a",
            Generation = registered.Generation,
            DueIn = TimeSpan.Zero,
        };
        var poll = new TaskCompletionSource();

        var renewing = held.RenewWhileAsync(poll.Task, Cancellation);
        poll.SetResult();
        await renewing;
    }

    private static async Task<Team> StartAsync()
    {
        var team = await Team.StartAsync();
        await team.OkAsync(
            "root",
            "config put shop/dev mode=old",
            "config publish shop/dev -m first",
            "role add tom",
            "user add tom:tom --role tom",
            "role grant-config tom read shop/dev"
        );
        return team;
    }

    /// <summary>Returns the parameters for the position and the generation of the instance shop/a.</summary>
    private static async Task<(string From, string Generation)> JoinAsync(Team team, int ttlSeconds)
    {
        var instance = $$"""{"endpoints":[{"scheme":"http","host":"a","port":80}],"ttlSeconds":{{ttlSeconds}}}""";
        using var first = await SendAsync(team, "root", Poll);
        using var registered = await SendAsync(team, "root", "/v1/services/shop/instances/a", instance);
        return (
            await ParameterAsync(first, "from", "id"),
            await ParameterAsync(registered, "generation", "generation")
        );

        static async Task<string> ParameterAsync(HttpResponseMessage response, string name, string member)
        {
            var text = await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync(Cancellation);
            return $"{name}={JsonNode.Parse(text)![member]}";
        }
    }

    /// <summary>Returns with the headers, which a poll sends with its first confirmation.</summary>
    private static async Task<HttpResponseMessage> SendAsync(
        Team team,
        string user,
        string path,
        string? instance = null
    )
    {
        using var request = new HttpRequestMessage(
            instance is null ? HttpMethod.Post : HttpMethod.Put,
            team.Server.Url + path
        );
        request.Headers.Authorization = new("Bearer", await team.Server.TokenAsync(user, user));
        request.Content = new StringContent(instance ?? "{}", null, "application/json");
        return await Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, Cancellation);
    }

    private sealed class StoreWithoutLeader() : BareStore(new FakeTimeProvider())
    {
        public bool WasAsked { get; private set; }

        public override ValueTask<long> KeepAliveAsync(LeaseId lease, CancellationToken cancellation)
        {
            WasAsked = true;
            throw StoreFailures.NoLeaderInTime();
        }
    }
}
