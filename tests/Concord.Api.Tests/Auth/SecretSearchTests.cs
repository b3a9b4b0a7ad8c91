using Concord.Api.Etcd;
using Concord.Mvcc;
using Concord.Protocol.V1;
using Concord.Tests.Mvcc.Access;
using Grpc.Core;

namespace Concord.Tests.Auth;

/// <summary>The search for compared secrets runs before the limits of a transaction are checked.</summary>
public sealed class SecretSearchTests
{
    private const string Place = RegionKeys.AllAccepted;

    private readonly KeySpaceView _view;

    public SecretSearchTests()
    {
        var store = AuthStore.Enabled();
        for (var i = 1000; i < 3000; i++)
        {
            Assert.Equal(StoreError.None, store.As("root", AuthStore.Put($"{Place}{i}")));
        }

        _view = store.Space.Publish();
    }

    [Theory]
    [InlineData("/", Place + "1000", false)]
    [InlineData("/", Place + "1001", true)]
    [InlineData(Place + "2999", "\0", true)]
    [InlineData(Place + "3000", "\0", false)]
    [InlineData(Place + "2000", Place + "2001", true)]
    [InlineData(Place + "2001", Place + "2000", false)]
    [InlineData("\0", "\0", true)]
    public void A_range_is_refused_if_it_has_a_secret(string key, string end, bool isRefused) =>
        Assert.Equal(isRefused, IsRefused(Sorted(key, end, revision: 0)));

    [Fact]
    public void The_secrets_are_not_listed_for_each_range()
    {
        const int Ranges = 1000;
        var transaction = Repeated(Sorted(Place + "x", Place + "y", revision: 0), Ranges);
        var before = GC.GetAllocatedBytesForCurrentThread();

        Assert.False(IsRefused(transaction));

        // One list of the secrets takes more than 16 KB.
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, Ranges * 4096);
    }

    [Theory]
    [InlineData("1010", 3000, false)]
    [InlineData("3000", 600, false)]
    [InlineData("3000", 2040, true)]
    public void Earlier_revisions_are_not_searched_without_a_limit(string end, int ranges, bool isRefused) =>
        Assert.Equal(isRefused, IsRefused(Repeated(Sorted(Place, Place + end, revision: 1), ranges)));

    private static RangeOperation Sorted(string key, string end, long revision) =>
        new(AuthStore.Range(key, end)) { SortTarget = SortTarget.Value, Revision = revision };

    private static TransactionOperation Repeated(Operation operation, int count) =>
        new([], [.. Enumerable.Repeat(operation, count)], []);

    private bool IsRefused(Operation operation)
    {
        try
        {
            StoredSecrets.RequireNoComparison(_view, new("alice", _view.Auth.Revision), operation);
            return false;
        }
        catch (RpcException error) when (error.StatusCode == StatusCode.PermissionDenied)
        {
            return true;
        }
    }
}
