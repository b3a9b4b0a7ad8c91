using System.Globalization;
using System.Net.Http.Json;

namespace Concord.BrowserTests;

/// <summary>
/// The data of a company after some time of use: several items of every kind, some problems, and long names.
/// </summary>
internal static class Company
{
    private const string LongName = "invoicing-and-payment-reconciliation-service-emea";

    /// <summary>One page of each kind, and the pages that are empty.</summary>
    public static readonly string[] Places =
    [
        "",
        "apps",
        "apps?q=nothing-has-this",
        "new",
        "new?with=document",
        "releases",
        "releases/2",
        "changes",
        "instances",
        "flags",
        "releases/1/rollback",
        "releases/1/rollback?app=orders&env=prod",
        "apps/orders",
        "clone?app=orders",
        "apps/orders/prod/documents/application/diff",
        "apps/orders/prod",
        "apps/orders/prod/flags",
        "apps/orders/prod/flag",
        "apps/orders/prod?q=nothing-has-this",
        "apps/orders/prod?label=zone=eu-1",
        "apps/orders/prod/documents",
        "apps/orders/prod/documents/application",
        "apps/orders/prod/documents/application/edit",
        "apps/orders/prod/documents/application/discard",
        "apps/orders/prod/changes",
        "apps/orders/dev/changes",
        "apps/orders/prod/history",
        "apps/orders/dev/instances",
        "apps/orders/prod/key?key=Pricing:Discount",
        $"apps/{LongName}/production",
        "services",
        "services/stock",
        "services/stock/instance?id=stock-1",
        "services/payments/instance?id=payments-3",
        "services/nobody",
        "zones",
        "zones/eu-1",
        "signin",
        "keys",
        "keys?prefix=jobs/",
        "keys/key?key=jobs/nightly/report",
        "keys/key?key=jobs/nightly/report&as=json",
        "cluster",
        "checks",
        "access",
        "access/rights",
        "access/tokens",
        "access/trust",
        "account",
        "access?user=ann&may=publish&place=orders/prod",
        "search",
        "search?q=discount",
        "search?q=publish+orders",
        "nowhere",
        "apps/nowhere/prod",
    ];

    public static async Task MoveInAsync(HttpClient http)
    {
        await PutAsync(
            http,
            "platform/default",
            "yaml",
            "# For every application.\nMail:\n  Host: mail.example.test\n  From: shop@example.test\n"
                + "Telemetry:\n  Endpoint: http://collector.example.test:4317\n"
        );
        await PutAsync(http, "orders/default/configurations/imports", "yaml", "- platform\n");
        await PutAsync(
            http,
            "orders/default",
            "yaml",
            "# The defaults, for every environment.\nPricing:\n  Currency: EUR\n  Discount: 0.05\n"
                + "Features:\n  FreeShipping: false\nSupport:\n  Contact: ${Mail:From}\n"
        );
        await PutAsync(http, "orders/dev", "properties", "Pricing.Discount = 0.10\nFeatures.FreeShipping = true\n");
        await PutAsync(
            http,
            "orders/prod",
            "json",
            """{ "Pricing": { "Discount": 0.02, "Rounding": "half-even" }, "Checkout": { "Banner": "Free returns until the end of January, also for what was bought in the sale and for presents" } }"""
        );
        await PutAsync(http, "orders/prod", "yaml", "Pricing:\n  Currency: CHF\n", "&selector=zone=eu-1");
        await PutAsync(http, "stock/default", "yaml", "Warehouse:\n  ReorderBelow: 12\n");
        await PutAsync(
            http,
            $"{LongName}/production",
            "yaml",
            $"Ledger:\n  {new string('K', 90)}: {new string('v', 300)}\n"
        );
        await ReleaseAsync(
            http,
            "maria",
            "First settings",
            "platform/default",
            "orders/default",
            "orders/dev",
            "orders/prod",
            "stock/default",
            $"{LongName}/production"
        );
        await PutAsync(
            http,
            "orders/prod",
            "json",
            """{ "Pricing": { "Discount": 0.15, "Rounding": "half-even" }, "Checkout": { "Banner": "Autumn sale" } }"""
        );
        await ReleaseAsync(http, "ann", "Autumn sale, as agreed with marketing", "orders/prod");
        await PutAsync(
            http,
            "orders/prod",
            "json",
            """{ "Pricing": { "Discount": 0.20, "Rounding": "half-even" }, "Checkout": { "Banner": "Autumn sale", "Express": true } }"""
        );

        await RegisterAsync(http, "orders", 3);
        await RegisterAsync(http, "stock", 2, "critical", "no answer from http://10.0.3.17:8080/health within 2 s");
        await RegisterAsync(http, "payments", 4);
        await SendAsync(
            http,
            HttpMethod.Put,
            "v1/services/payments/instances/payments-2/state",
            new { state = "warning", reason = "the queue is 80 % full" }
        );
        await SendAsync(
            http,
            HttpMethod.Put,
            "v1/services/payments/instances/payments-3/maintenance",
            new { reason = "new disks", author = "ann" }
        );
        await RegisterAsync(http, LongName, 1);

        foreach (
            var (key, value) in new[]
            {
                ("jobs/nightly/report", """{"at":"02:30","to":["ops@example.test"],"tries":3}"""),
                ("jobs/nightly/backup", "01:00"),
                ("jobs/hourly", ""),
                ("greeting", "hello"),
            }
        )
        {
            await SendAsync(
                http,
                HttpMethod.Post,
                "v3/kv/put",
                new
                {
                    key = Convert.ToBase64String(System.Text.Encoding.UTF8.GetBytes(key)),
                    value = Convert.ToBase64String(System.Text.Encoding.UTF8.GetBytes(value)),
                }
            );
        }

        await SendAsync(http, HttpMethod.Post, "v3/auth/role/add", new { name = "orders-editor" });
        await SendAsync(
            http,
            HttpMethod.Post,
            "v3/auth/role/grant",
            new
            {
                name = "orders-editor",
                perm = new
                {
                    permType = "READWRITE",
                    key = Text("/concord/config/drafts/orders/"),
                    range_end = Text("/concord/config/drafts/orders0"),
                },
            }
        );
        await SendAsync(http, HttpMethod.Post, "v3/auth/user/add", new { name = "ann", password = "ann" });
        await SendAsync(http, HttpMethod.Post, "v3/auth/user/grant", new { user = "ann", role = "orders-editor" });
        await SendAsync(http, HttpMethod.Post, "v3/auth/user/add", new { name = "maria", password = "maria" });
    }

