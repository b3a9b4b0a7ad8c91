using System.Text;
using Concord.Api.Errors;
using Concord.Kernel;
using Concord.Mvcc;
using Concord.Store;
using Concord.Tests.Configs;

namespace Concord.Tests.Hosting;

public sealed class StaleRefusalsTests
{
    [Theory]
    [InlineData(ErrorKind.NotFound, "no_leader")]
    [InlineData(ErrorKind.PermissionDenied, "no_leader")]
    [InlineData(ErrorKind.Invalid, "original")]
    [InlineData(ErrorKind.Unauthenticated, "original")]
    public async Task A_refusal_that_depends_on_the_data_is_final_only_with_the_newest_state(
        ErrorKind kind,
        string word
    )
    {
        await using var centre = new ConfigCentre();
        using var request = new RequestContext(centre.Admission);
        var error = new ApiError(kind, "original", "Refused.", "None.");
        Assert.Same(error, error.For(request, centre.Bare));

        centre.IsWithoutLeader = true;
        await centre.Store.For(request).TryCatchUpAsync(default);
        Assert.Equal(word, error.For(request, centre.Bare).Word);

        centre.IsWithoutLeader = false;
        await centre.Store.For(request).TryCatchUpAsync(default);
        Assert.Same(error, error.For(request, centre.Bare));

        centre.Bare.KnowsNoLeader = true;
        Assert.Equal(word, error.For(request, centre.Bare).Word);
    }

    [Fact]
    public async Task A_request_that_has_written_is_not_refused_as_safe_to_repeat()
    {
        await using var centre = new ConfigCentre();
        using var request = new RequestContext(centre.Admission);
        var error = ApiError.Of(StoreFailures.CutOff());
        Assert.Equal("no_leader", error.For(request, centre.Bare).Word);

        await centre.Store.For(request).WriteAsync(new PutOperation(Encoding.UTF8.GetBytes("k"), default), [], default);

        Assert.Equal("timed_out", error.For(request, centre.Bare).Word);
    }
}
