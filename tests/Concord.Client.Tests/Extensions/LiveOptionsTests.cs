using System.ComponentModel.DataAnnotations;
using Concord.Extensions;
using Concord.Tests.Client;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Outcome = Concord.Protocol.V1.WatchConfigRequest.Types.Outcome;

namespace Concord.Tests.Extensions;

public sealed class LiveOptionsTests : IDisposable
{
    private readonly TestHost _test = new();

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public void Dispose() => _test.Dispose();

    [Fact]
    public async Task A_monitor_fires_once_for_a_change_that_concerns_it_and_never_for_another()
    {
        await using var server = await FakeConfigServer.StartAsync(
            ("Pricing:Discount", "0.1"),
            ("Features:FreeShipping", "false")
        );
        var builder = _test.Builder(server.Endpoint);
        AddPricing(builder.Services);
        // A second binding reports each change twice.
        builder.Services.Configure<Pricing>(builder.Configuration.GetSection("Pricing"));
        using var host = await StartAsync(builder);
        var monitor = host.Services.GetRequiredService<IOptionsMonitor<Pricing>>();
        var fired = new Signal<Pricing>();
        using var registration = monitor.OnChange(fired.Add);
        var before = monitor.CurrentValue;

        server.Publish(("Pricing:Discount", "0.1"), ("Features:FreeShipping", "true"));
        await server.NextAsync(request => request.Report?.Release == 2);
        Assert.Equal(0, fired.Count);
        Assert.Same(before, monitor.CurrentValue);

        server.Publish(("Pricing:Discount", "0.2"), ("Features:FreeShipping", "true"));
        await server.NextAsync(request => request.Report?.Release == 3);
        Assert.Equal(1, fired.Count);
        Assert.Equal(0.2m, (await fired.NextAsync()).Discount);
        Assert.Equal(0.2m, monitor.CurrentValue.Discount);
    }

    /// <summary>Code that listens for changes but has never read the value has the same protection.</summary>
    [Fact]
    public async Task A_listener_that_has_not_read_the_options_hears_of_their_changes_only()
    {
        await using var server = await FakeConfigServer.StartAsync(
            ("Pricing:Discount", "0.1"),
            ("Features:FreeShipping", "false")
        );
        var builder = _test.Builder(server.Endpoint);
        builder.Services.AddOptions<Pricing>().BindConfiguration("Pricing").ValidateDataAnnotations();
        using var host = await StartAsync(builder);
        var fired = new Signal<Pricing>();
        using var registration = host.Services.GetRequiredService<IOptionsMonitor<Pricing>>().OnChange(fired.Add);

        server.Publish(("Pricing:Discount", "0.1"), ("Features:FreeShipping", "true"));
        await server.NextAsync(request => request.Report?.Release == 2);
        Assert.Equal(0, fired.Count);

        server.Publish(("Pricing:Discount", "7"), ("Features:FreeShipping", "true"));
        await server.NextAsync(request => request.Report is { Release: 3, Outcome: Outcome.Rejected });
        server.Publish(("Pricing:Discount", "0.2"), ("Features:FreeShipping", "true"));
        await server.NextAsync(request => request.Report?.Release == 4);
        Assert.Equal(1, fired.Count);
    }

    /// <summary>
    /// A service creates its options while releases arrive. The options must not keep the first values.
    /// </summary>
    [Fact]
    public async Task A_release_that_arrives_while_options_are_first_made_is_not_missed()
    {
        await using var server = await FakeConfigServer.StartAsync(("Pricing:Discount", "0.1"));
        var builder = _test.Builder(server.Endpoint);
        var making = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var released = new ManualResetEventSlim();
        builder
            .Services.AddOptions<Pricing>()
            .BindConfiguration("Pricing")
            .PostConfigure(_ =>
            {
                making.TrySetResult();
                released.Wait(Wait.Bound);
            });
        using var host = await StartAsync(builder);
        var monitor = host.Services.GetRequiredService<IOptionsMonitor<Pricing>>();
        var first = Task.Run(() => monitor.CurrentValue, Stop);
        await making.Task.WaitAsync(Wait.Bound, Stop);

        server.Publish(("Pricing:Discount", "0.2"));
        await server.NextAsync(request => request.Report?.Release == 2);
        released.Set();
        await first;

        Assert.Equal(0.2m, monitor.CurrentValue.Discount);
    }

