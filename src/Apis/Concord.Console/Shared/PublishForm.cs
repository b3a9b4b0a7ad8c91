using Concord.Protocol.V1;
using Concord.WebConsole.Hosting;
using Grpc.Core;

namespace Concord.WebConsole.Shared;

/// <summary>Reads what <see cref="PublishActions"/> shows, and what it posts.</summary>
internal static class PublishForm
{
    public const string ConfirmField = "confirm";

    /// <summary>Null if the change cannot be planned. The page's own preview says why.</summary>
    public static async Task<PolicyRequirements?> RequirementsAsync(
        Visit visit,
        IEnumerable<Target> targets,
        long rollbackTo = 0,
        IEnumerable<Selection>? selections = null
    )
    {
        try
        {
            return await visit.Approvals.GetRequirementsAsync(
                new()
                {
                    Targets = { targets },
                    Selections = { selections ?? [] },
                    RollbackTo = rollbackTo,
                },
                cancellationToken: visit.Aborted
            );
        }
        catch (RpcException e)
            when (PageProblem.Of(e).Kind is ProblemKind.Refused or ProblemKind.NotAllowed or ProblemKind.NotThere)
        {
            return null;
        }
    }

    public static bool AsksForReview(Visit visit) => visit.Form("way") == "review";

    /// <summary>The harms whose boxes are ticked.</summary>
    public static IEnumerable<string> Confirmed(Visit visit) => visit.Http.Request.Form[ConfirmField].OfType<string>();

    /// <summary>A missing reason is sent as a blank one, so that the server asks for it.</summary>
    public static string Emergency(Visit visit) =>
        visit.Form("way") == "emergency" ? visit.Form("reason").PadRight(1) : "";

    /// <summary>Returns the address of the review.</summary>
    public static async Task<string> RequestReviewAsync(
        Visit visit,
        IEnumerable<Target> targets,
        long rollbackTo = 0,
        IEnumerable<Selection>? selections = null
    )
    {
        var request = new RequestReviewRequest
        {
            Targets = { targets },
            Selections = { selections ?? [] },
            RollbackTo = rollbackTo,
            Author = Authors.Of(visit),
            Message = visit.Form("message"),
            IfPlan = visit.Form("seen"),
            Confirm = { Confirmed(visit) },
        };
        var report = await visit.Approvals.RequestReviewAsync(request, cancellationToken: visit.Aborted);
        return Link.Review(report.Review.Number);
    }
}
