using System.Text;
using Concord.Tests.Configs.Rest;
using Microsoft.Extensions.Configuration;

namespace Concord.Tests.Extensions;

public sealed class NullBindingTests(RestServer server) : IClassFixture<RestServer>
{
    [Fact]
    public async Task A_published_null_binds_as_in_appsettings_json()
    {
        const string Json = """{"Count": null, "Limit": null, "Name": null, "Empty": ""}""";
        await server.ReleaseAsync("orders/dev", "json", Json);
        using var stream = new MemoryStream(Encoding.UTF8.GetBytes(Json));
        using var file = new ConfigurationManager();
        file.AddJsonStream(stream);
        using var test = new TestHost();
        using var published = test.Manager(server.Url, options => options.StartupBudget = TimeSpan.FromMinutes(1));

        Assert.Equal(
            new Values
            {
                Count = 0,
                Limit = null,
                Name = null,
                Empty = "",
            },
            file.Get<Values>()
        );
        Assert.Equal(file.Get<Values>(), published.Get<Values>());
        Assert.Equal(file.GetValue("Count", 7), published.GetValue("Count", 7));
    }

    private sealed record Values
    {
        public int Count { get; set; } = 5;

        public int? Limit { get; set; } = 6;

        public string? Name { get; set; } = "own";

        public string Empty { get; set; } = "own";
    }
}
