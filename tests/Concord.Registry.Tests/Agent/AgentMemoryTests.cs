using Concord.Admission;
using Concord.Agent;
using Concord.Agent.Cache;
using Concord.Agent.Forwarding;
using Concord.Client;
using Concord.Protocol.V1;
using Concord.Tests.Client;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Agent;

/// <summary>What an agent remembers of the answers that it has forwarded.</summary>
public sealed class AgentMemoryTests : IDisposable
{
    private readonly AgentFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Answers_are_found_again_by_equal_questions_and_by_no_others()
    {
        var question = new GetEffectiveRequest
        {
            View = new()
            {
                Application = "orders",
                Environment = "dev",
                Labels = { ["zone"] = "a", ["version"] = "1" },
            },
        };
        var equal = new GetEffectiveRequest
        {
            View = new()
            {
                Application = "orders",
                Environment = "dev",
                Labels = { ["version"] = "1", ["zone"] = "a" },
            },
        };
        Store().Remember("GetEffective", question, new EffectiveConfiguration { Version = "v1" });

        // The agent was restarted.
        var store = Store();
        Assert.Equal("v1", store.Recall("GetEffective", equal, EffectiveConfiguration.Parser)?.Version);
        Assert.Null(store.Recall("Explain", equal, EffectiveConfiguration.Parser));
        equal.View.Environment = "prod";
        Assert.Null(store.Recall("GetEffective", equal, EffectiveConfiguration.Parser));
    }

    [Fact]
    public void An_answer_that_was_on_its_way_when_a_right_was_taken_away_is_not_remembered()
    {
        var store = Store();
        var question = new GetEffectiveRequest();
        var asked = store.Era;
        store.Forbid("Explain", question);

        store.Remember("GetEffective", question, new EffectiveConfiguration { Version = "v1" }, asked);

        Assert.Null(store.Recall("GetEffective", question, EffectiveConfiguration.Parser));
    }

    [Fact]
    public void A_damaged_file_is_not_used_as_an_answer()
    {
        var store = Store();
        store.Remember("ListServices", new ListServicesRequest(), new ListServicesResponse { Revision = 7 });
        store.Flush();
        var file = Directory.GetFiles(Path.Combine(_folder.FullName, "answers")).Single();
        if (!OperatingSystem.IsWindows())
        {
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(file));
        }

