using System.Text;
using Concord.Configuration.Delivery;
using Concord.Configuration.Resolution;
using Concord.Documents.Formats;
using Concord.Tests.Client;

namespace Concord.Tests.Configs;

public sealed class PollTests : IAsyncLifetime
{
    private static readonly ConfigQuery Query = new(ConfigCentre.Key("shop", "prod"), InstanceIdentity.At("h", "test"));
    private static readonly Poll First = new(ResumePoint.Nothing, TimeSpan.Zero);

    private readonly ConfigCentre _centre = new();

    private IEnumerable<InstanceStatus> Listed =>
        _centre.Hub.Find(null, null).Select(static one => InstanceStatus.Of(one));

    public async ValueTask InitializeAsync()
    {
        await _centre.ReleaseAsync("shop/prod", "a=1");
        await _centre.StartHubAsync();
    }

    public ValueTask DisposeAsync() => _centre.DisposeAsync();

    [Fact]
    public async Task A_poller_is_listed_once_with_what_it_has_fetched_until_it_stays_away()
    {
        await _centre.Reader.PollAsync(Query, First, default);
        await _centre.Reader.PollAsync(Query, First, default);
        await _centre.ReleaseAsync("shop/prod", "a=2");
        await _centre.RefreshAsync();
        _centre.Time.Advance(First.Linger / 2);
        Assert.Equal(1, Assert.Single(Listed).SentRelease);

        _centre.Time.Advance(First.Linger);

        Assert.Equal((0, 0), (_centre.Hub.ConnectionCount, _centre.Hub.ViewCount));
    }

    [Fact]
    public async Task A_census_has_the_report_of_the_previous_poll_until_the_next_one_has_given_its_own()
    {
        var query = Query with { Instance = Query.Instance! with { Validator = "1" } };
        var view = await _centre.Reader.PollAsync(query, First, default);
        var report = new InstanceReport(new(view.Version, view.Release, true, "", 1), null);
        await _centre.Reader.PollAsync(query, First with { Report = report }, default);
        var nobody = new OtherServers(
            static _ => Task.FromResult<IReadOnlyList<(string, ReadOnlyMemory<byte>?)>>([]),
            static _ => { },
            static () => 0
        );
        var census = await new FleetInstances(_centre.Hub, _centre.Store, nobody, _centre.Time).TakeCensusAsync();

        var next = new PollConnection();
        _centre.Hub.Add(next);
        await _centre.Reader.SubscribeAsync(next, 0, query, ResumePoint.Nothing, default);

        Assert.NotNull(Assert.Single(census.Of(static _ => true)).Respondent);
    }

    [Fact]
    public async Task A_poller_that_disconnects_is_gone_at_once()
    {
        var view = await _centre.Reader.PollAsync(Query, First, default);
        using var gone = new CancellationTokenSource();
        var reader = _centre.Reader.For(new(_centre.Admission) { Cancellation = gone.Token });
        var waiting = reader.WaitForChangeAsync(Query, new(view.Revision, view.Version), gone.Token);
        await Wait.UntilAsync(() => _centre.Hub.Polls.All().Count == 0, "the poll waits");

        await gone.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
        Assert.Empty(Listed);
    }

