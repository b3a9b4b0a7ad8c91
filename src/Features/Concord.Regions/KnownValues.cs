using System.Globalization;
using System.Text;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Paxos;
using Concord.Protocol.V1;
using Concord.Store;

namespace Concord.Regions;

/// <summary>
/// The shared values as this region knows them. They are ordinary keys below <c>/concord/global/</c>, so that services
/// can read and watch them while their region is cut off.
/// </summary>
public sealed class KnownValues(IStore store)
{
    public RegisterValue Get(string key) => Get(store.View, key);

    public static RegisterValue Get(KeySpaceView view, string key) =>
        new(Number(view, RegionKeys.Versions + key), view.Get(Bytes(RegionKeys.Values + key))?.Value ?? default);

    public IReadOnlyDictionary<string, RegisterValue> All()
    {
        var view = store.View;
        return Names(view).ToDictionary(static key => key, key => Get(view, key));
    }

    public static int Count(KeySpaceView view)
    {
        view.Range(new(KeyRange.Prefix(Bytes(RegionKeys.Versions))) { CountOnly = true }, out var found);
        return (int)found!.Count;
    }

    /// <summary>The names of all values.</summary>
    public static IReadOnlyList<string> Names(KeySpaceView view)
    {
        view.Range(new(KeyRange.Prefix(Bytes(RegionKeys.Versions))), out var found);
        return
        [
            .. found!.Items.Select(static one => Encoding.UTF8.GetString(one.KeySpan[RegionKeys.Versions.Length..])),
        ];
    }

    /// <summary>When this region has last agreed with a majority; 0 if it never has.</summary>
    public long AgreedUnixMs => Number(store.View, RegionKeys.Agreed);

    /// <summary>
    /// Stores a value that the regions have decided, unless this region has a newer one or belongs to another list now.
    /// </summary>
    /// <param name="list">The number of the list that has decided it.</param>
    public async Task LearnAsync(string key, RegisterValue value, long list, CancellationToken cancellation)
    {
        var versions = Bytes(RegionKeys.Versions + key);
        var number = Bytes(RegionKeys.Number);
        for (var view = store.View; ; view = await store.ReadAsync(cancellation).ConfigureAwait(false))
        {
            var epoch = view.Get(number);
            if (
                value.Version <= Number(view, RegionKeys.Versions + key)
                || epoch is null
                || RegionEpoch.Parse(epoch.ValueSpan).Number != list
            )
            {
                return;
            }

            // Another server may learn a newer value at the same time, or the region may leave the others.
            Comparison[] unchanged =
            [
                Unchanged(versions, view.Get(versions)?.ModRevision ?? 0),
                Unchanged(number, epoch.ModRevision),
            ];
            var answer = await store
                .ProposeAsync(
                    new WriteCommand(
                        new TransactionOperation(
                            unchanged,
                            [
                                new PutOperation(Bytes(RegionKeys.Values + key), value.Data),
                                new PutOperation(versions, Text(value.Version)),
                            ],
                            []
                        )
                    )
                    {
                        Caller = Caller.Server,
                    },
                    cancellation
                )
                .ConfigureAwait(false);
            if (answer.Result is TransactionResult { Succeeded: true })
            {
                return;
            }
        }
    }

    /// <summary>Notes that this region knows everything that was decided before this time.</summary>
    public async Task AgreedAsync(DateTimeOffset time, CancellationToken cancellation) =>
        await store
            .ProposeAsync(
                new WriteCommand(new PutOperation(Bytes(RegionKeys.Agreed), Text(time.ToUnixTimeMilliseconds())))
                {
                    Caller = Caller.Server,
                },
                cancellation
            )
            .ConfigureAwait(false);

    /// <summary>0 if the key does not exist or has no number.</summary>
    public static long Number(KeySpaceView view, string key) =>
        view.Get(Bytes(key)) is { } found
        && long.TryParse(found.ValueSpan, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? number
            : 0;

    public static Comparison Unchanged(byte[] key, long modRevision) =>
        new(KeyRange.Single(key), ComparisonTarget.ModRevision, ComparisonResult.Equal) { Number = modRevision };

    public static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    public static byte[] Text(long number) => Bytes(number.ToString(CultureInfo.InvariantCulture));
}