    /// <summary>If options cannot be created yet, it must still be possible to listen for their changes.</summary>
    [Fact]
    public async Task One_can_listen_for_options_that_are_not_valid_yet()
    {
        await using var server = await FakeConfigServer.StartAsync(("Pricing:Discount", "7"));
        var builder = _test.Builder(server.Endpoint);
        builder.Services.AddOptions<Pricing>().BindConfiguration("Pricing").ValidateDataAnnotations();
        using var host = await StartAsync(builder);
        var fired = new Signal<Pricing>();
        using var registration = host.Services.GetRequiredService<IOptionsMonitor<Pricing>>().OnChange(fired.Add);

        server.Publish(("Pricing:Discount", "0.2"));

        Assert.Equal(0.2m, (await fired.NextAsync()).Discount);
    }

    [Theory]
    [InlineData("7", "Discount must lie between 0 and 0.9.")]
    [InlineData("much", "Pricing:Discount")]
    public async Task A_bad_value_leaves_every_consumer_as_it_was_and_is_reported_as_rejected(string bad, string reason)
    {
        await using var server = await FakeConfigServer.StartAsync(
            ("Pricing:Discount", "0.1"),
            ("Pricing:Currency", "EUR")
        );
        var builder = _test.Builder(server.Endpoint);
        AddPricing(builder.Services);
        using var host = await StartAsync(builder);
        var monitor = host.Services.GetRequiredService<IOptionsMonitor<Pricing>>();
        var fired = new Signal<Pricing>();
        using var registration = monitor.OnChange(fired.Add);
        Assert.Equal((1L, Outcome.Applied), Of(await server.NextReportAsync()));

        server.Publish(("Pricing:Discount", bad), ("Pricing:Currency", "USD"));
        var report = await server.NextReportAsync();

        Assert.Equal((2L, Outcome.Rejected), Of(report));
        Assert.Contains(reason, report.Reason, StringComparison.Ordinal);
        Assert.Equal((0.1m, "EUR"), (monitor.CurrentValue.Discount, monitor.CurrentValue.Currency));
        using (var scope = host.Services.CreateScope())
        {
            var snapshot = scope.ServiceProvider.GetRequiredService<IOptionsSnapshot<Pricing>>().Value;
            Assert.Equal((0.1m, "EUR"), (snapshot.Discount, snapshot.Currency));
        }

        Assert.Equal("EUR", host.Services.GetRequiredService<IConfiguration>()["Pricing:Currency"]);
        Assert.Equal(0, fired.Count);
        var view = Assert.Single(host.Services.GetRequiredService<ConcordStatus>().Views);
        Assert.Equal((1L, 2L), (view.Release, view.RejectedRelease));

        server.Publish(("Pricing:Discount", "0.3"), ("Pricing:Currency", "USD"));
        Assert.Equal((3L, Outcome.Applied), Of(await server.NextReportAsync()));
        Assert.Equal((0.3m, "USD"), (monitor.CurrentValue.Discount, monitor.CurrentValue.Currency));
        Assert.Equal(1, fired.Count);
    }