        var bytes = File.ReadAllBytes(file);
        foreach (
            var damaged in new[]
            {
                bytes[..^1],
                bytes[..10],
                [],
                [.. bytes.Select(static (value, at) => at == 40 ? (byte)(value ^ 1) : value), 1],
            }
        )
        {
            File.WriteAllBytes(file, damaged);
            Assert.Null(store.Recall("ListServices", new ListServicesRequest(), ListServicesResponse.Parser));
        }
    }

    /// <summary>The servers send a release only once, and the agent may need it months later.</summary>
    [Fact]
    public void An_answer_that_the_disk_refuses_is_served_from_memory_and_written_later()
    {
        var (store, view) = (Store(), new ViewId());
        store.Remember("ConfigView", view, new EffectiveConfiguration { Release = 1 });
        store.Flush();
        var obstacle = Directory.CreateDirectory(
            Directory.GetFiles(Path.Combine(_folder.FullName, "answers")).Single() + ".new"
        );

        store.Remember("ConfigView", view, new EffectiveConfiguration { Release = 2 });
        store.Retry();
        Assert.Equal(2, store.Recall("ConfigView", view, EffectiveConfiguration.Parser)?.Release);
        Assert.Equal(1, Store().Recall("ConfigView", view, EffectiveConfiguration.Parser)?.Release);

        obstacle.Delete();
        store.Retry();
        Assert.Equal(2, Store().Recall("ConfigView", view, EffectiveConfiguration.Parser)?.Release);
    }

    [Fact]
    public async Task An_answer_that_waits_for_the_disk_is_parsed_in_a_turn()
    {
        var (store, view, stop) = (Store(), new ViewId(), TestContext.Current.CancellationToken);
        store.Remember("ConfigView", view, new EffectiveConfiguration { Release = 1 });
        store.Flush();
        Directory.CreateDirectory(Directory.GetFiles(Path.Combine(_folder.FullName, "answers")).Single() + ".new");
        store.Remember("ConfigView", view, new EffectiveConfiguration { Release = 2 });
        await store.Parsing.OccupyAsync("other", stop);

        var recalling = store.RecallAsync("ConfigView", view, EffectiveConfiguration.Parser, stop);
        store.Remember("ConfigView", view, new EffectiveConfiguration { Release = 3 });
        store.Parsing.Vacate();

        Assert.Equal(3, (await recalling)?.Release);
    }

    /// <summary>With a read each, the last streams of a burst would miss the limit and get an older release.</summary>
    [Fact]
    public async Task Streams_that_begin_together_share_a_read_until_the_answer_changes()
    {
        var (view, parser, stop) = (new ViewId(), EffectiveConfiguration.Parser, TestContext.Current.CancellationToken);
        var saved = new EffectiveConfiguration { Version = new('v', LongAnswers.UsualBytes) };
        _folder.Save(Options(), "ConfigView", view, saved);
        var admission = TestAdmission.Create();
        var store = new AnswerStore(admission, Options(), new(NullLogger.Instance)) { SoonMax = Wait.Bound };
        Task<EffectiveConfiguration?> first,
            second;

        using (await admission.Scheduler(WorkClass.AgentCacheLongRead).AcquireAsync("other", stop))
        {
            (first, second) = (RecallAsync(), RecallAsync());
        }

        Assert.Equal(saved, await first);
        Assert.Same(await first, await second);

        using (await admission.Scheduler(WorkClass.AgentCacheLongRead).AcquireAsync("other", stop))
        {
            first = RecallAsync();
            store.Remember("ConfigView", view, new EffectiveConfiguration { Release = 2 });
            Assert.Equal(2, (await RecallAsync())?.Release);
        }

        await first;

        Task<EffectiveConfiguration?> RecallAsync() => store.RecallSoonAsync("ConfigView", view, parser, stop);
    }

    [Fact]
    public async Task A_short_saved_answer_does_not_wait_for_very_long_ones()
    {
        var (view, parser, stop) = (new ViewId(), EffectiveConfiguration.Parser, TestContext.Current.CancellationToken);
        var saved = new EffectiveConfiguration { Version = new('v', LongAnswers.UsualBytes) };
        _folder.Save(Options(), "Long", view, saved);
        _folder.Save(Options(), "Short", view, new EffectiveConfiguration());
        var admission = TestAdmission.Create();
        var store = new AnswerStore(admission, Options(), new(NullLogger.Instance));
        Task waiting;

        using (await admission.Scheduler(WorkClass.AgentCacheLongRead).AcquireAsync("other", stop))
        {
            waiting = Task.WhenAll(Enumerable.Range(0, 5).Select(_ => store.RecallAsync("Long", view, parser, stop)));
            Assert.NotNull(await store.RecallAsync("Short", view, parser, stop).WaitAsync(Wait.Bound, stop));
        }

        await waiting;
    }

    [Fact]
    public void The_bytes_of_saved_answers_are_limited()
    {
        var store = Store();
        Assert.True(Saves("unused", 4000));
        store = Store();
        store.BytesMax = 10_000;

        Assert.True(Saves("first", 4000));
        Assert.False(Has("unused"));
        Assert.False(Saves("second", 4000));
        Assert.True(Saves("first", 9000));
        Assert.False(Saves("first", 11_000));
        Assert.True(Saves("second", 4000));

        bool Saves(string kind, int bytes)
        {
            store.Remember(kind, new ViewId(), new EffectiveConfiguration { Version = new('v', bytes) });
            store.Flush();
            return Has(kind);
        }

        bool Has(string kind) => store.Recall(kind, new ViewId(), EffectiveConfiguration.Parser) is not null;
    }

    [Fact]
    public void A_finished_store_does_not_write_a_late_answer()
    {
        var (store, view) = (Store(), new ViewId());
        store.Remember("ConfigView", view, new EffectiveConfiguration { Release = 1 }, mayWait: false);
        store.Finish();

        store.Remember("ConfigView", view, new EffectiveConfiguration { Release = 2 });
        store.Flush();

        Assert.Equal(1, Store().Recall("ConfigView", view, EffectiveConfiguration.Parser)?.Release);
    }

    [Fact]
    public async Task A_hanging_write_stops_no_caller()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "The test needs mkfifo.");
        var (store, view) = (Store(), new ViewId());
        store.Remember("ConfigView", view, new EffectiveConfiguration { Release = 1 });
        store.Flush();

        // Opening a pipe hangs until it has a reader.
        var pipe = Directory.GetFiles(Path.Combine(_folder.FullName, "answers")).Single() + ".new";
        using var making = System.Diagnostics.Process.Start("mkfifo", [pipe]);
        await making.WaitForExitAsync();

        await Task.Run(Use).WaitAsync(Wait.Bound);

        using var reader = File.OpenHandle(pipe, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        store.Finish();

        void Use()
        {
            store.Remember("ConfigView", view, new EffectiveConfiguration { Release = 2 });
            store.Remember("ConfigView", view, new EffectiveConfiguration { Release = 3 });
            Assert.Equal(3, store.Recall("ConfigView", view, EffectiveConfiguration.Parser)?.Release);
            store.ForgetAll();
            Assert.Null(store.Recall("ConfigView", view, EffectiveConfiguration.Parser));
        }
    }

    [Fact]
    public async Task A_hanging_read_stops_no_caller_that_can_ask_the_servers()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "The test needs mkfifo.");
        var (store, view, parser) = (Store(), new ViewId(), EffectiveConfiguration.Parser);
        var stop = TestContext.Current.CancellationToken;
        store.Remember("ConfigView", view, new EffectiveConfiguration { Release = 1 });
        store.Flush();

        // Opening a pipe hangs until it has a writer.
        var file = Directory.GetFiles(Path.Combine(_folder.FullName, "answers")).Single();
        var pipe = Path.Combine(_folder.FullName, "pipe");
        using var making = System.Diagnostics.Process.Start("mkfifo", [pipe]);
        await making.WaitForExitAsync(stop);
        File.Delete(file);
        File.CreateSymbolicLink(file, pipe);

        var reading = Task.Run(() => store.RecallSoonAsync("ConfigView", view, parser, stop), stop);
        Assert.Null(await reading.WaitAsync(Wait.Bound, stop));

        File.OpenHandle(pipe, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite).Dispose();
    }

    [Fact]
    public async Task A_write_without_memory_is_logged_and_repeated()
    {
        var (attempts, written, logger) = (0, new TaskCompletionSource(), new Events());

        new DiskWriter(Write, new(logger)).Write();

        await written.Task.WaitAsync(Wait.Bound);
        Assert.Equal([nameof(AgentLog.RepeatingWrite)], logger.Names);

        void Write()
        {
            if (++attempts == 1)
            {
                throw new InsufficientMemoryException();
            }

            written.SetResult();
        }
    }

    [Fact]
    public void Answers_that_could_not_be_deleted_are_not_served_and_are_deleted_later()
    {
        var (store, secret, allowed) = (Store(), new ViewId { Application = "secret" }, new ViewId());
        store.Remember("ConfigView", secret, new EffectiveConfiguration());
        var folder = Path.Combine(_folder.FullName, "answers");
        Directory.Move(folder, folder + ".away");
        File.WriteAllBytes(folder, []);

        store.ForgetAll();
        store.Retry();
        File.Delete(folder);
        Directory.Move(folder + ".away", folder);
        store.Remember("ConfigView", allowed, new EffectiveConfiguration());

        Assert.Equal((false, true), Known(store));
        store.Retry();
        Assert.Equal((false, true), Known(Store()));

        (bool, bool) Known(AnswerStore one) =>
            (
                one.Recall("ConfigView", secret, EffectiveConfiguration.Parser) is not null,
                one.Recall("ConfigView", allowed, EffectiveConfiguration.Parser) is not null
            );
    }

    /// <summary>An agent that runs for years gets very many different requests, most of them only once.</summary>
    [Fact]
    public void Answers_that_nobody_needs_any_more_make_room_for_new_ones()
    {
        var (used, fresh) = (new ListServicesRequest { Prefix = "used" }, new ListServicesRequest { Prefix = "new" });
        Store().Remember("ListServices", used, new ListServicesResponse { Revision = 1 });
        var folder = Path.Combine(_folder.FullName, "answers");
        for (var n = 0; n < AnswerStore.FilesMax; n++)
        {
            File.WriteAllBytes(Path.Combine(folder, $"{n}"), []);
        }

        var store = Store();
        Assert.NotNull(store.Recall("ListServices", used, ListServicesResponse.Parser));
        store.Remember("ListServices", fresh, new ListServicesResponse { Revision = 2 });

        Assert.Equal(2, store.Recall("ListServices", fresh, ListServicesResponse.Parser)?.Revision);
        Assert.Equal(1, store.Recall("ListServices", used, ListServicesResponse.Parser)?.Revision);
        Assert.Equal(AnswerStore.FilesMax, Directory.GetFiles(folder).Length);
    }

    [Fact]
    public void A_view_of_instances_is_what_its_messages_make_it()
    {
        var table = new InstanceTable();
        table.Set(
            new()
            {
                Revision = 5,
                View = 50,
                Instances = { One("shop", "b"), One("shop", "a"), One("web", "x") },
                Services =
                {
                    new ServiceSummary { Name = "shop", Total = 2 },
                    new ServiceSummary { Name = "web", Total = 1 },
                },
            }
        );
        table.Apply(
            new()
            {
                FromRevision = 5,
                Revision = 9,
                View = 90,
                Set = { One("shop", "c"), One("shop", "a", InstanceState.Critical) },
                Removed =
                {
                    new WatchServicesResponse.Types.Removed { Service = "web", Id = "x" },
                },
                Services =
                {
                    new ServiceSummary { Name = "shop", Total = 3 },
                    new ServiceSummary { Name = "web", Total = 0 },
                },
            }
        );

        var view = table.Full();
        Assert.Equal((9, 90UL), (view.Revision, view.View));
        Assert.Equal(
            ["a Critical", "b Passing", "c Passing"],
            view.Instances.Select(static one => $"{one.Id} {one.State}")
        );
        Assert.Equal("shop 3", Assert.Single(view.Services.Select(static one => $"{one.Name} {one.Total}")));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Subscriptions_that_the_servers_do_not_accept_are_not_all_kept(bool areRefusalsRead)
    {
        const int Last = 1000;
        var table = new ConfigTable();
        for (var i = 0; i <= Last; i++)
        {
            table.Asked(new() { Subscribe = new() { Subscription = i } });
            if (areRefusalsRead && i is > 0 and < Last)
            {
                Assert.NotNull(table.Refused(i));
            }
        }

        var kept = Enumerable
            .Range(0, Last + 1)
            .Where(i => table.Answered(new() { Subscription = i, Full = new() }, static _ => null) is not null)
            .ToList();

        Assert.Equal(ConfigTable.SubscriptionsMax, kept.Count);
        Assert.Contains(0, kept);
        Assert.Equal(areRefusalsRead, kept.Contains(Last));
    }

    [Theory]
    [InlineData(false, 0)]
    [InlineData(true, 0)]
    [InlineData(true, 1000)]
    public void A_late_answer_for_one_view_is_not_stored_as_another_view(bool unsubscribes, int others)
    {
        var table = new ConfigTable();
        Subscribe(0, "test");
        Subscribe(1, "dev");
        if (unsubscribes)
        {
            table.Asked(new() { Unsubscribe = new() { Subscription = 1 } });
        }

        for (var i = 2; i < 2 + others; i++)
        {
            Subscribe(i, "dev");
            table.Asked(new() { Unsubscribe = new() { Subscription = i } });
        }

        Subscribe(1, "prod");
        Assert.Null(StoredAs(1));
        Subscribe(1, "prod");
        Assert.Null(StoredAs(1));

        // A client repeats a refused subscription with its number, and takes a higher number for a new one.
        table.Refused(0);
        Subscribe(0, "test");
        Subscribe(2 + others, "prod");
        Assert.Equal(("test", "prod"), (StoredAs(0), StoredAs(2 + others)));

        void Subscribe(int number, string environment) =>
            table.Asked(
                new()
                {
                    Subscribe = new()
                    {
                        Subscription = number,
                        View = new() { Environment = environment },
                    },
                }
            );

        string? StoredAs(int number) =>
            table.Answered(new() { Subscription = number, Full = new() }, static _ => null)?.View.Environment;
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_slow_stream_does_not_save_a_view_again_that_was_withdrawn_or_forbidden(bool isForbidden)
    {
        var (store, time, view) = (Store(), new FakeTimeProvider(), new ViewId());
        var (slow, fast) = (new StreamBacklog(store, time), new StreamBacklog(store, time));
        Assert.True(Saves(slow));
        Assert.True(Saves(fast));
        await fast.PassAsync(Task.CompletedTask);
        var read = new TaskCompletionSource();
        var passing = slow.PassAsync(read.Task);
        Action<string, ViewId> refuse = isForbidden ? store.Forbid : store.Forget;
        refuse("ConfigView", view);
        time.Advance(TimeSpan.FromMinutes(1));
        read.SetResult();
        await passing;

        // Several messages have waited.
        Assert.False(Saves(slow));
        await slow.PassAsync(Task.CompletedTask);
        Assert.False(Saves(slow));
        await slow.PassAsync(Task.CompletedTask);

        Assert.True(Saves(fast));
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.True(Saves(slow));

        bool Saves(StreamBacklog stream)
        {
            var content = new EffectiveConfiguration { Version = Guid.NewGuid().ToString() };
            store.Remember("ConfigView", view, content, stream.Arrived());
            return content.Equals(store.Recall("ConfigView", view, EffectiveConfiguration.Parser));
        }
    }

    [Fact]
    public void A_slow_stream_does_not_save_an_older_release_over_a_newer_one()
    {
        var order = new ViewOrder();
        using (var slow = Subscribe(new(order)))
        {
            Assert.True(slow.TrySave(1, revision: 10));
            using (var fast = Subscribe(new(order)))
            {
                Assert.True(fast.TrySave(1, revision: 30));
            }

            Assert.False(slow.TrySave(1, revision: 20));
            Assert.False(Subscribe(slow).TrySave(1, revision: 20));
            Assert.True(slow.TrySave(1, revision: 30));

            // The servers were restored from a backup.
            using var later = Subscribe(new(order));
            Assert.True(later.TrySave(1, revision: 5));
        }

        Assert.Equal(0, order.Count);

        static ConfigTable Subscribe(ConfigTable table)
        {
            table.Asked(new() { Subscribe = new() { Subscription = 1 } });
            return table;
        }
    }

    [Fact]
    public void A_configuration_is_followed_from_what_was_known_and_never_from_something_else()
    {
        var table = new ConfigTable();
        var view = new ViewId { Application = "orders", Environment = "dev" };
        table.Asked(
            new()
            {
                Subscribe = new() { Subscription = 3, View = view },
            }
        );
        EffectiveConfiguration known = new()
        {
            Version = "v1",
            Settings =
            {
                new Setting { Key = "A", Value = "1" },
                new Setting { Key = "B", Value = "2" },
            },
        };
        var delta = new WatchConfigResponse
        {
            Subscription = 3,
            Delta = new()
            {
                FromVersion = "v1",
                Version = "v2",
                Release = 2,
                Revision = 8,
                Set =
                {
                    new Setting { Key = "C", Value = "3" },
                },
                Removed = { "A" },
            },
        };

        Assert.Null(table.Answered(new() { Subscription = 4, Full = known }, _ => null));
        Assert.Null(table.Answered(delta, _ => null));
        Assert.Null(table.Answered(delta, _ => new() { Version = "v0" }));
        var (which, content) = table.Answered(delta, asked => asked.Equals(view) ? known : null)!.Value;
        Assert.Equal((view, "v2", 2L), (which, content.Version, content.Release));
        Assert.Equal(["B=2", "C=3"], content.Settings.Select(static one => $"{one.Key}={one.Value}"));

        table.Asked(new() { Unsubscribe = new() { Subscription = 3 } });
        Assert.Null(table.Answered(new() { Subscription = 3, Full = known }, _ => null));
    }

    [Fact]
    public void When_a_right_is_taken_away_nothing_is_remembered_but_what_the_servers_still_say()
    {
        var store = Store();
        var (lost, kept) = (
            new ViewId { Application = "secrets", Environment = "prod" },
            new ViewId { Application = "orders", Environment = "prod" }
        );
        var effective = new GetEffectiveRequest { View = lost };
        EffectiveConfiguration content = new() { Version = "v1" };
        store.Remember("ConfigView", lost, content);
        store.Remember("GetEffective", effective, content);
        var table = new ConfigTable();
        table.Asked(
            new()
            {
                Subscribe = new() { Subscription = 1, View = kept },
            }
        );
        store.Remember(
            "ConfigView",
            kept,
            table.Answered(new() { Subscription = 1, Full = content }, _ => null, store.Era)!.Value.Content,
            store.Era
        );
        var before = store.Era;

        store.Forbid("GetEffective", effective);

        Assert.Null(store.Recall("GetEffective", effective, EffectiveConfiguration.Parser));
        Assert.Null(store.Recall("ConfigView", lost, EffectiveConfiguration.Parser));

        // An answer that was on its way comes too late. A heartbeat says that the other view is still right.
        store.Remember("ConfigView", lost, content, before);
        Assert.Null(store.Recall("ConfigView", lost, EffectiveConfiguration.Parser));
        var heartbeat = new WatchConfigResponse
        {
            Subscription = 1,
            Heartbeat = new() { Revision = 9 },
        };
        store.Remember("ConfigView", kept, table.Answered(heartbeat, _ => null, store.Era)!.Value.Content, store.Era);
        Assert.Null(table.Answered(heartbeat, _ => null, store.Era));

        // A process that repeats a forbidden request does not affect the others.
        store.Forbid("GetEffective", effective);
        Assert.Equal("v1", store.Recall("ConfigView", kept, EffectiveConfiguration.Parser)?.Version);
    }

    /// <summary>An overloaded server may soon be unreachable, and then the remembered answer is needed.</summary>
    [Theory]
    [InlineData(StatusCode.ResourceExhausted, "too_many_requests", true)]
    [InlineData(StatusCode.Internal, "unreadable", true)]
    [InlineData(StatusCode.FailedPrecondition, "unreadable", true)]
    [InlineData(StatusCode.FailedPrecondition, "too_large", true)]
    [InlineData(StatusCode.NotFound, "unknown_application", false)]
    [InlineData(StatusCode.PermissionDenied, "permission_denied", false)]
    public async Task A_saved_answer_survives_a_temporary_server_error(StatusCode status, string code, bool isKept)
    {
        var options = Options();
        await using var client = new ConcordClient(TestClients.Options(TestClients.Dead()));
        var (store, view) = (Store(), new ViewId { Application = "orders", Environment = "prod" });
        store.Remember("ConfigView", view, new EffectiveConfiguration { Version = "v1" });

        new Upstream(TestAdmission.Create(), client, options, store, new(NullLogger.Instance)).Refused(
            "ConfigView",
            view,
            new ConcordServerException(status, new() { Code = code, Message = "No." }, null)
        );

        Assert.Equal(isKept, store.Recall("ConfigView", view, EffectiveConfiguration.Parser) is not null);
    }

    private static ServiceInstance One(string service, string id, InstanceState state = InstanceState.Passing) =>
        new()
        {
            Service = service,
            Id = id,
            State = state,
        };

    private AnswerStore Store() => _folder.OpenStore(Options());

    private AgentOptions Options() =>
        new()
        {
            Name = "a",
            Endpoints = [],
            Listen = new(System.Net.IPAddress.Loopback, 0),
            GossipListen = new(System.Net.IPAddress.Loopback, 0),
            DataDir = _folder.FullName,
        };

    private sealed class Events : ILogger
    {
        public List<string?> Names { get; } = [];

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        ) => Names.Add(eventId.Name);
    }
}
