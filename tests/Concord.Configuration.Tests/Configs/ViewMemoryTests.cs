using Concord.Configuration.Delivery;
using Concord.Configuration.Resolution;
using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Tests.Configs;

public sealed class ViewMemoryTests
{
    [Fact]
    public async Task A_view_counts_its_references_as_they_are_written()
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("orders/prod", "a=\nb=" + string.Concat(Enumerable.Repeat("${a}", 50_000)));

        Assert.InRange(centre.View("orders", "prod").HeldBytes, 400_000, 500_000);
    }

    [Fact]
    public async Task A_view_counts_the_labels_of_overlays_that_do_not_match()
    {
        await using var centre = new ConfigCentre();
        var labels = string.Join(',', Enumerable.Range(0, 15).Select(static i => $"l{i:D60}={i:D60}"));
        for (var i = 0; i < 20; i++)
        {
            await centre.PutAsync($"orders/prod@{labels},z={i}", "a=1");
        }

        await centre.PublishAsync("orders/prod");

        Assert.InRange(centre.View("orders", "prod").HeldBytes, 20 * 4 * labels.Length, long.MaxValue);
    }

    [Fact]
    public async Task A_view_counts_the_escapes_of_its_events()
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("orders/prod", "a=" + string.Concat(Enumerable.Repeat("\\u0001", 50_000)));
        var view = centre.View("orders", "prod");

        Assert.InRange(view.HeldBytes, new WatchEvent.Full(view, 1).ServerSent.Length, long.MaxValue);
    }

    [Fact]
    public async Task A_server_sent_event_is_made_without_a_growing_buffer()
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync(
            "orders/prod",
            $"a={string.Concat(Enumerable.Repeat("\\u0001", 1000))}\n"
                + string.Concat(Enumerable.Range(0, 500).Select(static i => $"k{i}=${{a}}\n"))
        );
        var full = new WatchEvent.Full(centre.View("orders", "prod"), 1);
        var before = GC.GetAllocatedBytesForCurrentThread();

        var bytes = full.ServerSent.Length;

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 3_000_000, bytes * 3L / 2);
    }

    [Fact]
    public async Task Changes_since_several_versions_do_not_each_keep_a_copy_of_the_view()
    {
        await using var centre = new ConfigCentre();
        var views = new List<ResolvedView>();
        foreach (var value in (string[])["1", "2", new('x', 50_000)])
        {
            await centre.ReleaseAsync("orders/prod", "a=" + value);
            views.Add(centre.View("orders", "prod"));
        }

        var published = PublishedView.First(views[0], 1).Next(views[1], 2, null).Next(views[2], 3, null);

        Assert.IsType<WatchEvent.Delta>(published.From(views[1].Version));
        Assert.Same(published.From(null), published.From(views[0].Version));
    }

    [Fact]
    public void The_text_of_a_long_circle_is_not_repeated_for_each_key()
    {
        var tree = new ConfigDocument(
            ConfigFormat.Properties,
            string.Concat(Enumerable.Range(0, 1000).Select(static i => $"k{i}=${{k{(i + 1) % 1000}}}\n"))
        ).Parse("application");

        var (_, _, problems) = Interpolation.Resolve(FlatSettings.Of(tree));

        Assert.Equal(1000, problems.Count);
        Assert.Equal(
            ConfigLimits.ProblemsListed,
            problems.Count(static problem => problem.Message.Contains('→', StringComparison.Ordinal))
        );
    }
}
