using Concord.Tests.Client;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.Primitives;
using Report = Concord.Protocol.V1.WatchConfigRequest.Types.Report;

namespace Concord.Tests.Extensions;

public sealed class KeyUsageTests : IDisposable
{
    private readonly TestHost _test = new();

    public void Dispose() => _test.Dispose();

    [Theory]
    [InlineData("options", "Db:Host", true)]
    [InlineData("options", "Db:Port", true)]
    [InlineData("options", "Db:Replicas:0", true)]
    [InlineData("options", "Db:Hots", false)]
    [InlineData("monitor", "Db:Host", false)]
    [InlineData("monitor", "Db:Replicas:0", false)]
    [InlineData("bound", "Db:Host", true)]
    [InlineData("bound", "Db:Replicas:0", true)]
    [InlineData("bound", "Other", false)]
    [InlineData("listener", "Db:Host", false)]
    [InlineData("listener", "Db:Replicas:0", false)]
    public async Task A_restart_is_pending_while_a_kept_value_differs(string reader, string key, bool isPending)
    {
        await using var server = await FakeConfigServer.StartAsync(("Db:Host", "a"));
        var builder = _test.Builder(server.Endpoint);
        builder.Services.AddOptions<Db>().BindConfiguration("Db").ValidateOnStart();
        using var host = builder.Build();
        var section = builder.Configuration.GetSection("Db");
        using var listener =
            reader == "listener" ? ChangeToken.OnChange(section.GetReloadToken, () => section.Get<Db>()) : null;
        _ = reader switch
        {
            "options" => host.Services.GetRequiredService<IOptions<Db>>().Value,
            "monitor" => host.Services.GetRequiredService<IOptionsMonitor<Db>>().CurrentValue,
            _ => section.Get<Db>(),
        };
        await host.StartAsync();

        server.Publish(key == "Db:Host" ? [(key, "5")] : [("Db:Host", "a"), (key, "5")]);
        var report = await ReportAsync(server, 2);
        Assert.Equal(isPending ? [key] : [], report.RestartKeys);
        Assert.Equal([key], report.ChangedKeys);

        server.Publish(("Db:Host", "a"));
        Assert.Empty((await ReportAsync(server, 3)).RestartKeys);
    }

    [Fact]
    public async Task The_summary_has_the_names_of_the_server_and_is_sent_only_when_it_changes()
    {
        await using var server = await FakeConfigServer.StartAsync(("Shop:Db:Host", "a"), ("Shop:Old", "1"));
        var builder = _test.Builder(server.Endpoint, options => options.TrimKeyPrefix = "Shop:");
        builder.Configuration.Sources.Insert(
            0,
            new Microsoft.Extensions.Configuration.Memory.MemoryConfigurationSource
            {
                InitialData = [new("Db:Port", "1")],
            }
        );
        builder.Services.AddOptions<Db>().BindConfiguration("Db").ValidateOnStart();
        Assert.Null(builder.Configuration["Region"]);
        using var host = builder.Build();
        await host.StartAsync();

        var usage = (await ReportAsync(server, 1)).Usage;
        Assert.Equal(["Shop:Db:Host", "Shop:Db:Port", "Shop:Db:Replicas"], usage.Live);
        Assert.Equal(["Shop:Region"], usage.AtStart);
        Assert.Equal(["Shop:Db:Replicas", "Shop:Region"], usage.Missing);

        server.Publish(("Shop:Db:Host", "b"), ("Shop:Old", "1"));
        Assert.Null((await ReportAsync(server, 2)).Usage);

        Assert.Null(builder.Configuration["Revoked:a-token"] ?? builder.Configuration["Region"]);
        var later = await server.NextAsync(static request =>
            request.Report?.Usage?.Live.Contains("Shop:Region") == true
        );
        Assert.DoesNotContain("a-token", later.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_removed_key_needs_a_restart_under_its_name_on_the_server()
    {
        await using var server = await FakeConfigServer.StartAsync(("Region", "eu"), ("Shop:Other", "1"));
        var builder = _test.Builder(server.Endpoint, options => options.TrimKeyPrefix = "Shop:");
        Assert.Equal("eu", builder.Configuration["Region"]);
        using var host = builder.Build();
        await host.StartAsync();

        server.Publish(("Shop:Other", "1"));

        Assert.Equal(["Region"], (await ReportAsync(server, 2)).RestartKeys);
    }

    private static async Task<Report> ReportAsync(FakeConfigServer server, long release) =>
        (await server.NextAsync(request => request.Report?.Release == release)).Report;

    private sealed class Db
    {
        public string Host { get; set; } = "";

        public int Port { get; set; }

        public List<string> Replicas { get; set; } = [];
    }
}
