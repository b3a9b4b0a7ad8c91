using System.Net;
using System.Net.Http.Json;
using System.Text.Json;
using System.Text.Json.Nodes;
using AngleSharp.Dom;
using AngleSharp.Html.Dom;
using Concord.Client.Configs;
using Concord.Protocol.V1;
using Google.Protobuf.Reflection;

namespace Concord.Tests.Impacts;

/// <summary>
/// Makes a change of each kind of impact in every way, and compares the results. Release 3 is the wanted state, and
/// release 4 has left it. So a draft, a file, a promotion, a revert and a rollback can all make the same change.
/// Each way that publishes or requests a review must refuse it without any one of its words, and change nothing.
/// </summary>
public sealed class ImpactPathTests : ImpactFleet
{
    private const string Draft = "config revert 4 --draft --confirm secrets,flags";
    private const string Request = "review request --all -m why";
    private const string Confirmed = " --confirm lock-out,delete";
    private const string Publish = "config publish --all";

    private const string LockedOut = "They will get no new settings, and cannot start.";
    private const string OnFixedRelease = "1 instance on a fixed release cannot get this change: job.";
    private const string NoCanary = "A rollout cannot choose 1 instance without a name or a report: starting.";
    private const string Program = "This restarts 1 program under 'concord run': box.";
    private const string Workload = "This restarts the pods of 1 Kubernetes workload: web.team.";

    private static readonly Dictionary<string, Kind> Kinds = new()
    {
        ["flag"] = new(
            Wanted: ["config put shop/prod/flags pay:enabled=true", "config put shop/dev/flags pay:enabled=true"],
            Left: ["config delete shop/prod/flags"],
            Lines:
            [
                "The change reaches 5 connected instances.",
                "Lock-out: 1 connected instance of the user narrow may not read shop/prod. " + LockedOut,
                OnFixedRelease,
                NoCanary,
                Program,
                Workload,
                "This switches flags on: 'pay'. Release 2 has turned 'pay' off.",
            ],
            Harms: ["flags", "lock-out"]
        ),
        ["restart"] = new(
            Wanted: ["config put shop/prod Db:Host=one", "config put shop/dev Db:Host=one"],
            Left: ["config delete shop/prod/application"],
            Lines:
            [
                "The change reaches 5 connected instances.",
                "Lock-out: 1 connected instance of the user narrow may not read shop/prod. " + LockedOut,
                OnFixedRelease,
                NoCanary,
                "Db:Host needs a restart of 2 instances.",
                Program,
                Workload,
            ],
            Harms: ["lock-out"],
            NotBy: ["flag"]
        ),
        ["import"] = new(
            Wanted: ["config put shop/default/imports --file ~/both.yaml"],
            Left: ["config put shop/default/imports --file ~/one.yaml"],
            Lines:
            [
                "The change reaches 5 connected instances.",
                "Lock-out: 5 connected instances of the users narrow, shop, and services with the roles narrow, shop "
                    + "may not read mail/default. "
                    + LockedOut,
                OnFixedRelease,
            ],
            Harms: ["lock-out"],
            NotBy: ["flag", "promote"]
        ),
        ["new secret"] = new(
            Wanted: ["config put platform/default Token=one --secret"],
            Left: ["config unset platform/default/application Token"],
            Lines:
            [
                "The change reaches 5 connected instances.",
                "Lock-out: 5 connected instances of the users narrow, shop, and services with the roles narrow, shop "
                    + "may not read the secrets of platform/default. "
                    + LockedOut,
                OnFixedRelease,
            ],
            Harms: ["lock-out"],
            NotBy: ["flag", "promote", "files"]
        ),
        ["older secret"] = new(
            Wanted: ["config put shop/default Password=one --secret"],
            Left: ["config put shop/default/application Password=two --secret"],
            Lines:
            [
                "The change reaches 5 connected instances.",
                OnFixedRelease,
                NoCanary,
                Program,
                Workload,
                "This takes back secrets: 'Password'.",
            ],
            Harms: ["secrets"],
            NotBy: ["flag", "promote", "files"]
        ),
        ["deletion"] = new(
            Wanted: ["config put shop/dev Limit=3"],
            Left: ["config put shop/prod/application Limit=2"],
            Lines:
            [
                "The change reaches 4 connected instances.",
                "This deletes settings that are in use by 4 connected instances: box, service, starting, web.team.",
                OnFixedRelease,
                NoCanary,
                Program,
                Workload,
            ],
            Harms: ["delete"],
            NotBy: ["flag", "promote"]
        ),
    };

