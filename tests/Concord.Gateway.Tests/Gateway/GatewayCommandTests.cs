using Concord.Gateway.Hosting;

namespace Concord.Tests.Gateway;

public sealed class GatewayCommandTests
{
    [Theory]
    [InlineData("--label a=1 --label b=1", null)]
    [InlineData("--label a=1 --label a=2", "--label 'a' is repeated")]
    [InlineData("--listen-admin-url ,", "--listen-admin-url is empty")]
    [InlineData("--listen-urls shop", "--listen-urls 'shop'")]
    [InlineData("--listen-http2-urls https://localhost:1", "https:// needs --cert-file")]
    [InlineData("--listen-http2-urls https://localhost:1 --cert-file a --key-file b", null)]
    [InlineData("--listen-urls http://localhost:1,https://localhost:2 --cert-file a --key-file b", null)]
    [InlineData("--cert-file a --key-file b", "--cert-file and --key-file are for https://")]
    public void A_wrong_option_is_reported_before_the_start(string line, string? error)
    {
        var errors = GatewayCommand.Create(static (_, _) => Task.FromResult(0)).Parse(line.Split(' ')).Errors;

        if (error is null)
        {
            Assert.Empty(errors);
        }
        else
        {
            Assert.StartsWith(error, Assert.Single(errors).Message, StringComparison.Ordinal);
        }
    }
}