    private static async Task PutAsync(HttpClient http, string place, string format, string document, string more = "")
    {
        var path = place.Contains("/configurations/", StringComparison.Ordinal)
            ? place
            : place + "/configurations/application";
        using var answer = await http.PutAsync(
            $"v1/apps/{path}/draft?format={format}{more}",
            new StringContent(document)
        );
        Assert.True(answer.IsSuccessStatusCode, $"{place}: {await answer.Content.ReadAsStringAsync()}");
    }

    private static Task ReleaseAsync(HttpClient http, string author, string message, params string[] places) =>
        SendAsync(
            http,
            HttpMethod.Post,
            "v1/releases",
            new
            {
                targets = places.Select(static place => new
                {
                    application = place.Split('/')[0],
                    environment = place.Split('/')[1],
                }),
                author,
                message,
                confirm = new[] { "others" },
            }
        );

    private static async Task RegisterAsync(
        HttpClient http,
        string service,
        int count,
        string? state = null,
        string? reason = null
    )
    {
        for (var i = 1; i <= count; i++)
        {
            var id = string.Create(CultureInfo.InvariantCulture, $"{service}-{i}");
            await SendAsync(
                http,
                HttpMethod.Put,
                $"v1/services/{service}/instances/{id}",
                new
                {
                    endpoints = new[]
                    {
                        new
                        {
                            scheme = "http",
                            host = $"10.0.3.{i + 15}",
                            port = 8080,
                        },
                    },
                    zone = $"eu-{(i % 2) + 1}",
                    version = "2.4.1",
                    tags = new[] { "blue" },
                    ttlSeconds = 3600,
                }
            );
            if (state is not null)
            {
                await SendAsync(
                    http,
                    HttpMethod.Put,
                    $"v1/services/{service}/instances/{id}/state",
                    new { state, reason }
                );
            }
        }
    }

    private static async Task SendAsync(HttpClient http, HttpMethod method, string path, object body)
    {
        using var request = new HttpRequestMessage(method, path) { Content = JsonContent.Create(body) };
        using var answer = await http.SendAsync(request);
        Assert.True(answer.IsSuccessStatusCode, $"{path}: {await answer.Content.ReadAsStringAsync()}");
    }

    private static string Text(string text) => Convert.ToBase64String(System.Text.Encoding.UTF8.GetBytes(text));
}