    private static readonly Dictionary<string, Way> Ways = new()
    {
        ["dry run"] = Command("Configs/Publish", Draft, $"{Publish} --dry-run"),
        ["publish"] = Change("Configs/Publish", Draft, $"{Publish} -m why"),
        ["emergency"] = Change("Configs/Publish", Draft, $"{Publish} -m why --emergency now"),
        ["rollout"] = Change("Rollouts/StartRollout", Draft, "rollout start TARGET -m why"),
        ["schedule"] = Change("Approvals/RequestReview", Draft, $"{Publish} -m why --at TOMORROW"),
        ["review request"] = Change("Approvals/RequestReview", Draft, Request),
        ["review of a rollback"] = Change(
            "Approvals/RequestReview",
            "review request DOCUMENT --rollback-to 3 -m why"
        ) with
        {
            IsUndo = true,
        },
        ["review show"] = Command("Approvals/GetReview", Draft, Request + Confirmed, "review show 1"),
        ["review approve"] = new("Approvals/ActOnReview", [Draft, Request + Confirmed], static (test, _) =>
            test.ImpactAsync("review approve 1", "lead")
        ),
        ["review publish"] = Command("Approvals/ActOnReview", Draft, Request + Confirmed, "review publish 1"),
        ["editor's dry run"] = new("Configs/Publish", [Draft], static (test, _) =>
            test.ImpactAsync($"config publish {test._target} --dry-run", "dev")
        ),
        ["revert"] = Change("History/Undo", "config revert 4 -m why") with { IsUndo = true },
        ["revert as a draft"] = Command("History/Undo", Draft),
        ["rollback"] = Change("History/Undo", "config rollback DOCUMENT --to 3 -m why") with { IsUndo = true },
        ["rollback by the library"] = new("Configs/Rollback", [], static (test, words) => test.RollbackAsync(words))
        {
            Writes = true,
            IsUndo = true,
        },
        ["files: plan"] = Command("BulkConfigs/ApplyFiles", "plan ~/wanted --prune"),
        ["files: apply"] = Change("BulkConfigs/ApplyFiles", "apply ~/wanted -m why --commit c --force --prune") with
        {
            IsUndo = true,
        },
        ["files: review"] = Change(
            "BulkConfigs/ApplyFiles",
            "apply ~/wanted -m why --commit c --force --prune --review"
        ) with
        {
            IsUndo = true,
        },
        ["promote"] = Command("ConfigEnvironments/PromoteSettings", "config promote shop/dev shop/prod pay *"),
        ["flag"] = Change("Flags/ChangeFlag", "flag on shop/prod pay"),
        ["REST"] = new("Configs/Publish", [Draft], static (test, words) => test.RestAsync(words)) { Writes = true },
        ["page: review"] = Page("reviews/1", Draft, Request + Confirmed),
        ["page: drafts"] = Page("drafts", Draft) with { Writes = true },
        ["page: undo"] = Page("releases/4/undo?confirm=secrets&confirm=flags") with { Writes = true },
        ["webhook: release"] = Webhook("release.published", Draft, $"{Publish} -m why{Confirmed}"),
        ["webhook: review"] = Webhook("review.requested", Draft, Request + Confirmed),
    };

    /// <summary>Methods that look like changes, and why no way above calls them.</summary>
    private static readonly string[] Exempt =
    [
        // They need a second region, and answer with the response of Publish, Undo or StartRollout.
        "Regions/PublishEverywhere",
        "Regions/UndoEverywhere",
        "Regions/StartRegionalRollout",
        // It has the code and the messages of ApplyFiles.
        "BulkConfigs/ApplyConfigs",
        // They write drafts or other records. No instance gets anything.
        "ConfigEnvironments/CloneScope",
        "ConfigEnvironments/DeleteScope",
        "ConfigEnvironments/RestoreScope",
        "Configs/PutDraft",
        "Configs/PutSecretDraft",
        "BulkConfigs/PutDrafts",
        // They change no settings.
        "History/Prune",
        "Registry/SetDrain",
        "Sharing/SetShare",
    ];

    private string _document = "";
    private string _target = "";