    [Fact]
    public async Task A_typed_poller_gets_booleans_and_their_spellings_from_a_format_without_types()
    {
        await _centre.PutAsync("shop/default", ConfigFormat.Json, """{"on":true,"text":"false"}""");
        await _centre.PublishAsync("shop/default");
        await _centre.PutAsync("shop/prod", ConfigFormat.Properties, "on=False\nversion=1.10\nz[0]=true\nz[1]=TRUE");
        await _centre.PublishAsync("shop/prod");

        var (answer, _) = await _centre.Reader.PollEventAsync(Query with { IsTyped = true }, First, default);

        Assert.Contains(
            """{"on":false,"text":"false","version":"1.10","z":[true,true]},"spellings":{"on":"False","z:1":"TRUE"},""",
            Encoding.UTF8.GetString(answer.Typed.Span),
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("\"false\"", "false")]
    [InlineData("[1]", """{"0":1}""")]
    [InlineData("null", "{}")]
    public async Task Another_type_is_a_change_for_a_typed_poller(string before, string after)
    {
        var typed = Query with { IsTyped = true };
        await PublishAsync(before);
        var first = await _centre.Reader.GetAsync(typed, default);
        var waiting = _centre.Reader.WaitForChangeAsync(typed, new(first.Revision, first.TypedVersion), default);

        await PublishAsync(after);

        Assert.Equal((3, first.Version), ((await waiting).Release, (await waiting).Version));

        async Task PublishAsync(string value)
        {
            await _centre.PutAsync("shop/prod", ConfigFormat.Json, $$"""{"a":{{value}} }""");
            await _centre.PublishAsync("shop/prod");
        }
    }

    [Fact]
    public async Task A_repeated_rejection_counts_once_and_never_shows_a_secret()
    {
        await _centre.PutSecretAsync("shop/prod", "password", "correct-horse");
        await _centre.PublishAsync("shop/prod");
        var view = await _centre.Reader.GetAsync(Query, default);
        var poll = First with { Report = new(null, new(view.Version, view.Release, false, "bad correct-horse", 1)) };
        await _centre.Reader.PollAsync(Query, poll, default);
        Assert.Equal("bad (secret)", Assert.Single(Listed).Reason);

        await _centre.ReleaseAsync("shop/prod", "a=2");
        await _centre.Reader.PollAsync(Query, poll, default);

        Assert.Equal((SentSecrets.HiddenReason, 1), (Assert.Single(Listed).Reason, _centre.Hub.Pushes.Rejected));
    }

    [Theory]
    [InlineData(2, "battery-staple", "from (secret) to (secret)")]
    [InlineData(2, "correct-9^Xw", "from (secret) to (secret)")]
    [InlineData(9, "battery-staple", SentSecrets.HiddenReason)]
    public async Task A_rejection_does_not_show_the_secret_that_the_poller_still_uses(
        long applied,
        string next,
        string shown
    )
    {
        var (old, rotated) = (await RotateAsync("correct-horse"), await RotateAsync(next));
        var report = new InstanceReport(
            new(old.TextVersion, applied, true, "", 1),
            new(rotated.TextVersion, rotated.Release, false, $"from correct-horse to {next}", 1)
        );

        await _centre.Reader.PollAsync(Query, First with { Report = report }, default);

        Assert.Equal(shown, Assert.Single(Listed).Reason);

        async Task<ResolvedView> RotateAsync(string password)
        {
            await _centre.PutSecretAsync("shop/prod", "password", password);
            await _centre.PublishAsync("shop/prod");
            return await _centre.Reader.GetAsync(Query, default);
        }
    }

    [Fact]
    public async Task A_subscriber_without_reports_counts_as_having_applied_what_it_has_got()
    {
        var view = await _centre.Reader.PollAsync(Query, First, default);
        _centre.Reader.NoteRead(Query, view);

        Assert.All(Listed.Append(_centre.Hub.Reads.All()[0].Status), one =>
            Assert.Equal((view.Version, 1, 0), (one.AppliedVersion, one.AppliedRelease, one.ReportedUnixMs))
        );
    }

    [Fact]
    public void A_reader_is_listed_while_one_of_its_connections_is_open()
    {
        var isOpen = true;
        _centre.Reader.NoteRead(Query, "", "v", 1, () => isOpen);
        _centre.Reader.NoteRead(Query, "", "w", 2, () => false);
        _centre.Time.Advance(TimeSpan.FromMinutes(6));
        Assert.Equal(2, Assert.Single(_centre.Hub.Reads.All()).Status.SentRelease);

        isOpen = false;
        _centre.Time.Advance(TimeSpan.FromSeconds(1));

        Assert.Empty(_centre.Hub.Reads.All());
    }

    [Fact]
    public void Invented_names_cannot_fill_the_memory()
    {
        List<string> dropped = [];
        var table = new RecentSubscribers<string>(_centre.Time, dropped.Add);
        foreach (var name in (string[])["a", "b"])
        {
            table.Keep(new("", name, Query.Key), name, Concord.Admission.ProcessLimits.MemoryBytes / 20, First.Linger);
        }

        Assert.Equal(("a", "b"), (Assert.Single(table.All()), Assert.Single(dropped)));
    }
}
