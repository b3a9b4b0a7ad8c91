using Concord.Documents.Formats;

namespace Concord.Tests.Configs;

public sealed class CredentialsTests
{
    [Theory]
    [InlineData("""{"user": "app", "password": "hunter"}""", true)]
    [InlineData("""{"client_secret":"hunter"}""", true)]
    [InlineData("<db><password>hunter</password></db>", true)]
    [InlineData("""<property name="password" value="hunter"/>""", true)]
    [InlineData("<password><![CDATA[hunter]]></password>", true)]
    [InlineData("Bearer hunter", true)]
    [InlineData("[db]\npassword = 'hunter'", true)]
    [InlineData("db.password: hunter\nport: 1", true)]
    [InlineData("""{"password": "", "secret": "${SECRET}"}""", false)]
    [InlineData("<db><password></password>\n</db>", false)]
    [InlineData("[db]\npassword = \"${PASSWORD}\"\n", false)]
    [InlineData("password:\n  min-length: 8\n", false)]
    [InlineData("Password: required", false)]
    public void A_password_is_found_within_a_file(string text, bool isFound) =>
        Assert.Equal(isFound, Credentials.LooksLikeOne("file", text));
}
