using Concord.Api.Compatible;

namespace Concord.Tests.Compatible;

/// <summary>Random changes through all APIs and members. After each one, every API lists what the model has.</summary>
public sealed class RegistryModelTests
{
    private const int Steps = 60;

    private static readonly string[] Environments = ["prod", "test"];
    private static readonly string[] Ids = ["one", "实例 2", "web-1:shop:8080"];

    /// <summary>The names of a row share a service in the registry.</summary>
    private static readonly string[][] Names =
    [
        ["pay", "Pay"],
        ["providers:demo.Greeter::", "providers:demo.greeter::"],
        ["订单"],
        [new string('x', 70) + "-a"],
        [new string('x', 70) + "-b"],
    ];

    [SystemTest]
    [Fact]
    public async Task Each_API_lists_what_the_model_says()
    {
        // Otherwise an environment without the service would show the instances of the other one.
        await using var host = await AdapterHost.StartAsync(3, configure: static options =>
            options with
            {
                ElectionTimeout = TimeSpan.FromSeconds(5),
            }
        );
        var done = new HashSet<string>();
        for (var seed = 0; seed < (Tier.IsLong ? 100 : 4); seed++)
        {
            var random = new Random(seed);
            using var clients = await RegistryClients.ConnectAsync(host, random);
            var (model, log) = (new List<ModelInstance>(), new List<string> { $"seed {seed}" });
            var rows = random
                .GetItems(Names, 2)
                .Select(row => Array.ConvertAll(row, name => $"{seed}{name}"))
                .ToArray();
            for (var step = 0; step < Steps; step++)
            {
                var action = model.Count == 0 ? "register" : Any(["register", "register", "renew", "drain", "remove"]);
                var one = action == "register" ? New(1000 + step) : Any([.. model]);
                log.Add($"{action} {one}");
                done.Add($"{action} {one.Api}");
                await ApplyAsync(clients, model, action, one);
                foreach (var name in rows.SelectMany(static row => row).Distinct())
                {
                    await CompareAsync(clients, model, name, Any(Environments), log);
                }

                await CompareAsync(clients, model, one.Name, one.Environment, log);
            }

            T Any<T>(T[] items) => items[random.Next(items.Length)];

            ModelInstance New(int port)
            {
                var (api, name, environment) = (Any(RegistryClients.Apis), Any(Any(rows)), Any(Environments));
                return api switch
                {
                    "concord" => new(api, ForeignIdentity.NameOf(name), environment, $"native-{environment}", port),

                    // Its id is its address, which both namespaces and all spellings share here.
                    "nacos" => new(api, name, environment, "", 1),
                    "nacos-http" => new(api, name, environment, "", random.Next(2, 4)),
                    _ => new(api, name, environment, $"{api}-{seed}-{Any(Ids)}", port),
                };
            }
        }

        Assert.Equal(4 * RegistryClients.Apis.Length, done.Count);
    }

    private static async Task ApplyAsync(
        RegistryClients clients,
        List<ModelInstance> model,
        string action,
        ModelInstance one
    )
    {
        switch (action)
        {
            case "register":
                // A drained instance that registers again has tests of its own, because each system has its rule.
                if (model.Find(one.Replaces) is { IsDrained: true } drained)
                {
                    await clients.RemoveAsync(drained);
                }

                await clients.RegisterAsync(one);
                model.RemoveAll(one.Replaces);
                model.Add(one);
                break;
            case "renew":
                await clients.RenewAsync(one);
                break;
            case "drain":
                await clients.DrainAsync(one);
                model[model.IndexOf(one)] = one with { IsDrained = true };
                break;
            default:
                await clients.RemoveAsync(one);
                model.Remove(one);
                break;
        }
    }

    private static async Task CompareAsync(
        RegistryClients clients,
        List<ModelInstance> model,
        string name,
        string environment,
        List<string> log
    )
    {
        var serving = model.FindAll(one =>
            !one.IsDrained && one.Environment == environment && one.Service == ForeignIdentity.NameOf(name)
        );
        foreach (var api in (string[])[.. RegistryClients.Apis, "dns"])
        {
            var ports = serving
                .Where(one => !ModelInstance.IsNacos(api) || !ModelInstance.IsNacos(one.Api) || one.Name == name)
                .Select(static one => one.Port);
            var expected = string.Join(' ', (api == "dns" ? ports.Distinct() : ports).Order());
            var listed = await clients.PortsAsync(api, name, environment);
            var actual = string.Join(' ', (api == "dns" ? listed.Distinct() : listed).Order());
            Assert.True(
                expected == actual,
                $"{api} lists '{actual}' for {name} in {environment}, not '{expected}':\n{string.Join('\n', log)}"
            );
        }
    }
}

internal sealed record ModelInstance(string Api, string Name, string Environment, string Id, int Port)
{
    public bool IsDrained { get; init; }

    public string Service => ForeignIdentity.NameOf(Name);

    public static bool IsNacos(string api) => api.StartsWith("nacos", StringComparison.Ordinal);

    /// <summary>What its own system takes for the same instance.</summary>
    public bool Replaces(ModelInstance other) =>
        (Api, Environment, Id) == (other.Api, other.Environment, other.Id)
        && (IsNacos(Api) ? (Name, Port) == (other.Name, other.Port) : Api == "consul" || Service == other.Service);
}
