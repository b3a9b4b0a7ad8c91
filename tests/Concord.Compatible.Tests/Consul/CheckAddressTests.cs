using System.Text;
using Concord.Api.Compatible.Consul;
using Concord.Kernel;

namespace Concord.Tests.Compatible.Consul;

/// <summary>These tests only read definitions. They run no check.</summary>
public sealed class CheckAddressTests
{
    [Theory]
    [InlineData("localhost:81", "192.0.2.1", "", "192.0.2.1:81")]
    [InlineData("127.0.0.1:81", "2001:db8::1", "localhost", "[2001:db8::1]:81")]
    [InlineData("0.0.0.0:81", "192.0.2.1", "192.0.2.2", "192.0.2.2:81")]
    [InlineData("http://LOCALHOST:81/a%20b?c=localhost", "192.0.2.1", "a.test", "http://a.test:81/a%20b?c=localhost")]
    [InlineData("https://u:p@[::1]/", "192.0.2.1", "", "https://192.0.2.1/")]
    [InlineData("http://localhost/", "192.0.2.1", "u@a.test/path?", "http://192.0.2.1/")]
    [InlineData("http://localhost.test/", "192.0.2.1", "", "http://localhost.test/")]
    [InlineData("localhost:81", "127.0.0.1", "192.0.2.2", "localhost:81")]
    public void Localhost_is_the_host_of_the_instance(string target, string node, string address, string expected)
    {
        CheckDefinition check = target.StartsWith("http", StringComparison.Ordinal)
            ? new(HTTP: target)
            : new(TCP: target);

        var registration = new ServiceDefinition("a", Address: address, Check: check)
            .Read(node, "")
            .With(check.ToCheck("separate"));

        Assert.Equal([expected, expected], registration.Checks.Select(static one => one.Run.Check.Target));
    }

    [Theory]
    [InlineData("http://u:p@a.test/x@y", null, "http://a.test/x@y", "u:p")]
    [InlineData("http://u:p@%2F+@a.test", null, "http://a.test/", "u:p@/+")]
    [InlineData("http://u@a.test", null, "http://a.test/", "u:")]
    [InlineData("http://u:p@a.test", "own:header", "http://a.test/", "own:header")]
    public void A_user_in_the_URL_becomes_a_header(string url, string? header, string target, string sent)
    {
        var definition = new CheckDefinition(
            HTTP: url,
            Header: header is null ? null : new() { ["authorization"] = [Basic(header)] }
        );

        var check = definition.ToCheck("a");

        Assert.Equal((target, Basic(sent)), (check.Run.Check.Target, Assert.Single(check.Request!.Headers).Value));

        static string Basic(string pair) => $"Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes(pair))}";
    }

    [Theory]
    [InlineData(1)]
    public void No_password_is_in_a_target_or_an_error(int seed)
    {
        var (random, refused) = (new Random(seed), 0);
        for (var i = 0; i < 1000; i++)
        {
            var url =
                $"{Any("http://", "HTTPS://", " http://", "http:/", "", "ftp://")}u:hidden"
                + $"{Any("", "@", "/", "#", "?", "%", "%40", " ", "\\", ":", "\n")}hidden"
                + $"@{Any("localhost", "a.test:x", "[::1]")}/";
            string shown;
            try
            {
                shown = new ServiceDefinition("a", Check: new(HTTP: url))
                    .Read("192.0.2.1", "")
                    .Checks[0]
                    .Run.Check.Target;
            }
            catch (RequestException e)
            {
                shown = e.Message;
                refused++;
            }

            Assert.DoesNotContain("hidden", shown, StringComparison.Ordinal);
        }

        Assert.InRange(refused, 100, 900);

        string Any(params string[] texts) => texts[random.Next(texts.Length)];
    }
}
