using System.Text.RegularExpressions;
using Concord.Tests.Rules;

namespace Concord.IntegrationTests.Installing;

/// <summary>Tests Concord as a user who has only the packages.</summary>
[SystemTest]
public sealed partial class PackageTests
{
    private static readonly string[] Packages =
    [
        "Concord.Aspire.Hosting",
        "Concord.Client",
        "Concord.Extensions",
        "Concord.Extensions.AspNetCore",
        "Concord.Protocol",
        "Concord.Shared",
        "concord",
        "concord-server",
    ];

    private const string Program = """
        using Concord.Extensions;

        var builder = WebApplication.CreateBuilder(args);
        builder.AddConcord();
        var app = builder.Build();
        app.MapGet("/", (IConfiguration settings) => settings["Greeting"]);
        app.Run();
        """;

    /// <summary>
    /// Packs the build output, installs the packages into an empty home directory, and uses them for the main tasks.
    /// </summary>
    [Fact]
    [LongTest("packing, installing and building take a minute")]
    public async Task Tools_and_a_service_made_of_the_packages_alone_do_the_main_job()
    {
        using var home = new EmptyHome();
        var solution = Repository.PathOf("Concord.slnx");
        string[] built = ["--no-build", "-c", Built.Configuration];
        await home.RunAsync("dotnet", ["pack", solution, .. built, "-o", home["feed"], "-v", "quiet"]);
        var feed = new PackageFeed(home["feed"]);
        var version = feed.VersionOf("concord");
        Assert.Equal(Packages.Select(name => $"{name}.{version}.nupkg").Order(StringComparer.Ordinal), feed.Names);
        await WriteAsync("nuget.config", feed.Settings);

        await InstallAsync("concord-server");
        await InstallAsync("concord");
        var told = await home.RunAsync(home["tools/concord-server"], "--version");
        Assert.StartsWith(version, told, StringComparison.Ordinal);

        var site = new MemberSite("127.0.0.1", home.Surroundings, Program: home["tools/concord-server"]);
        await using var server = await ServerProcess.StartAsync(site, home["data"], port: 0);
        Assert.Contains($"{version} ", await ConcordAsync("version"), StringComparison.Ordinal);
        await PublishAsync("hello");

        Directory.CreateDirectory(home["shop"]);
        await WriteAsync("shop/Shop.csproj", Project(version));
        await WriteAsync("shop/Program.cs", Program);
        await home.RunAsync("dotnet", "build", home["shop"], "-o", home["built"], "-v", "quiet");
        string[] settings = ["--environment", "Development", "--urls", "http://127.0.0.1:0"];
        await using var service = home.Start(
            "dotnet",
            [home["built/Shop.dll"], .. settings, "--Concord:Endpoints", server.Address]
        );
        var listening = await service.WaitForLineAsync(line => Listening().IsMatch(line));
        using var http = new HttpClient { BaseAddress = new Uri(Listening().Match(listening).Value) };
        Assert.Equal("hello", await http.GetStringAsync("/", TestContext.Current.CancellationToken));

        await PublishAsync("good day");
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        while (await http.GetStringAsync("/", TestContext.Current.CancellationToken) != "good day")
        {
            await timer.WaitForNextTickAsync(TestContext.Current.CancellationToken);
        }

        Task WriteAsync(string file, string text) =>
            File.WriteAllTextAsync(home[file], text, TestContext.Current.CancellationToken);

        Task InstallAsync(string tool) =>
            home.RunAsync(
                "dotnet",
                "tool",
                "install",
                tool,
                "--version",
                version,
                "--tool-path",
                home["tools"],
                "--configfile",
                home["nuget.config"]
            );

        Task<string> ConcordAsync(params string[] arguments) =>
            home.RunAsync(home["tools/concord"], [.. arguments, "--endpoints", server.Address]);

        async Task PublishAsync(string greeting)
        {
            await ConcordAsync("config", "put", "shop/dev", $"Greeting={greeting}");
            await ConcordAsync("config", "publish", "shop/dev", "-m", greeting);
        }
    }

    private static string Project(string version) =>
        $"""
            <Project Sdk="Microsoft.NET.Sdk.Web">
              <PropertyGroup>
                <TargetFramework>net10.0</TargetFramework>
                <ImplicitUsings>enable</ImplicitUsings>
                <NuGetAudit>false</NuGetAudit>
              </PropertyGroup>
              <ItemGroup>
                <PackageReference Include="Concord.Extensions" Version="{version}" />
              </ItemGroup>
            </Project>
            """;

    [GeneratedRegex(@"http://127\.0\.0\.1:[1-9]\d*")]
    private static partial Regex Listening();
}
