using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Tests.Configs;

public sealed class SharedDefaultsTests
{
    [Theory]
    [InlineData("url=${db}\n")]
    [InlineData("db=x\nurl=${zone}\n")]
    public async Task A_shared_setting_stays_filled_in_where_only_defaults_serve_an_importer(string shared)
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("shared/default", "db=x\nurl=${db}\n");
        await centre.ReleaseAsync("shared/prod", "db=y\nzone=eu\n");
        await centre.PutAsync("shop/default/imports", ConfigFormat.Text, "shared\n");
        await centre.ReleaseAsync("shop/default", "a=1\n");

        var error = await ConfigErrors.Of(
            () => centre.ReleaseAsync("shared/default", shared),
            ConfigErrorCode.UnresolvedReference,
            "targets"
        );

        Assert.Contains("as shop/default sees it", error.Message, StringComparison.Ordinal);
        Assert.Equal("a=1 db=x url=x", centre.Settings("shop", "dev"));
    }

    [Theory]
    [InlineData("other=1\n", nameof(ConfigErrorCode.UnresolvedReference))]
    [InlineData(null, nameof(ConfigErrorCode.UnknownImport))]
    public async Task A_key_that_is_left_to_environments_does_not_allow_other_losses(string? shared, string code)
    {
        await using var centre = await ImportingAsync("url=${db}\nplace=${zone}\n");
        await centre.ReleaseAsync("shared/default", "db=z\n");
        var document = shared is null ? null : new ConfigDocument(ConfigFormat.Properties, shared);
        await centre.Drafts.PutAsync(ConfigCentre.Path("shared/default"), document, "ann", default);

        await ConfigErrors.Of(
            () => centre.PublishAsync("shared/default"),
            Enum.Parse<ConfigErrorCode>(code),
            "targets"
        );
    }

    [Fact]
    public async Task Imports_alone_serve_an_unpublished_environment_only_without_own_settings_elsewhere()
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("shared/default", "db=localhost\n");
        await centre.PutAsync("shop/default/imports", ConfigFormat.Text, "shared\n");
        await centre.PutAsync("shop/staging/imports", ConfigFormat.Text, "shared\n");
        await centre.PublishAsync("shop/default", "shop/staging");
        await ReadAsync("prdo");

        await centre.ReleaseAsync("shop/prod", "db=internal\n");

        await ConfigErrors.Of(() => ReadAsync("prdo"), ConfigErrorCode.UnknownConfiguration, "view.names");
        await ReadAsync("staging");
        await centre.ReleaseAsync("shared/test", "db=test\n");
        await ReadAsync("test");

        Task ReadAsync(string environment) =>
            centre.Reader.GetAsync(new(ConfigCentre.Key("shop", environment)), default);
    }

    [Fact]
    public async Task An_importer_is_checked_if_its_defaults_are_in_the_same_release()
    {
        await using var centre = await ImportingAsync("url=${db}\n");
        await centre.PutAsync("shared/default", "other=1\n");
        await centre.PutAsync("shop/default", "url=${db}\nn=1\n");

        await ConfigErrors.Of(
            () => centre.PublishAsync("shared/default", "shop/default"),
            ConfigErrorCode.UnresolvedReference,
            "targets"
        );

        // The key may move to the importer, and the importer may leave another one to the environments.
        await centre.PutAsync("shop/default", "url=${db}\ndb=own\nplace=${zone}\n");
        await centre.PublishAsync("shared/default", "shop/default");
        Assert.Equal("db=own other=1 place=eu url=own zone=eu", centre.Settings("shop", "prod"));
    }

    [Theory]
    [InlineData("prod")]
    [InlineData("default")]
    public async Task Routes_are_not_withdrawn_from_a_gateway_that_has_only_imports(string environment)
    {
        const string Routes = "routes.a.service=a\nroutes.a.match.path=/a\n";
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync($"edge/{environment}", Routes);
        await centre.ReleaseAsync("edge/staging", Routes);
        await centre.PutAsync($"gateway/{environment}/imports", ConfigFormat.Text, "edge\n");
        await centre.PublishAsync($"gateway/{environment}");
        await centre.Drafts.PutAsync(ConfigCentre.Path($"edge/{environment}"), null, "ann", default);

        await ConfigErrors.Of(
            () => centre.PublishAsync($"edge/{environment}"),
            ConfigErrorCode.UnknownImport,
            "targets"
        );

        // Together with the import, they can be withdrawn.
        await centre.Drafts.PutAsync(ConfigCentre.Path($"gateway/{environment}/imports"), null, "ann", default);
        await centre.PublishAsync($"edge/{environment}", $"gateway/{environment}");
    }

    [Fact]
    public async Task An_importer_does_not_drop_an_import_that_its_defaults_refer_to()
    {
        await using var centre = await ImportingAsync("url=${db}\n");
        await centre.ReleaseAsync("shop/prod", "db=own\n");
        await centre.Drafts.PutAsync(ConfigCentre.Path("shop/default/imports"), null, "ann", default);

        await ConfigErrors.Of(
            () => centre.PublishAsync("shop/default"),
            ConfigErrorCode.UnresolvedReference,
            "targets"
        );

        await centre.ReleaseAsync("shop/default", "url=${db}\ndb=local\n");
        Assert.Equal("db=local url=local", centre.Settings("shop", "dev"));
    }

    [Theory]
    [InlineData("shop/default/orders")]
    [InlineData("shop/default@ring=canary")]
    public async Task Own_defaults_do_not_take_a_key_from_another_document(string referring)
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("shop/default", "db=x\n");
        await centre.ReleaseAsync("shop/prod", "db=y\nzone=eu\n");
        await centre.ReleaseAsync(referring, "url=${db}\n");

        await ConfigErrors.Of(
            () => centre.ReleaseAsync("shop/default", "other=1\n"),
            ConfigErrorCode.UnresolvedReference,
            "targets"
        );

        // The released document itself may leave a key to the environments.
        await centre.ReleaseAsync("shop/default", "db=x\nplace=${zone}\n");
        Assert.Equal("db=y place=eu zone=eu", centre.Settings("shop", "prod"));
    }

    [Fact]
    public async Task A_writer_is_told_if_the_defaults_alone_no_longer_fill_in_a_setting()
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("shop/default", "db=x\nurl=${db}\n");
        await centre.ReleaseAsync("shop/prod", "db=y\n");

        var draft = await centre.PutAsync("shop/default", "url=${db}\n");
        Assert.Contains(draft.Notes, static note => note.StartsWith("'url' now refers", StringComparison.Ordinal));

        await centre.PublishAsync("shop/default");
        Assert.Empty((await centre.PutAsync("shop/default", "url=${db}\nplace=${db}\n")).Notes);
    }

    [Theory]
    [InlineData("shop/qa")]
    [InlineData("shared/qa")]
    public async Task A_withdrawn_environment_does_not_block_new_defaults(string environment)
    {
        await using var centre = await ImportingAsync("n=1\n");
        await centre.ReleaseAsync("shop/prod", "region=west\n");
        await centre.ReleaseAsync(environment, "x=1\n");
        await centre.PutAsync("shop/default", "place=${region}\n");
        await RefusedAsync(centre, ConfigErrorCode.UnresolvedReference, "shop/default");
        await WithdrawAsync(centre, environment);
        await centre.PublishAsync(environment);

        Assert.Empty((await centre.PutAsync("shop/default", "place=${region}\nurl=${db}\n")).Notes);
        await centre.PublishAsync("shop/default");

        Assert.Equal("db=y place=west region=west url=y zone=eu", centre.Settings("shop", "prod"));
        Assert.Equal("db=x place=${region} url=x", centre.Settings("shop", "qa"));

        // Its services keep what is filled in, like all others that have only the defaults.
        await centre.PutAsync("shared/default", "other=1\n");
        await RefusedAsync(centre, ConfigErrorCode.UnresolvedReference, "shared/default");
    }

    [Fact]
    public async Task An_environment_is_not_withdrawn_while_the_defaults_need_its_key()
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("shop/prod", "db=y\n");
        await centre.ReleaseAsync("shop/qa", "db=q\n");
        await centre.ReleaseAsync("shop/default", "url=${db}\n");
        await WithdrawAsync(centre, "shop/qa");

        await RefusedAsync(centre, ConfigErrorCode.UnresolvedReference, "shop/qa");

        await centre.PutAsync("shop/default", "url=${db}\ndb=x\n");
        await centre.PublishAsync("shop/default", "shop/qa");
    }

    [Fact]
    public async Task An_import_is_not_dropped_while_one_of_its_environments_fills_in_the_defaults()
    {
        await using var centre = await ImportingAsync("n=1\n");
        await centre.ReleaseAsync("shared/qa", "zone=us\n");
        await centre.ReleaseAsync("shop/prod", "zone=own\n");
        await centre.ReleaseAsync("shop/default", "place=${zone}\n");
        await WithdrawAsync(centre, "shop/default/imports");

        var error = await RefusedAsync(centre, ConfigErrorCode.UnresolvedReference, "shop/default");

        Assert.Contains("as shop/qa sees it", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Another_edit_of_a_document_does_not_allow_the_release_to_take_its_key()
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("shop/default", "db=x\n");
        await centre.ReleaseAsync("shop/prod", "db=y\n");
        await centre.ReleaseAsync("shop/default/orders", "url=${db}\n");
        await centre.PutAsync("shop/default/orders", "url=${db}\nn=1\n");
        await centre.PutAsync("shop/default", "other=1\n");

        await RefusedAsync(centre, ConfigErrorCode.UnresolvedReference, "shop/default");
    }

    [Theory]
    [InlineData("shop/prod", "shop/prod/db")]
    [InlineData("shop/prod/orders", "shop/prod")]
    [InlineData("shop/default", "shop/default/db")]
    public async Task A_configuration_is_not_withdrawn_while_another_one_needs_its_key(string user, string owner)
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("shop/qa", "db=q\n");
        await centre.ReleaseAsync(owner, "db=x\n");
        await centre.ReleaseAsync(user, "url=${db}\n");
        await WithdrawAsync(centre, owner);

        await RefusedAsync(centre, ConfigErrorCode.UnresolvedReference, owner);

        await centre.ReleaseAsync(user, "url=${db}\ndb=own\n");
    }

    [Fact]
    public async Task A_configuration_keeps_its_key_for_the_default_one_until_it_is_withdrawn()
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("shop/prod/east", "db=e\n");
        await centre.ReleaseAsync("shop/prod/west", "db=w\n");
        await centre.ReleaseAsync("shop/prod", "url=${db}\n");
        await centre.PutAsync("shop/prod/east", "other=1\n");

        await RefusedAsync(centre, ConfigErrorCode.UnresolvedReference, "shop/prod");

        await WithdrawAsync(centre, "shop/prod/east");
        await centre.PublishAsync("shop/prod");
    }

    [Theory]
    [InlineData("shop/default")]
    [InlineData("shared/default")]
    public async Task A_further_configuration_does_not_stand_in_for_the_key_of_an_edited_document(string owner)
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("shared/default", "n=1\n");
        await centre.PutAsync("shop/prod/imports", ConfigFormat.Text, "shared\n");
        await centre.ReleaseAsync("shop/prod/reports", "db=r\n");
        await centre.ReleaseAsync(owner, "db=x\n");
        await centre.ReleaseAsync("shop/prod", "url=${db}\n");
        await centre.PutAsync("shop/prod", "url=${db}\nn=2\n");
        await centre.PutAsync(owner, "other=1\n");

        await ConfigErrors.Of(
            () => centre.PublishAsync("shop/prod", owner),
            ConfigErrorCode.UnresolvedReference,
            "targets"
        );
    }

    [Theory]
    [InlineData("gateway")]
    [InlineData("edge")]
    public async Task Routes_stay_complete_where_only_defaults_serve_a_gateway(string application)
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("edge/default", "n=1\n");
        await centre.PutAsync("gateway/default/imports", ConfigFormat.Text, "edge\n");
        await centre.ReleaseAsync("gateway/default", "Logging.LogLevel.Default=Warning\n");
        await centre.ReleaseAsync("gateway/staging", "routes.a.service=s\nroutes.a.match.path=/s\n");

        // Routes that were never complete are meant to be completed by the environments.
        await centre.ReleaseAsync($"{application}/default", "routes.a.match.path=/old\n");
        await centre.ReleaseAsync($"{application}/default", "routes.a.timeout=1s\n");
        await centre.ReleaseAsync($"{application}/default", "routes.a.service=a\nroutes.a.match.path=/a\n");
        await centre.PutAsync($"{application}/default", "routes.a.match.path=/a\n");

        var error = await RefusedAsync(centre, ConfigErrorCode.MalformedDocument, $"{application}/default");

        Assert.Contains("no 'service' as gateway/default/application", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("prod")]
    [InlineData("default")]
    public async Task Imported_routes_are_checked_beside_another_configuration_of_the_gateway(string environment)
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync($"edge/{environment}", "routes.a.service=a\nroutes.a.match.path=/a\n");
        await centre.PutAsync($"gateway/{environment}/imports", ConfigFormat.Text, "edge\n");
        await centre.ReleaseAsync($"gateway/{environment}/inner", "routes.a.service=inner\n");
        await centre.PutAsync($"edge/{environment}", "routes.a.match.path=/a\n");

        await RefusedAsync(centre, ConfigErrorCode.MalformedDocument, $"edge/{environment}");
    }

    private static Task<StoredDraft> WithdrawAsync(ConfigCentre centre, string path) =>
        centre.Drafts.PutAsync(ConfigCentre.Path(path), null, "ann", default);

    private static Task<ConfigError> RefusedAsync(ConfigCentre centre, ConfigErrorCode code, string target) =>
        ConfigErrors.Of(() => centre.PublishAsync(target), code, "targets");

    private static async Task<ConfigCentre> ImportingAsync(string defaults)
    {
        var centre = new ConfigCentre();
        await centre.ReleaseAsync("shared/default", "db=x\n");
        await centre.ReleaseAsync("shared/prod", "db=y\nzone=eu\n");
        await centre.PutAsync("shop/default/imports", ConfigFormat.Text, "shared\n");
        await centre.ReleaseAsync("shop/default", defaults);
        return centre;
    }
}
