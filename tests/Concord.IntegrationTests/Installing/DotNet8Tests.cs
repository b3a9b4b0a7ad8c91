using Concord.Tests.Rules;

namespace Concord.IntegrationTests.Installing;

/// <summary>Only this test and a release compile the client libraries for .NET 8.</summary>
[SystemTest]
[LinuxOnly("its shell scripts")]
public sealed class DotNet8Tests
{
    private const string Program = """
        using Concord.Extensions;
        using Microsoft.Extensions.Options;

        var builder = WebApplication.CreateBuilder(args);
        builder.AddConcord();
        builder.AddConcordRegistration();
        builder.Services.AddOptions<Shop>().BindConfiguration("").Validate(o => o.Size > 0, "small").ValidateOnStart();
        builder.Services.AddHttpClient("shop", http => http.BaseAddress = new("http://shop")).AddConcordBalancing();
        await using var app = builder.Build();
        app.MapGet("/", (IOptionsMonitor<Shop> shop) => $"{shop.CurrentValue.Size} on {Environment.Version.Major}");
        await app.StartAsync();

        var self = app.Services.GetRequiredService<IHttpClientFactory>().CreateClient("shop");
        while (Console.ReadLine() is { Length: > 0 } question)
        {
            Console.WriteLine($"{question}: {await self.GetStringAsync("/")}");
        }

        await app.StopAsync();

        class Shop
        {
            public int Size { get; set; }
        }
        """;

    [Fact]
    public async Task A_service_made_of_the_packages_follows_rejects_registers_and_balances()
    {
        var runtime = Repository.PathOf("artifacts/dotnet8/lib/dotnet/dotnet");
        Assert.SkipUnless(File.Exists(runtime), "needs the .NET 8 runtime from .ci/install");
        using var home = new EmptyHome();
        await BuildAsync(home);
        await using var server = await ServerProcess.StartAsync(home["data"]);
        await ConcordAsync("config put shop/prod Size=1");
        await ConcordAsync("config publish shop/prod -m first");

        await using var service = home.Start(
            runtime,
            home["built/Shop.dll"],
            "--urls=http://127.0.0.1:0",
            $"--Concord:Endpoints={server.Address}"
        );
        await ShownAsync("service list", "shop");
        await ShownAsync("service show shop", "passing");
        await ConcordAsync("config put shop/prod Size=2");
        await ConcordAsync("config publish shop/prod -m valid --wait");
        await ConcordAsync("config put shop/prod Size=0");
        await ConcordAsync("config publish shop/prod -m invalid --confirm rejected");
        await ShownAsync("config instances shop/prod", "small");
        await service.TellAsync("size\n");
        await service.WaitForExitAsync(TimeSpan.FromMinutes(5));

        Assert.True(service.ExitCode == 0, service.Output);
        Assert.Contains("size: 2 on 8", service.Output, StringComparison.Ordinal);

        Task<string> ConcordAsync(string command) =>
            home.RunAsync(Built.CommandLine, [.. command.Split(' '), "--timeout=2m", "--endpoints", server.Address]);

        async Task ShownAsync(string command, string text)
        {
            while (!(await ConcordAsync(command)).Contains(text, StringComparison.Ordinal))
            {
                Assert.False(service.HasExited, service.Output);
            }
        }
    }

    private static async Task BuildAsync(EmptyHome home)
    {
        // A build server that stays would keep the output open.
        var variables = new Dictionary<string, string> { ["MSBUILDDISABLENODEREUSE"] = "1" };
        await using var pack = TestProcess.Start(Repository.PathOf("eng/libraries.sh"), [home["feed"]], variables);
        await pack.WaitForExitAsync(TimeSpan.FromMinutes(12));
        Assert.True(pack.ExitCode == 0, pack.Output);

        var feed = new PackageFeed(home["feed"]);
        var version = feed.VersionOf("Concord.Client");
        var project = $"""
            <Project Sdk="Microsoft.NET.Sdk.Web">
              <PropertyGroup>
                <TargetFramework>net8.0</TargetFramework>
                <ImplicitUsings>enable</ImplicitUsings>
                <NuGetAudit>false</NuGetAudit>
                <UseAppHost>false</UseAppHost>
              </PropertyGroup>
              <ItemGroup>
                <PackageReference Include="Concord.Extensions.AspNetCore" Version="{version}" />
              </ItemGroup>
            </Project>
            """;
        Directory.CreateDirectory(home["shop"]);
        await File.WriteAllTextAsync(home["nuget.config"], feed.Settings);
        await File.WriteAllTextAsync(home["shop/Shop.csproj"], project);
        await File.WriteAllTextAsync(home["shop/Program.cs"], Program);
        await home.RunAsync("dotnet", "build", home["shop"], "-o", home["built"], "-v", "quiet");
    }
}
