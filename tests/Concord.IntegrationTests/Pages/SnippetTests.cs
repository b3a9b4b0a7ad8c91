using System.Reflection;
using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace Concord.IntegrationTests.Pages;

/// <summary>
/// Compiles the C# code of the pages. If a block is a whole program, the test also runs it, with a server.
/// </summary>
[SystemTest]
public sealed partial class SnippetTests
{
    private const string Application = "WebApplication.CreateBuilder(args)";

    /// <summary>The last line of an application, where a page shows it.</summary>
    private const string Run = "app.Run();";

    /// <summary>The address of the server in the pages.</summary>
    private const string PageServer = "http://localhost:2379";

    /// <summary>
    /// Code that a page leaves to its reader: the namespaces that an editor adds, and objects with obvious names.
    /// </summary>
    private const string Around = """
        global using System; global using System.Collections.Generic; global using System.Linq; global using System.Net.Http; global using System.Threading; global using System.Threading.Tasks;
        global using Microsoft.AspNetCore.Builder; global using Microsoft.AspNetCore.Hosting; global using Microsoft.AspNetCore.Mvc.Testing;
        global using Microsoft.Extensions.Configuration; global using Microsoft.Extensions.DependencyInjection; global using Microsoft.Extensions.Hosting;
        global using Concord.Client; global using Concord.Client.Balancing; global using Concord.Client.Balancing.Following; global using Concord.Client.Balancing.Policies;
        global using Concord.Client.Coordination; global using Concord.Client.Kv; global using Concord.Client.Leases; global using Concord.Client.Registry; global using Concord.Client.Routing;
        global using Concord.Client.Subscriptions;
        global using Concord.Extensions; global using Concord.Extensions.Balancing; global using Concord.Extensions.Leading;
        global using Grpc.Core; global using Grpc.Net.Client;

        public class PricingOptions { public double Discount { get; set; } }
        public class Scheduler : BackgroundService { protected override Task ExecuteAsync(CancellationToken stop) => Task.CompletedTask; }
        public class Program;

        public abstract class Snippet
        {
            protected ConcordClient client = null!; protected CancellationToken stop; protected WebApplicationBuilder builder = null!; protected IServiceProvider services = null!;

            public abstract Task RunAsync(string[] args);

            protected static async Task StartAndStopAsync(WebApplication app)
            {
                await using var stopped = app;
                await app.StartAsync();
                await app.StopAsync();
            }
        }
        """;

    [Fact]
    public async Task Snippets_compile_and_programs_run()
    {
        var blocks = PageBlock.OfAllPages().Where(block => block.Language == "csharp" && block.Excuse is null).ToList();
        Assert.NotEmpty(blocks);
        using var data = new TemporaryFolder();
        await using var server = await ServerProcess.StartAsync(data["server"], 0, "--dev");
        await server.Process.WaitForLineAsync(line => line.Contains("Stop with Ctrl+C", StringComparison.Ordinal));

        using var image = new MemoryStream();
        var result = CSharpCompilation
            .Create(
                "Snippets",
                [Parse(Around), .. blocks.Select((block, index) => Parse(Wrap(block, index, server.Address)))],
                ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!)
                    .Split(Path.PathSeparator)
                    .Select(file => MetadataReference.CreateFromFile(file)),
                new(OutputKind.DynamicallyLinkedLibrary, nullableContextOptions: NullableContextOptions.Enable)
            )
            .Emit(image, cancellationToken: TestContext.Current.CancellationToken);
        Assert.Empty(result.Diagnostics.Where(one => one.Severity == DiagnosticSeverity.Error));

        var snippets = Assembly.Load(image.ToArray());
        foreach (var index in Enumerable.Range(0, blocks.Count).Where(index => IsProgram(blocks[index])))
        {
            var snippet = Activator.CreateInstance(snippets.GetType($"Snippet{index}", throwOnError: true)!)!;
            await (Task)snippet.GetType().GetMethod("RunAsync")!.Invoke(snippet, [Arguments(server.Address)])!;
        }
    }

    private static string[] Arguments(string server) =>
        [
            $"--Concord:Endpoints={server}",
            "--Concord:Application=orders",
            "--Concord:Environment=dev",
            "--Concord:Cache:Enabled=false",
            "--Concord:Registration:DrainTime=0",
            "--urls=http://127.0.0.1:0",
        ];

    private static bool IsProgram(PageBlock block) =>
        block.Text.Contains(Application, StringComparison.Ordinal) || Using().IsMatch(block.Text);

    /// <summary>Compiler errors refer to the line in the page.</summary>
    private static string Wrap(PageBlock block, int index, string server)
    {
        var isUnfinished =
            block.Text.Contains(Application, StringComparison.Ordinal)
            && !block.Text.Contains(Run, StringComparison.Ordinal);
        var code = Using()
            .Replace(block.Text, "")
            .Replace(PageServer, server, StringComparison.Ordinal)
            .Replace(Run, "await StartAndStopAsync(app);", StringComparison.Ordinal);
        return $$"""
            {{string.Concat(Using().Matches(block.Text))}}
            public sealed class Snippet{{index}} : Snippet
            {
                public override async Task RunAsync(string[] args)
                {
            #line {{block.Line}} "{{block.Page}}"
            {{code}}
            #line hidden
                    {{(isUnfinished ? "await StartAndStopAsync(builder.Build());" : "")}}
                }
            }
            """;
    }

    private static SyntaxTree Parse(string text) =>
        CSharpSyntaxTree.ParseText(text, new CSharpParseOptions(LanguageVersion.Latest));

    [GeneratedRegex(@"^using [\w.]+;", RegexOptions.Multiline)]
    private static partial Regex Using();
}
