using System.Text.RegularExpressions;
using Concord.Protocol.V1;
using Concord.Tests.Cli;
using Microsoft.Playwright;

namespace Concord.BrowserTests;

/// <summary>
/// Each role template follows every kind of link, types into every field and presses every button. Whatever a page
/// offers must work for that role.
/// </summary>
public sealed partial class EveryButtonTests : IAsyncLifetime
{
    private const string Buttons = "main button:not([type=button]):not(.scripted)";

    private const string Fields =
        "main :is(textarea, input:not([type=hidden], [type=checkbox], [type=file], [readonly]))";

    private const string Shown = "location.href + document.querySelector('main').textContent";

    private const string OpenDetails = "document.querySelectorAll('main details').forEach(one => one.open = true)";

    /// <summary>A policy with a review, an aborted and a running rollout, drafts and a flag.</summary>
    private static readonly string[] Situation =
    [
        "config share platform --with orders",
        "flag on orders/prod fast --percent 10",
        "flag on orders/dev fast",
        "config put orders/dev Pool=400",
        "rollout start orders/dev -m Larger",
        "rollout abort",
        "config put orders/prod Pool=1",
        "config publish orders/prod -m Older",
        "config put orders/prod Other=1",
        "config publish orders/prod -m Newer",
        "config put orders/test Pool=2",
        // No instance is connected, so this rollout pauses at its gate timeout. That must not happen during the test.
        "rollout start orders/test -m Running --gate-timeout 1h",
        "policy set orders/prod --approvals 1",
        "config put orders/prod Reviewed=1",
        "review request orders/prod -m Please",
        "service register orders --id orders-1 --address http://127.0.0.1:1 --environment prod",
        "service register orders --id orders-2 --address http://127.0.0.1:2 --environment prod",
    ];

    private readonly CompanyFixture _company = new();
    private readonly List<string> _faults = [];

    public ValueTask InitializeAsync() => _company.InitializeAsync();

    public ValueTask DisposeAsync() => _company.DisposeAsync();

    public static TheoryData<string> Templates => [.. RoleTemplate.All.Select(static one => one.Name)];

    [Theory]
    [MemberData(nameof(Templates))]
    public async Task Whatever_a_page_offers_to_a_role_works(string template)
    {
        var page = await SignInAsync(template);
        var offers = await WalkAsync(page);

        // What ends something comes last, so that the other buttons are still there.
        List<string> pressed = [];
        foreach (var offer in offers.OrderBy(static one => one.IsDangerous))
        {
            if (await PressAsync(page, offer))
            {
                pressed.Add(offer.Text);
            }
        }

        Assert.True(_faults.Count == 0, string.Join('\n', _faults));
        Assert.True(JobOf(template).All(pressed.Contains), $"Only these have worked: {string.Join(", ", pressed)}");
    }

    private static string[] JobOf(string template) =>
        template switch
        {
            "developer" => ["Save draft", "Request review", "Edit and retry"],
            "approver" => ["Approve", "Pause", "Acknowledge"],
            "on-call" => ["Take out of service", "Abort", "Turn off now"],
            _ => ["Drain"],
        };

    /// <summary>Pages of one kind differ only in numbers, and in the values of their query.</summary>
    [GeneratedRegex("(?<==)[^&]*|(?<=releases/)[0-9]+|#.*")]
    private static partial Regex Particulars();

    [GeneratedRegex("(?<=apps/orders/)[a-z]+")]
    private static partial Regex Environment();

    [GeneratedRegex("[0-9]+")]
    private static partial Regex Numbers();

    private async Task<IPage> SignInAsync(string template)
    {
        string[] access =
        [
            $"role add job --template {template} --on orders",
            "user add jo:jo --role job",
            "auth enable --root-password root",
        ];
        foreach (var line in Situation.Concat(access))
        {
            var cli = new CliStart { Endpoint = _company.Address, Time = TimeProvider.System };
            var words = line.Split(' ');
            if (line == "rollout abort")
            {
                var list = await cli.RunAsync("rollout", "list", "-o", "json");
                words = [.. words, Numbers().Match(list.Out).Value];
            }

            var run = await cli.RunAsync(words);
            Assert.True(run.ExitCode == 0, $"{line}: {run}");
        }

        var page = await _company.Chromium.OpenAsync(_company.Address);
        await page.GotoAsync("signin");
        await page.Locator("#user").FillAsync("jo");
        await page.Locator("#password").FillAsync("jo");
        await page.GetByRole(AriaRole.Button, new() { Name = "Sign in" }).ClickAsync();
        await page.Locator("#find").WaitForAsync();
        page.Dialog += static (_, dialog) => dialog.AcceptAsync();
        return page;
    }

