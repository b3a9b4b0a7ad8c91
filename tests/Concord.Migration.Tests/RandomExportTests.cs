using System.Text;
using System.Text.Json;
using Concord.Migration.Model;
using Microsoft.Extensions.Configuration;

namespace Concord.Tests;

public sealed class RandomExportTests
{
    private const int Seeds = 200;

    // With "a.b", two keys of .NET would be one here, which is reported as a difference.
    private static readonly string[] Keys = ["a", "b", "a.c", "0", "x y"];
    private static readonly object[] Values = [1, 2.5, "no", "${a}", "$${a}", "a: #b", "\"\\\n", "订单", " "];

    [Fact]
    public void A_service_gets_what_the_provider_of_dotnet_gave_it()
    {
        for (var seed = 0; seed < Seeds; seed++)
        {
            var random = new Random(seed);
            var (lower, upper) = (Document(random), Document(random));
            var expected = new ConfigurationBuilder()
                .AddJsonStream(new MemoryStream(Encoding.UTF8.GetBytes(lower)))
                .AddJsonStream(new MemoryStream(Encoding.UTF8.GetBytes(upper)))
                .Build()
                .AsEnumerable()
                .Where(static one => one.Value is not null)
                .OrderBy(static one => one.Key, StringComparer.Ordinal)
                .Select(static one => $"{one.Key}={one.Value}");

            var migrated = new Migrated("dotnet", ("appsettings.json", lower), ("appsettings.Production.json", upper));

            Assert.Equal((seed, string.Join(' ', expected), ""), (seed, migrated["orders/prod"], migrated.Differences));
        }
    }

    [Theory]
    [InlineData(
        "spring",
        "orders.yml",
        "a: &a {b.c: [1, {d: on}]} # c\ne: *a\n---\nspring.profiles: '!(x|y)'\nf[0]: 1"
    )]
    [InlineData("spring", "orders.properties", "# c\na.b[0]=\\u00e4\\\n x\nc[d.e]:1\n#---\nspring.profiles=dev\na=1")]
    [InlineData("nacos", "G/orders", "[a]\nb = [1, 2] # c")]
    [InlineData("apollo", "a+b+c.properties", """[{"key":"a[0].b","value":"\ud83d\ude00","comment":"c"}]""")]
    [InlineData("consul", "kv.json", """[{"key":"config/a,b/data","value":"YTogMQ=="},{"key":"a/b","value":""}]""")]
    [InlineData("azure", "store.json", SourceTests.KvSet)]
    [InlineData("kubernetes", "all.yaml", SourceTests.Manifests)]
    public void A_mistyped_export_is_migrated_or_explained(string system, string file, string text)
    {
        for (var seed = 0; seed < Seeds; seed++)
        {
            var random = new Random(seed);
            var at = random.Next(text.Length - 3);
            var mistyped = text.Remove(at, random.Next(4))
                .Insert(at, random.GetString("[]{}:,.\"\\/-0 \n", random.Next(3)));

            var failure = Record.Exception(() => new Migrated(system, (file, mistyped)));

            Assert.True(failure is null or MigrationException, $"seed {seed}: {mistyped}\n{failure}");
        }
    }

    private static string Document(Random random) => JsonSerializer.Serialize(Group(random, 3));

    private static Dictionary<string, object> Group(Random random, int depth) =>
        random.GetItems(Keys, 3).Distinct().ToDictionary(static key => key, _ => Node(random, depth - 1));

    private static object Node(Random random, int depth) =>
        (depth == 0 ? 0 : random.Next(3)) switch
        {
            0 => Values[random.Next(Values.Length)],
            1 => Enumerable.Range(0, random.Next(1, 4)).Select(_ => Node(random, depth - 1)).ToList(),
            _ => Group(random, depth),
        };
}
