namespace Concord.Tests.Approvals;

public sealed class EditorPreviewTests
{
    [Fact]
    public async Task An_editor_gets_the_preview_but_cannot_publish()
    {
        const string Preview = "config publish orders/default --dry-run";
        await using var team = await Team.StartAsync();
        await team.OkAsync("eve", "config put orders/default pool=4");

        await team.ShowsAsync("eve", Preview, "orders/prod");
        await team.RefusedAsync("amy", Preview, "may not publish");
        await team.RefusedAsync("eve", "config publish orders/default -m m", "may not publish");
    }
}
