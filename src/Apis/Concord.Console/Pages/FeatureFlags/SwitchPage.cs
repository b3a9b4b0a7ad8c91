using Concord.Protocol.V1;
using Concord.WebConsole.Hosting;
using Concord.WebConsole.Pages.Configurations;
using Concord.WebConsole.Shared;
using Grpc.Core;
using Microsoft.AspNetCore.Http;

namespace Concord.WebConsole.Pages.FeatureFlags;

/// <param name="IsOn">The state that the flag is to get.</param>
public sealed record SwitchModel(EnvironmentHead Head, FlagInfo Flag, bool IsOn, FlagRules Rules, PageProblem? Problem)
{
    /// <summary>Null if nothing would change, or the visitor may not publish it.</summary>
    public Impact? Impact { get; init; }

    public bool IsHeld => IsOn ? Rules.HoldsOn : Rules.HoldsOff;
}

/// <summary>Turns one flag on or off. It offers only what the policies and the visitor's rights allow.</summary>
internal static class SwitchPage
{
    public static void Map(PageRoutes pages)
    {
        pages.Get("apps/{app}/{env}/switch", static visit => ShowAsync(visit, null));
        pages.Post("apps/{app}/{env}/switch", SwitchAsync);
    }

    public static async Task<FlagRules> RulesAsync(Visit visit) =>
        await FlagsPage
            .Client(visit)
            .GetFlagRulesAsync(new() { Id = FlagsPage.Id(visit) }, cancellationToken: visit.Aborted);

    private static async Task ShowAsync(Visit visit, PageProblem? problem)
    {
        var (head, flag) = (
            await EnvironmentHead.ReadAsync(visit),
            await FlagsPage.FindAsync(visit, visit.Query("name"))
        );
        // A flag that only canaries or an overlay have is not in this list. Turning it off says what is to do.
        if (flag.Version.Length == 0 && visit.Query("to") == "on")
        {
            throw new RpcException(new(StatusCode.NotFound, $"There is no flag '{flag.Name}' here."));
        }

        await visit.ShowAsync<SwitchView>(
            new SwitchModel(head, flag, visit.Query("to") == "on", await RulesAsync(visit), problem)
            {
                Impact = await ImpactAsync(visit),
            },
            problem?.Status ?? StatusCodes.Status200OK
        );
    }

    private static ChangeFlagRequest Request(Visit visit) =>
        new()
        {
            Id = FlagsPage.Id(visit),
            Flag = new() { Name = visit.Query("name"), Enabled = visit.Query("to") == "on" },
            Fields = { "enabled" },
        };

    /// <summary>The page must open also if a dry run is refused. The switch itself then says why.</summary>
    private static async Task<Impact?> ImpactAsync(Visit visit)
    {
        try
        {
            return await FlagsPage.ImpactAsync(visit, Request(visit));
        }
        catch (RpcException e) when (e.StatusCode != StatusCode.Unauthenticated)
        {
            return null;
        }
    }

    private static async Task SwitchAsync(Visit visit)
    {
        var (isOn, reason) = (visit.Query("to") == "on", visit.Form("reason").Trim());
        var request = new ChangeFlagRequest(Request(visit))
        {
            // Turning a flag on needs the audience that the page has shown. Turning it off must always work.
            IfVersion = isOn ? visit.Form("version") : "",
            Draft = PublishForm.AsksForReview(visit),
            Author = Authors.Take(visit),
            Emergency = PublishForm.Emergency(visit),
        };
        request.Message = $"Turn the flag {request.Flag.Name} {(isOn ? "on" : "off")}";
        request.Message += reason.Length > 0 && request.Emergency.Length == 0 ? $": {reason}" : "";
        try
        {
            var answer = await FlagsPage.ChangeAsync(visit, request);
            await visit.GoTo(
                request.Draft ? await ReviewAsync(visit, request, answer) : FlagsPage.ResultOf(visit, answer)
            );
        }
        catch (RpcException e) when (e.StatusCode != StatusCode.Unauthenticated)
        {
            await ShowAsync(visit, visit.ProblemOfWrite(e));
        }
    }

    /// <summary>The review has only this flag, also if others have drafted changes of flags.</summary>
    private static async Task<string> ReviewAsync(Visit visit, ChangeFlagRequest drafted, ChangeFlagResponse answer)
    {
        var request = new RequestReviewRequest
        {
            Selections =
            {
                from id in answer.Overlays.Prepend(drafted.Id)
                select new Selection
                {
                    Target = new()
                    {
                        Application = id.Application,
                        Environment = id.Environment,
                        Name = "flags",
                        Selector = { id.Selector },
                    },
                    Keys = { drafted.Flag.Name },
                },
            },
            Author = drafted.Author,
            Message = drafted.Message,
            Confirm = { PublishForm.Confirmed(visit) },
        };
        return Link.Review(
            (await visit.Approvals.RequestReviewAsync(request, cancellationToken: visit.Aborted)).Review.Number
        );
    }
}