    [Fact]
    public async Task Each_retry_validates_once_more_even_if_a_member_is_behind()
    {
        await using var server = await FakeConfigServer.StartAsync(("Pricing:Discount", "0.1"));
        var builder = _test.Builder(server.Endpoint);
        var isRepaired = new TaskCompletionSource();
        builder
            .Services.AddOptions<Pricing>()
            .BindConfiguration("Pricing")
            .Validate(one => one.Discount == 0.1m || isRepaired.Task.IsCompleted)
            .ValidateOnStart();
        using var host = await StartAsync(builder);
        var fired = new Signal<Pricing>();
        using var registration = host.Services.GetRequiredService<IOptionsMonitor<Pricing>>().OnChange(fired.Add);
        server.Publish(("Pricing:Discount", "0.2"));
        var version = (await server.NextAsync(static one => one.Report?.Release == 2)).Report.Version;
        Retry(7);
        Assert.Equal(Outcome.Rejected, (await server.NextAsync(static one => one.Report?.Retry == 7)).Report.Outcome);
        isRepaired.SetResult();

        Retry(0);
        Retry(7);
        // Its release number shows that the client has handled the messages before it.
        Retry(7, release: 3);
        var unchanged = await server.NextAsync(static one => one.Report?.Release == 3);
        Retry(8, release: 3);
        var repaired = await server.NextAsync(static one => one.Report?.Retry == 8);
        Retry(9, release: 3);
        await server.NextAsync(static one => one.Report?.Retry == 9);

        Assert.Equal((Outcome.Rejected, Outcome.Applied), (unchanged.Report.Outcome, repaired.Report.Outcome));
        Assert.Equal(1, fired.Count);

        void Retry(long retry, long release = 2) =>
            server.SendRaw(number =>
                new()
                {
                    Subscription = number,
                    Delta = new()
                    {
                        FromVersion = version,
                        Version = version,
                        Release = release,
                        Retry = retry,
                    },
                }
            );
    }

    [Fact]
    public async Task Options_that_only_a_scoped_snapshot_uses_are_protected_from_their_first_use_on()
    {
        await using var server = await FakeConfigServer.StartAsync(("Pricing:Discount", "0.1"));
        var builder = _test.Builder(server.Endpoint);
        builder.Services.AddOptions<Pricing>().BindConfiguration("Pricing").ValidateDataAnnotations();
        using var host = await StartAsync(builder);
        Assert.Equal(0.1m, Snapshot(host).Discount);

        server.Publish(("Pricing:Discount", "7"));
        await server.NextAsync(request => request.Report is { Outcome: Outcome.Rejected });

        Assert.Equal(0.1m, Snapshot(host).Discount);
    }

    [Fact]
    public async Task Named_options_are_judged_and_announced_by_name()
    {
        await using var server = await FakeConfigServer.StartAsync(("Eu:Discount", "0.1"), ("Us:Discount", "0.2"));
        var builder = _test.Builder(server.Endpoint);
        builder.Services.AddOptions<Pricing>("eu").BindConfiguration("Eu").ValidateDataAnnotations().ValidateOnStart();
        builder.Services.AddOptions<Pricing>("us").BindConfiguration("Us").ValidateDataAnnotations().ValidateOnStart();
        using var host = await StartAsync(builder);
        var monitor = host.Services.GetRequiredService<IOptionsMonitor<Pricing>>();
        var fired = new Signal<string?>();
        using var registration = monitor.OnChange((_, name) => fired.Add(name));

        server.Publish(("Eu:Discount", "0.1"), ("Us:Discount", "8"));
        var report = await server.NextAsync(request => request.Report is { Outcome: Outcome.Rejected });
        Assert.Contains("Pricing 'us'", report.Report.Reason, StringComparison.Ordinal);

        server.Publish(("Eu:Discount", "0.15"), ("Us:Discount", "0.2"));
        Assert.Equal("eu", await fired.NextAsync());
        await server.NextAsync(request => request.Report?.Release == 3);
        Assert.Equal(1, fired.Count);
        Assert.Equal((0.15m, 0.2m), (monitor.Get("eu").Discount, monitor.Get("us").Discount));
    }

