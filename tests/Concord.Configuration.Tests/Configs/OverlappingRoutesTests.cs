using Concord.Configuration.Drafts;
using Concord.Configuration.Releases;
using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Tests.Configs;

/// <summary>Tests when the server refuses routes that match some requests equally well.</summary>
public sealed class OverlappingRoutesTests
{
    private const string First = "routes.a.service=shop\nroutes.a.match.hosts=a.example.com,b.example.com\n";
    private const string Both = First + "routes.b.service=shop\nroutes.b.match.hosts=b.example.com,c.example.com\n";

    [Fact]
    public async Task They_are_refused_when_they_are_put_or_set()
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("gateway/staging", First);

        var error = await ConfigErrors.Of(
            () => centre.PutAsync("gateway/prod", Both),
            ConfigErrorCode.MalformedDocument,
            DocumentTree.DocumentField
        );
        Assert.Contains("'a' and 'b' match some of the same requests", error.Message, StringComparison.Ordinal);

        await ConfigErrors.Of(
            () =>
                centre.Drafts.EditAsync(
                    ConfigCentre.Path("gateway/staging"),
                    [new("routes:b:match:hosts", "b.example.com")],
                    [],
                    null,
                    "ann",
                    default
                ),
            ConfigErrorCode.MalformedDocument,
            DocumentTree.DocumentField
        );
    }

    [Fact]
    public async Task The_search_for_them_can_be_cancelled()
    {
        const int Routes = 300;
        await using var centre = new ConfigCentre();
        var routes = Enumerable
            .Range(0, Routes)
            .Select(static i => $"routes.r{i}.service=shop\nroutes.r{i}.match.hosts=h{i}.example.com\n");
        var steps = 0;
        var draft = await centre.PutAsync("gateway/prod", string.Concat(routes));
        var state = centre.Store.State(centre.Keys, () => steps++);

        TrafficCheck.Overlaps(state, draft.Path, draft.Record.Document!.Parse(draft.Path.Name));
        Assert.InRange(steps, Routes - 1, int.MaxValue);

        steps = 0;
        var change = PublishPlanner.Plan(state, [ConfigCentre.Target("gateway/prod")], new("", "ann"), new());
        new ViewValidator().Validate(new(state, change, new("ann", ""), default));
        Assert.InRange(steps, Routes - 1, int.MaxValue);
    }

    [Fact]
    public async Task A_reference_may_give_them_an_order()
    {
        await using var centre = new ConfigCentre();

        await centre.ReleaseAsync("gateway/prod", Both + "routes.b.order=${late}\nlate=1\n");

        Assert.Contains("routes:b:order=1", centre.Settings("gateway", "prod"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task With_another_layer_only_the_release_can_tell()
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("gateway/default", First);
        await centre.PutAsync("gateway/prod", Both);

        await ConfigErrors.Of(() => centre.PublishAsync("gateway/prod"), ConfigErrorCode.MalformedDocument, "targets");

        await centre.ReleaseAsync("gateway/default", First + "routes.a.order=1\n");
        await centre.PublishAsync("gateway/prod");
    }
}
