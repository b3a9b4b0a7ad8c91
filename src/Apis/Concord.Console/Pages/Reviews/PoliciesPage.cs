using System.Globalization;
using Concord.Protocol.V1;
using Concord.WebConsole.Hosting;
using Concord.WebConsole.Pages.Documents;
using Concord.WebConsole.Pages.Rollouts;
using Grpc.Core;
using Microsoft.AspNetCore.Http;

namespace Concord.WebConsole.Pages.Reviews;

/// <param name="Form">What the form is filled with.</param>
public sealed record PoliciesModel(IReadOnlyList<PublishPolicy> All, PublishPolicy Form, PageProblem? Problem);

internal static class PoliciesPage
{
    public static void Map(PageRoutes pages)
    {
        pages.Get("policies", static visit => ShowAsync(visit, null, null));
        pages.Post("policies", SaveAsync);
    }

    private static async Task ShowAsync(Visit visit, PublishPolicy? typed, PageProblem? problem)
    {
        var all = (await visit.Approvals.ListPoliciesAsync(new(), cancellationToken: visit.Aborted)).Policies;
        var form = typed
            ?? all.FirstOrDefault(one => one.Pattern == visit.Query("edit"))
            ?? new() { Approvals = 1, TimeZone = "UTC" };
        await visit.ShowAsync<Policies>(
            new PoliciesModel(all, form, problem),
            problem?.Status ?? StatusCodes.Status200OK
        );
    }

    private static async Task SaveAsync(Visit visit)
    {
        var typed = new PublishPolicy
        {
            Pattern = visit.Form("pattern").Trim(),
            Approvals = int.TryParse(visit.Form("approvals"), CultureInfo.InvariantCulture, out var count) ? count : -1,
            Approvers = { Items("approvers") },
            Strategy = visit.Form("strategy"),
            Rollout = RolloutForm.Read(visit),
            Freezes = { Items("freezes") },
            TimeZone = visit.Form("zone").Trim(),
            AllowsFlagOff = visit.Form("flag-off") == "on",
            RefusesLockOuts = visit.Form("lock-outs") == "on",
            Etag = visit.Form("etag"),
        };
        try
        {
            if (visit.Form("step") == "delete")
            {
                await visit.Approvals.DeletePolicyAsync(
                    new() { Pattern = typed.Pattern },
                    cancellationToken: visit.Aborted
                );
            }
            else
            {
                await visit.Approvals.SetPolicyAsync(Request(typed), cancellationToken: visit.Aborted);
            }

            await visit.GoTo("policies");
        }
        catch (RpcException e) when (e.StatusCode != StatusCode.Unauthenticated)
        {
            await ShowAsync(visit, typed, visit.ProblemOfWrite(e));
        }

        string[] Items(string field) =>
            visit.Form(field).Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
    }

    private static SetPolicyRequest Request(PublishPolicy policy) =>
        new()
        {
            Pattern = policy.Pattern,
            Approvals = policy.Approvals,
            Approvers = new() { Items = { policy.Approvers } },
            Strategy = policy.Strategy,

            // An empty field clears its setting.
            Rollout = RolloutSettings.Of(
                policy.Rollout?.Steps?.Items ?? [],
                policy.Rollout?.BakeMs ?? 0,
                policy.Rollout?.TimeoutMs ?? 0,
                policy.Rollout?.TolerancePercent ?? 0,
                policy.Rollout?.Manual ?? false
            ),
            Freezes = new() { Items = { policy.Freezes } },
            TimeZone = policy.TimeZone,
            AllowsFlagOff = policy.AllowsFlagOff,
            RefusesLockOuts = policy.RefusesLockOuts,
            IfMatch = policy.Etag.Length > 0 ? policy.Etag : EditorModel.Missing,
        };
}