    [Fact]
    public async Task A_validator_that_reads_other_options_sees_the_same_candidate()
    {
        await using var server = await FakeConfigServer.StartAsync(
            ("Pricing:Discount", "0.1"),
            ("Limits:Discount", "0.2")
        );
        var builder = _test.Builder(server.Endpoint);
        builder.Services.AddOptions<Limits>().BindConfiguration("Limits");
        builder
            .Services.AddOptions<Pricing>()
            .BindConfiguration("Pricing")
            .ValidateOnStart()
            .Validate<IOptionsMonitor<Limits>>(
                (pricing, limits) => pricing.Discount <= limits.CurrentValue.Discount,
                "Discount is above the limit."
            );
        using var host = await StartAsync(builder);

        server.Publish(("Pricing:Discount", "0.5"), ("Limits:Discount", "0.6"));
        Assert.Equal(
            (2L, Outcome.Applied),
            Of((await server.NextAsync(request => request.Report?.Release == 2)).Report)
        );
        server.Publish(("Pricing:Discount", "0.5"), ("Limits:Discount", "0.3"));
        var report = (await server.NextAsync(request => request.Report?.Release == 3)).Report;

        Assert.Equal((3L, Outcome.Rejected), Of(report));
        Assert.Equal(0.6m, host.Services.GetRequiredService<IOptionsMonitor<Limits>>().CurrentValue.Discount);
        Assert.Equal(0.5m, host.Services.GetRequiredService<IOptionsMonitor<Pricing>>().CurrentValue.Discount);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Options_that_are_made_from_other_options_get_their_new_values(bool isLocal)
    {
        await using var server = await FakeConfigServer.StartAsync(("Limits:Discount", "1"));
        var builder = _test.Builder(server.Endpoint);
        var local = AddLocal(builder);
        AddPricingFromLimits(builder.Services);
        using var host = await StartAsync(builder);
        var monitor = host.Services.GetRequiredService<IOptionsMonitor<Pricing>>();
        Assert.Equal(1, monitor.CurrentValue.Discount);

        // .NET reverses the order of the monitors with each change.
        foreach (var number in new[] { 2, 3 })
        {
            if (isLocal)
            {
                local.Change("Limits:Discount", $"{number}");
            }
            else
            {
                server.Publish(("Limits:Discount", $"{number}"));
                await server.NextAsync(request => request.Report?.Release == number);
            }

            Assert.Equal(number, monitor.CurrentValue.Discount);
        }
    }

    [Fact]
    public async Task A_change_of_another_source_during_a_release_is_not_lost()
    {
        await using var server = await FakeConfigServer.StartAsync(("Pricing:Discount", "0.1"));
        var builder = _test.Builder(server.Endpoint);
        var local = AddLocal(builder);
        AddPricing(builder.Services);
        builder.Services.AddOptions<Limits>().BindConfiguration("Limits");
        using var host = await StartAsync(builder);
        var pricing = host.Services.GetRequiredService<IOptionsMonitor<Pricing>>();
        var limits = host.Services.GetRequiredService<IOptionsMonitor<Limits>>();
        Assert.Equal(0, limits.CurrentValue.Discount);
        var calls = 0;
        using var registration = pricing.OnChange(_ =>
        {
            if (calls++ == 0)
            {
                local.Change("Pricing:Currency", "USD");
                local.Change("Limits:Discount", "0.7");
            }
        });

        server.Publish(("Pricing:Discount", "0.2"));
        await server.NextAsync(request => request.Report?.Release == 2);

        Assert.Equal(("USD", 0.7m), (pricing.CurrentValue.Currency, limits.CurrentValue.Discount));
    }

    [Fact]
    public async Task A_listener_can_change_a_separate_configuration()
    {
        await using var server = await FakeConfigServer.StartAsync(("Pricing:Discount", "0.1"));
        var builder = _test.Builder(server.Endpoint);
        var local = new LocalSource();
        AddPricing(builder.Services);
        builder.Services.Configure<Limits>(new ConfigurationBuilder().Add(local).Build());
        using var host = await StartAsync(builder);
        var limits = host.Services.GetRequiredService<IOptionsMonitor<Limits>>();
        Assert.Equal(0, limits.CurrentValue.Discount);
        using var registration = host
            .Services.GetRequiredService<IOptionsMonitor<Pricing>>()
            .OnChange(_ => local.Change("Discount", "0.7"));

        server.Publish(("Pricing:Discount", "0.2"));
        await server.NextAsync(request => request.Report?.Release == 2);

        Assert.Equal(0.7m, limits.CurrentValue.Discount);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Options_recover_with_the_options_that_they_read(bool hasListener)
    {
        await using var server = await FakeConfigServer.StartAsync(("Limits:Discount", "x"));
        var builder = _test.Builder(server.Endpoint);
        AddPricingFromLimits(builder.Services);
        using var host = await StartAsync(builder);
        var limits = host.Services.GetRequiredService<IOptionsMonitor<Limits>>();
        var pricing = host.Services.GetRequiredService<IOptionsMonitor<Pricing>>();
        Assert.Throws<InvalidOperationException>(() => limits.CurrentValue);
        Assert.Throws<InvalidOperationException>(() => pricing.CurrentValue);
        using var registration = hasListener ? pricing.OnChange(static _ => { }) : null;

        server.Publish(("Limits:Discount", "1"));
        await server.NextAsync(request => request.Report?.Release == 2);

        Assert.Equal(1, pricing.CurrentValue.Discount);
    }

    /// <summary>That happens if a delegate logs, and the logger reads the same options.</summary>
    [Fact]
    public async Task Options_that_are_read_during_their_own_refresh_are_made_once()
    {
        await using var server = await FakeConfigServer.StartAsync(("Limits:Discount", "1"));
        var builder = _test.Builder(server.Endpoint);
        var local = AddLocal(builder);
        Action? making = null;
        builder.Services.AddOptions<Limits>().BindConfiguration("Limits").Configure(_ => making?.Invoke());
        using var host = await StartAsync(builder);
        var limits = host.Services.GetRequiredService<IOptionsMonitor<Limits>>();
        Assert.Equal(1, limits.CurrentValue.Discount);
        var made = 0;
        making = () => _ = ++made < 5 ? limits.CurrentValue : null;

        local.Change("Limits:Discount", "2");

        Assert.Equal((1, 2m), (made, limits.CurrentValue.Discount));
    }

    [Fact]
    public async Task A_listener_that_always_reloads_comes_to_an_end()
    {
        await using var server = await FakeConfigServer.StartAsync(("Pricing:Discount", "0.1"));
        var builder = _test.Builder(server.Endpoint);
        var local = AddLocal(builder);
        AddPricing(builder.Services);
        using var host = await StartAsync(builder);
        var pricing = host.Services.GetRequiredService<IOptionsMonitor<Pricing>>();
        var calls = 0;
        using var registration = pricing.OnChange(_ =>
        {
            if (++calls < 50)
            {
                local.Change("Pricing:Currency", $"{calls}");
            }
        });

        server.Publish(("Pricing:Discount", "0.2"));
        await server.NextAsync(request => request.Report?.Release == 2);

        Assert.Equal((16, "16"), (calls, pricing.CurrentValue.Currency));
    }

    [Fact]
    public async Task A_release_during_the_change_of_another_source_does_not_bring_old_values_back()
    {
        await using var server = await FakeConfigServer.StartAsync(("Limits:Discount", "1"));
        var builder = _test.Builder(server.Endpoint);
        var local = AddLocal(builder);
        AddPricingFromLimits(builder.Services);
        using var host = await StartAsync(builder);
        IOptionsMonitor<Pricing> Pricing() => host.Services.GetRequiredService<IOptionsMonitor<Pricing>>();

        // This callback runs after that of the pricing, and before that of the limits.
        host.Services.GetRequiredService<IOptionsMonitor<Limits>>();
        using var between = ((IConfiguration)builder.Configuration)
            .GetReloadToken()
            .RegisterChangeCallback(
                _ =>
                {
                    server.Publish(("Limits:Discount", "1"), ("Pricing:Currency", "USD"));
                    SpinWait.SpinUntil(() => Pricing().CurrentValue.Currency == "USD", Wait.Bound);
                },
                null
            );
        Assert.Equal(1, Pricing().CurrentValue.Discount);

        local.Change("Limits:Discount", "2");

        Assert.Equal(("USD", 2m), (Pricing().CurrentValue.Currency, Pricing().CurrentValue.Discount));
    }

    [Fact]
    public async Task A_slow_save_at_the_start_does_not_overwrite_a_newer_release()
    {
        await using var server = await FakeConfigServer.StartAsync(("a", "1"));
        var protector = new HookedProtector(() =>
        {
            server.Publish(("a", "2"));

            // This gives the newer release time to overtake. It must wait instead.
            SpinWait.SpinUntil(() => _test.File is not null, TimeSpan.FromSeconds(1));
        });
        using (await StartAsync(_test.Builder(server.Endpoint, options => options.Cache.ProtectWith(protector))))
        {
            await server.NextAsync(request => request.Report?.Release == 2);
        }

        using var later = _test.Manager(TestClients.Dead(), options => options.Cache.ProtectWith(protector));
        Assert.Equal("2", later["a"]);
    }

    [Fact]
    public async Task Options_that_were_broken_before_do_not_hold_a_release_up()
    {
        await using var server = await FakeConfigServer.StartAsync(
            ("Pricing:Discount", "7"),
            ("Limits:Discount", "0.1")
        );
        var builder = _test.Builder(server.Endpoint);
        builder.Services.AddOptions<Pricing>().BindConfiguration("Pricing").ValidateDataAnnotations();
        builder.Services.AddOptions<Limits>().BindConfiguration("Limits").ValidateOnStart();
        using var host = await StartAsync(builder);
        Assert.Throws<OptionsValidationException>(() => Snapshot(host));

        server.Publish(("Pricing:Discount", "8"), ("Limits:Discount", "0.2"));

        Assert.Equal(
            (2L, Outcome.Applied),
            Of((await server.NextAsync(request => request.Report?.Release == 2)).Report)
        );
        Assert.Equal(0.2m, host.Services.GetRequiredService<IOptionsMonitor<Limits>>().CurrentValue.Discount);
    }

    [Fact]
    public async Task A_service_that_starts_into_a_bad_release_starts_with_the_last_known_good_one()
    {
        await using var server = await FakeConfigServer.StartAsync(("Pricing:Discount", "0.1"));
        using (var host = await StartPricingAsync(server.Endpoint))
        {
            await server.NextReportAsync();
            server.Publish(("Pricing:Discount", "7"));
            await server.NextAsync(request => request.Report is { Outcome: Outcome.Rejected });
        }

        using var again = await StartPricingAsync(server.Endpoint);
        var report = await server.NextReportAsync();

        Assert.Equal((2L, Outcome.Rejected), Of(report));
        Assert.Equal(0.1m, again.Services.GetRequiredService<IOptionsMonitor<Pricing>>().CurrentValue.Discount);
        Assert.Equal("0.1", again.Services.GetRequiredService<IConfiguration>()["Pricing:Discount"]);

        server.Publish(("Pricing:Discount", "0.4"));
        await server.NextAsync(request => request.Report is { Release: 3, Outcome: Outcome.Applied });
        Assert.Equal(0.4m, again.Services.GetRequiredService<IOptionsMonitor<Pricing>>().CurrentValue.Discount);
    }

    [Fact]
    public async Task Without_a_last_known_good_one_it_does_not_start_and_writes_no_file()
    {
        await using var server = await FakeConfigServer.StartAsync(("Pricing:Discount", "7"));

        await Assert.ThrowsAsync<OptionsValidationException>(() => StartPricingAsync(server.Endpoint));

        Assert.Null(_test.File);
    }

    [Fact]
    public async Task The_file_is_written_when_the_service_has_started()
    {
        await using var server = await FakeConfigServer.StartAsync(("Pricing:Discount", "0.1"));
        var builder = _test.Builder(server.Endpoint);
        AddPricing(builder.Services);
        using var host = builder.Build();
        Assert.Null(_test.File);

        await host.StartAsync(Stop);

        Assert.NotNull(_test.File);
    }

    [Fact]
    public async Task One_options_object_never_mixes_two_releases()
    {
        await using var server = await FakeConfigServer.StartAsync(("Pair:Left", "0"), ("Pair:Right", "0"));
        var builder = _test.Builder(server.Endpoint);
        builder.Services.AddOptions<Pair>().BindConfiguration("Pair");
        using var host = await StartAsync(builder);
        var last = Task.Run(
            async () =>
            {
                for (var i = 1; i <= 200; i++)
                {
                    server.Publish(("Pair:Left", $"{i}"), ("Pair:Right", $"{i}"));
                }

                await server.NextAsync(request => request.Report?.Release == 201);
            },
            Stop
        );

        var made = 0;
        while (!last.IsCompleted || made < 100)
        {
            using var scope = host.Services.CreateScope();
            var pair = scope.ServiceProvider.GetRequiredService<IOptionsSnapshot<Pair>>().Value;
            Assert.Equal(pair.Left, pair.Right);
            made++;
        }

        await last;
    }

    private static (long Release, Outcome Outcome) Of(Concord.Protocol.V1.WatchConfigRequest.Types.Report report) =>
        (report.Release, report.Outcome);

    private static Pricing Snapshot(IHost host)
    {
        using var scope = host.Services.CreateScope();
        return scope.ServiceProvider.GetRequiredService<IOptionsSnapshot<Pricing>>().Value;
    }

    private static void AddPricing(IServiceCollection services) =>
        services.AddOptions<Pricing>().BindConfiguration("Pricing").ValidateDataAnnotations().ValidateOnStart();

    private Task<IHost> StartPricingAsync(Uri endpoint)
    {
        var builder = _test.Builder(endpoint);
        AddPricing(builder.Services);
        return StartAsync(builder);
    }

    private static async Task<IHost> StartAsync(HostApplicationBuilder builder)
    {
        var host = builder.Build();
        try
        {
            await host.StartAsync(Stop);
            return host;
        }
        catch
        {
            host.Dispose();
            throw;
        }
    }

    private static void AddPricingFromLimits(IServiceCollection services)
    {
        services.AddOptions<Limits>().BindConfiguration("Limits");
        services
            .AddOptions<Pricing>()
            .BindConfiguration("Pricing")
            .Configure<IOptionsMonitor<Limits>>((pricing, limits) => pricing.Discount = limits.CurrentValue.Discount);
    }

    private static LocalSource AddLocal(HostApplicationBuilder builder)
    {
        var local = new LocalSource();
        ((IConfigurationBuilder)builder.Configuration).Add(local);
        return local;
    }

    /// <summary>A source that announces its changes, as a file does.</summary>
    private sealed class LocalSource : ConfigurationProvider, IConfigurationSource
    {
        public IConfigurationProvider Build(IConfigurationBuilder builder) => this;

        public void Change(string key, string value)
        {
            Set(key, value);
            OnReload();
        }
    }

    private sealed class HookedProtector(Action atFirstSave) : IDataProtector
    {
        private Action? _hook = atFirstSave;

        public IDataProtector CreateProtector(string purpose) => this;

        public byte[] Protect(byte[] plaintext)
        {
            Interlocked.Exchange(ref _hook, null)?.Invoke();
            return plaintext;
        }

        public byte[] Unprotect(byte[] protectedData) => protectedData;
    }

    internal sealed class Pricing
    {
        [Range(0, 0.9, ErrorMessage = "Discount must lie between 0 and 0.9.")]
        public decimal Discount { get; set; }

        public string Currency { get; set; } = "EUR";
    }

    internal sealed class Limits
    {
        public decimal Discount { get; set; }
    }

    internal sealed class Pair
    {
        public int Left { get; set; }

        public int Right { get; set; }
    }
}
