using Concord.Protocol.V1;
using Concord.WebConsole.Hosting;
using Grpc.Core;
using Microsoft.AspNetCore.Http;

namespace Concord.WebConsole.Pages.Notifications;

/// <param name="Secret">That of the webhook that was just added.</param>
public sealed record WebhooksModel(ListWebhooksResponse Found, Webhook Form, string? Secret, PageProblem? Problem);

public sealed record DeliveriesModel(string Name, ListDeliveriesResponse Found);

/// <summary>The webhooks, and the deliveries of one.</summary>
internal static class WebhooksPage
{
    public static void Map(PageRoutes pages)
    {
        pages.Get("webhooks", static visit => ListAsync(visit, new(), null, null));
        pages.Post("webhooks", AddAsync);
        pages.Get("webhooks/{name}", DeliveriesAsync);
        pages.Post("webhooks/{name}", ActAsync);
    }

    private static Webhooks.WebhooksClient Api(Visit visit) => new(visit.Api);

    private static async Task ListAsync(Visit visit, Webhook form, string? secret, PageProblem? problem)
    {
        var found = await Api(visit).ListWebhooksAsync(new(), cancellationToken: visit.Aborted);
        await visit.ShowAsync<WebhookList>(
            new WebhooksModel(found, form, secret, problem),
            problem?.Status ?? StatusCodes.Status200OK
        );
    }

    private static async Task AddAsync(Visit visit)
    {
        var typed = new Webhook
        {
            Name = visit.Form("name").Trim(),
            Url = visit.Form("url").Trim(),
            Format = visit.Form("format"),
            Events = { visit.Form("events").Split([',', ' '], StringSplitOptions.RemoveEmptyEntries) },
            Scope = visit.Form("scope").Trim(),
        };
        try
        {
            var added = await Api(visit).AddWebhookAsync(new() { Webhook = typed }, cancellationToken: visit.Aborted);
            await ListAsync(visit, new(), added.Secret, null);
        }
        catch (RpcException e) when (e.StatusCode != StatusCode.Unauthenticated)
        {
            await ListAsync(visit, typed, null, visit.ProblemOfWrite(e));
        }
    }

    private static async Task DeliveriesAsync(Visit visit)
    {
        var name = visit.Route("name");
        var found = await Api(visit).ListDeliveriesAsync(new() { Name = name }, cancellationToken: visit.Aborted);
        await visit.ShowAsync<Deliveries>(new DeliveriesModel(name, found));
    }

    private static async Task ActAsync(Visit visit)
    {
        var (name, step, api) = (visit.Route("name"), visit.Form("step"), Api(visit));
        Task call = step switch
        {
            "remove" => api.RemoveWebhookAsync(new() { Name = name }, cancellationToken: visit.Aborted).ResponseAsync,
            "test" => api.TestWebhookAsync(new() { Name = name }, cancellationToken: visit.Aborted).ResponseAsync,
            _ => api.RedeliverAsync(
                new() { Webhook = name, Id = visit.Form("delivery") },
                cancellationToken: visit.Aborted
            ).ResponseAsync,
        };
        await call;
        await visit.GoTo(step == "remove" ? "webhooks" : $"webhooks/{name}");
    }
}
