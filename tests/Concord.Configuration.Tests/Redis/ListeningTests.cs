using System.IO.Pipelines;
using Concord.Api.Redis;
using Concord.Configuration.Delivery;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Mvcc;
using Concord.Store;
using Microsoft.Extensions.DependencyInjection;

namespace Concord.Tests.Redis;

/// <summary>
/// Tests what clients receive after a release: keyspace notifications and invalidations for client-side caching.
/// </summary>
public sealed class ListeningTests
{
    [Fact]
    public async Task A_release_is_announced_on_the_channels_of_the_keys_that_it_changes()
    {
        await using var server = await RedisPortServer.StartAsync();
        await server.ReleaseAsync("orders/default", "a=1");
        await server.ReleaseAsync("orders/prod", "b=1");
        await server.ReleaseAsync("other/default", "a=1");
        using var client = await server.ConnectAsync();
        await client.AskAsync("SUBSCRIBE __keyspace@0__:Orders/production");
        await client.AskAsync("PSUBSCRIBE __key*__:*");

        // prod does not override this key, so both views change.
        await server.ReleaseAsync("orders/default", "a=2");
        Assert.Equal(Text("message", "__keyspace@0__:Orders/production", "hset"), await client.ReadAsync());
        Assert.Equal(Text("pmessage", "__key*__:*", "__keyspace@0__:orders", "hset"), await client.ReadAsync());
        Assert.Equal(Text("pmessage", "__key*__:*", "__keyevent@0__:hset", "orders"), await client.ReadAsync());
        Assert.Equal(Text("pmessage", "__key*__:*", "__keyspace@0__:orders/prod", "hset"), await client.ReadAsync());
        Assert.Equal(Text("pmessage", "__key*__:*", "__keyevent@0__:hset", "orders/prod"), await client.ReadAsync());

        // prod overrides this key, so its view does not change.
        await server.ReleaseAsync("orders/default", "a=2\nb=7");
        Assert.Equal(Text("pmessage", "__key*__:*", "__keyspace@0__:orders", "hset"), await client.ReadAsync());
        Assert.Equal(Text("pmessage", "__key*__:*", "__keyevent@0__:hset", "orders"), await client.ReadAsync());

        await server.ReleaseAsync("other/default", null);
        Assert.Equal(Text("pmessage", "__key*__:*", "__keyspace@0__:other", "del"), await client.ReadAsync());
        Assert.Equal(Text("pmessage", "__key*__:*", "__keyevent@0__:del", "other"), await client.ReadAsync());
    }

    [Fact]
    public async Task A_cached_key_is_invalidated_once()
    {
        await using var server = await RedisPortServer.StartAsync();
        await server.ReleaseAsync("orders/default", "a=1");
        await server.ReleaseAsync("other/default", "a=1");
        using var client = await server.ConnectAsync();
        Assert.StartsWith(
            "-ERR Client tracking needs version 3",
            await client.AskAsync("CLIENT TRACKING on"),
            StringComparison.Ordinal
        );
        await client.AskAsync("HELLO 3");
        await client.AskAsync("CLIENT TRACKING on");
        await client.AskAsync("HGETALL orders");
        await client.AskAsync("HGET orders/prod a");

        await server.ReleaseAsync("other/default", "a=2");
        await server.ReleaseAsync("orders/default", "a=2");
        var told = await client.ReadAsync();
        Assert.StartsWith(">2\r\n$10\r\ninvalidate\r\n*2\r\n", told, StringComparison.Ordinal);
        Assert.Contains("$6\r\norders\r\n", told, StringComparison.Ordinal);
        Assert.Contains("$11\r\norders/prod\r\n", told, StringComparison.Ordinal);

        // The client has not read the key again, so it gets no invalidation.
        await server.ReleaseAsync("orders/default", "a=3");
        await client.AskAsync("HGETALL other");
        await server.ReleaseAsync("other/default", "a=3");
        Assert.Equal(">2\r\n$10\r\ninvalidate\r\n*1\r\n$5\r\nother\r\n", await client.ReadAsync());
    }

