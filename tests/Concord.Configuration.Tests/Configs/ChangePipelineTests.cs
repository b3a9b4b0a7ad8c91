using System.Text;
using Concord.Admission;
using Concord.Configuration.Releases;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Mvcc;
using Concord.Store;
using Microsoft.Extensions.Logging.Abstractions;

namespace Concord.Tests.Configs;

public sealed class ChangePipelineTests : IAsyncLifetime
{
    private static readonly ConfigPath Orders = ConfigCentre.Path("orders/prod");
    private static readonly byte[] Audit = "audit"u8.ToArray();
    private static readonly byte[] Freeze = "freeze"u8.ToArray();

    private readonly ConfigCentre _centre = new();

    public static TheoryData<string> Changes => ["publish", "delete", "rollback", "adopt"];

    public static MatrixTheoryData<string, bool> ChangesAndPreviews =>
        new(["publish", "delete", "rollback", "adopt"], [false, true]);

    public async ValueTask InitializeAsync()
    {
        await _centre.ReleaseAsync("orders/prod", "a=1");
        await _centre.ReleaseAsync("orders/prod", "a=2");
    }

    public ValueTask DisposeAsync() => _centre.DisposeAsync();

    [Theory]
    [InlineData("publish", "Publish by bob: a=2 -> a=3")]
    [InlineData("delete", "Publish by bob: a=2 -> ")]
    [InlineData("rollback", "Rollback by bob: a=2 -> a=1")]
    [InlineData("adopt", "Adoption by bob: a=2 -> a=3")]
    public async Task Validators_and_then_policies_see_the_change_in_order(string change, string expected)
    {
        var seen = new List<string>();

        await MakeAsync(change, new([Recorder(1), Recorder(2)], [Recorder(3), Recorder(4)]));

        Assert.Equal(Enumerable.Range(1, 4).Select(stage => $"{stage} {expected}"), seen);

        Stage Recorder(int stage) =>
            new(context =>
            {
                var (actor, kind, documents) = context.Change;
                var document = Assert.Single(documents);
                Assert.Equal(document.After, context.After.Document(context.After.Head(Orders)!));
                seen.Add($"{stage} {kind} by {actor.Author}: {document.Before?.Content} -> {document.After?.Content}");
            });
    }

    [Theory]
    [MemberData(nameof(ChangesAndPreviews))]
    public Task A_validator_refuses_before_any_policy_runs(string change, bool isPreview) =>
        AssertRefusedAsync(
            change,
            new([new Stage(Refuse)], [new Stage(static _ => Assert.Fail("A policy ran."))]),
            isPreview
        );

    [Theory]
    [MemberData(nameof(ChangesAndPreviews))]
    public Task A_policy_refuses_and_drops_the_writes_of_earlier_ones(string change, bool isPreview) =>
        AssertRefusedAsync(change, new([], [new Stage(WriteAudit), new Stage(Refuse)]), isPreview);

    [Theory]
    [MemberData(nameof(ChangesAndPreviews))]
    public async Task The_write_of_a_policy_commits_only_with_the_release(string change, bool isPreview)
    {
        var outcome = await MakeAsync(change, ChangePipeline.Default.With(new Stage(WriteAudit)), isPreview);

        long? expected = isPreview ? null : outcome.Revision;
        Assert.Equal((expected, expected), (_centre.Store.State().RevisionOf(3), _centre.Keys.Get(Audit)?.ModRevision));
    }

    [Theory]
    [MemberData(nameof(Changes))]
    public Task A_policy_decides_again_if_a_key_that_it_read_changes_before_the_commit(string change)
    {
        var freeze = new Stage(context =>
        {
            if (context.Read(Freeze) is not null)
            {
                Refuse(context);
            }

            _centre.BeforeApply = () => _centre.WriteAsync(Freeze, default).GetAwaiter().GetResult();
        });

        return AssertRefusedAsync(change, new([], [new Stage(WriteAudit), freeze]));
    }

    [Theory]
    [MemberData(nameof(Changes))]
    public async Task The_default_validators_protect_an_importer_from_every_kind_of_change(string change)
    {
        await _centre.ReleaseAsync("orders/prod", "needed=1");
        await _centre.PutAsync("shop/prod/imports", ConfigFormat.Text, "orders");
        await _centre.ReleaseAsync("shop/prod", "b=${needed}");

        var refused = await Assert.ThrowsAsync<ConfigException>(() => MakeAsync(change, _centre.Releases.Pipeline));

        Assert.Contains("shop/prod", refused.Error.Message, StringComparison.Ordinal);
        Assert.Equal("b=1 needed=1", _centre.Settings("shop", "prod"));
    }

