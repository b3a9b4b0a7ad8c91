using Concord.Server.CommandLine;
using Concord.Settings;

namespace Concord.Tests.Settings;

public sealed class OidcOptionsTests : IDisposable
{
    private readonly string _secret = Path.GetTempFileName();

    public void Dispose() => File.Delete(_secret);

    [Fact]
    public void A_provider_is_an_address_a_name_a_secret_and_roles()
    {
        var (options, problems) = Read(
            ("oidc-issuer", "https://login.example.com/realms/work"),
            ("oidc-client-id", "concord"),
            ("oidc-client-secret-file", _secret),
            ("oidc-roles", "cn=ops=root, *=viewer")
        );
        Assert.Empty(problems);
        Assert.Equal([("cn=ops", "root"), ("*", "viewer")], options.Oidc.Roles);
    }

    [Fact]
    public void Missing_flags_are_named()
    {
        Assert.Equal(
            ["--oidc-client-id", "--oidc-client-secret-file", "--oidc-roles"],
            Read(("oidc-issuer", "https://login.example.com")).Problems.Select(static one => one.Where)
        );
        Assert.Contains(
            "--oidc-issuer",
            Assert.Single(Read(("oidc-client-id", "concord")).Problems).ToString(),
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("oidc-issuer", "http://login.example.com", "https://")]
    [InlineData("oidc-roles", "ops", "GROUP=ROLE")]
    [InlineData("oidc-scopes", "profile", "openid")]
    public void A_wrong_value_is_refused_with_the_remedy(string flag, string value, string remedy) =>
        Assert.Contains(remedy, Assert.Single(Read((flag, value)).Problems).ToString(), StringComparison.Ordinal);

    private static (ServerOptions Options, IReadOnlyList<OptionProblem> Problems) Read(
        params (string Flag, string Value)[] flags
    ) =>
        ServerOptionsReader.Read(flags.ToDictionary(static one => one.Flag, static one => one.Value), static _ => null);
}