    [Fact]
    public async Task A_client_may_say_what_it_keeps()
    {
        await using var server = await RedisPortServer.StartAsync();
        await server.ReleaseAsync("orders/default", "a=1");
        await server.ReleaseAsync("other/default", "a=1");
        using var client = await server.ConnectAsync();
        await client.AskAsync("HELLO 3");
        await client.AskAsync("CLIENT TRACKING on OPTIN");
        await client.AskAsync("HGETALL orders");
        await client.AskAsync("CLIENT CACHING yes");
        await client.AskAsync("HGETALL other");
        await server.ReleaseAsync("orders/default", "a=2");
        await server.ReleaseAsync("other/default", "a=2");
        Assert.Equal(">2\r\n$10\r\ninvalidate\r\n*1\r\n$5\r\nother\r\n", await client.ReadAsync());

        await client.AskAsync("CLIENT TRACKING off");
        await client.AskAsync("CLIENT TRACKING on BCAST PREFIX ord");
        await server.ReleaseAsync("other/default", "a=3");
        await server.ReleaseAsync("orders/default", "a=3");
        Assert.Equal(">2\r\n$10\r\ninvalidate\r\n*1\r\n$6\r\norders\r\n", await client.ReadAsync());
    }

    /// <summary>
    /// A broadcast names keys as KEYS lists them. If the client has read a key by another name, that name is reported
    /// too.
    /// </summary>
    [Fact]
    public async Task A_broadcast_reaches_copies_under_any_name()
    {
        await using var server = await RedisPortServer.StartAsync();
        await server.ReleaseAsync("orders/default", "a=1");
        using var client = await server.ConnectAsync();
        await client.AskAsync("HELLO 3");
        await client.AskAsync("CLIENT TRACKING on BCAST PREFIX ord");
        await client.AskAsync("CLIENT TRACKING on BCAST PREFIX x");
        await client.AskAsync("HGETALL orders/staging");
        await server.ReleaseAsync("orders/default", "a=2");
        Assert.Equal(
            ">2\r\n$10\r\ninvalidate\r\n*2\r\n$14\r\norders/staging\r\n$6\r\norders\r\n",
            await client.ReadAsync()
        );
    }

    /// <summary>
    /// A release may be reported after the next one was published. Together, the notifications must name every changed
    /// key, even if no single release explains the change in the newest state.
    /// </summary>
    [Fact]
    public async Task Releases_that_follow_each_other_quickly_hide_no_change()
    {
        await using var server = await RedisPortServer.StartAsync();
        await server.ReleaseAsync("shared/default", "a=1\nb=1");
        await server.ReleaseAsync("orders/default", "c=1");
        await server.ReleaseAsync("orders/default/imports", "shared", ConfigFormat.Text);
        var store = server.Server.Services.GetRequiredService<ConfigStore>();
        var port = server.Server.Services.GetRequiredService<RedisPort>();

        // The first release removes the setting. The second one removes the import that it came from.
        await server.ReleaseAsync("shared/default", "d=1");
        var first = store.View().Get(ConfigKeys.Head(ConfigPath.From("shared", "default", "", [], "id")).Span)!;
        await server.ReleaseAsync("orders/default/imports", null);
        Assert.NotNull(new ReleaseChanges(new(first.ModRevision, [first]), port).Of("orders"u8));
        Assert.Null(new ReleaseChanges(new(first.ModRevision, [first]), port).Of("other"u8));
    }

    /// <summary>A watch that is behind gets both in one notice, and a client may have read between them.</summary>
    [Fact]
    public async Task A_release_and_its_rollback_do_not_cancel_each_other()
    {
        await using var server = await RedisPortServer.StartAsync();
        var store = server.Server.Services.GetRequiredService<ConfigStore>();
        var head = ConfigKeys.Head(ConfigPath.From("orders", "default", "", [], "id"));
        using var client = await server.ConnectAsync();
        await client.AskAsync("HELLO 3");
        await client.AskAsync("SUBSCRIBE __keyspace@0__:orders");
        var heads = new List<KeyVersion>();
        foreach (var content in (string[])["a=1", "a=2", "a=1"])
        {
            await server.ReleaseAsync("orders/default", content);
            await client.ReadAsync();
            heads.Add(store.View().Get(head.Span)!);
        }

        using var late = ActivatorUtilities.CreateInstance<RedisNotifier>(server.Server.Services, store);
        foreach (var change in ConfigFeed.ChangesOf(new WatchNotice.Events(0, store.View().Revision, heads[1..], 0)))
        {
            await late.TakeAsync(change);
        }

        Assert.EndsWith("hset\r\n", await client.ReadAsync(), StringComparison.Ordinal);
        Assert.EndsWith("hset\r\n", await client.ReadAsync(), StringComparison.Ordinal);
    }