    [Fact]
    public async Task A_validator_gets_the_views_of_defaults_overlays_and_importers()
    {
        await _centre.ReleaseAsync("orders/prod/application@zone=z", "a=4");
        await _centre.PutAsync("shop/prod/imports", ConfigFormat.Text, "orders");
        await _centre.PublishAsync("shop/prod");
        await _centre.PutAsync("orders/default", "a=0");
        List<string> seen = [];
        var recorder = new Stage(context =>
            seen.AddRange(
                context
                    .AffectedViews()
                    .Select(static view =>
                        $"{view.Key.Application}/{view.Key.Environment} {view.Settings.Single().Value}"
                    )
            )
        );
        var releases = new ConfigReleases(_centre.Store, _centre.Time, NullLogger<ConfigReleases>.Instance)
        {
            Pipeline = new([recorder], []),
        };

        await releases.PublishAsync([ConfigCentre.Target("orders/default")], new("ann", ""), default);

        Assert.Equal(["orders/prod 2", "orders/prod 4", "shop/prod 2", "shop/prod 4", "orders/default 0"], seen);
    }

    [Fact]
    public async Task A_comparison_that_never_holds_ends_as_contention()
    {
        var attempts = 0;
        var never = new Stage(context => context.Require(Unchanged.Key(Freeze, ++attempts)));

        await ConfigErrors.Of(() => MakeAsync("publish", new([], [never])), ConfigErrorCode.Contention, "");

        Assert.Equal(ConfigLimits.PublishAttempts, attempts);
    }

    [Theory]
    [InlineData("", false)]
    [InlineData("cy", true)]
    public async Task A_long_release_is_cancelled_only_if_another_user_waits(string waiting, bool isCancelled)
    {
        Task<Permit>? next = null;
        var slow = new Stage(_ =>
        {
            next = _centre.Admission.Scheduler(WorkClass.ConfigRelease).AcquireAsync(waiting, default).AsTask();
            _centre.Time.Advance(2 * WorkClass.ConfigRelease.WorkLimit!.Value);
        });

        var error = await Record.ExceptionAsync(() => MakeAsync("publish", new([slow], [])));

        Assert.Equal(isCancelled ? true : null, error?.Message.Contains("took too long", StringComparison.Ordinal));
        Assert.Equal(isCancelled ? "a=2" : "a=3", _centre.Settings("orders", "prod"));
        (await next!).Dispose();
    }

    [Fact]
    public async Task A_release_without_a_leader_fails_before_it_queues()
    {
        using var running = _centre.Admission.Scheduler(WorkClass.ConfigRelease).TryAcquire("cy");
        _centre.IsWithoutLeader = true;

        var error = await Assert.ThrowsAsync<StoreException>(() => MakeAsync("rollback", ChangePipeline.Default));

        Assert.Equal(StoreFailure.TimedOut, error.Failure);
    }

    [Fact]
    public void Every_stage_of_the_feature_is_in_the_default_pipeline()
    {
        // A private stage belongs to one operation, which adds it to the pipeline of its own call.
        var stages = typeof(ChangePipeline)
            .Assembly.GetTypes()
            .Where(static type =>
                type is { IsClass: true, IsNestedPrivate: false }
                && (type.IsAssignableTo(typeof(IChangeValidator)) || type.IsAssignableTo(typeof(IChangePolicy)))
            );
        object[] listed = [.. ChangePipeline.Default.Validators, .. ChangePipeline.Default.Policies];

        Assert.Equal(stages.ToHashSet(), listed.Select(static stage => stage.GetType()).ToHashSet());
    }

    private static void Refuse(ChangeContext context) =>
        throw new ConfigException(
            new ConfigError(ConfigErrorCode.Conflict, $"No release {context.Number}.", "stage", "Wait.")
        );

    private static void WriteAudit(ChangeContext context) =>
        context.Write(new PutOperation(Audit, Encoding.UTF8.GetBytes(context.Change.Actor.Author)));

    private async Task AssertRefusedAsync(string change, ChangePipeline pipeline, bool isPreview = false)
    {
        await ConfigErrors.Of(() => MakeAsync(change, pipeline, isPreview), ConfigErrorCode.Conflict, "stage");

        Assert.Equal("a=2", _centre.Settings("orders", "prod"));
        Assert.Null(_centre.Keys.Get(Audit));
    }

    private async Task<ReleaseOutcome> MakeAsync(string change, ChangePipeline pipeline, bool isPreview = false)
    {
        var releases = new ConfigReleases(_centre.Store, _centre.Time, NullLogger<ConfigReleases>.Instance)
        {
            Pipeline = pipeline,
        };
        var (target, request) = (ConfigCentre.Target("orders/prod"), new ReleaseRequest("bob", "", isPreview));
        var document = new ConfigDocument(ConfigFormat.Properties, "a=3");
        switch (change)
        {
            case "rollback":
                return await releases.RollbackAsync(1, [target], request, default);
            case "adopt":
                return await releases.AdoptAsync(
                    target,
                    _ => new Dictionary<ConfigPath, ConfigDocument> { [Orders] = document },
                    request,
                    default
                );
            default:
                await _centre.Drafts.PutAsync(Orders, change == "delete" ? null : document, "bob", default, "*");
                return await releases.PublishAsync([target], request, default);
        }
    }

    private sealed class Stage(Action<ChangeContext> run) : IChangeValidator, IChangePolicy
    {
        public void Validate(ChangeContext context) => run(context);

        public void Apply(ChangeContext context) => run(context);
    }
}
