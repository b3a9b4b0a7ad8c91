namespace Concord.Tests.Cli;

/// <summary>Clones of an environment that has imports, and roles for all environments that match pr-*.</summary>
public sealed class PreviewEnvironmentTests : TeamTest
{
    private const string Clone = "config clone web/dev web/pr-17";
    private const string Publish = "config publish web/pr-17 -m x";
    private const string Register = "service register --address http://127.0.0.1:1";

    [Theory]
    [InlineData("web/dev", "banner=dev hosts[0]=a on=true", "web/pr-17")]
    [InlineData("web/dev/extra", "banner=dev", "web/pr-17")]
    [InlineData("web/dev", "banner=dev", "other/dev")]
    public async Task A_clone_has_the_imported_values_with_their_types(string own, string settings, string clone)
    {
        await ReleaseFileAsync(
            "platform/default",
            "yaml",
            "pay: {host: live, port: 443}\nlist: [a, b, c]\nsame: 1\nurl: ${pay:host}/x\nproxy: {host: p}\n"
        );
        await ReleaseFileAsync(
            "platform/dev",
            "yaml",
            "pay: {host: sandbox, port: 8443}\nlist: [d]\npool: 1\nproxy: null\nref: ${pay:port}\n"
        );
        await ReleaseAsync("mail/default", "send=true retries=3");
        await ReleaseAsync("mail/dev", "send=false retries=0");
        await ReleaseFileAsync("web/default/imports", "yaml", "- platform\n- mail");
        await ReleaseAsync("web/default", "pool=7");
        await ReleaseAsync(own, settings);

        await RunAsync($"config clone web/dev {clone}");
        await RunAsync($"config publish {clone} -m x");

        Assert.Equal("sandbox/x", await ValueAsync(clone, "url"));
        Assert.Equal("7", await ValueAsync(clone, "pool"));
        await RunAsync($"config compare web/dev {clone} --exit-code");
        if (clone == "web/pr-17")
        {
            Assert.DoesNotMatch("same|url|pool", await RunAsync($"config export {clone}/application"));
        }
    }

    [Theory]
    [InlineData("platform/dev", "key=hunter2 --secret", "key in web/pr-17 is 'live' instead of a secret")]
    [InlineData("web/dev", "key=hunter2 --secret", "key in web/pr-17 is 'live' instead of a secret")]
    [InlineData("platform/dev", "marked=dev", "marked in web/pr-17 is 'live' instead of 'dev'")]
    [InlineData("platform/dev@zone=eu", "key=eu", "key in web/pr-17@zone=eu is 'live' instead of 'eu'")]
    [InlineData("platform/pr-17", "host=chosen", "host in web/pr-17 is 'chosen' instead of 'sandbox'")]
    public async Task Another_value_is_listed_and_needs_a_confirmation(string layer, string setting, string listed)
    {
        await ImportAsync("key=live marked=live");
        await RunAsync("config env-keys web --add mark*");
        await ReleaseAsync(layer, setting);

        var outputs = new[]
        {
            await RunAsync($"{Clone} --dry-run"),
            await RunAsync(Clone, 1),
            await RunAsync($"{Clone} --confirm differences"),
        };

        Assert.All(outputs, output => Assert.Contains(listed, output, StringComparison.Ordinal));
        Assert.DoesNotMatch("hunter", string.Concat(outputs));
        await RunAsync(Publish);
        Assert.Equal("live", await ValueAsync("web/pr-17", "key"));
    }

    [Fact]
    public async Task A_secret_of_the_defaults_does_not_replace_that_of_the_source_unconfirmed()
    {
        await ReleaseAsync("web/default", "password=hunter1 --secret");
        await ReleaseAsync("web/dev", "password=hunter2 --secret");

        Assert.Matches(@"password in web/pr-17 is a secret .*web/default", await RunAsync(Clone, 1));
    }

    [Fact]
    public async Task An_imported_flag_that_would_lose_its_audience_needs_a_confirmation()
    {
        await RunAsync("flag set shared/default beta");
        await RunAsync("flag on shared/default beta");
        await RunAsync("flag set shared/dev beta --users ann");
        await ReleaseFileAsync("web/default/imports", "yaml", "- shared/flags");
        await ReleaseAsync("web/dev", "a=1");

        Assert.Matches("beta:", await RunAsync(Clone, 1));
    }