    /// <summary>Each case needs its own server. The ways take the kinds in turn; the long run has all pairs.</summary>
    public static TheoryData<string, string> Cases() =>
        [
            .. from way in Ways.Keys.Index()
            let kinds = Kinds.Where(kind => kind.Value.NotBy?.Contains(way.Item.Split(':')[0]) != true).ToList()
            from kind in Tier.IsLong ? kinds : [kinds[way.Index % kinds.Count]]
            select (kind.Key, way.Item),
        ];

    [Theory]
    [MemberData(nameof(Cases))]
    [SystemTest]
    public async Task Every_way_shows_the_same_impact_and_needs_the_same_words(string kindName, string wayName)
    {
        var (kind, way) = (Kinds[kindName], Ways[wayName]);
        await ArrangeAsync(kind);
        await DoAsync(Draft);
        var expected = await ImpactAsync($"{Publish} --dry-run");
        await DoAsync($"config discard {_document}");
        Assert.Equal(kind.Lines, TextsOf(expected));

        await DoAsync([.. way.Before.Select(Filled)]);

        // Secrets and flags are confirmed when an undo is planned, which for a draft was before.
        var words = Array.FindAll(kind.Harms, word => way.IsUndo || word is not (Harms.Secrets or Harms.Flags));
        var stored = await StoredAsync();
        foreach (var word in way.Writes ? words : [])
        {
            var refusal = await way.Impact(this, [.. words.Except([word])]);
            Assert.Equal($"[\"{word}\"]", refusal["confirm"]?.ToJsonString());
            Assert.Equal(stored, await StoredAsync());
        }

        var found = await way.Impact(this, words);

        Assert.True(!way.Writes || stored != await StoredAsync(), "The confirmed change is not stored.");
        switch (wayName.Split(':')[0])
        {
            case "webhook":
                Assert.Equal(Counts(expected), Counts(found));
                Assert.DoesNotMatch("narrow|starting|job|pay|Password|Db:Host", found.ToJsonString());
                break;
            case "editor's dry run":
                // An editor may not see the names of roles.
                Assert.Equal((Counts(expected), kind.Lines.Length), (Counts(found), TextsOf(found).Count()));
                break;
            case "page":
                Assert.Equal(kind.Lines, TextsOf(found));
                break;
            default:
                Assert.Equal(kind.Lines, TextsOf(found));
                Assert.Equal(Records(expected), Records(found));
                break;
        }
    }

    [Fact]
    public void Each_method_that_makes_a_change_is_one_of_the_ways()
    {
        var methods = typeof(Impact)
            .Assembly.GetTypes()
            .Select(static type => type.GetProperty("Descriptor")?.GetValue(null))
            .OfType<FileDescriptor>()
            .Where(static file => file.Package == "concord.v1")
            .SelectMany(static file => file.Services)
            .SelectMany(static service => service.Methods)
            .Where(static one => Has(one.InputType, "dry_run", "emergency", "message") || Has(one.OutputType, "impact"))
            .ToDictionary(static one => $"{one.Service.Name}/{one.Name}");
        var covered = Ways
            .Values.Select(static one => one.Method)
            .Where(static one => one.Length > 0)
            .Distinct()
            .ToList();

        Assert.Equal("", string.Join(' ', methods.Keys.Except(covered).Except(Exempt)));
        Assert.All(covered, name => Assert.True(Has(methods[name].OutputType, "impact"), name));
        Assert.All(methods.Values.Where(static one => Has(one.InputType, "emergency", "message")), one =>
            Assert.True(Has(one.InputType, "confirm"), one.Name)
        );

        static bool Has(MessageDescriptor message, params string[] names) =>
            message
                .Fields.InDeclarationOrder()
                .Any(field =>
                    names.Contains(field.Name)
                    || (
                        field is { FieldType: FieldType.Message, IsRepeated: false }
                        && field.MessageType.Fields.InDeclarationOrder().Any(inner => names.Contains(inner.Name))
                    )
                );
    }

    private static Way Command(string method, params string[] lines) =>
        new(method, lines[..^1], (test, _) => test.ImpactAsync(test.Filled(lines[^1])));

    private static Way Change(string method, params string[] lines) =>
        new(method, lines[..^1], (test, words) => test.ChangeAsync(test.Filled(lines[^1]), words)) { Writes = true };

