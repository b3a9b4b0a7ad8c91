using Concord.Configuration.Approvals;
using Concord.Configuration.Reviews;
using Concord.Documents.Model;
using Concord.Tests.Configs;

namespace Concord.Tests.Approvals;

public sealed class ApprovalRaceTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_rejection_or_a_stricter_policy_just_before_the_commit_stops_the_release(bool isRejected)
    {
        var cancellation = TestContext.Current.CancellationToken;
        await using var centre = new ConfigCentre();
        var policies = new ConfigPolicies(centre.OtherMember());
        var reviews = new ConfigReviews(centre.OtherMember(), centre.Time, centre.Releases);
        await policies.SetAsync("*/prod", new(Approvals: 1), cancellation);
        await centre.PutAsync("orders/prod", "a=1");
        await reviews.RequestAsync([ConfigCentre.Target("orders/prod")], 0, new("ann"), cancellation);
        await reviews.ActAsync(1, "approve", new("bob"), cancellation);
        centre.BeforeApply = () =>
        {
            centre.BeforeApply = null;
            Task between = isRejected
                ? reviews.ActAsync(1, "reject", new("cy"), cancellation)
                : policies.SetAsync("orders/*", new(Approvals: 2), cancellation);
            between.Wait(cancellation);
        };

        await ConfigErrors.Of(() => centre.PublishAsync("orders/prod"), ConfigErrorCode.ReviewRequired, "");
    }
}
