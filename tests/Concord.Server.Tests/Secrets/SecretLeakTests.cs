using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text;
using Concord.Client.Cache;
using Concord.Client.Subscriptions;
using Concord.Configuration.Encryption;
using Concord.Protocol.Etcd;
using Concord.Server.Hosting;
using Concord.Tests.Client;
using Concord.Tests.WebConsole;
using Grpc.Core;
using Microsoft.Extensions.Logging;

namespace Concord.Tests.Secrets;

/// <summary>It runs alone, because it switches on tracing for the whole process.</summary>
[CollectionDefinition(nameof(SecretLeakTests), DisableParallelization = true)]
[Collection(nameof(SecretLeakTests))]
public sealed class SecretLeakTests : SecretServers
{
    private const string Secret = "Zq7-marked-value";

    /// <summary>It is stored beside the secret, and proves that each search can find a value.</summary>
    private const string Control = "Xw3-plain-control";

    [Fact]
    public async Task A_secret_is_in_nothing_that_the_server_writes_logs_traces_or_shows()
    {
        using var telemetry = new Telemetry();
        var options = OptionsIn("data", new() { Key = Key }) with { SnapshotCount = 5 };
        await using (var server = await ConcordServer.StartAsync(options, telemetry))
        {
            await UseAsync(server, telemetry);
            await ShowEverythingAsync(server);
            await RunAsync(server, "snapshot restore ~/backup --data-dir ~/restored");
        }

        Assert.Contains("Release 1", telemetry.Text, StringComparison.Ordinal);
        Assert.Contains("span ", telemetry.Text, StringComparison.Ordinal);
        AssertClean(telemetry.Text + Control);
        AssertClean(Shown.ToString());
        foreach (var entry in (string[])["data", "backup", "etcd.db", "export", "restored"])
        {
            var path = Path.Combine(Files.Path, entry);
            var files = File.Exists(path) ? [path] : Directory.GetFiles(path, "*", SearchOption.AllDirectories);
            AssertClean(string.Concat(files.Select(static file => Encoding.Latin1.GetString(File.ReadAllBytes(file)))));
        }

        var wrong = OptionsIn("restored", new() { Key = LocalMasterKey.Generate() });
        await Assert.ThrowsAsync<MasterKeyException>(() => ConcordServer.StartAsync(wrong));
        await using var restored = await ConcordServer.StartAsync(wrong with { Secrets = options.Secrets });
        await RunAsync(restored, "secrets rotate");
        Assert.Equal(Secret + "1\n", await RunAsync(restored, "config get orders/prod Db:Password -o value --reveal"));
        Assert.Equal(
            ["secret.rotate", "secret.reveal"],
            restored.Replica.View.Audit.Entries().Select(static one => one.Event.Action).TakeLast(2)
        );
    }

    private void AssertClean(string text)
    {
        var bytes = Encoding.UTF8.GetBytes(Secret);
        string[] forms =
        [
            Secret,
            Key,
            Convert.ToHexString(bytes),
            Encoding.Latin1.GetString(Encoding.Unicode.GetBytes(Secret)),
            .. Enumerable.Range(0, 3).Select(shift => Convert.ToBase64String(bytes, shift, 12)),
        ];
        Assert.Contains(Control, text, StringComparison.Ordinal);
        Assert.All(forms, form => Assert.DoesNotContain(form, text, StringComparison.OrdinalIgnoreCase));
    }

