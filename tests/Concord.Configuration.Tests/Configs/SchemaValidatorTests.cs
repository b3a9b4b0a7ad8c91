using Concord.Configuration.Releases;
using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Tests.Configs;

public sealed class SchemaValidatorTests : IAsyncDisposable
{
    private const string Schema =
        """{"required": ["Host"], "properties": {"Port": {"type": "integer", "maximum": 99}}}""";

    private readonly ConfigCentre _centre = new();

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    private ConfigSchemas Schemas => new(_centre.Store);

    public ValueTask DisposeAsync() => _centre.DisposeAsync();

    [Theory]
    [InlineData(
        "orders/prod",
        "host=h\nport=100",
        "port must be at most 99 (rule 'maximum', in orders/prod/application line 2, as orders/prod sees it)"
    )]
    [InlineData("orders/prod", "port=1", "Host is missing (rule 'required', as orders/prod sees it)")]
    [InlineData("orders/new", "port=1", "Host is missing (rule 'required', as orders/new sees it)")]
    [InlineData("orders/default", "port=x", "line 1, as orders/default sees it")]
    [InlineData("shared/prod", "base=100", "application@zone=eu line 1, as orders/prod@zone=eu sees it")]
    public async Task A_violation_in_any_changed_view_is_refused(string path, string settings, string message)
    {
        await _centre.ReleaseAsync("shared/default", "base=1");
        await _centre.PutAsync("orders/prod/imports", ConfigFormat.Yaml, "- shared");
        await _centre.ReleaseAsync("orders/prod", "host=h\nport=1");
        await _centre.ReleaseAsync("orders/prod@zone=eu", "port=${base}");
        Assert.Empty((await PutAsync()).Violations);
        await _centre.ReleaseAsync("orders/default", "port=2");

        Assert.Contains(
            message,
            (await RefusedAsync(() => _centre.ReleaseAsync(path, settings))).Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Old_violations_are_listed_once_and_may_stay_but_not_change_or_return()
    {
        await _centre.ReleaseAsync("orders/prod", "port=100");
        await _centre.ReleaseAsync("orders/prod@zone=eu", "other=1");
        Assert.Equal(["required", "maximum"], (await PutAsync()).Violations.Select(one => one.Violation.Rule));

        await RefusedAsync(() => _centre.ReleaseAsync("orders/prod", "port=101"));
        await _centre.ReleaseAsync("orders/prod", "port=100\nother=2");
        await _centre.ReleaseAsync("orders/prod", "port=ref{env:PORT}");
        await RefusedAsync(() => _centre.Releases.RollbackAsync(1, [], new("ann", ""), Stop));

        await Schemas.DeleteAsync("orders", "ann", Stop);
        await _centre.ReleaseAsync("orders/prod", "port=101");
        Assert.Equal(
            ["schema.put", "schema.delete"],
            _centre.Keys.Audit.Entries().Where(one => one.Event.Target == "orders").Select(one => one.Event.Action)
        );
    }

    [Fact]
    public async Task Going_back_to_the_previous_release_only_warns()
    {
        await _centre.ReleaseAsync("orders/prod", "port=1");
        await _centre.ReleaseAsync("orders/prod", "host=h\nport=2");
        await PutAsync();

        var outcome = await _centre.Releases.RollbackAsync(1, [], new("ann", ""), Stop);
        Assert.Contains("violates the schema", Assert.Single(outcome.Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Configurations_complete_each_other_but_hide_no_mistake_and_can_be_deleted()
    {
        await PutAsync();
        await _centre.ReleaseAsync("orders/prod/db", "host=h\nport=1");
        await RefusedAsync(() => _centre.ReleaseAsync("orders/prod", "port=100"));
        await _centre.ReleaseAsync("orders/prod", "port=2");

        await _centre.Drafts.PutAsync(ConfigCentre.Path("orders/prod/db"), null, "ann", Stop);
        await RefusedAsync(() => _centre.PublishAsync("orders/prod"));
        await _centre.Drafts.PutAsync(ConfigCentre.Path("orders/prod"), null, "ann", Stop);
        await _centre.PublishAsync("orders/prod");
    }

    [Fact]
    public async Task A_schema_that_arrives_before_the_commit_counts()
    {
        await _centre.PutAsync("orders/prod", "port=100");
        _centre.BeforeApply = () =>
        {
            _centre.BeforeApply = null;
            PutAsync().GetAwaiter().GetResult();
        };

        await RefusedAsync(() => _centre.PublishAsync("orders/prod"));
    }

    private Task<SchemaFindings> PutAsync() => Schemas.PutAsync("orders", Schema, "ann", ifRevision: null, Stop);

    private static Task<ConfigError> RefusedAsync(Func<Task> call) =>
        ConfigErrors.Of(call, ConfigErrorCode.SchemaViolation, "targets");
}
