using Concord.Migration.Model;

namespace Concord.Tests;

public sealed class ManifestTests
{
    private const string Cipher = "ENC[AES256_GCM,data:AA==,type:str]";
    private const string Secret = "apiVersion: v1\nkind: Secret\nmetadata: {name: db}\n";

    [Theory]
    [InlineData($"{Secret}stringData:\n  key: {Cipher}\n", "db/default/application key")]
    [InlineData($"{Secret}data:\n  key: {Cipher}\n", "db/default/application key")]
    [InlineData($"{Secret}data:\n  key: YQ==\n---\napiVersion: {Cipher}\nkind: {Cipher}\n", "all.yaml")]
    public void A_secret_that_sops_still_encrypts_is_a_difference(string text, string expected) =>
        Assert.Equal(expected, new Migrated("kubernetes", ("all.yaml", text)).Differences.Trim());

    [Fact]
    public void Variables_that_differ_only_in_case_are_a_difference()
    {
        const string Pod = """
            apiVersion: v1
            kind: Pod
            metadata: {name: web}
            spec:
              containers:
                - env: [{name: no_proxy, value: a}, {name: NO_PROXY, value: a}]
            """;

        Assert.Equal("web", new Migrated("kubernetes", ("all.yaml", Pod)).Differences.Trim());
    }

    [Fact]
    public void A_tab_is_reported_in_its_line()
    {
        var error = Assert.Throws<MigrationException>(() =>
            new Migrated("kubernetes", ("all.yaml", $"{Secret}data:\n\tkey: YQ==\n"))
        );

        Assert.Contains("line 5:", error.Message, StringComparison.Ordinal);
    }
}
