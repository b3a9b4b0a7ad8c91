using System.Text.Json;
using Concord.Api.Compatible.Eureka;
using Concord.Registry;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Compatible.Eureka;

public sealed class EurekaFleetTests
{
    private const string Root = SecuredCluster.Root;

    [Fact]
    public async Task Only_changed_instances_are_encoded_again_and_a_change_leaves_the_deltas_after_three_minutes()
    {
        await using var host = await AdapterHost.StartAsync();
        var (time, store) = (new FakeTimeProvider(), host.Server().Services.GetRequiredService<RegistryStore>());
        using var fleet = new EurekaFleet(store, time, NullLogger<EurekaFleet>.Instance);
        await host.SendAsync("eureka", "POST /eureka/apps/A", EurekaTests.Body("A", "old"));
        var encoded = fleet.Read().Fleet.Find("a", "old")!.Start(EurekaFormat.Json);
        time.Advance(EurekaFleet.Retention);
        await host.SendAsync("eureka", "POST /eureka/apps/A", EurekaTests.Body("A", "new"));
        Assert.Equal(["new", "old"], Delta());

        time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(["new"], Delta());
        var before = fleet.Read().Fleet;
        await host.PublishAsync("other/prod", "{}");
        Assert.Same(before, fleet.Read().Fleet);
        Assert.Same(encoded, before.Find("a", "old")!.Start(EurekaFormat.Json));

        IEnumerable<string> Delta()
        {
            fleet.ForgetOldChanges();
            var all = fleet.Read().Fleet;
            return new EurekaView(all, store.State(), "", null).Delta(all)[0].Present.Select(static one => one.Name.Id);
        }
    }

    /// <summary>The list of one application comes from the store, without the shared views.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Lists_and_deltas_give_each_client_what_the_store_has_for_it(int seed)
    {
        await using var host = await AdapterHost.StartAsync(secure: true);
        await host.CliAsync("role", "grant", "r", "read", "/concord/registry/instances/a/", "--prefix");
        var random = new Random(seed);
        string[] apps = ["A", "B", "C"];
        string[] environments = ["default", "prod", "test"];
        var clients = (
            from user in new[] { Root, SecuredCluster.Alice }
            from environment in environments
            select (user, environment, Copy: new SortedDictionary<string, string>())
        ).ToList();
        for (var step = 0; step < 60; step++)
        {
            var (app, id) = (apps[random.Next(3)], $"i{random.Next(2)}");
            var path = $"/env/{environments[random.Next(3)]}/eureka/apps/{app}";
            await (
                random.Next(10) switch
                {
                    < 5 => host.SendAsync("eureka", $"POST {path}", EurekaTests.Body(app, id), Root),
                    < 7 => host.SendAsync("eureka", $"DELETE {path}/{id}", user: Root),
                    7 => host.SendAsync("eureka", $"PUT {path}/{id}/status?value=DOWN", user: Root),
                    8 => (Task)
                        host.CliAsync([
                            "service",
                            "maintenance",
                            "--zone",
                            "eu-1",
                            .. step % 3 == 0 ? [] : (string[])["--off"],
                        ]),
                    _ => host.CliAsync(
                        "role",
                        "grant",
                        "r",
                        step % 2 == 0 ? "read" : "write",
                        "/concord/registry/instances/b/",
                        "--prefix"
                    ),
                }
            );
            foreach (var (user, environment, copy) in clients)
            {
                var expected = new SortedDictionary<string, string>();
                foreach (var one in apps)
                {
                    if (await GetAsync(one) is { Status: 200 } reply)
                    {
                        Apply(expected, [reply.Json.GetProperty("application")]);
                    }
                }

                var counts = string.Concat(
                    expected.Values.CountBy(static one => one).Select(static one => $"{one.Key}_{one.Value}_").Order()
                );
                var all = new SortedDictionary<string, string>();
                Assert.Equal(counts, await ApplyAsync(all, ""));
                Assert.Equal(expected, all);
                Assert.Equal(counts, await ApplyAsync(copy, "delta"));

                // A delta does not name what a client may no longer see. The hash code tells it to fetch all.
                Assert.Empty(expected.Except(copy));
                Assert.True(environment != "default" || user != Root || copy.Count == expected.Count);

                Task<Reply> GetAsync(string name) =>
                    host.SendAsync(
                        "eureka",
                        $"GET /env/{environment}/eureka/apps/{name}",
                        null,
                        user,
                        0,
                        ("Accept", "application/json")
                    );

                async Task<string> ApplyAsync(SortedDictionary<string, string> target, string name)
                {
                    var list = (await GetAsync(name)).Is(200).Json.GetProperty("applications");
                    Apply(target, list.GetProperty("application").EnumerateArray());
                    return $"{list.GetProperty("apps__hashcode")}";
                }
            }
        }
    }

    private static void Apply(SortedDictionary<string, string> statuses, IEnumerable<JsonElement> applications)
    {
        foreach (var one in applications.SelectMany(static one => one.GetProperty("instance").EnumerateArray()))
        {
            var name = $"{one.GetProperty("app")}/{one.GetProperty("instanceId")}";
            statuses[name] = $"{one.GetProperty("status")}";
            if (one.GetProperty("actionType").ValueEquals("DELETED"))
            {
                statuses.Remove(name);
            }
        }
    }
}
