using Concord.Configuration.Drafts;
using Concord.Configuration.Encryption;
using Concord.Configuration.Secrets;
using Concord.Connectors;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Mirrors;
using Concord.Tests.Auth;
using Concord.Tests.Configs;

namespace Concord.Tests.Secrets;

/// <summary>Indirect ways in which a marked value could become clear text.</summary>
public sealed class SecretDisclosureTests : SecretFixture
{
    [Fact]
    public async Task A_secret_stays_encrypted_when_an_insertion_moves_it_in_its_list()
    {
        await PutAsync(ConfigFormat.Yaml, "db: [{host: first, pw: hunter-1}]", "*pw");
        await Centre.PublishAsync(Prod);

        var draft = await PutAsync(ConfigFormat.Yaml, "db: [{host: new, pw: hunter-2}, {host: first, pw: hunter-1}]");
        await Centre.PublishAsync(Prod);

        Assert.DoesNotContain("hunter", Stored, StringComparison.Ordinal);
        Assert.Contains("host: first", draft.Record.Content, StringComparison.Ordinal);
        Assert.Equal("db:0:host=new db:0:pw=hunter-2 db:1:host=first db:1:pw=hunter-1", Delivered());
    }

    [Fact]
    public async Task Marking_an_element_protects_its_former_index_and_leaves_plain_elements()
    {
        await Centre.ReleaseAsync(Prod, "a[0]=open\na[1]=hunter-1\na[2]=hunter-2");
        await PutAsync(ConfigFormat.Properties, "a[0]=open\na[1]=hunter-2", "a:1");
        await Centre.ReleaseAsync(Prod, "a[0]=open\na[1]=hunter-2");
        var state = Centre.Store.State();

        await HistoryProtection.RunAsync(
            Centre.Store,
            state,
            state.Items(SecretRecords.AllUnprotected).Single(),
            default
        );

        Assert.DoesNotContain("hunter", Stored, StringComparison.Ordinal);
        Assert.StartsWith("a:0=open ", Centre.Settings("orders", "prod"), StringComparison.Ordinal);
        Assert.Equal("a:0=open a:1=hunter-1 a:2=hunter-2", Delivered(1));
    }

    [Fact]
    public async Task A_value_that_overrides_a_drafted_secret_is_secret()
    {
        await Centre.PutSecretAsync("orders/default", "a", "hunter-1");

        await Centre.PutAsync(Prod, "a=hunter-2");

        Assert.DoesNotContain("hunter", Stored, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_conflict_does_not_quote_a_draft_from_before_the_marking()
    {
        var old = await Centre.PutAsync(Prod, "a=hunter");
        await ReleaseSecretAsync("hunter");

        var error = await ConfigErrors.Of(
            () =>
                Centre.Drafts.PutAsync(
                    old.Path,
                    new(ConfigFormat.Properties, "a=x"),
                    "bob",
                    default,
                    old.Mark.ToString()
                ),
            ConfigErrorCode.Conflict,
            DraftWriter.MatchField
        );

        Assert.Empty(error.Collisions);
        Assert.DoesNotContain("hunter", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_mirror_does_not_get_the_secrets_of_an_imported_application()
    {
        await ReleaseSecretAsync("hunter", "billing/prod");
        await Centre.PutAsync("orders/prod/imports", ConfigFormat.Text, "billing");
        await Centre.ReleaseAsync(Prod, "b=1");
        await using var target = await AuthServer.StartAsync();
        var url = $"etcd://{new Uri(target.Url).Authority}";
        await using var mirror = MirrorStores.Open(url, "orders");
        var record = new MirrorRecord(url, "orders", "prod", "orders", ":", Replaces: false) { WithSecrets = true };
        var writer = new MirrorWriter(Centre.Reader, "here", record, mirror, Centre.Admission);

        var error = await Assert.ThrowsAsync<MirrorException>(() => writer.WriteAsync(false, default));

        Assert.Contains("imports secrets", error.Message, StringComparison.Ordinal);
        Assert.Null(await mirror.ReadAsync(default));
    }
}