    private static Way Page(string place, params string[] before) =>
        new("", before, (test, words) => test.PageAsync(place, words));

    private static Way Webhook(string type, params string[] lines) =>
        new("", [$"webhook add hook SERVER/nowhere --events {type}", .. lines], static (test, _) =>
            test.DeliveryAsync()
        );

    private static JsonObject Refusal(IEnumerable<string> words) =>
        new() { ["confirm"] = JsonSerializer.SerializeToNode(words) };

    private static string Records(JsonNode impact)
    {
        var copy = impact.DeepClone().AsObject();
        string[] answers = ["accepted", "rejected", "rejections", "alreadyRejecting", "notAsked"];
        Array.ForEach(["lines", "unconfirmed", .. answers], name => copy.Remove(name));
        return copy.ToJsonString();
    }

    private static string Counts(JsonNode impact) =>
        string.Join(
            ' ',
            Numbers(JsonNode.Parse(Records(impact))!)
                .Where(static one => !one.StartsWith("$.restartKeys", StringComparison.Ordinal))
        );

    private static IEnumerable<string> Numbers(JsonNode node) =>
        node switch
        {
            JsonObject members => members.SelectMany(static one => Numbers(one.Value!)),
            JsonArray items => items.SelectMany(static one => Numbers(one!)),
            _ => node.GetValueKind() == JsonValueKind.Number ? [$"{node.GetPath()}={node}"] : [],
        };

    private string Filled(string line) =>
        line.Replace("TARGET", _target, StringComparison.Ordinal)
            .Replace("DOCUMENT", _document, StringComparison.Ordinal)
            .Replace("SERVER/", Server.ClientUrls[0].ToString(), StringComparison.Ordinal)
            .Replace("TOMORROW", $"{DateTime.UtcNow.AddDays(1):s}Z", StringComparison.Ordinal);

    private async Task ArrangeAsync(Kind kind)
    {
        _document = kind.Left[0].Split(' ')[2];
        _target = string.Join('/', _document.Split('/')[..2]);
        Files.Write("one.yaml", "- platform");
        Files.Write("both.yaml", "- platform\n- mail");
        Files.Write("schema.json", """{"properties": {"Db": {"x-restart": true}}}""");
        await DoAsync(
            "config put platform/default Timeout=1",
            "config put mail/default Smtp=one",
            "config put shop/default Limit=1",
            "config put shop/default/imports --file ~/one.yaml",
            "config put shop/default/flags pay:enabled=true",
            $"{Publish} -m first",
            "flag off shop/default pay",
            "schema put shop --file ~/schema.json"
        );
        await DoAsync([.. kind.Wanted, $"{Publish} -m wanted", "config export --all --flags --to ~/wanted"]);
        await DoAsync([.. kind.Left, $"{Publish} -m left"]);
        await SecureAsync(
            "shop=read-secrets shop/prod,read platform/prod",
            "narrow=read-secrets shop/default,read platform/default",
            "dev=edit *",
            "lead=approve *,owner *"
        );

        ConfigurationView view = new("shop", "prod") { Names = ["application", "flags"] };
        await ConnectAsync("shop", new() { Host = "service" }, view);
        await ConnectAsync("shop", new() { Host = "starting" }, view, reports: false);
        await ConnectAsync("shop", new() { Host = "web.team", Client = "concord-sync/1" }, view);
        await ConnectAsync("shop", new() { Host = "box", ProgramRestarts = ProgramRestarts.AtOnce }, view);
        await ConnectAsync("shop", new() { Host = "job" }, view with { Release = 1 });

        // This user may read only the defaults.
        if (kind.Harms is not [Harms.Delete])
        {
            await ConnectAsync("narrow", new() { Host = "limited" }, view);
        }
    }

    /// <summary>The releases, drafts and reviews.</summary>
    private async Task<string> StoredAsync() =>
        (await AsAsync("root", "kv get /concord/config/ --prefix")).Out
        + (await AsAsync("root", "review list --all")).Out;

    /// <returns>The impact, or the error.</returns>
    private async Task<JsonNode> ChangeAsync(string line, string[] words)
    {
        // No terminal never means yes, and neither does --yes.
        line += string.Concat(words.Select(static word => $" --confirm {word}")) + " --yes";
        var run = await AsAsync("root", $"{line} -o json");
        return run.ExitCode == 1 ? JsonNode.Parse(run.Error)!["error"]! : ImpactOf(line, run);
    }