    [Fact]
    public async Task A_key_that_the_clone_lacks_is_only_listed()
    {
        await ImportAsync();
        await ReleaseAsync("platform/dev", "token=hunter2 --secret");
        await ReleaseAsync("platform/dev@zone=eu", "near=1");
        await ReleaseAsync("web/dev", "url=x/${token}");

        var output = await RunAsync(Clone);

        Assert.Matches("token +secret", output);
        Assert.Matches("near in web/pr-17@zone=eu is not set", output);
        Assert.Matches("url in web/pr-17 refers to a key that is not set", output);
        Assert.DoesNotMatch("hunter", output);
    }

    [Fact]
    public async Task A_pipeline_clones_publishes_and_deletes_previews_but_reaches_nothing_else()
    {
        await ImportAsync();
        await ReleaseAsync("web/prod", "banner=prod");
        await RunAsync("role add previews --template developer --on web/pr-*");
        await RunAsync("user grant alice previews");

        var unshared = await RunAsync(Clone, 1, "alice") + await RunAsync($"{Clone} --dry-run", user: "alice");
        Assert.Matches("may not read", unshared);
        Assert.DoesNotMatch("sandbox|live|host", unshared);

        await RunAsync("config share platform --with web");
        await RunAsync(Clone, user: "alice");
        await RunAsync(Publish, user: "alice");
        Assert.Equal("sandbox", await ValueAsync("web/pr-17", "host"));
        await RunAsync("config delete web/pr-17 --all", user: "alice");
        await RunAsync(Publish, user: "alice");

        await RunAsync("config clone web/prod web/pr-18", 6, "alice");
        await RunAsync("config put web/prod a=1", 6, "alice");
        await RunAsync("config put web/dev a=1", 6, "alice");
    }

    [Fact]
    public async Task A_whole_application_with_unreadable_imports_is_cloned_unasked()
    {
        await ImportAsync();
        await ReleaseAsync("web/default", "a=1");
        await RunAsync("role grant-config r read web");
        await RunAsync("role grant-config r edit mall");

        await RunAsync("config clone web mall", user: "alice");
    }

    [Theory]
    [InlineData("{template: service, on: web/pr-*}")]
    [InlineData("{configs: [read-secrets web/pr-*], services: [register web/pr-*, discover */pr-*, discover */dev]}")]
    public async Task One_role_serves_all_previews_and_never_production(string role)
    {
        await ReleaseAsync("web/pr-17", "password=hunter2 --secret");
        await ReleaseAsync("web/prod", "a=1");
        await RunAsync($"{Register} web --id live --environment prod");
        await RunAsync($"{Register} cart --id shared --environment dev");
        await RunAsync($"{Register} cart --id near --environment pr-17");
        Write("concord-access.yaml", $"version: 1\nroles:\n  previews: {role}\n");
        await RunAsync("apply DIR --only access -m x");
        await RunAsync("user grant alice previews");

        Assert.Matches("hunter2", await RunAsync("config get web/pr-17 --reveal", user: "alice"));
        await RunAsync($"{Register} web --id a --environment pr-17", user: "alice");
        await RunAsync($"{Register} web --id b --environment pr-18", user: "alice");
        await RunAsync("service deregister web b", user: "alice");
        Assert.Matches("shared", await RunAsync("service show cart --environment dev", user: "alice"));
        await using var alice = Server.Client("alice", "alice");
        var stop = TestContext.Current.CancellationToken;
        var first = await alice
            .Registry.WatchAsync(new() { Service = "cart", Environment = "pr-17" }, stop)
            .FirstAsync(stop);
        Assert.Equal(
            "near",
            Assert.Single(Assert.IsType<Concord.Client.Registry.ServiceWatchEvent.Full>(first).View.Instances).Id
        );

        string[] forbidden =
        [
            "config get web/prod",
            $"{Register} web --id c --environment prod",
            $"{Register} web --id c --environment dev",
            $"{Register} web --id c",
            $"{Register} web --id live --environment pr-17",
            $"{Register} cart --id c --environment pr-17",
            "service deregister web live",
            "service show web --environment prod",
        ];
        foreach (var command in forbidden)
        {
            await RunAsync(command, 6, "alice");
        }

        await RunAsync("config export --all --access --to DIR/.export");
        Assert.Contains("register web/pr-*", Read(".export/concord-access.yaml"), StringComparison.Ordinal);
    }

    private async Task ImportAsync(string defaults = "")
    {
        await ReleaseAsync("platform/default", $"host=live {defaults}");
        await ReleaseAsync("platform/dev", "host=sandbox");
        await ReleaseFileAsync("web/default/imports", "yaml", "- platform");
        await ReleaseAsync("web/dev", "banner=dev");
    }
}
