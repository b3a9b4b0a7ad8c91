using System.Text;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Concord.BrowserTests;

public sealed class EditingTests(ConsoleFixture console) : IClassFixture<ConsoleFixture>
{
    [Fact]
    public async Task Values_are_added_and_removed_in_their_rows_and_one_change_is_reverted()
    {
        var page = await console.Chromium.OpenAsync(console.Address);
        await page.GotoAsync("apps/orders/default");
        await page.GetByLabel("Remove Pricing:Currency").ClickAsync();
        await Expect(page.Locator(".drafted")).ToHaveTextAsync("a draft removes it");
        await page.GetByRole(AriaRole.Link, new() { Name = "Set a value" }).ClickAsync();
        await page.Locator(".in-row #key").FillAsync("Retries");
        await page.Locator("#value").FillAsync("3");
        await AccessibilityTests.CheckAsync(page, "row");
        await page.Locator("#value").PressAsync("Enter");
        await Expect(page.Locator(".drafted")).ToHaveCountAsync(2);

        await page.GetByRole(AriaRole.Link, new() { Name = "Review and publish" }).ClickAsync();
        await page.GetByLabel("Revert Pricing:Currency").ClickAsync();

        await Expect(page.Locator(".diff td.key")).ToHaveTextAsync(["Retries"]);
    }

    [Fact]
    public async Task An_open_row_survives_an_update_and_does_not_overwrite_it()
    {
        var ann = await console.Chromium.OpenAsync(console.Address);
        var bob = await console.Chromium.OpenAsync(console.Address);
        await Task.WhenAll(ann.GotoAsync("apps/orders/dev"), bob.GotoAsync("apps/orders/dev"));
        await ann.GetByLabel("Change Pricing:Discount").ClickAsync();
        await ann.Locator("#value").FillAsync("0.3");
        await ChangeAsync(bob, "Pricing:Discount", "0.4");
        await Expect(ann.Locator("#tabs")).ToContainTextAsync("1 draft");

        await ann.Keyboard.PressAsync("Enter");

        await Expect(ann.Locator(".in-row .note")).ToContainTextAsync("set this key to '0.4'");
        await Expect(ann.Locator("#value")).ToHaveValueAsync("0.3");
        await ann.Keyboard.PressAsync("Escape");
        await Expect(ann.Locator(".drafted")).ToContainTextAsync("0.4");
    }

    [Fact]
    public async Task The_code_editor_indents_marks_an_error_and_saves()
    {
        var page = await console.Chromium.OpenAsync(console.Address, withCodeEditor: true);
        var editor = page.FrameLocator("iframe.code");
        await page.GotoAsync("apps/typed/dev/documents/application/edit");
        await editor.Locator(".view-lines").ClickAsync();
        await page.Keyboard.TypeAsync("b: 1\nb: 2");
        await Expect(editor.Locator(".error-number")).ToHaveTextAsync("2");
        await Expect(editor.Locator(".view-line span span:not(.mtk1)")).ToHaveCountAsync(4);

        // The editor follows the text field, which restores what was typed.
        await page.ReloadAsync();
        await Expect(editor.Locator(".view-lines")).ToBeVisibleAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = "Restore it" }).ClickAsync();
        await editor.Locator(".view-line").Nth(1).ClickAsync();
        foreach (var key in "Home Tab ArrowUp End Backspace Backspace ControlOrMeta+s".Split(' '))
        {
            await page.Keyboard.PressAsync(key);
        }

        await Expect(page.Locator("main")).ToContainTextAsync("Saved as a draft");
        await Expect(page.Locator("#text")).ToHaveValueAsync("b:\n  b: 2");
        await page.CloseAsync();
    }

    [Fact]
    public async Task An_uploaded_file_keeps_its_text_and_the_typed_names()
    {
        const string Text = "# Grüße\r\ncity = \"Köln\"\r\n";
        var page = await console.Chromium.OpenAsync(console.Address);
        await page.GotoAsync("new");
        await page.Locator("#app").FillAsync("uploaded");
        await page.Locator("#env").FillAsync("dev");
        await page.GetByRole(AriaRole.Link, new() { Name = "a whole file" }).ClickAsync();
        await UploadAsync(Encoding.Latin1.GetBytes(Text));
        await Expect(page.GetByRole(AriaRole.Alert)).ToContainTextAsync("Save it as UTF-8");
        await UploadAsync(Encoding.Unicode.GetBytes("\uFEFF" + Text));
        await Expect(page.Locator("#format")).ToHaveValueAsync("toml");
        await page.GetByRole(AriaRole.Button, new() { Name = "Save draft" }).ClickAsync();
        await Expect(page.Locator("main")).ToContainTextAsync("Saved as a draft");

        var saved = await page.APIRequest.GetAsync("/v1/apps/uploaded/dev/configurations/application");
        var draft = (await saved.JsonAsync())!.Value.GetProperty("draft").GetProperty("document");
        Assert.Equal(Text, draft.GetProperty("content").GetString());

        Task UploadAsync(byte[] bytes) =>
            page.GetByLabel("Upload a file…")
                .SetInputFilesAsync(
                    new FilePayload
                    {
                        Name = "app.toml",
                        MimeType = "text/plain",
                        Buffer = bytes,
                    }
                );
    }

    internal static async Task ChangeAsync(IPage page, string key, string value)
    {
        await page.GetByLabel($"Change {key}").ClickAsync();
        await page.Locator(".in-row #value").FillAsync(value);
        await page.Keyboard.PressAsync("Enter");
        await Expect(page.Locator(".drafted", new() { HasText = value })).ToBeVisibleAsync();
    }
}
