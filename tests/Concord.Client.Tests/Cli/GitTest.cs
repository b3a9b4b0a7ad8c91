using System.Text.Json.Nodes;

namespace Concord.Tests.Cli;

/// <summary>A directory of configuration files that a pipeline applies.</summary>
public abstract class GitTest : TeamTest
{
    protected const string Apply = "apply DIR -m files --commit abc";
    protected const string Export = "config export --all --to DIR";

    /// <summary>Each entry is APP/ENV[/NAME] and the lines of its file, separated by spaces.</summary>
    protected void Commit(params string[] files)
    {
        foreach (var words in files.Select(static one => one.Split(' ')))
        {
            Write(FileOf(words[0]), string.Concat(words.Skip(1).Select(static line => $"{line}\n")));
        }
    }

    protected static string FileOf(string document) =>
        document.EndsWith("/imports", StringComparison.Ordinal) ? $"{document}.txt"
        : document.Count(static one => one == '/') == 1 ? $"{document}/application.properties"
        : $"{document}.properties";

    /// <summary>Each part as its outcome and its documents, such as "release 2: shop/dev mall/dev".</summary>
    protected async Task<string[]> PartsAsync(string command = Apply, int exitCode = 0, string user = "root") =>
        [
            .. from part in (await JsonAsync(command, exitCode, user))["parts"]!.AsArray()
            let outcome = part["release"] is { } release ? $"release {release}"
            : part["review"] is { } review ? $"review {review}"
            : (string)part["state"]!
            let paths = part["paths"]!.AsArray().Select(static one => ((string)one!).Replace("/application", ""))
            select $"{outcome}: {string.Join(' ', paths)}",
        ];

    /// <summary>The report is the first document of the output. Warnings and an error may follow it.</summary>
    protected async Task<JsonNode> JsonAsync(string command, int exitCode = 0, string user = "root")
    {
        var output = await RunAsync($"{command} -o json", exitCode, user);
        return JsonNode.Parse(output[..(output.IndexOf("\n}", StringComparison.Ordinal) + 2)])!;
    }

    /// <summary>Alice approves, because root has applied the files.</summary>
    protected async Task ApproveAsync(int review)
    {
        await RunAsync("role grant-config r approve *");
        await RunAsync($"review approve {review}", user: "alice");
    }
}
