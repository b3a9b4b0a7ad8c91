using Concord.Cli.Access;
using Concord.Client;
using Concord.Client.Configs;
using Concord.Client.Kv;

namespace Concord.Tests.Auth;

/// <summary>A publisher with limited rights gets no hidden value into its settings, whatever covers it.</summary>
public sealed class HiddenTargetTests : IAsyncLifetime
{
    private const string Reference = "url=http://alice/${password}";

    private AuthServer _server = null!;
    private ConcordClient _root = null!;
    private ConcordClient _alice = null!;

    public async ValueTask InitializeAsync()
    {
        _server = await AuthServer.EnabledAsync();
        _root = _server.Client("root", "root");
        _alice = _server.Client("alice", "alice");
        await PublishAsync(_root, "shop/default/secrets", "password=hunter2");
    }

    public async ValueTask DisposeAsync()
    {
        await _root.DisposeAsync();
        await _alice.DisposeAsync();
        await _server.DisposeAsync();
    }

    [Fact]
    public async Task An_environment_does_not_cover_a_reference_of_the_defaults()
    {
        await GrantAsync("shop/default/application", "shop/dev/application");
        await PublishAsync(_alice, "shop/dev/application", "url=dev");

        await RefusedAsync("shop/default/application", Reference);

        // Defaults may still leave a key to the environments.
        await PublishAsync(_alice, "shop/default/application", "url=http://${host}");
    }

    [Fact]
    public async Task An_environment_does_not_cover_a_reference_for_an_importer()
    {
        await GrantAsync("shared/");
        await PublishAsync(_alice, "shared/default/application", "other=1");
        await PublishAsync(_alice, "shared/dev/application", "url=dev");
        await PublishAsync(_root, "shop/default/imports", "- shared", DocumentFormat.Yaml);

        await RefusedAsync("shared/default/application", Reference);
    }

    /// <summary>A service may read the secrets above web, or web without web2.</summary>
    [Theory]
    [InlineData("password=x", "other=1")]
    [InlineData("", "password=x")]
    [InlineData("", "url=x")]
    public async Task A_key_of_the_publisher_does_not_cover_it_for_all_services(string inWeb, string inWeb2)
    {
        await PublishAsync(_root, "shop/default/web", "a=1");
        await GrantAsync("shop/prod/web");
        await PublishAsync(_alice, "shop/prod/web2", inWeb2);

        await RefusedAsync("shop/prod/web", $"{Reference}\n{inWeb}");
    }

    [Fact]
    public async Task A_publisher_may_refer_to_its_own_key_that_always_covers_the_hidden_one()
    {
        await PublishAsync(_root, "shop/default/web", "host=default");
        await GrantAsync("shop/prod/web");

        await PublishAsync(_alice, "shop/prod/web", "host=prod\nurl=${host}");
    }

    [Fact]
    public async Task A_diff_does_not_tell_that_a_hidden_configuration_is_unchanged()
    {
        await GrantAsync("shop/default/web");
        ReleaseTarget[] targets = [new("shop", "default") { Name = "secrets" }];

        foreach (var from in (long[])[0, 1])
        {
            var error = await Assert.ThrowsAsync<ConcordServerException>(() =>
                _alice.Configs.DiffReleasesAsync(targets, from, 0)
            );
            Assert.Equal("permission_denied", error.Code);
        }
    }

    [Theory]
    [InlineData("shop", "url: ${missing}", "unresolved_reference")]
    [InlineData("gateway", "routes: {web: {timeout: 5s}}", "malformed_document")]
    public async Task A_refusal_of_defaults_names_only_an_environment_that_the_publisher_may_read(
        string application,
        string content,
        string code
    )
    {
        await PublishAsync(_root, $"{application}/merger/other", "a=1");
        await GrantAsync($"{application}/default/");

        var hidden = await TryAsync();
        await GrantAsync($"{application}/merger/");
        var shown = await TryAsync();

        Assert.Equal((code, code), (hidden.Code, shown.Code));
        Assert.Contains("an environment that the user may not read", hidden.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("merger", hidden.Message, StringComparison.Ordinal);
        Assert.Contains($"as {application}/merger", shown.Message, StringComparison.Ordinal);

        Task<ConcordServerException> TryAsync() =>
            Assert.ThrowsAsync<ConcordServerException>(() =>
                PublishAsync(_alice, $"{application}/default/application", content, DocumentFormat.Yaml)
            );
    }

    [Fact]
    public async Task A_missing_import_does_not_name_a_hidden_environment()
    {
        await PublishAsync(_root, "shared/default/application", "a=1");
        await PublishAsync(_root, "web/default/application", "b=1");
        await PublishAsync(_root, "web/merger/imports", "- shared", DocumentFormat.Yaml);
        await GrantAsync("shared/default/", "web/default/");
        Assert.True(ConfigurationPath.TryParse("shared/default/application", out var path, out _));
        await _alice.Configs.PutDraftAsync(path, document: null, "test");

        var error = await Assert.ThrowsAsync<ConcordServerException>(() =>
            _alice.Configs.PublishAsync([new ReleaseTarget("shared", "default")], new() { Author = "x", Message = "m" })
        );

        Assert.Equal("unknown_import", error.Code);
        Assert.DoesNotContain("merger", error.Message, StringComparison.Ordinal);
    }

    private async Task RefusedAsync(string path, string content)
    {
        var error = await Assert.ThrowsAsync<ConcordServerException>(() => PublishAsync(_alice, path, content));
        Assert.Equal("unresolved_reference", error.Code);
        Assert.Contains("would lead to a key that the user may not read", error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("secrets", error.Message, StringComparison.Ordinal);
    }

    private async Task GrantAsync(params string[] prefixes)
    {
        foreach (var prefix in prefixes)
        {
            foreach (var kind in (string[])["heads", "drafts"])
            {
                var keys = KeyRange.Prefix($"/concord/config/{kind}/{prefix}");
                await _root.GrantPermissionAsync("r", new(KeyAccess.ReadWrite, keys));
            }
        }
    }

    private static async Task PublishAsync(
        ConcordClient client,
        string text,
        string content,
        DocumentFormat format = DocumentFormat.Properties
    )
    {
        Assert.True(ConfigurationPath.TryParse(text, out var path, out _));
        await client.Configs.PutDraftAsync(path, new ConfigurationDocument(format, content), "test");
        await client.Configs.PublishAsync(
            [new ReleaseTarget(path.Application, path.Environment)],
            new() { Author = "test", Message = "m" }
        );
    }
}
