using Concord.Protocol.Etcd;
using Concord.Server.CommandLine;
using Concord.Settings;
using Concord.Tests.Rules;
using Microsoft.Extensions.Logging;

namespace Concord.Tests.Settings;

public sealed class EtcdFlagsTests
{
    [Fact]
    public void A_flag_without_effect_is_accepted_with_a_warning()
    {
        var (options, problems) = Read(("max-wals", "5"), ("logger", "zap"));

        Assert.Empty(problems);
        Assert.Equal(2, options.WithoutEffect.Count);
        Assert.Contains(options.WithoutEffect, text =>
            text.StartsWith("--max-wals has no effect: ", StringComparison.Ordinal)
        );
    }

    [Theory]
    [InlineData("pre-vote", "true", null)]
    [InlineData("pre-vote", "false", "--pre-vote=false has no effect, it is always true: a member that was cut off")]
    [InlineData("enable-v2", "false", null)]
    [InlineData("enable-v2", "true", "--enable-v2=true has no effect, it is always false: the v2 API")]
    public void Another_value_for_a_fixed_setting_gets_a_warning(string flag, string value, string? warning)
    {
        var (options, problems) = Read((flag, value));

        Assert.Empty(problems);
        if (warning is null)
        {
            Assert.Empty(options.WithoutEffect);
        }
        else
        {
            Assert.StartsWith(warning, Assert.Single(options.WithoutEffect), StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("fatal")]
    [InlineData("panic")]
    public void Values_that_only_etcd_documents_are_taken(string level)
    {
        var (options, problems) = Read(("quota-backend-bytes", "-1"), ("log-format", "console"), ("log-level", level));

        Assert.Empty(problems);
        Assert.Equal(
            (long.MaxValue, LogFormat.Text, LogLevel.Critical),
            (options.QuotaBackendBytes, options.LogFormat, options.LogLevel)
        );
    }

    [Theory]
    [InlineData("-1", long.MaxValue)]
    [InlineData("0", 0)]
    [InlineData("16777216", 16 << 20)]
    public void The_memory_for_history_is_a_number_of_bytes_or_unlimited(string text, long bytes)
    {
        var (options, problems) = Read(("history-memory-bytes", text));

        Assert.Empty(problems);
        Assert.Equal(bytes, options.HistoryMemoryBytes);
    }

    [Fact]
    public void The_manifests_of_kubeadm_start_a_member()
    {
        (string, string)[] common =
        [
            ("name", "control-1"),
            ("data-dir", "/var/lib/etcd"),
            ("snapshot-count", "10000"),
            ("listen-metrics-urls", "http://127.0.0.1:2381"),
            ("advertise-client-urls", "http://10.0.0.1:2379"),
            ("listen-client-urls", "http://127.0.0.1:2379,http://10.0.0.1:2379"),
            ("initial-advertise-peer-urls", "http://10.0.0.1:2380"),
            ("listen-peer-urls", "http://10.0.0.1:2380"),
            ("initial-cluster", "control-1=http://10.0.0.1:2380"),
        ];

        var older = Read([
            .. common,
            ("experimental-initial-corrupt-check", "true"),
            ("experimental-watch-progress-notify-interval", "5s"),
        ]);
        var newer = Read([
            .. common,
            ("feature-gates", "InitialCorruptCheck=true"),
            ("watch-progress-notify-interval", "5s"),
        ]);

        Assert.Empty(older.Problems);
        Assert.Empty(newer.Problems);
        Assert.Equal(TimeSpan.FromSeconds(5), older.Options.WatchProgressNotifyInterval);
    }

    [Fact]
    public void Etcds_variables_count_after_this_servers_own()
    {
        var variables = new Dictionary<string, string>
        {
            ["ETCD_NAME"] = "a",
            ["ETCD_MAX_TXN_OPS"] = "7",
            ["CONCORD_NAME"] = "b",
            ["ETCD_LOG_LEVEL"] = "fatal",
            ["ETCD_LOG_FORMAT"] = "console",
        };

        var (options, problems) = ServerOptionsReader.Read(
            new Dictionary<string, string>(),
            variables.GetValueOrDefault
        );

        Assert.Empty(problems);
        Assert.Equal(
            ("b", 7, LogLevel.Critical, LogFormat.Text),
            (options.Name, options.MaxTxnOps, options.LogLevel, options.LogFormat)
        );
    }

    [Theory]
    [InlineData("CONCORD_DATADIR", "CONCORD_DATA_DIR")]
    [InlineData("CONCORD_LISTEN_CLIENT_URL", "CONCORD_LISTEN_CLIENT_URLS")]
    [InlineData("CONCORD_ENDPOINTS", null)]
    [InlineData("CONCORD_SERVICE_HOST", null)]
    [InlineData("CONCORD_PORT_2379_TCP", null)]
    [InlineData("CONCORD_NAME", null)]
    [InlineData("PATH", null)]
    public void A_misspelt_variable_is_named(string variable, string? meant) =>
        Assert.Equal(
            meant is null ? [] : [$"{variable} is not known; did you mean {meant}?"],
            ServerOptionsReader.Misspelt([variable])
        );

    [Theory]
    [InlineData("0s")]
    [InlineData("0")]
    [InlineData("-1s")]
    public void Clients_need_not_be_asked_whether_they_are_there(string interval) =>
        Assert.Equal(TimeSpan.Zero, Read(("grpc-keepalive-interval", interval)).Options.GrpcKeepaliveInterval);

    [Theory]
    [InlineData("wal-dir", "/fast", "--data-dir")]
    [InlineData("proxy", "on", "there is no proxy mode")]
    [InlineData("proxy", "off", null)]
    public void A_flag_whose_effect_would_be_missing_is_refused_with_the_remedy(
        string flag,
        string value,
        string? remedy
    )
    {
        var (options, problems) = Read((flag, value));

        Assert.Empty(options.WithoutEffect);
        if (remedy is null)
        {
            Assert.Empty(problems);
        }
        else
        {
            var problem = Assert.Single(problems);
            Assert.Equal($"--{flag}", problem.Where);
            Assert.Contains(remedy, problem.What, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("5s", 5_000)]
    [InlineData("5000", 5_000)]
    [InlineData("1m30s", 90_000)]
    public void Times_are_written_as_etcd_writes_them_or_in_milliseconds(string text, int milliseconds) =>
        Assert.Equal(
            TimeSpan.FromMilliseconds(milliseconds),
            Read(("watch-progress-notify-interval", text)).Options.WatchProgressNotifyInterval
        );

    [Theory]
    [InlineData("5 s")]
    [InlineData("99ms")]
    [InlineData("5w")]
    [InlineData("")]
    public void Other_times_are_refused(string text) =>
        Assert.Contains(
            "milliseconds, or a time such as 5s",
            Assert.Single(Read(("watch-progress-notify-interval", text)).Problems).What,
            StringComparison.Ordinal
        );

    [Fact]
    public void The_page_on_compatibility_names_every_hidden_flag_and_every_method()
    {
        var page = File.ReadAllText(Path.Combine(Repository.Root, "docs", "reference", "etcd-compatibility.md"));

        Assert.All(EtcdFlags.All, flag => Assert.Contains($"`{flag.Option}`", page, StringComparison.Ordinal));
        Assert.All(
            new[]
            {
                EtcdserverpbReflection.Descriptor,
                V3LockpbReflection.Descriptor,
                V3ElectionpbReflection.Descriptor,
            }
                .SelectMany(file => file.Services)
                .SelectMany(service => service.Methods),
            method => Assert.Matches($@"\b{method.Name}\b", page)
        );
    }

    private static (ServerOptions Options, IReadOnlyList<OptionProblem> Problems) Read(
        params (string Name, string Value)[] flags
    ) => ServerOptionsReader.Read(flags.ToDictionary(flag => flag.Name, flag => flag.Value), static _ => null);
}
