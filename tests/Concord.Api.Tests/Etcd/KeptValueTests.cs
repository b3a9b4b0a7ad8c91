using Concord.Admission;
using Concord.Api.Etcd;
using Concord.Protocol.Etcd;
using Concord.Tests.Store;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Etcd;

/// <summary>Nobody knows what a put that keeps the value will store, so only a few may be in progress.</summary>
public sealed class KeptValueTests
{
    private static readonly PutRequest Keep = new() { Key = ByteString.CopyFromUtf8("a"), IgnoreValue = true };

    [Fact]
    public async Task A_few_are_in_progress_and_the_others_wait_for_their_turn()
    {
        using var store = new SlowStore(new FakeTimeProvider());
        var kv = new KvService(new(TestAdmission.Create(store.Time), store, new(new())));
        var nested = new TxnRequest { Success = { new RequestOp { RequestPut = Keep } } };
        var transaction = new TxnRequest { Success = { new RequestOp { RequestTxn = nested } } };

        Task[] calls =
        [
            kv.PutAsync(new() { Key = Keep.Key }, null, default).AsTask(),
            .. Enumerable.Range(0, 50).Select(_ => kv.PutAsync(Keep, null, default).AsTask()),
            .. Enumerable.Range(0, 50).Select(_ => kv.TxnAsync(transaction, null, default).AsTask()),
        ];

        Assert.Equal(1 + WorkClass.KeptValueWrite.Concurrency, store.Proposed);
        store.Answers.SetResult();
        await Task.WhenAll(calls);
        Assert.Equal(calls.Length, store.View.Get(Keep.Key.Span)!.Version);
    }

    [Fact]
    public async Task A_cancelled_one_keeps_its_place_and_one_that_waits_too_long_is_refused()
    {
        var time = new FakeTimeProvider();
        using var store = new SlowStore(time);
        var kv = new KvService(new(TestAdmission.Create(store.Time), store, new(new())));
        using var cancellation = new CancellationTokenSource();
        Task[] calls =
        [
            kv.PutAsync(new() { Key = Keep.Key }, null, default).AsTask(),
            .. Enumerable
                .Range(0, WorkClass.KeptValueWrite.Concurrency)
                .Select(_ => kv.PutAsync(Keep, null, cancellation.Token).AsTask()),
        ];
        await cancellation.CancelAsync();

        var late = kv.PutAsync(Keep, null, default).AsTask();
        time.Advance(TimeSpan.FromMinutes(1));

        Assert.Equal(StatusCode.ResourceExhausted, (await Assert.ThrowsAsync<RpcException>(() => late)).StatusCode);
        store.Answers.SetResult();
        await Task.WhenAll(calls);
    }
}