    /// <summary>The connection goes back to a pool, and its next user would take the message for an answer.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_message_that_waits_is_written_in_version_2_only_while_the_client_is_subscribed(
        bool isSubscribed
    )
    {
        var pipe = new Pipe();
        var outbox = new Outbox(pipe.Reader, pipe.Writer, TimeProvider.System, TestAdmission.Scheduler(1));
        outbox.Post([new Notice.Message("__keyspace@0__:orders"u8.ToArray(), "hset"u8.ToArray())]);

        await outbox.WriteNoticesAsync(new(pipe.Writer, isVersion3: false), isSubscribed);

        Assert.Equal(isSubscribed, pipe.Writer.UnflushedBytes > 0);
    }

    /// <summary>
    /// A user who may write all keys may have written anything. Other keys and other clients must keep working.
    /// </summary>
    [Fact]
    public async Task Damage_to_one_key_concerns_nobody_else()
    {
        await using var server = await RedisPortServer.StartAsync();
        await server.ReleaseAsync("orders/default", "a=1");
        await server.ReleaseAsync("other/default", "a=1");
        using var client = await server.ConnectAsync();
        await client.AskAsync("HELLO 3");
        await client.AskAsync("CLIENT TRACKING on");
        await client.AskAsync("HGETALL orders");
        await client.AskAsync("HGETALL other");
        await server.Server.Replica.ProposeAsync(
            new WriteCommand(
                new PutOperation(ConfigKeys.Head(ConfigPath.From("other", "default", "", [], "id")), "x"u8.ToArray())
            ),
            default
        );
        await server.ReleaseAsync("orders/default", "a=2");
        Assert.Equal(">2\r\n$10\r\ninvalidate\r\n*1\r\n$6\r\norders\r\n", await client.ReadAsync());
        Assert.StartsWith("-ERR What is stored", await client.AskAsync("HGETALL other"), StringComparison.Ordinal);
        Assert.Equal("$1\r\n2\r\n", await client.AskAsync("HGET orders a"));
    }

    /// <summary>Somebody deletes all keys, with <c>etcdctl del --prefix ""</c> for example.</summary>
    [Fact]
    public async Task Keys_that_were_deleted_without_a_release_are_announced_too()
    {
        await using var server = await RedisPortServer.StartAsync();
        await server.ReleaseAsync("orders/default", "a=1");
        await server.ReleaseAsync("orders/default", "a=2");
        using var client = await server.ConnectAsync();
        await client.AskAsync("HELLO 3");
        await client.AskAsync("CLIENT TRACKING on");
        await client.AskAsync("HGETALL orders");
        using var channels = await server.ConnectAsync();
        await channels.AskAsync("PSUBSCRIBE __keyspace*");
        await server.Server.Replica.ProposeAsync(
            new WriteCommand(new DeleteOperation(KeyRange.Prefix("/concord/config/"u8.ToArray()))),
            default
        );
        Assert.Equal(">2\r\n$10\r\ninvalidate\r\n*1\r\n$6\r\norders\r\n", await client.ReadAsync());
        Assert.Equal(Text("pmessage", "__keyspace*", "__keyspace@0__:orders", "del"), await channels.ReadAsync());
    }

    /// <summary>
    /// A client that reads during a publish gets the new settings, or an invalidation after the answer.
    /// </summary>
    [Fact]
    public async Task No_copy_outlives_a_release()
    {
        await using var server = await RedisPortServer.StartAsync();
        await server.ReleaseAsync("orders/default", "a=0");
        using var client = await server.ConnectAsync();
        await client.AskAsync("HELLO 3");
        await client.AskAsync("CLIENT TRACKING on");
        for (var round = 1; round <= 20; round++)
        {
            var release = server.ReleaseAsync("orders/default", $"a={round}");
            string? copy = null;
            while (copy is null || !release.IsCompleted)
            {
                await client.SendAsync(RawRedisClient.Encode("HGET", "orders", "a"));
                var answer = await client.ReadAsync();
                while (answer.StartsWith('>'))
                {
                    copy = null;
                    answer = await client.ReadAsync();
                }

                copy = answer;
            }

            await release;
            if (!copy.Contains($"\r\n{round}\r\n", StringComparison.Ordinal))
            {
                Assert.StartsWith(">2\r\n$10\r\ninvalidate", await client.ReadAsync(), StringComparison.Ordinal);
            }
        }
    }

    private static string Text(params string[] parts) => RawRedisClient.Encode(parts);
}