    private async Task UseAsync(ConcordServer server, ILogger log)
    {
        await RunAsync(server, $"config put orders/prod Other={Control} Url=db://u:${{Db:Password}}@db");
        await ReleaseAsync(server, Secret + "1");
        await using var client = Connect(server);
        await using var instance = client.Subscribe(
            new("orders", "prod"),
            new()
            {
                Judge = static view =>
                    view.Release == 2
                        ? ConfigVerdict.Rejected($"Cannot open {view.Settings["Url"]}")
                        : ConfigVerdict.Accepted,
            }
        );
        await Wait.UntilAsync(() => instance.Current is not null, "the instance has its settings");
        var cache = new ConfigCacheFile(Path.Combine(Files.Path, "export"), instance.View, log);
        cache.Save(instance.Current!);

        await RunAsync(server, $"config put orders/prod Db:Password={Secret}2");
        await RunAsync(server, "config publish orders/prod -m second");
        await Wait.UntilAsync(
            async () =>
                (await RunAsync(server, "config instances -o json")).Contains(
                    "Cannot open (secret)",
                    StringComparison.Ordinal
                ),
            "the rejection is listed"
        );

        const string Put = "config put orders/prod --file - --format properties --base 1";
        await RunAsync(server, Put, 3, $"Db.Password={Secret}3");
        await RunAsync(server, Put + " -o json", 3, $"Db.Password={Secret}3");
        await RunAsync(server, "config rollback orders/prod --to 1 -m back", 1);
        await RunAsync(server, "config rollback orders/prod --to 1 -m back --confirm secrets");
        await RunAsync(server, "secrets rotate");
        await RunAsync(server, $"config put orders/prod Db:Password={Secret}4 -o json");
        await RunAsync(server, "config get orders/prod Db:Password -o value", 2);

        Assert.Equal(Secret + "1", instance.Current!.Settings["Db:Password"]);
        using var export = new Maintenance.MaintenanceClient(client.Invoker).Snapshot(new());
        await foreach (var part in export.ResponseStream.ReadAllAsync())
        {
            await File.AppendAllBytesAsync(Path.Combine(Files.Path, "etcd.db"), part.Blob.Memory);
        }
    }

    private async Task ShowEverythingAsync(ConcordServer server)
    {
        string[] lines =
        [
            "config get orders/prod",
            "config get orders/prod --release 2",
            "config explain orders/prod",
            "config diff orders/prod",
            "config publish orders/prod --dry-run",
            "config show 2",
            "config history",
            "config export orders/prod --to ~/export",
            "kv get / --prefix",
            "secrets status",
            "audit export",
            "snapshot save ~/backup",
        ];
        foreach (var line in lines)
        {
            await RunAsync(server, line);
        }

        string[] pages =
        [
            "apps/orders/prod",
            "apps/orders/prod/changes",
            "apps/orders/prod/key?key=Db:Password",
            "apps/orders/prod/documents/application/edit",
            "releases/2",
            "search?q=Zq7",
            "search?q=db",
            "secrets",
            "/v1/apps/orders/prod/effective?secrets=mask",
            "/v1/apps/orders/prod/explain",
            "/v1/secrets/status",
            "/metrics",
        ];
        using var visitor = new Visitor(server);
        foreach (var page in pages)
        {
            Shown.Append((await visitor.OpenAsync(page)).Source.Text);
        }
    }

    /// <summary>Log messages of all levels with their exceptions, and all spans of this process.</summary>
    private sealed class Telemetry : ILoggerFactory, ILogger
    {
        private readonly ConcurrentQueue<string> _lines = [];
        private readonly ActivityListener _spans;

        public Telemetry() =>
            ActivitySource.AddActivityListener(
                _spans = new()
                {
                    ShouldListenTo = static _ => true,
                    Sample = static (ref _) => ActivitySamplingResult.AllData,
                    ActivityStopped = span =>
                        _lines.Enqueue(
                            $"span {span.DisplayName} {span.StatusDescription} "
                                + string.Concat(span.TagObjects.Concat(span.Events.SelectMany(static one => one.Tags)))
                        ),
                }
            );

        public string Text => string.Join('\n', _lines);

        public void Log<T>(
            LogLevel logLevel,
            EventId eventId,
            T state,
            Exception? exception,
            Func<T, Exception?, string> formatter
        ) => _lines.Enqueue($"{formatter(state, exception)} {exception}");

        public bool IsEnabled(LogLevel logLevel) => true;

        public IDisposable? BeginScope<T>(T state)
            where T : notnull => null;

        public ILogger CreateLogger(string categoryName) => this;

        public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

        public void Dispose() => _spans.Dispose();
    }
}
