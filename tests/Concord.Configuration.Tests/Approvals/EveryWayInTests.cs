using System.Net;
using Concord.Configuration.Releases;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Tests.Cli;
using Concord.Tests.Client;
using Concord.Tests.Configs;
using Concord.Tests.Regions;
using Microsoft.Extensions.Logging.Abstractions;

namespace Concord.Tests.Approvals;

public sealed class EveryWayInTests
{
    private const string Unapproved = "orders/prod needs 1 approval, and this one has 0";
    private const string Draft = "/v1/apps/orders/prod/configurations/application/draft";
    private const string Publish = """{"targets":[{"application":"orders","environment":"prod"}]}""";

    private readonly CancellationToken _cancellation = TestContext.Current.CancellationToken;

    [Fact]
    public async Task No_way_in_changes_production_without_an_approval_of_exactly_that_change()
    {
        await using var team = await Team.StartAsync();
        using var directory = new TemporaryDirectory();
        var file = directory.Write("appsettings.json", """{"limit":66}""");
        var imports = directory.Write("imports.json", """["shared"]""");
        await team.OkAsync(
            "root",
            "policy delete */prod",
            "config put shared/default a=1",
            $"config put orders/default/imports --file \"{imports}\"",
            "config publish shared/default orders/default -m m",
            "policy set orders/prod --approvals 1",
            "role grant pat readwrite / --prefix"
        );
        var before = await team.OkAsync("root", "config get orders/prod -o json");

        // Each kind of draft that reaches production, published directly and as a rollout. Root is no exception.
        foreach (
            var (edit, target) in new[]
            {
                ("put orders/prod limit=66", "orders/prod"),
                ("put orders/production limit=66", "orders/production"),
                ("put orders/prod@zone=eu limit=66", "orders/prod"),
                ("put orders/prod/extra limit=66", "orders/prod"),
                ("unset orders/prod limit", "orders/prod"),
                ("delete orders/prod", "orders/prod"),
                ($"import \"{file}\" orders/prod", "orders/prod"),
                ("put orders/default b=66", "orders/default"),
                ("delete orders/default/imports", "orders/default"),
                ("put shared/default a=66", "shared/default"),
                ("put shared/production a=66", "shared/production"),
            }
        )
        {
            await team.OkAsync("pat", $"config {edit}", $"config publish {target} --dry-run");
            await team.RefusedAsync("root", $"config publish {target} -m m", Unapproved);
            await team.RefusedAsync("pat", $"rollout start {target} -m m", Unapproved);
            await team.RefusedAsync("pat", $"config publish {target} -m m --emergency now", "may not skip the policy");
            await team.OkAsync("pat", $"config discard {target}");
        }

        await team.RefusedAsync("pat", "config rollback orders/prod --to 1 -m m", Unapproved);
        await team.RefusedAsync("pat", "config rollback --to 1 -m m", Unapproved);
        Assert.Contains(
            Unapproved,
            (await team.RestAsync("pat", "POST", "/v1/releases/1/rollback", Publish)).Body,
            StringComparison.Ordinal
        );

        // Raw keys, with the permission to write all of them, and the policy itself.
        foreach (
            var key in (string[])
                [
                    "heads/orders/prod/application",
                    "contents/orders/prod/application/0000000003",
                    "drafts/orders/prod/application",
                    "policies",
                    "reviews/records/0000000001",
                ]
        )
        {
            await team.RefusedAsync("pat", $"kv put /concord/config/{key} x", "denied");
            await team.RefusedAsync("pat", $"kv del /concord/config/{key}", "denied");
        }

        await team.RefusedAsync("pat", "policy set orders/prod --approvals 0", "denied");
        await team.RefusedAsync("pat", "policy delete orders/prod", "denied");

        // The release of another region.
        var adopted = new Dictionary<ConfigPath, ConfigDocument>
        {
            [ConfigCentre.Path("orders/prod")] = new(ConfigFormat.Properties, "limit=66"),
        };
        var releases = new ConfigReleases(
            team.Service<ConfigStore>(),
            TimeProvider.System,
            NullLogger<ConfigReleases>.Instance
        );
        await ConfigErrors.Of(
            () => releases.AdoptAsync(ConfigCentre.Target("orders/prod"), _ => adopted, new("", ""), _cancellation),
            ConfigErrorCode.ReviewRequired,
            ""
        );

        // An approval, and then each kind of edit.
        Func<Task>[] edits =
        [
            () => team.OkAsync("pat", "config put orders/prod limit=66"),
            () => team.OkAsync("pat", "config delete orders/prod"),
            () => team.OkAsync("pat", $"config import \"{file}\" orders/prod"),
            async () =>
                Assert.Equal(
                    HttpStatusCode.OK,
                    (await team.RestAsync("pat", "PATCH", Draft, """{"set":{"limit":"66"}}""")).Status
                ),
        ];
        foreach (var edit in edits)
        {
            await team.OkAsync("pat", "config put orders/prod limit=4");
            var review = await team.ApproveAsync();
            await edit();
            await team.RefusedAsync("pat", $"review publish {review}", Unapproved);
            await team.RefusedAsync("pat", "rollout start orders/prod -m m", Unapproved);
            Assert.Contains(
                Unapproved,
                (await team.RestAsync("pat", "POST", "/v1/releases", Publish)).Body,
                StringComparison.Ordinal
            );
            await team.OkAsync("root", "config discard orders/prod --force");
        }

        // A part of an approved change, and more than it.
        await team.OkAsync(
            "pat",
            "config put orders/prod limit=4",
            "config put orders/prod/extra c=1",
            "config put shared/default a=66"
        );
        await team.ApproveAsync();
        await team.RefusedAsync("pat", "config publish orders/prod/application -m m", Unapproved);
        await team.RefusedAsync("pat", "config publish orders/prod shared/default -m m", Unapproved);
        await team.OkAsync("pat", "config put orders/prod@zone=eu limit=66");
        await team.RefusedAsync("pat", "config publish orders/prod -m m", Unapproved);
        await team.RefusedAsync("pat", "config publish orders/prod --key limit c -m m", Unapproved);
        await team.OkAsync("pat", "config discard orders/prod@zone=eu");
        Assert.Equal(before, await team.OkAsync("root", "config get orders/prod -o json"));

        // The approved change passes, but only once.
        await team.OkAsync("pat", "config publish orders/prod -m m");
        Assert.Equal("4", await team.LimitAsync());
        await team.RefusedAsync("pat", "config rollback orders/prod/application --to 3 -m m", Unapproved);
        await team.OkAsync(
            "pat",
            "config rollback orders/prod --to 3 -m m",
            "config put orders/prod limit=4",
            "config put orders/prod/extra c=1"
        );
        await team.RefusedAsync("pat", "config publish orders/prod -m m", Unapproved);
    }

