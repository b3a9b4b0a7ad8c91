using System.Text;
using Concord.Configuration.Delivery;
using Concord.Connectors;
using Concord.Mirrors;
using Concord.Mvcc;
using Concord.Tests.Auth;
using Concord.Tests.Client;
using Microsoft.Extensions.DependencyInjection;

namespace Concord.Tests.Contract;

/// <summary>A second server plays the etcd that services read.</summary>
public sealed class MirrorContractTests : ReaderContract
{
    protected override async Task<string> ReadAsync(string user = "root")
    {
        await using var target = await AuthServer.StartAsync();
        var record = RecordFor(target);
        await using var store = MirrorStores.Open(record.Url, record.Key);
        var reader = Server.Server.Services.GetRequiredService<ConfigReader>();
        try
        {
            await new MirrorWriter(reader, "here", record, store, TestAdmission.Create()).WriteAsync(false, default);
            return Text(await store.ReadValuesAsync(Cancellation));
        }
        catch (MirrorException e) when (e.Message.StartsWith("Nothing is published", StringComparison.Ordinal))
        {
            return Missing;
        }
    }

    protected override async IAsyncEnumerable<string> FollowAsync(string user = "root")
    {
        await using var target = await AuthServer.StartAsync();
        var (record, keys) = (RecordFor(target), target.Server.Replica);
        await using var store = MirrorStores.Open(record.Url, record.Key);
        await WriteAsync(
            new PutOperation(Encoding.UTF8.GetBytes(MirrorRecords.Prefix + "m"), MirrorRecords.Encode(record))
        );
        var (revision, last) = (0L, "");
        while (true)
        {
            await Wait.UntilAsync(() => keys.View.Revision > revision, "the mirror is written");
            revision = keys.View.Revision;
            if (await store.ReadAsync(Cancellation) is { } found && Text(found.Values) != last)
            {
                yield return last = Text(found.Values);
            }
        }
    }

    private static MirrorRecord RecordFor(AuthServer target) =>
        new($"etcd://{new Uri(target.Url).Authority}", "orders", "prod", "orders", ":", Replaces: false)
        {
            WithSecrets = true,
        };
}