    /// <summary>Visits one page of each kind, and returns its buttons.</summary>
    private async Task<List<Offer>> WalkAsync(IPage page)
    {
        var root = $"{_company.Address}/console/";
        var (waiting, seen, offers) = (
            new Queue<(string, string)>([(root, "")]),
            new HashSet<string> { root },
            new List<Offer>()
        );
        while (waiting.TryDequeue(out var next))
        {
            var (place, from) = next;
            if ((await page.GotoAsync(place))!.Status is not 200 and var status)
            {
                _faults.Add($"{from} links to {place}: {status}");
                continue;
            }

            var links = await page.EvaluateAsync<string[]>("[...document.links].map(one => one.href)");
            foreach (var link in links.Where(one => one.StartsWith(root, StringComparison.Ordinal)))
            {
                if (seen.Add(Particulars().Replace(link, "")))
                {
                    waiting.Enqueue((link.Split('#')[0], place));
                }
            }

            var buttons = await page.Locator(Buttons)
                .EvaluateAllAsync<string[][]>("all => all.map(one => [one.textContent.trim(), one.className])");
            offers.AddRange(
                buttons.Select(one => new Offer(place, one[0], one[1].Contains("danger", StringComparison.Ordinal)))
            );
            if (seen.Add($"fields of {Particulars().Replace(Environment().Replace(place, ""), "")}"))
            {
                await TypeAsync(page, -1);
            }
        }

        return
        [
            .. offers.DistinctBy(static one =>
                (Particulars().Replace(one.Place, "").Split('?')[0], Numbers().Replace(one.Text, ""))
            ),
        ];
    }

    /// <param name="button">Only what this button needs is filled in. With -1, every field is.</param>
    private static async Task TypeAsync(IPage page, int button)
    {
        await page.EvaluateAsync(OpenDetails);
        var fields = await page.Locator(Fields)
            .EvaluateAllAsync<string[][]>(
                """
                (all, [buttons, at]) => {
                    const form = document.querySelectorAll(buttons)[at]?.form;
                    const isUsual = one => ["reason", "comment", "value", "description", "user"].includes(one.name);
                    const isNeeded = one => one.form === form && (isUsual(one) || (one.required && !one.value));
                    return all.map(one => one.checkVisibility() && (at < 0 || isNeeded(one)) ? [one.name, one.type] : []);
                }
                """,
                new object[] { Buttons, button }
            );
        foreach (var (at, field) in fields.Index().Where(static one => one.Item.Length > 0))
        {
            var text = field switch
            {
                ["app", ..] => "orders",
                ["env", ..] => "dev",
                [_, "number", ..] => "1",
                [_, "datetime-local", ..] => DateTime.UtcNow.AddDays(7).ToString("yyyy-MM-ddTHH:mm", null),
                _ => "typed",
            };
            await page.Locator(Fields).Nth(at).FillAsync(text);
        }
    }

    /// <summary>False if an earlier button has taken this one away.</summary>
    private async Task<bool> PressAsync(IPage page, Offer offer)
    {
        await page.GotoAsync(offer.Place);
        var texts = await page.Locator(Buttons).AllTextContentsAsync();
        if (
            texts
                .Select(static one => Numbers().Replace(one.Trim(), ""))
                .ToList()
                .IndexOf(Numbers().Replace(offer.Text, ""))
            is not (>= 0 and var at)
        )
        {
            return false;
        }

        await TypeAsync(page, at);
        await page.EvaluateAsync("document.querySelectorAll('label.confirm input').forEach(one => one.checked = true)");
        var before = await page.EvaluateAsync<string>(Shown);
        var button = page.Locator(Buttons).Nth(at);
        if (!await button.EvaluateAsync<bool>("one => one.formNoValidate || one.form.checkValidity()"))
        {
            _faults.Add($"'{offer.Text}' on {offer.Place}: the browser refuses the form.");
            return false;
        }

        var isPost = await button.EvaluateAsync<bool>("one => one.form.method == 'post'");
        var answer = await page.RunAndWaitForResponseAsync(
            () => button.ClickAsync(),
            one =>
                one.Request.Method == (isPost ? "POST" : "GET") && !one.Url.EndsWith("/check", StringComparison.Ordinal)
        );
        if (answer.Status is not (200 or 303 or 409 or 422))
        {
            _faults.Add($"'{offer.Text}' on {offer.Place}: {answer.Status}");
        }

        try
        {
            await page.WaitForFunctionAsync($"before => document.querySelector('main') && before != {Shown}", before);
        }
        catch (TimeoutException)
        {
            _faults.Add($"'{offer.Text}' on {offer.Place} has no effect.");
        }

        return answer.Status is 200 or 303;
    }

    private sealed record Offer(string Place, string Text, bool IsDangerous);
}
