using Concord.Extensions;
using Concord.Tests.Cli;
using Concord.Tests.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Concord.Tests.Extensions;

/// <summary>A service answers questions from the validation of its options.</summary>
public sealed class OptionsQuestionTests : IDisposable
{
    private readonly TestHost _test = new();

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public void Dispose() => _test.Dispose();

    [Fact]
    public async Task The_answer_has_the_reason_of_a_rejection_and_no_other_thread_sees_the_settings()
    {
        await using var server = await FakeConfigServer.StartAsync(("Db:Port", "1"));
        var builder = _test.Builder(server.Endpoint);
        HashSet<string?> seenByOthers = [];
        builder
            .Services.AddOptions<Db>()
            .BindConfiguration("Db")
            .Validate(
                db =>
                {
                    var other = new Thread(() => seenByOthers.Add(builder.Configuration["Db:Port"]));
                    other.Start();
                    other.Join();
                    return db.Port < 10;
                },
                "The port is too high."
            );
        using var host = builder.Build();
        var monitor = host.Services.GetRequiredService<IOptionsMonitor<Db>>();
        var changes = 0;
        using var listener = monitor.OnChange(_ => changes++);
        await host.StartAsync(Stop);
        await server.NextReportAsync();

        Assert.True((await server.AskAsync(("Db:Port", "2"))).Accepted);
        var answer = await server.AskAsync(("Db:Port", "77"));

        Assert.Equal((false, "Db: The port is too high."), (answer.Accepted, answer.Reason));
        Assert.Equal(["1"], seenByOthers);
        Assert.Equal((1, 0), (monitor.CurrentValue.Port, changes));
        Assert.True(host.Services.GetRequiredService<ConcordStatus>().Views[0].IsHealthy);
        server.Publish(("Db:Port", "77"));
        Assert.Equal(answer.Reason, (await server.NextAsync(static one => one.Report?.Release == 2)).Report.Reason);
    }

    [Fact]
    public async Task What_a_question_reads_is_no_use_of_a_key()
    {
        await using var server = await FakeConfigServer.StartAsync(("Db:Port", "1"));
        var builder = _test.Builder(server.Endpoint);
        builder
            .Services.AddOptions<Db>()
            .BindConfiguration("Db")
            .PostConfigure(db => _ = db.Port > 1 ? builder.Configuration["Region"] : null);
        using var host = builder.Build();
        _ = host.Services.GetRequiredService<IOptions<Db>>().Value;
        _ = builder.Configuration["Region"];
        await host.StartAsync(Stop);
        await server.NextReportAsync();
        var keys = TestHost.FollowerOf(builder.Configuration).Keys;
        var before = Usage();

        await server.AskAsync(("Db:Port", "2"), ("Db:Replicas:0", "a"), ("Db:Password", "b"));

        Assert.Equal(before, Usage());

        List<(string, bool, bool)> Usage() =>
            [.. keys.Keys.Select(static one => (one.Key, one.Value.IsKept, one.Value.WasSet)).Order()];
    }

    [Fact]
    public async Task Options_that_a_validator_reads_first_do_not_keep_the_settings_of_a_question()
    {
        await using var server = await FakeConfigServer.StartAsync(("Db:Port", "1"), ("Limits:PortMax", "5"));
        var builder = _test.Builder(server.Endpoint);
        builder.Services.AddOptions<Limits>().BindConfiguration("Limits");
        builder
            .Services.AddOptions<Db>()
            .BindConfiguration("Db")
            .Validate<IOptions<Limits>>(static (db, limits) => db.Port == 1 || db.Port <= limits.Value.PortMax)
            .ValidateOnStart();
        using var host = builder.Build();
        await host.StartAsync(Stop);
        await server.NextReportAsync();

        Assert.True((await server.AskAsync(("Db:Port", "7"), ("Limits:PortMax", "9"))).Accepted);

        Assert.Equal(5, host.Services.GetRequiredService<IOptions<Limits>>().Value.PortMax);
    }

    [Fact]
    public async Task A_new_reference_is_resolved_but_neither_quoted_nor_kept()
    {
        using var secrets = new TemporaryDirectory();
        var reference = $"ref{{file:{secrets.Write("db", "hunter2")}}}";
        await using var server = await FakeConfigServer.StartAsync(("Db:Port", "1"));
        var builder = _test.Builder(server.Endpoint, options => options.References.Files.Add(secrets.Path));
        builder.Services.AddOptions<Db>().BindConfiguration("Db").ValidateOnStart();
        using var host = builder.Build();
        await host.StartAsync(Stop);
        await server.NextReportAsync();

        var reason = (await server.AskAsync(("Db:Port", reference))).Reason;
        Assert.Contains("Db:Port", reason, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter", reason, StringComparison.Ordinal);
        Assert.Contains(
            "does not allow",
            (await server.AskAsync(("Db:Password", "ref{env:DB}"))).Reason,
            StringComparison.Ordinal
        );
        Assert.True((await server.AskAsync(("Db:Password", reference))).Accepted);

        secrets.Write("db", "rotated");
        server.Publish(("Db:Password", reference));
        await server.NextAsync(static one => one.Report?.Release == 2);
        Assert.Equal("rotated", builder.Configuration["Db:Password"]);
    }

    [Fact]
    public async Task References_are_still_refreshed_after_a_question()
    {
        using var secrets = new TemporaryDirectory();
        var reference = $"ref{{file:{secrets.Write("db", "hunter2")}}}";
        await using var server = await FakeConfigServer.StartAsync(("Db:Password", reference));
        using var settings = _test.Manager(server.Endpoint, options => options.References.Files.Add(secrets.Path));
        Assert.True((await server.AskAsync(("Db:Password", reference), ("Other", "1"))).Accepted);

        secrets.Write("db", "rotated");
        await TestHost.FollowerOf(settings).RefreshReferencesAsync();

        Assert.Equal(("rotated", null), (settings["Db:Password"], settings["Other"]));
    }

    [Fact]
    public async Task Nobody_is_asked_about_flags()
    {
        await using var server = await FakeConfigServer.StartAsync(("a", "1"));
        var builder = _test.Builder(server.Endpoint).AddConcordFlags();
        using var host = builder.Build();

        Assert.NotEmpty((await server.NextSubscribeAsync()).Instance.Validator);
        Assert.Empty((await server.NextSubscribeAsync()).Instance.Validator);
    }

    private sealed class Db
    {
        public int Port { get; set; }

        public string Password { get; set; } = "";

        public List<string> Replicas { get; set; } = [];
    }

    private sealed class Limits
    {
        public int PortMax { get; set; }
    }
}
