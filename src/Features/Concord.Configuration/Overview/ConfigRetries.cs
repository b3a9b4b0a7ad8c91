using Concord.Admission;
using Concord.Configuration.Delivery;
using Concord.Configuration.Model;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Model;
using Concord.Mvcc;
using Concord.Protocol.V1;

namespace Concord.Configuration.Overview;

/// <summary>Asks the subscribers that have rejected their newest settings to try once more.</summary>
public sealed class ConfigRetries(ConfigStore store, FleetInstances fleet)
{
    /// <summary>Each has a reason of up to 2,000 characters, and a whole fleet may have rejected.</summary>
    private const int ListedMax = 100;

    private static readonly UpdateOptions Asking = new("The retry", 1, WorkClass.ConfigEdit, IsDryRun: false);

    /// <summary>The retry is stored even if no rejection is listed, because a subscriber may be reconnecting.</summary>
    public async Task<RetryResponse> RetryAsync(RetryRequest request, CancellationToken cancellation)
    {
        var application = ConfigNames.Application(request.Application, "application");
        var environment = ConfigNames.Environment(request.Environment, "environment");
        await fleet.NewestOthersAsync();
        var (response, revision) = await store.UpdateAsync(
            Asking,
            state => Plan(state, new(application, state.Spelled(application, environment))),
            cancellation
        );
        response.Retry = revision;
        return response;
    }

    private Update<RetryResponse> Plan(ConfigState state, Scope scope)
    {
        var (application, environment) = scope;
        var right = state.Rights.ToUse(ConfigurationRight.Publish, application, environment);
        if (environment == ConfigNames.DefaultEnvironment)
        {
            Existence.RequireApplication(state, application, "");
        }
        else
        {
            Existence.RequireServed(state, application, environment);
        }

        // A marker alone would list the application for ever.
        if (!state.AllHeads(application).Any())
        {
            throw Refusal.Of(
                ConfigErrorCode.UnknownApplication,
                $"'{application}' has only drafts, so no instance has rejected it.",
                $"Publish it with 'concord config publish {application}/{environment} -m REASON'."
            );
        }

        var response = Rejections(new(state, fleet), scope);
        return new(response, new([], [new PutOperation(RetryMarkers.Key(scope), default)], []), [right])
        {
            Audit = new("config.retry", $"{application}/{environment}"),
            Quota = QuotaRule.Overdraft,
        };
    }

    private static RetryResponse Rejections(FleetSnapshot all, Scope scope)
    {
        var environment = scope.Environment == ConfigNames.DefaultEnvironment ? "" : scope.Environment;

        // One that is still busy with an earlier retry tries again if that fails.
        var rejecting = all.In(scope.Application, environment, withImporters: true)
            .Where(static one =>
                FleetSnapshot.StateOf(one) is FleetState.Rejected
                || (FleetSnapshot.StateOf(one) is FleetState.Pending && one.Status.Retry is not null)
            )
            .OrderBy(static one => one.Place, StringComparer.Ordinal)
            .ToList();
        var asked = rejecting.Count(static one => one.Status.Retry is not null);
        return new()
        {
            Asked = asked,
            Unable = rejecting.Count - asked,
            Instances = { rejecting.Take(ListedMax).Select(one => Messages.Instance(all.Shown(one))) },
            Silent = { all.Silent },
        };
    }
}