    [Fact]
    public async Task Another_region_takes_a_release_only_with_the_approvals_that_it_requires()
    {
        await using var world = await RegionWorld.StartAsync(2);
        await world[1].Approvals.SetPolicyAsync("*/prod", new() { Approvals = 1 }, _cancellation);
        foreach (var application in (string[])["billing", "orders"])
        {
            await world[0]
                .Configs.PutDraftAsync(
                    new(application, "prod"),
                    new(Concord.Client.Configs.DocumentFormat.Properties, "a=1"),
                    new Concord.Client.Configs.DraftCondition { Author = "eve" },
                    _cancellation
                );
        }

        await world[0].Approvals.RequestReviewAsync([new("orders", "prod")], new() { Author = "eve" }, _cancellation);
        await world[0]
            .Approvals.ActOnReviewAsync(
                1,
                Concord.Client.Approvals.ReviewAction.Approve,
                new() { Author = "amy" },
                _cancellation
            );
        foreach (var application in (string[])["billing", "orders"])
        {
            await world[0].Configs.PublishAsync([new(application, "prod")], new() { Author = "eve" }, _cancellation);
            await world[0].Regions.SpreadReleaseAsync(application, "prod", _cancellation);
        }

        await Wait.UntilAsync(async () => (await ReleasesAsync()).Count > 0, "a release has arrived");
        var release = Assert.Single(await ReleasesAsync());
        Assert.Equal(("orders", "amy"), (release.Items[0].Path.Application, release.ApprovedBy?.Single()));

        async Task<IReadOnlyList<Concord.Client.Configs.Release>> ReleasesAsync() =>
            (await world[1].Configs.ListReleasesAsync(cancellationToken: _cancellation)).Releases;
    }
}