    private async Task<JsonNode> RollbackAsync(string[] words)
    {
        var parts = _document.Split('/');
        var target = new ReleaseTarget(parts[0], parts[1]) { Name = parts[2] };
        PublishResult result;
        try
        {
            result = await ClientOf("root")
                .Configs.RollbackAsync(3, [target], new() { Author = "ann", Confirm = words });
        }
        catch (Concord.Client.ConcordServerException refused) when (refused.Code == "unconfirmed")
        {
            return Refusal(refused.Detail.Confirm);
        }

        Assert.All(result.Impact!.Lines.Where(static one => one.IsWarning), line =>
            Assert.Single(result.Warnings, one => one.StartsWith(line.Text, StringComparison.Ordinal))
        );
        return JsonSerializer.SerializeToNode(result.Impact, JsonSerializerOptions.Web)!;
    }

    private async Task<JsonNode> RestAsync(string[] words)
    {
        using var http = new HttpClient { BaseAddress = Server.ClientUrls[0] };
        http.DefaultRequestHeaders.Authorization = new("Basic", Convert.ToBase64String("root:root"u8));
        var parts = _target.Split('/');
        using var response = await http.PostAsJsonAsync(
            "v1/releases",
            new { targets = new[] { new { application = parts[0], environment = parts[1] } }, confirm = words }
        );
        var body = (await response.Content.ReadFromJsonAsync<JsonNode>())!;
        return response.IsSuccessStatusCode ? body["impact"]! : body;
    }

    /// <summary>Ticks the boxes of the words, and sends the form that publishes, if the page has one.</summary>
    private async Task<JsonNode> PageAsync(string place, string[] words)
    {
        using var visitor = await SignInAsync("root");
        var page = await visitor.OpenAsync(place == "drafts" ? $"apps/{_target}/changes" : place);
        if (page.QuerySelector<IHtmlFormElement>("form.publish") is { } form)
        {
            var boxes = form.QuerySelectorAll<IHtmlInputElement>("[type=checkbox][name=confirm]").ToList();
            boxes.ForEach(box => box.IsChecked = words.Contains(box.Value));
            if (boxes.Where(static box => !box.IsChecked).Select(static box => box.Value).ToList() is [_, ..] lacking)
            {
                await visitor.SubmitAsync(form, expected: HttpStatusCode.UnprocessableEntity);
                return Refusal(lacking);
            }

            await visitor.SubmitAsync(form);
        }

        var lines = page.QuerySelectorAll(".impact li > span:last-child")
            .Select(static one => new JsonObject { ["text"] = one.FirstChild!.TextContent.Trim() });
        return new JsonObject { ["lines"] = new JsonArray([.. lines]) };
    }

    /// <summary>The stored event is the body of the request.</summary>
    private async Task<JsonNode> DeliveryAsync()
    {
        var stored = await AsAsync("root", "kv get /concord/webhooks/deliveries/ --prefix");
        var happened = JsonNode.Parse(
            stored.Out[stored.Out.IndexOf('{', StringComparison.Ordinal)..(stored.Out.LastIndexOf('}') + 1)]
        )!["event"]!;
        Assert.All(happened["impact"]!["lines"]!.AsArray().Where(static one => (bool)one!["isWarning"]!), one =>
            Assert.Contains((string)one!["text"]!, (string)happened["summary"]!, StringComparison.Ordinal)
        );
        return happened["impact"]!;
    }

    /// <param name="Left">The first command names the document that changes.</param>
    /// <param name="NotBy">The ways that cannot express the change.</param>
    private sealed record Kind(string[] Wanted, string[] Left, string[] Lines, string[] Harms, string[]? NotBy = null);

    /// <param name="Method">The method of the API that it calls, if it is a command.</param>
    /// <param name="Impact">Gets the words to confirm. Returns the impact, or the refusal.</param>
    private sealed record Way(string Method, string[] Before, Func<ImpactPathTests, string[], Task<JsonNode>> Impact)
    {
        /// <summary>It publishes, or requests a review.</summary>
        public bool Writes { get; init; }

        /// <summary>It needs a word to take secrets back or to switch flags on. Old files are an undo too.</summary>
        public bool IsUndo { get; init; }
    }
}
